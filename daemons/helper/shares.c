/* SPDX-License-Identifier: Apache-2.0 */
#include "shares.h"

#include "identity.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define NAME_SIZE (FACTS_PATH_SIZE + 16)
#define BY_HAND   "copy it as root (rsync -aHAX), then run vm import --home"

/* 9p keeps the guest's owners and modes in attributes, with the security model "mapped". */
#define TAR "tar", "--file=-", "--numeric-owner", "--acls", "--xattrs", "--xattrs-include=user.*"

/* Runs a program with the archive, which may be -1, as its standard input and output. */
static int run(struct vm *vm, const struct disk *disk, const char *const *argv, int archive)
{
	posix_spawn_file_actions_t actions;
	int log = memfd_create("stderr", MFD_CLOEXEC);
	int cause = log >= 0 ? posix_spawn_file_actions_init(&actions) : errno;
	char said[120] = "";
	int status = 0;
	pid_t pid;

	if (cause == 0) {
		for (int fd = 0; fd < 3 && cause == 0; fd++) {
			cause = posix_spawn_file_actions_adddup2(
				&actions, fd < 2 && archive >= 0 ? archive : log, fd);
		}
		cause = cause != 0 ? cause
				   : posix_spawnp(&pid, argv[0], &actions, NULL,
					     (char *const *)argv, environ);
		(void)posix_spawn_file_actions_destroy(&actions);
	}
	if (cause == 0 &&
		(waitpid(pid, &status, 0) != pid || pread(log, said, sizeof said - 1, 0) < 0)) {
		cause = errno;
	}
	if (log >= 0) {
		(void)close(log);
	}
	if (cause != 0) {
		return request_fail(vm->request, BLX_EFAILED, "copy %.80s: run %s: %s", disk->path,
			argv[0], strerror(cause));
	}
	return status == 0 ? 0
			   : request_fail(vm->request, BLX_EFAILED, "copy %.60s: %.*s", disk->path,
				     (int)strcspn(said, "\n"), said);
}

/* The copy would contain itself, or replace the VM's runner. */
static int check_place(struct vm *vm, const struct disk *disk)
{
	char real[PATH_MAX];
	size_t len = realpath(disk->path, real) != NULL ? strlen(real) : 0;

	if (len > 0 && strncmp(real, vm->dir, len) == 0 &&
		(len == 1 || vm->dir[len] == '/' || vm->dir[len] == 0)) {
		return request_fail(vm->request, BLX_EPERM,
			"copy %.80s: it contains the VM's directory; " BY_HAND, disk->path);
	}
	return 0;
}

/* ---- the source ------------------------------------------------------------------- */

static int is_foreign(const char *path, const struct stat *status, int type, struct FTW *at)
{
	(void)path;
	(void)at;
	return type == FTW_NS || type == FTW_DNR || status->st_uid != geteuid();
}

int share_pack(struct vm *vm, const struct disk *disk, int *ret_fd)
{
	char top[NAME_SIZE];
	/* Equal trees give equal archives, so that an interrupted copy continues. */
	const char *const argv[] = {TAR, "--create", "--sparse", "--sort=name",
		"--pax-option=delete=atime,delete=ctime", "--directory", top, ".", NULL};
	char name[] = "blixard-draft.XXXXXX";
	int rv = check_place(vm, disk);
	int found;
	int fd;

	(void)snprintf(top, sizeof top, "%.*s/.", FACTS_PATH_SIZE, disk->path);
	found = rv == 0 && geteuid() != 0 ? nftw(top, is_foreign, 16, FTW_PHYS) : 0;
	if (found != 0) {
		rv = found < 0 ? disk_fail(vm, "read", disk->path)
			       : request_fail(vm->request, BLX_EPERM,
					 "copy %.60s: it has files that the user microvm does not "
					 "own; " BY_HAND,
					 disk->path);
	}
	if (rv != 0) {
		return rv;
	}
	fd = mkostemp(name, O_CLOEXEC);
	if (fd < 0) {
		return disk_fail(vm, "make an archive in", vm->dir);
	}
	(void)unlink(name);
	rv = run(vm, disk, argv, fd);
	if (rv != 0) {
		(void)close(fd);
		return rv;
	}
	*ret_fd = fd;
	return 0;
}

/* ---- the target ------------------------------------------------------------------- */

int share_check_target(struct vm *vm, const struct disk *disk, bool may_replace)
{
	struct identity identity = {.is_empty = false};
	struct stat status;

	if (disk->volume->is_read_only) {
		return request_fail(vm->request, BLX_EPERM,
			"write %.90s: not a writable share of the runner", disk->path);
	}
	if (lstat(disk->path, &status) != 0) {
		return errno == ENOENT ? 0 : disk_fail(vm, "open", disk->path);
	}
	if (!S_ISDIR(status.st_mode)) {
		return request_fail(vm->request, BLX_ECONFLICT,
			"copy %.80s: not a directory on the target; " BY_HAND, disk->path);
	}
	if (!may_replace && (!identity_read(disk->path, &identity) || !identity.is_empty)) {
		return request_fail(vm->request, BLX_EEXIST,
			"%.100s is not empty; move it away, or use --replace", disk->path);
	}
	return check_place(vm, disk);
}

/* A guest may have made directories read-only. */
static int remove_tree(struct vm *vm, const struct disk *disk, const char *path)
{
	const char *const chmod_argv[] = {"chmod", "-R", "u+rwx", "--", path, NULL};
	const char *const rm_argv[] = {"rm", "-rf", "--one-file-system", "--", path, NULL};
	struct stat status;

	if (lstat(path, &status) != 0) {
		return 0;
	}
	if (S_ISDIR(status.st_mode)) {
		(void)run(vm, disk, chmod_argv, -1); /* rm reports what matters */
	}
	return run(vm, disk, rm_argv, -1);
}

static int extract(struct vm *vm, const struct disk *disk, int archive, const char *to)
{
	const char *const argv[] = {
		TAR, "--extract", "--same-permissions", "--directory", to, NULL};
	int rv;

	if (mkdir(to, 0700) != 0 || lseek(archive, 0, SEEK_SET) != 0) {
		return disk_fail(vm, "make", to);
	}
	rv = run(vm, disk, argv, archive);
	return rv != 0 || syncfs(archive) == 0 ? rv : disk_fail(vm, "sync", to);
}

/* The lock also checks that the member has not cut the channel, as it does at a start of the VM. */
static int swap(struct vm *vm, const struct disk *disk, const char *fresh, const char *old,
	bool may_replace)
{
	int lock;
	int rv = vm_try_lock(vm, &lock);

	if (rv != 0) {
		return rv;
	}
	rv = share_check_target(vm, disk, may_replace);
	if (rv == 0 && ((rename(disk->path, old) != 0 && errno != ENOENT) ||
			       rename(fresh, disk->path) != 0)) {
		rv = disk_fail(vm, "rename", disk->path);
	}
	(void)close(lock);
	return rv;
}

int share_unpack(struct vm *vm, const struct disk *disk, int archive, bool may_replace)
{
	char fresh[NAME_SIZE];
	char old[NAME_SIZE];
	int rv;

	(void)snprintf(fresh, sizeof fresh, "%s.blixard-new", disk->volume->path);
	(void)snprintf(old, sizeof old, "%s.blixard-old", disk->volume->path);
	rv = remove_tree(vm, disk, fresh);
	rv = rv != 0 ? rv : remove_tree(vm, disk, old);
	rv = rv != 0 ? rv : extract(vm, disk, archive, fresh);
	rv = rv != 0 ? rv : swap(vm, disk, fresh, old, may_replace);
	return rv != 0 ? rv : remove_tree(vm, disk, old);
}
