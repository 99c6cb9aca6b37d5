/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/presence.h"

#include "core/os/fd.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pwd.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LINKS_MAX 40

/* execve(2): how much of the first line of a script Linux reads. */
#define SCRIPT_LINE_MAX 255

/* ---- mounts --------------------------------------------------------------------- */

char *blx__presence_read_mounts(void)
{
	BLX__RESERVE_STDIO;
	FILE *file = fopen("/proc/self/mountinfo", "re");
	char *text = NULL;
	size_t size = 0;

	if (file != NULL && (getdelim(&text, &size, '\0', file) <= 0 || ferror(file))) {
		free(text);
		text = NULL;
	}
	if (file != NULL) {
		(void)fclose(file);
	}
	return text;
}

static bool is_remote(const char *type)
{
	static const char *const prefixes[] = {"nfs", "cifs", "smb", "ceph", "fuse", "9p", "afs",
		"autofs", "gfs2", "ocfs2", "lustre", "virtiofs", "beegfs", "gpfs"};

	for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++) {
		if (strncmp(type, prefixes[i], strlen(prefixes[i])) == 0) {
			return true;
		}
	}
	return false;
}

/* Compares a mount point, which has escapes such as \040 for a space. */
static bool is_point(const char *point, const char *path)
{
	for (; *point != '\0' && *path != '\0'; path++) {
		bool is_escape = point[0] == '\\' && strspn(point + 1, "01234567") >= 3;
		int c = is_escape ? (point[1] - '0') << 6 | (point[2] - '0') << 3 | (point[3] - '0')
				  : (unsigned char)point[0];

		if (c != (unsigned char)*path) {
			return false;
		}
		point += is_escape ? 4 : 1;
	}
	return *point == *path;
}

/* proc(5): the fourth field is the root of the mount, the fifth its point, and the type follows
 * " - ". PrivateTmp= and ProtectHome= mount directories of systemd. */
bool blx__mount_is_off_limits(const char *mounts, const char *path)
{
	char line[2 * PATH_MAX];

	for (const char *at = mounts; *at != '\0'; at += *at == '\n') {
		size_t len = strcspn(at, "\n");
		char *fields[5] = {NULL};
		char *rest = line;
		const char *type;

		(void)snprintf(line, sizeof line, "%.*s", (int)len, at);
		at += len;
		type = strstr(line, " - ");
		for (size_t i = 0; i < 5 && type != NULL; i++) {
			fields[i] = strsep(&rest, " ");
		}
		if (fields[4] != NULL && is_point(fields[4], path) &&
			(is_remote(type + 3) || strstr(fields[3], "/systemd-private-") != NULL ||
				strstr(fields[3], "/systemd/inaccessible") != NULL)) {
			return true;
		}
	}
	return false;
}

/* ---- programs ------------------------------------------------------------------- */

struct walk {
	char done[PATH_MAX]; /* without links; empty: the root */
	char left[PATH_MAX];
};

static void walk_up(struct walk *walk)
{
	char *slash = strrchr(walk->done, '/');

	if (slash != NULL) {
		*slash = '\0';
	}
}

/* Moves one name from left to done. False: the path is too long. */
static bool walk_down(struct walk *walk)
{
	const char *name = walk->left + strspn(walk->left, "/");
	size_t len = strcspn(name, "/");
	size_t used = strlen(walk->done);

	if (len == 2 && strncmp(name, "..", 2) == 0) {
		walk_up(walk);
	} else if (len > 1 || (len == 1 && name[0] != '.')) {
		if (used + len + 2 > sizeof walk->done) {
			return false;
		}
		(void)snprintf(walk->done + used, len + 2, "/%.*s", (int)len, name);
	}
	memmove(walk->left, name + len, strlen(name + len) + 1);
	return true;
}

/* Replaces the link at the end of done by its target. */
static bool walk_follow(struct walk *walk)
{
	char target[PATH_MAX];
	size_t left = strlen(walk->left) + 1;
	ssize_t len = readlink(walk->done, target, sizeof target);

	if (len <= 0 || (size_t)len + left > sizeof walk->left) {
		return false;
	}
	memmove(walk->left + len, walk->left, left);
	memcpy(walk->left, target, (size_t)len);
	walk_up(walk);
	if (target[0] == '/') {
		walk->done[0] = '\0';
	}
	return true;
}

/* Resolves the path name by name, because a link may lead to a mount that is off limits. */
static enum blx__presence file_presence(const char *path, const char *mounts)
{
	struct stat status = {.st_mode = S_IFDIR};
	struct walk walk = {.done = ""};
	unsigned links = 0;

	if (path[0] != '/' || strlen(path) >= sizeof walk.left ||
		strncmp(path, "/run/credentials/", strlen("/run/credentials/")) == 0) {
		return BLX__PRESENCE_UNKNOWN;
	}
	memcpy(walk.left, path, strlen(path) + 1);
	while (walk.left[0] != '\0') {
		if (!walk_down(&walk) || blx__mount_is_off_limits(mounts, walk.done)) {
			return BLX__PRESENCE_UNKNOWN;
		}
		if (lstat(walk.done[0] != '\0' ? walk.done : "/", &status) != 0) {
			return errno == ENOENT || errno == ENOTDIR ? BLX__MISSING
								   : BLX__PRESENCE_UNKNOWN;
		}
		if (S_ISLNK(status.st_mode) && (++links > LINKS_MAX || !walk_follow(&walk))) {
			return BLX__PRESENCE_UNKNOWN;
		}
	}
	return S_ISREG(status.st_mode) && (status.st_mode & 0111) != 0 && status.st_size > 0
		       ? BLX__PRESENT
		       : BLX__NOT_EXECUTABLE;
}

/* Returns a part of line. NULL: the file is no script, or cannot be read. */
static const char *interpreter_of(const char *path, char line[SCRIPT_LINE_MAX + 1])
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	ssize_t len = fd >= 0 ? read(fd, line, SCRIPT_LINE_MAX) : 0;
	char *name;

	if (fd >= 0) {
		(void)close(fd);
	}
	if (len < 2 || memcmp(line, "#!", 2) != 0) {
		return NULL;
	}
	line[len] = '\0';
	name = line + 2 + strspn(line + 2, " \t");
	name[strcspn(name, " \t\n")] = '\0';
	return name;
}

enum blx__presence blx__program_presence(const char *path, const char *mounts)
{
	enum blx__presence presence = file_presence(path, mounts);
	char line[SCRIPT_LINE_MAX + 1];
	const char *interpreter = presence == BLX__PRESENT ? interpreter_of(path, line) : NULL;

	if (interpreter == NULL) {
		return presence;
	}
	presence = file_presence(interpreter, mounts);
	if (presence == BLX__MISSING && strchr(interpreter, '\r') != NULL) {
		return BLX__DOS_INTERPRETER;
	}
	return presence == BLX__MISSING || presence == BLX__NOT_EXECUTABLE ? BLX__NO_INTERPRETER
									   : presence;
}

/* ---- users ---------------------------------------------------------------------- */

enum blx__presence blx__user_presence(const char *name)
{
	struct passwd *found = NULL;
	struct passwd entry;
	char buffer[16384];

	if (name[strspn(name, "0123456789")] == '\0' ||
		getpwnam_r(name, &entry, buffer, sizeof buffer, &found) != 0) {
		return BLX__PRESENCE_UNKNOWN;
	}
	return found != NULL ? BLX__PRESENT : BLX__MISSING;
}
