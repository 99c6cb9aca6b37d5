/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/account.h"

#include "core/os/fd.h"
#include "store/record/service/run_user.h"
#include "systemd/units/presence.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define ENTRY_SIZE 16384

bool blx__uid_map_has(const char *map, uid_t uid)
{
	for (char *end = NULL;; map = end) {
		unsigned long long first = strtoull(map, &end, 10);
		unsigned long long count;

		if (end == map) {
			return false;
		}
		(void)strtoull(end, &end, 10); /* the id outside */
		count = strtoull(end, &end, 10);
		if (uid >= first && uid - first < count) {
			return true;
		}
	}
}

/* A kernel without user namespaces has no map. */
static bool is_mapped(uid_t uid)
{
	int fd = blx__fd_open("/proc/self/uid_map", O_RDONLY | O_CLOEXEC, 0);
	char map[ENTRY_SIZE];
	ssize_t len = fd >= 0 ? read(fd, map, sizeof map - 1) : -1;

	if (fd >= 0) {
		(void)close(fd);
	}
	map[len > 0 ? len : 0] = '\0';
	return len <= 0 || blx__uid_map_has(map, uid);
}

/* The sandbox of this process says nothing about the host's own mounts. */
static bool is_read_only(void)
{
	struct statvfs fs;

	return statvfs("/proc/1/root/etc/passwd", &fs) == 0 && (fs.f_flag & ST_RDONLY) != 0;
}

/* getpwnam(3): some modules report a missing entry as an error. */
static bool has_failed(int errnum)
{
	return errnum != 0 && errnum != ENOENT && errnum != ESRCH;
}

/* Another start may be making the user. Its group comes first. */
static enum blx__account_state state_of_missing(const char *name, uid_t id)
{
	struct passwd *user = NULL;
	struct group *group = NULL;
	struct passwd user_entry;
	struct group group_entry;
	char buffer[ENTRY_SIZE];

	if (has_failed(getpwuid_r(id, &user_entry, buffer, sizeof buffer, &user))) {
		return BLX__ACCOUNT_UNKNOWN;
	}
	if (user != NULL && strcmp(user->pw_name, name) != 0) {
		return BLX__ACCOUNT_ID_TAKEN;
	}
	if (has_failed(getgrgid_r(id, &group_entry, buffer, sizeof buffer, &group))) {
		return BLX__ACCOUNT_UNKNOWN;
	}
	if (group != NULL && strcmp(group->gr_name, name) != 0) {
		return BLX__ACCOUNT_ID_TAKEN;
	}
	if (has_failed(getgrnam_r(name, &group_entry, buffer, sizeof buffer, &group))) {
		return BLX__ACCOUNT_UNKNOWN;
	}
	if (group != NULL && group->gr_gid != id) {
		return BLX__ACCOUNT_GROUP_TAKEN;
	}
	if (is_read_only()) {
		return BLX__ACCOUNT_READ_ONLY;
	}
	return is_mapped(id) ? BLX__ACCOUNT_MISSING : BLX__ACCOUNT_UNMAPPED;
}

void blx__account_find(const char *name, struct blx__account *ret_account)
{
	uid_t id = blx__user_id(name);
	struct passwd *user = NULL;
	struct passwd entry;
	char buffer[ENTRY_SIZE];

	*ret_account = (struct blx__account){BLX__ACCOUNT_UNKNOWN, id, id};
	if (has_failed(getpwnam_r(name, &entry, buffer, sizeof buffer, &user))) {
		return;
	}
	if (user == NULL) {
		ret_account->state = state_of_missing(name, id);
		return;
	}
	*ret_account =
		(struct blx__account){user->pw_uid == id ? BLX__ACCOUNT_MADE : BLX__ACCOUNT_LOCAL,
			user->pw_uid, user->pw_gid};
}

bool blx__account_explain(
	const struct blx__account *account, bool must_be_made, char *ret_text, size_t size)
{
	unsigned id = (unsigned)account->uid;

	switch (account->state) {
	case BLX__ACCOUNT_LOCAL:
		(void)snprintf(ret_text, size,
			"is a local account, which the list's line \"program\" must name in user=");
		return must_be_made;
	case BLX__ACCOUNT_ID_TAKEN:
		(void)snprintf(ret_text, size,
			"cannot be made, because its id %u is taken; add it with useradd", id);
		return true;
	case BLX__ACCOUNT_GROUP_TAKEN:
		(void)snprintf(ret_text, size,
			"cannot be made, because a local group has its name; add it with useradd");
		return true;
	case BLX__ACCOUNT_READ_ONLY:
		(void)snprintf(ret_text, size,
			"cannot be made, because /etc/passwd is read-only; declare it in the "
			"host's configuration");
		return true;
	case BLX__ACCOUNT_UNMAPPED:
		(void)snprintf(ret_text, size,
			"cannot be made, because the container lacks its id %u; add it with "
			"useradd",
			id);
		return true;
	default:
		return false;
	}
}

/* ---- privileges ----------------------------------------------------------------- */

static bool is_group_missing(const char *group)
{
	struct group *found = NULL;
	char buffer[ENTRY_SIZE];
	struct group entry;

	return !has_failed(getgrnam_r(group, &entry, buffer, sizeof buffer, &found)) &&
	       found == NULL;
}

/* A line of the host's list may name a user by number. A missing user gets its id with the start.
 */
static bool is_user(const char *user, uid_t uid)
{
	struct blx__account account;

	if (user[strspn(user, "0123456789")] == '\0') {
		return strtoul(user, NULL, 10) == uid;
	}
	blx__account_find(user, &account);
	return account.uid == uid;
}

static void name_user(uid_t uid, char *ret_name, size_t size)
{
	struct passwd *found = NULL;
	char buffer[ENTRY_SIZE];
	struct passwd entry;

	(void)getpwuid_r(uid, &entry, buffer, sizeof buffer, &found);
	if (found != NULL && blx__rule_user.ok(found->pw_name)) {
		(void)snprintf(ret_name, size, "%s", found->pw_name);
	} else {
		(void)snprintf(ret_name, size, "the id %u", (unsigned)uid);
	}
}

static void explain_directory(
	const char *user, const char *name, const char *mounts, char ret_why[BLX__ACCOUNT_WHY_SIZE])
{
	char path[sizeof BLX__STATE_DIR "/" + BLX_NAME_SIZE];
	char owner[BLX__RUN_USER_SIZE];
	struct stat status;

	(void)snprintf(path, sizeof path, BLX__STATE_DIR "/%s", name);
	if ((mounts != NULL && blx__mount_is_off_limits(mounts, path)) ||
		(lstat(path, &status) != 0 && errno == ENOENT)) {
		return;
	}
	if (mounts != NULL && (lstat(path, &status) != 0 || S_ISLNK(status.st_mode))) {
		return;
	}
	if (stat(path, &status) != 0 || !S_ISDIR(status.st_mode)) {
		(void)snprintf(ret_why, BLX__ACCOUNT_WHY_SIZE,
			"cannot have %s, which is no directory, or is hidden from blixard-agentd",
			path);
	} else if (!is_user(user, status.st_uid)) {
		name_user(status.st_uid, owner, sizeof owner);
		(void)snprintf(ret_why, BLX__ACCOUNT_WHY_SIZE,
			"cannot have %s, which belongs to %s; choose another state_directory, or "
			"run chown -R",
			path, owner);
	}
}

/* The group of a user that is yet to be made comes with that user. */
void blx__account_explain_privileges(const char *user, const struct blx__privileges *privileges,
	const char *mounts, char ret_why[BLX__ACCOUNT_WHY_SIZE])
{
	ret_why[0] = '\0';
	for (size_t i = 0; i < privileges->groups_count; i++) {
		if (strcmp(privileges->groups[i], user) != 0 &&
			is_group_missing(privileges->groups[i])) {
			(void)snprintf(ret_why, BLX__ACCOUNT_WHY_SIZE,
				"cannot have the group %s, which does not exist; install its "
				"package, or run groupadd",
				privileges->groups[i]);
			return;
		}
	}
	if (privileges->state_directory[0] != '\0') {
		explain_directory(user, privileges->state_directory, mounts, ret_why);
	}
}
