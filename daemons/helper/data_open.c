/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the directory of a service's data, one component at a time, and collects its facts. */
#include "data.h"

#include "identity.h"
#include "statx.h"

#include "core/base/error.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#define LINKS_MAX 8

/* The results of a step, beside 0 and an errno. */
#define STEP_IS_LINK    (-1)
#define STEP_IS_PLANTED (-2)

struct walk {
	int fd;              /* O_PATH, of the first len bytes of path */
	char path[PATH_MAX]; /* with the links so far replaced */
	size_t len;
	size_t mounted_len; /* of the innermost mount point so far; 0: the root */
	bool is_exposed;    /* a user or a copy can put entries into a directory so far */
};

static void act_as(uid_t uid, gid_t gid)
{
	(void)setfsgid(gid);
	(void)setfsuid(uid);
}

void data_act_as_owner(const struct data *data)
{
	act_as(data->uid, data->gid);
}

void data_act_as_root(void)
{
	act_as(geteuid(), getegid());
}

/* ---- the path -------------------------------------------------------------------- */

static int open_below(int dir_fd, const char *name, int flags)
{
	int fd = openat(dir_fd, name, flags | O_NOFOLLOW | O_CLOEXEC);
	struct stat dir;
	int errnum = errno;

	if (fd < 0 && errnum == EACCES && fstat(dir_fd, &dir) == 0) { /* root_squash */
		act_as(dir.st_uid, dir.st_gid);
		fd = openat(dir_fd, name, flags | O_NOFOLLOW | O_CLOEXEC);
		errnum = errno;
		data_act_as_root();
	}
	errno = errnum;
	return fd;
}

static bool is_mount_point(const struct walk *walk, int fd, size_t len)
{
	/* The sandbox of the helper binds these two onto themselves. */
	bool is_bound = (len == 4 || len == 10) && strncmp(walk->path, "/usr/local", len) == 0;
	struct statfs system;
	struct statx own;
	struct statx parent;

	if (statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, 0, &own) != 0 ||
		statx(walk->fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, 0, &parent) != 0) {
		return false;
	}
	if ((own.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT) != 0 && !is_bound
			? (own.stx_attributes & STATX_ATTR_MOUNT_ROOT) == 0
			: own.stx_dev_major == parent.stx_dev_major &&
				  own.stx_dev_minor == parent.stx_dev_minor) {
		return false;
	}
	return fstatfs(fd, &system) != 0 || system.f_type != AUTOFS_SUPER_MAGIC;
}

static bool is_of_root(const struct stat *status)
{
	return status->st_uid == 0 || status->st_uid == geteuid();
}

/* The owner of a directory can give any name to a link of root, and a copy of data brings links
 * with any owner. A copy stamps its directory first. */
static bool is_exposed(int dir_fd)
{
	struct stat status;

	return fstat(dir_fd, &status) != 0 || !is_of_root(&status) ||
	       ((status.st_mode & (S_IWGRP | S_IWOTH)) != 0 && (status.st_mode & S_ISVTX) == 0) ||
	       fstatat(dir_fd, BLX__STAMP_FILE, &status, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT) ==
		       0;
}

/* Replaces the component that ends at len by its target. */
static int walk_follow(struct walk *walk, const char *name, size_t len)
{
	char target[PATH_MAX] = "";
	char next[2 * PATH_MAX];
	int fd = open_below(walk->fd, name, O_PATH);
	struct stat link;
	int rv = STEP_IS_LINK;

	if (fd < 0 || fstat(fd, &link) != 0 || !S_ISLNK(link.st_mode) ||
		readlinkat(fd, "", target, sizeof target - 1) <= 0) {
		rv = ENOTDIR;
	} else if (!is_of_root(&link) || walk->is_exposed) {
		rv = STEP_IS_PLANTED;
	} else if ((size_t)snprintf(next, sizeof next, "%.*s%s%s",
			   target[0] == '/' ? 0 : (int)walk->len + 1, walk->path, target,
			   walk->path + len) >= sizeof walk->path) {
		rv = ENAMETOOLONG;
	} else {
		memcpy(walk->path, next, strlen(next) + 1);
	}
	if (fd >= 0) {
		(void)close(fd);
	}
	return rv;
}

/* Only the target of a link has "", "." and "..". No component before them is a link. */
static int walk_drop_dots(struct walk *walk, const char *name, size_t len)
{
	const char *to =
		name[0] == '.' && name[1] == '.' ? memrchr(walk->path, '/', walk->len) : NULL;

	memmove(walk->path + (to != NULL ? (size_t)(to - walk->path) : walk->len), walk->path + len,
		strlen(walk->path + len) + 1);
	return STEP_IS_LINK;
}

/* O_DIRECTORY also triggers an automount. */
static int walk_step(struct walk *walk, unsigned *links)
{
	size_t name_len = strcspn(walk->path + walk->len + 1, "/");
	size_t len = walk->len + 1 + name_len;
	char name[NAME_MAX + 1];
	int fd;

	if (name_len > NAME_MAX) {
		return ENAMETOOLONG;
	}
	memcpy(name, walk->path + walk->len + 1, name_len);
	name[name_len] = '\0';
	if (name_len <= 2 && strspn(name, ".") == name_len) {
		return walk_drop_dots(walk, name, len);
	}
	walk->is_exposed = walk->is_exposed || is_exposed(walk->fd);
	fd = open_below(walk->fd, name, O_PATH | O_DIRECTORY);
	if (fd < 0) {
		return errno != ENOTDIR && errno != ELOOP ? errno
		       : ++*links > LINKS_MAX             ? ELOOP
							  : walk_follow(walk, name, len);
	}
	walk->mounted_len = is_mount_point(walk, fd, len) ? len : walk->mounted_len;
	(void)close(walk->fd);
	walk->fd = fd;
	walk->len = len;
	return 0;
}

/* Returns 0, an errno or STEP_IS_PLANTED. The caller closes walk->fd. */
static int walk_path(struct walk *walk)
{
	unsigned links = 0;
	int rv = STEP_IS_LINK;

	while (rv == STEP_IS_LINK) {
		if (walk->fd >= 0) {
			(void)close(walk->fd);
		}
		walk->fd = open("/", O_PATH | O_DIRECTORY | O_CLOEXEC);
		walk->len = 0;
		walk->mounted_len = 0;
		walk->is_exposed = false;
		rv = walk->fd >= 0 ? 0 : errno;
		while (rv == 0 && walk->path[walk->len] != '\0') {
			rv = walk_step(walk, &links);
		}
	}
	return rv;
}

/* ---- the directory --------------------------------------------------------------- */

/* File systems and their servers put the last three there. */
bool data_is_content(const char *name)
{
	static const char *const others[] = {".", "..", "lost+found", ".snapshot", ".zfs"};

	for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
		if (strcmp(name, others[i]) == 0) {
			return false;
		}
	}
	return strncmp(name, BLX__STAMP_FILE, strlen(BLX__STAMP_FILE)) != 0;
}

/* Returns 0 or an errno. */
static int read_emptiness(struct blx__data_dir *ret_dir)
{
	DIR *dir = opendir(".");
	const struct dirent *entry;
	int errnum;

	if (dir == NULL) {
		return errno;
	}
	do {
		errno = 0;
		entry = readdir(dir);
	} while (entry != NULL && !data_is_content(entry->d_name));
	errnum = entry == NULL ? errno : 0;
	ret_dir->is_empty = entry == NULL;
	(void)closedir(dir);
	return errnum;
}

/* Returns 0 or an errno. The identity comes before the stamp: it makes an NFS client drop what it
 * has cached of the directory. */
static int enter_dir(struct data *data, int path_fd)
{
	struct identity identity;
	struct stat status;
	int errnum;

	if (fstat(path_fd, &status) != 0) {
		return errno;
	}
	data->uid = status.st_uid;
	data->gid = status.st_gid;
	data_act_as_owner(data);
	data->fd = openat(path_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (data->fd < 0 || fchdir(data->fd) != 0 || !identity_read(".", &identity)) {
		errnum = errno;
	} else {
		data->dir.exists = true;
		data->dir.inode = identity.inode;
		data->dir.born_ns = identity.born_ns;
		errnum = read_emptiness(&data->dir);
	}
	data_act_as_root();
	return errnum;
}

int data_open(struct data *data)
{
	struct walk walk = {.fd = -1};
	int errnum;

	data_close(data);
	(void)snprintf(walk.path, sizeof walk.path, "%s", data->claim.path);
	errnum = walk_path(&walk);
	/* ENODEV: an automount has failed. */
	data->dir = (struct blx__data_dir){.is_empty = true,
		.is_on_root = walk.mounted_len == 0,
		.is_unmounted = errnum == ENODEV};
	data_find_mount(data, walk.path, walk.mounted_len);
	if (errnum == ENOENT || errnum == ENODEV) {
		errnum = 0;
	} else if (errnum == 0) {
		errnum = enter_dir(data, walk.fd);
	}
	if (walk.fd >= 0) {
		(void)close(walk.fd);
	}
	if (errnum != 0) {
		return request_fail(data->request, BLX_EIO, "open %.100s: %s", data->claim.path,
			errnum == STEP_IS_PLANTED
				? "a link in that path, or a directory above it, does not belong "
				  "to root alone; declare the path that it leads to"
				: strerror(errnum));
	}
	return data->fd >= 0 ? data_read_stamp(data) : 0;
}

void data_close(struct data *data)
{
	if (data->fd >= 0) {
		(void)close(data->fd);
		data->fd = -1;
		(void)!chdir("/");
	}
}
