/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/account.h"

#include "core/os/fd.h"
#include "store/record/service/run_user.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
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
