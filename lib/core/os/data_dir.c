/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/data_dir.h"

#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/unshared_fd.h"
#include "core/os/fd.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#define IDENTITY_FILE "member.json"

/* ---- paths ---- */

struct blx__at blx__data_dir_at(const struct blx__data_dir *dir, const char *path)
{
	size_t len = dir != NULL && dir->path != NULL ? strlen(dir->path) : 0;
	const char *rest;

	if (len == 0 || strncmp(path, dir->path, len) != 0 ||
		(path[len] != '/' && path[len] != '\0')) {
		return (struct blx__at){.fd = AT_FDCWD, .path = path};
	}
	rest = path + len + strspn(path + len, "/");
	return (struct blx__at){.fd = dir->fd, .path = rest[0] != '\0' ? rest : "."};
}

static bool has_new_root(const struct blx__data_dir *dir)
{
	struct stat root;
	int errnum = errno;
	bool is_new = stat("/", &root) == 0 &&
		      (root.st_dev != dir->root.st_dev || root.st_ino != dir->root.st_ino);

	errno = errnum;
	return is_new;
}

/* The root is checked last, because another thread may change it at any time. */
int blx__data_dir_stat(const struct blx__data_dir *dir, const char *path, struct stat *ret_info)
{
	struct blx__at at = blx__data_dir_at(dir, path);
	int rv = stat(path, ret_info);

	return at.fd != AT_FDCWD && has_new_root(dir) ? fstatat(at.fd, at.path, ret_info, 0) : rv;
}

int blx__data_dir_statvfs(
	const struct blx__data_dir *dir, const char *path, struct statvfs *ret_info)
{
	struct blx__at at = blx__data_dir_at(dir, path);
	int rv = statvfs(path, ret_info);

	return at.fd != AT_FDCWD && has_new_root(dir) ? fstatvfs(at.fd, ret_info) : rv;
}

/* ---- owners ---- */

/* A filter of system calls may end the process for fchown(), and nothing tells what it allows. */
static bool may_give(void)
{
	return geteuid() == 0 && prctl(PR_GET_SECCOMP, 0UL, 0UL, 0UL, 0UL) <= 0;
}

static bool is_of_type(const struct stat *info, mode_t type)
{
	if (type == S_IFSOCK) {
		return S_ISSOCK(info->st_mode) && info->st_nlink == 1;
	}
	return S_ISDIR(info->st_mode) ? type != S_IFREG
				      : S_ISREG(info->st_mode) && info->st_nlink == 1 &&
						(type == 0 || info->st_size == 0);
}

/* The other user may put links into the directory, so the check and the change use one descriptor.
 * A socket keeps its group, because that may connect. type 0: a directory, or a file with any
 * content. */
static void give(struct blx__owner owner, struct blx__at at, mode_t type)
{
	int fd = blx__fd_openat(at.fd, at.path, O_PATH | O_NOFOLLOW | O_CLOEXEC, 0);
	gid_t gid = type == S_IFSOCK ? (gid_t)-1 : owner.gid;
	struct stat info;

	if (fd < 0) {
		return;
	}
	if (fstat(fd, &info) == 0 && info.st_uid == 0 && is_of_type(&info, type) &&
		fchownat(fd, "", owner.uid, gid, AT_EMPTY_PATH) != 0) {
		int errnum = errno;

		if (geteuid() == 0) {
			blx__log(BLX__LOG_WARN, "node", "give %s to uid %u: %s", at.path,
				(unsigned)owner.uid, strerror(errnum));
		}
	}
	(void)close(fd);
}

bool blx__owner_give(struct blx__owner owner, struct blx__at at, mode_t type)
{
	struct stat info;

	PRE(type == S_IFREG || type == S_IFDIR || type == S_IFSOCK);

	if (owner.uid == 0) {
		return true;
	}
	if (may_give()) {
		give(owner, at, type);
	}
	return geteuid() == 0 || fstatat(at.fd, at.path, &info, AT_SYMLINK_NOFOLLOW) != 0 ||
	       info.st_uid != 0 || !is_of_type(&info, type);
}

/* A bundle may have the key of another member. The identity decides whose the member is, so it
 * goes last. */
static bool goes_first(const char *name)
{
	const char *suffix = strrchr(name, '.');

	return name[0] != '.' && strcmp(name, IDENTITY_FILE) != 0 &&
	       (suffix == NULL || strcmp(suffix, ".bundle") != 0);
}

static void give_entries(const struct blx__data_dir *dir, const char *name)
{
	DIR *stream = blx__fd_opendir(dir->fd, name, O_NOFOLLOW);
	const struct dirent *entry;

	while (stream != NULL && (entry = readdir(stream)) != NULL) {
		if (goes_first(entry->d_name)) {
			give(dir->owner, (struct blx__at){dirfd(stream), entry->d_name}, 0);
		}
	}
	if (stream != NULL) {
		(void)closedir(stream);
	}
}

static void find_owner(struct blx__data_dir *dir)
{
	struct stat info;

	if (geteuid() != 0 || fstat(dir->fd, &info) != 0) {
		return;
	}
	dir->is_foreign = info.st_uid != 0;
	(void)fstatat(dir->fd, IDENTITY_FILE, &info, AT_SYMLINK_NOFOLLOW);
	dir->owner = (struct blx__owner){.uid = info.st_uid, .gid = info.st_gid};
	dir->is_foreign = dir->is_foreign || info.st_uid != 0;
}

/* ---- life ---- */

void blx__data_dir_open_quietly(struct blx__data_dir *dir, const char *path)
{
	int fd = blx__fd_open(path, O_PATH | O_DIRECTORY | O_CLOEXEC, 0);

	*dir = (struct blx__data_dir){.path = NULL};
	if (fd < 0) {
		return;
	}
	if (stat("/", &dir->root) != 0 || (dir->path = blx__strdup(path)) == NULL) {
		(void)close(fd);
		return;
	}
	blx__unshared_add(fd);
	dir->fd = fd;
	find_owner(dir);
}

void blx__data_dir_open(struct blx__data_dir *dir, const char *path)
{
	blx__data_dir_open_quietly(dir, path);
	if (dir->owner.uid != 0 && !may_give() && geteuid() == 0) {
		blx__log(BLX__LOG_WARN, "node",
			"%s belongs to uid %u, and root cannot give it new files under a filter of "
			"system calls; run the member as that user",
			path, (unsigned)dir->owner.uid);
	}
}

/* A first start accepts no directory that has other files than its own. */
void blx__data_dir_adopt(const struct blx__data_dir *dir)
{
	if (dir->owner.uid != 0 && may_give()) {
		blx__log(BLX__LOG_INFO, "node",
			"%s belongs to uid %u, so that user gets the member's files", dir->path,
			(unsigned)dir->owner.uid);
		give_entries(dir, "wal");
		give_entries(dir, ".");
		give(dir->owner, (struct blx__at){dir->fd, IDENTITY_FILE}, 0);
	}
}

void blx__data_dir_finish(struct blx__data_dir *dir)
{
	if (dir->path != NULL) {
		blx__unshared_remove(dir->fd);
		(void)close(dir->fd);
	}
	blx__free(dir->path);
}
