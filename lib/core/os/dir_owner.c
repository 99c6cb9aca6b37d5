/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/dir_owner.h"

#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/os/fd.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdbool.h>
#include <sys/stat.h>
#include <unistd.h>

/* Some file systems choose the owner themselves, such as NFS with root_squash. */
static bool new_files_belong_to(const char *dir, uid_t uid)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", "owner.tmp");
	struct stat info;
	bool belongs;
	int fd;

	if (path == NULL) {
		return false;
	}
	(void)unlink(path); /* left by a crash */
	fd = blx__fd_open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0) {
		return false;
	}
	belongs = fstat(fd, &info) == 0 && info.st_uid == uid;
	(void)close(fd);
	(void)unlink(path);
	return belongs;
}

static bool has_own_file(const char *dir, const char *name)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", name);
	DIR *stream = path != NULL ? blx__fd_opendir(AT_FDCWD, path, 0) : NULL;
	const struct dirent *entry;
	bool has = false;

	while (stream != NULL && !has && (entry = readdir(stream)) != NULL) {
		struct stat info;

		has = fstatat(dirfd(stream), entry->d_name, &info, AT_SYMLINK_NOFOLLOW) == 0 &&
		      S_ISREG(info.st_mode) && info.st_uid == geteuid();
	}
	if (stream != NULL) {
		(void)closedir(stream);
	}
	return has;
}

int blx__dir_owner_check(const struct blx__files *files, const char *dir, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = NULL;
	struct stat info;

	if (files->ops->identify == NULL) {
		return 0; /* a simulated file system has no other users */
	}
	if (files->data_dir != NULL && geteuid() == 0) {
		return 0; /* the host may yet drop root, and its new files go to the member's user
			   */
	}
	path = blx__strjoin(dir, "/", "member.json");
	if (path == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "use %s: out of memory", dir);
	}
	if (stat(path, &info) != 0 || info.st_uid == geteuid() ||
		new_files_belong_to(dir, info.st_uid)) {
		return 0;
	}
	/* Releases up to 0.3 ran such a member. A refusal would end its upgrade, and save nothing.
	 */
	if (has_own_file(dir, "wal") || has_own_file(dir, "snapshots")) {
		blx__log(BLX__LOG_WARN, "node",
			"%s has files of the uids %u and %u; give it to the member's user with "
			"\"chown -R\"",
			dir, (unsigned)info.st_uid, (unsigned)geteuid());
		return 0;
	}
	return blx__error_set(error, BLX_EPERM,
		"use %s: its member belongs to the user with uid %u, who could not read new files; "
		"run this as that user, or take the directory over with \"chown -R %u\"",
		dir, (unsigned)info.st_uid, (unsigned)geteuid());
}
