/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/trust.h"

#include "core/os/fd.h"
#include "core/os/text_file.h"

#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define LINKS_MAX 16

struct walk {
	unsigned links;
	blx_error *error;
};

static int fail(const struct walk *walk, const char *path, int errnum)
{
	return blx__error_set(
		walk->error, blx__code_of_errno(errnum), "%.200s: %s", path, strerror(errnum));
}

static int check(const struct walk *walk, const char *path, const struct stat *stat)
{
	bool is_sticky = S_ISDIR(stat->st_mode) && (stat->st_mode & S_ISVTX) != 0;

	if (stat->st_uid != 0 && stat->st_uid != geteuid()) {
		return blx__error_set(walk->error, BLX_EPERM,
			"%.200s belongs to user %u; it must belong to root or to user %u", path,
			(unsigned)stat->st_uid, (unsigned)geteuid());
	}
	if (!S_ISLNK(stat->st_mode) && (stat->st_mode & 022) != 0 && !is_sticky) {
		return blx__error_set(walk->error, BLX_EPERM,
			"%.200s can be written by its group or by others (mode %04o)", path,
			(unsigned)stat->st_mode & 07777);
	}
	return 0;
}

static int walk_path(struct walk *walk, const char *path);

/* Follows the link at path. dir_len: length of the directory that contains it. */
static int follow(struct walk *walk, const char *path, size_t dir_len)
{
	char target[PATH_MAX];
	char whole[2 * PATH_MAX];
	ssize_t len = readlink(path, target, sizeof target - 1);

	if (len < 0 || ++walk->links > LINKS_MAX) {
		return fail(walk, path, len < 0 ? errno : ELOOP);
	}
	target[len] = '\0';
	(void)snprintf(
		whole, sizeof whole, "%.*s/%s", target[0] == '/' ? 0 : (int)dir_len, path, target);
	return strlen(whole) < PATH_MAX ? walk_path(walk, whole) : fail(walk, path, ENAMETOOLONG);
}

/* Checks each directory on an absolute path, and the path itself. */
static int walk_path(struct walk *walk, const char *path)
{
	char part[PATH_MAX];
	size_t len = strlen(path);
	size_t dir_len = 0; /* length of the directory that contains the component */
	size_t at = 1;
	int rv = 0;

	while (rv == 0 && at <= len) {
		struct stat stat;

		memcpy(part, path, at);
		part[at] = '\0';
		if (lstat(part, &stat) != 0) {
			return fail(walk, part, errno);
		}
		rv = check(walk, part, &stat);
		if (rv == 0 && S_ISLNK(stat.st_mode)) {
			rv = follow(walk, part, dir_len);
		}
		dir_len = at > 1 ? at : 0;
		at += strspn(path + at, "/");
		at += at < len ? strcspn(path + at, "/") : 1;
	}
	return rv;
}

int blx__path_trust(const char *path, blx_error *error)
{
	struct walk walk = {.error = error};
	char whole[2 * PATH_MAX];
	char dir[PATH_MAX] = "";

	if (path[0] != '/' && getcwd(dir, sizeof dir) == NULL) {
		return fail(&walk, path, errno);
	}
	(void)snprintf(whole, sizeof whole, "%s%s%s", dir, path[0] != '/' ? "/" : "", path);
	return strlen(whole) < PATH_MAX ? walk_path(&walk, whole) : fail(&walk, path, ENAMETOOLONG);
}

/* ---- who this is ---------------------------------------------------------------- */

bool blx__uid_is_shared(unsigned uid, const char *overflow, const char *map)
{
	unsigned inside;
	unsigned outside;
	unsigned count;
	bool is_whole = sscanf(map, "%u %u %u", &inside, &outside, &count) == 3 && inside == 0 &&
			outside == 0 && count == UINT_MAX;

	return uid == strtoul(overflow, NULL, 10) && !is_whole;
}

/* The kernel refuses credentials with EINVAL if the namespace lacks the uid, and only then checks
 * whether the sender may claim it. */
static bool is_unmapped(int fd, uid_t uid)
{
	union {
		struct cmsghdr header;
		char bytes[CMSG_SPACE(sizeof(struct ucred))];
	} control = {.header = {.cmsg_len = CMSG_LEN(sizeof(struct ucred)),
			     .cmsg_level = SOL_SOCKET,
			     .cmsg_type = SCM_CREDENTIALS}};
	struct ucred cred = {.pid = getpid(), .uid = uid, .gid = getegid()};
	struct msghdr message = {.msg_control = &control, .msg_controllen = sizeof control};

	memcpy(CMSG_DATA(&control.header), &cred, sizeof cred);
	return sendmsg(fd, &message, MSG_NOSIGNAL | MSG_DONTWAIT) < 0 && errno == EINVAL;
}

/* The socket has no peer, so nothing is sent. No namespace has the uid -1: it shows that the kernel
 * answers, and not a sandbox. Other namespaces than the first lack one of the rest in practice. */
bool blx__uids_are_all_mapped(void)
{
	static const uid_t samples[] = {0, 1, 1000, 65533, 65536, UINT_MAX / 2, UINT_MAX - 1};
	int fd = blx__fd_socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC);
	bool are_mapped = fd >= 0 && is_unmapped(fd, (uid_t)-1);

	for (size_t i = 0; are_mapped && i < sizeof samples / sizeof samples[0]; i++) {
		are_mapped = !is_unmapped(fd, samples[i]);
	}
	if (fd >= 0) {
		(void)close(fd);
	}
	return are_mapped;
}

/* A chroot may lack /proc. */
static bool is_shared_here(unsigned uid)
{
	char overflow[32];
	char map[256];

	blx__kernel_file_read("/proc/sys/kernel/overflowuid", overflow, sizeof overflow);
	blx__kernel_file_read("/proc/self/uid_map", map, sizeof map);
	return blx__uid_is_shared(uid, overflow[0] != '\0' ? overflow : "65534", map) &&
	       (map[0] != '\0' || !blx__uids_are_all_mapped());
}

mode_t blx__socket_mode(void)
{
	return is_shared_here((unsigned)geteuid()) ? 0600 : 0660;
}

bool blx__uid_is_proof(unsigned uid, const char *socket_path)
{
	struct stat info;

	return !is_shared_here(uid) ||
	       (uid == geteuid() && lstat(socket_path, &info) == 0 && S_ISSOCK(info.st_mode) &&
		       info.st_uid == uid && (info.st_mode & (S_IWGRP | S_IWOTH)) == 0);
}
