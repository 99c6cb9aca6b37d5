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

/* The other user may put links into the directory, so the check and the change use one descriptor.
 * type 0: a directory, or a file with any content. */
static void give(const struct blx__data_dir *dir, struct blx__at at, mode_t type)
{
	int fd = blx__fd_openat(
		at.fd, at.path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC, 0);
	struct stat info;

	if (fd < 0) {
		return;
	}
	if (fstat(fd, &info) == 0 && info.st_uid == 0) {
		bool is_dir = S_ISDIR(info.st_mode) && type != S_IFREG;
		bool is_file = S_ISREG(info.st_mode) && info.st_nlink == 1 &&
			       (type == 0 || info.st_size == 0);

		if ((is_dir || is_file) && fchown(fd, dir->uid, dir->gid) != 0) {
			blx__log(BLX__LOG_WARN, "node", "give %s of %s to uid %u: %s", at.path,
				dir->path, (unsigned)dir->uid, strerror(errno));
		}
	}
	(void)close(fd);
}

void blx__data_dir_give(const struct blx__data_dir *dir, struct blx__at at, mode_t type)
{
	PRE(type == S_IFREG || type == S_IFDIR);

	if (dir != NULL && dir->uid != 0 && may_give()) {
		give(dir, at, type);
	}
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
			give(dir, (struct blx__at){dirfd(stream), entry->d_name}, 0);
		}
	}
	if (stream != NULL) {
		(void)closedir(stream);
	}
}

/* Returns whether the file is another user's, and this process is root. */
static bool take_owner(struct blx__data_dir *dir, const char *name)
{
	struct stat info;

	if (dir->path == NULL || geteuid() != 0 || fstatat(dir->fd, name, &info, 0) != 0) {
		return false;
	}
	dir->uid = info.st_uid;
	dir->gid = info.st_gid;
	return dir->uid != 0;
}

/* ---- life ---- */

static void open_path(struct blx__data_dir *dir, const char *path)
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
}

void blx__data_dir_open(struct blx__data_dir *dir, const char *path)
{
	open_path(dir, path);
	if (take_owner(dir, IDENTITY_FILE) && !may_give()) {
		blx__log(BLX__LOG_WARN, "node",
			"%s belongs to uid %u, and root cannot give it new files under a filter of "
			"system calls; run the member as that user",
			path, (unsigned)dir->uid);
	}
}

/* A first start accepts no directory that has other files than its own. */
void blx__data_dir_adopt(const char *path)
{
	struct blx__data_dir dir;

	open_path(&dir, path);
	if (take_owner(&dir, ".") && may_give()) {
		blx__log(BLX__LOG_INFO, "node",
			"%s belongs to uid %u, so that user gets the member's files", path,
			(unsigned)dir.uid);
		give_entries(&dir, "wal");
		give_entries(&dir, ".");
		give(&dir, (struct blx__at){dir.fd, IDENTITY_FILE}, 0);
	}
	blx__data_dir_finish(&dir);
}

void blx__data_dir_finish(struct blx__data_dir *dir)
{
	if (dir->path != NULL) {
		blx__unshared_remove(dir->fd);
		(void)close(dir->fd);
	}
	blx__free(dir->path);
}
