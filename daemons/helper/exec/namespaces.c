/* SPDX-License-Identifier: Apache-2.0 */
#include "namespaces.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/nsfs.h>
#include <sched.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

static bool is_namespace(int fd, const struct stat *wanted)
{
	struct stat status;

	return fd >= 0 && fstat(fd, &status) == 0 && status.st_ino == wanted->st_ino;
}

static void close_quietly(int fd)
{
	int errnum = errno;

	if (fd >= 0) {
		(void)close(fd);
	}
	errno = errnum;
}

/* Returns whether the user namespace is the caller's, or one that root has made in that. */
static bool is_of_root(int users_fd)
{
	int parent_fd = ioctl(users_fd, NS_GET_PARENT);
	uid_t owner = (uid_t)-1;
	struct stat own;
	bool is = stat("/proc/self/ns/user", &own) == 0 &&
		  (is_namespace(users_fd, &own) ||
			  (is_namespace(parent_fd, &own) &&
				  ioctl(users_fd, NS_GET_OWNER_UID, &owner) == 0 && owner == 0));

	close_quietly(parent_fd);
	errno = EPERM;
	return is;
}

/* A kernel without user namespaces gives every namespace to root. */
static bool belongs_to_root(int fd)
{
	int users_fd = ioctl(fd, NS_GET_USERNS);
	bool belongs = access("/proc/self/ns/user", F_OK) != 0 || is_of_root(users_fd);

	close_quietly(users_fd);
	return belongs;
}

/* The namespace that the helper has already may lack permissions. */
bool namespace_enter(int proc_fd, const char *name)
{
	char path[32];
	struct stat own;
	bool has_entered;
	int fd;

	(void)snprintf(path, sizeof path, "/proc/self/%s", name);
	if (stat(path, &own) != 0) {
		return errno == ENOENT; /* the kernel has none of that kind */
	}
	fd = openat(proc_fd, name, O_RDONLY | O_CLOEXEC);
	has_entered =
		fd >= 0 && (is_namespace(fd, &own) || (belongs_to_root(fd) && setns(fd, 0) == 0));
	close_quietly(fd);
	return has_entered;
}

bool namespace_open_users(int proc_fd, int *ret_fd)
{
	struct stat own;
	int fd;

	*ret_fd = -1;
	if (stat("/proc/self/ns/user", &own) != 0) {
		return errno == ENOENT;
	}
	fd = openat(proc_fd, "ns/user", O_RDONLY | O_CLOEXEC);
	if (fd < 0 || !is_of_root(fd)) {
		close_quietly(fd);
		return false;
	}
	if (is_namespace(fd, &own)) {
		(void)close(fd);
	} else {
		*ret_fd = fd;
	}
	return true;
}

/* ---- NoExecPaths= --------------------------------------------------------------- */

/* Those that are mount points count. A writable directory of a service is a mount of its own. */
static const char *const program_dirs[] = {
	"/", "/usr", "/usr/bin", "/usr/sbin", "/usr/local", "/opt", "/nix", "/nix/store"};

#define PROGRAM_DIRS (sizeof program_dirs / sizeof program_dirs[0])

/* A remount that names no flag for access times keeps those. */
static void allow_programs(const char *dir)
{
	struct statvfs fs;

	if (statvfs(dir, &fs) == 0 && (fs.f_flag & ST_NOEXEC) != 0) {
		(void)mount(NULL, dir, NULL,
			MS_REMOUNT | MS_BIND | ((fs.f_flag & ST_RDONLY) != 0 ? MS_RDONLY : 0UL) |
				((fs.f_flag & ST_NOSUID) != 0 ? MS_NOSUID : 0UL) |
				((fs.f_flag & ST_NODEV) != 0 ? MS_NODEV : 0UL),
			NULL);
	}
}

bool namespace_enter_mounts(int proc_fd, bool lifts_noexec)
{
	bool host_allows[PROGRAM_DIRS];
	struct statvfs fs;

	if (!lifts_noexec) {
		return namespace_enter(proc_fd, "ns/mnt");
	}
	for (size_t i = 0; i < PROGRAM_DIRS; i++) {
		host_allows[i] = statvfs(program_dirs[i], &fs) == 0 && (fs.f_flag & ST_NOEXEC) == 0;
	}
	if (!namespace_enter(proc_fd, "ns/mnt") || unshare(CLONE_NEWNS) != 0) {
		return false;
	}
	for (size_t i = 0; i < PROGRAM_DIRS; i++) {
		if (host_allows[i]) {
			allow_programs(program_dirs[i]);
		}
	}
	return true;
}
