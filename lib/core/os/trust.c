/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/trust.h"

#include "core/os/text_file.h"

#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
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

bool blx__uid_is_shared_here(unsigned uid)
{
	char overflow[32];
	char map[256];

	blx__kernel_file_read("/proc/sys/kernel/overflowuid", overflow, sizeof overflow);
	blx__kernel_file_read("/proc/self/uid_map", map, sizeof map);
	return blx__uid_is_shared(uid, overflow[0] != '\0' ? overflow : "65534", map);
}

int blx__uid_check(blx_error *error)
{
	return !blx__uid_is_shared_here((unsigned)geteuid())
		       ? 0
		       : blx__error_set(error, BLX_EPERM,
				 "user %u stands for all users that this user namespace does not "
				 "map: run the member as another user, or without a socket",
				 (unsigned)geteuid());
}
