/* SPDX-License-Identifier: Apache-2.0 */
/* What this host's database of users has for a name in a definition. The functions block. */
#ifndef BLX_SYS_ACCOUNT_H
#define BLX_SYS_ACCOUNT_H

#include "store/record/service/privileges.h"

#include <stdbool.h>
#include <sys/types.h>

enum blx__account_state {
	BLX__ACCOUNT_UNKNOWN, /* the database has not answered */
	BLX__ACCOUNT_MADE,    /* the user has the id of blx__user_id() */
	BLX__ACCOUNT_LOCAL,   /* the user has another id */
	BLX__ACCOUNT_MISSING, /* and can be made */
	/* It is missing, and cannot be made: */
	BLX__ACCOUNT_ID_TAKEN,
	BLX__ACCOUNT_GROUP_TAKEN, /* systemd-sysusers would put it into the local group of its name
				   */
	BLX__ACCOUNT_READ_ONLY,   /* the host manages /etc/passwd by itself */
	BLX__ACCOUNT_UNMAPPED     /* the user namespace of a container lacks the id */
};

struct blx__account {
	enum blx__account_state state;
	uid_t uid; /* of a user that exists; otherwise the id that it would get. Likewise the next
		    */
	gid_t gid;
};

void blx__account_find(const char *name, struct blx__account *ret_account);

/* Writes why a command cannot run as such a user, to follow the name of the user. Returns false if
 * nothing is known against it. must_be_made: the list allows no local account. */
bool blx__account_explain(
	const struct blx__account *account, bool must_be_made, char *ret_text, size_t size);

#define BLX__ACCOUNT_WHY_SIZE 200

/*
 * Writes why the user cannot have the privileges here, to follow its name: a group is missing, or
 * the directory belongs to another user. Empty: nothing is known against it. An empty user is root.
 *
 * mounts is as in units/presence.h, and a directory that could hang is then passed over. NULL: each
 * directory is examined.
 */
void blx__account_explain_privileges(const char *user, const struct blx__privileges *privileges,
	const char *mounts, char ret_why[BLX__ACCOUNT_WHY_SIZE]);

/* Returns whether the lines of /proc/self/uid_map have the id. Pure. */
bool blx__uid_map_has(const char *map, uid_t uid);

#endif
