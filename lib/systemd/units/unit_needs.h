/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The programs and users that watched units need. A worker finds out once a second whether the host
 * has them (units/presence.h), because neither the database of users nor a directory that does not
 * exist can be watched. Units that need the same thing share its entry. Loop thread only.
 */
#ifndef BLX_SYS_UNIT_NEEDS_H
#define BLX_SYS_UNIT_NEEDS_H

#include "core/base/table.h"
#include "systemd/units/account.h"
#include "systemd/units/presence.h"
#include "systemd/units/unit_impl.h"

enum blx__need_kind {
	BLX__NEED_PROGRAM,
	BLX__NEED_USER,      /* of a unit's file, or of the host's list */
	BLX__NEED_ACCOUNT,   /* a user that a definition asks for */
	BLX__NEED_PRIVILEGES /* the groups and the directory of a user */
};

struct blx__need_privileges {
	char user[BLX__USER_NAME_SIZE];
	struct blx__privileges wanted;
	char why[BLX__ACCOUNT_WHY_SIZE];       /* as of blx__account_explain_privileges() */
	char found_why[BLX__ACCOUNT_WHY_SIZE]; /* the worker's */
};

struct blx__unit_need {
	struct blx__table_link by_name;
	struct blx__list link;
	size_t users; /* the watches that refer to it */
	enum blx__need_kind kind;
	bool is_examined; /* presence or account is valid */
	enum blx__presence presence;
	enum blx__presence found; /* the worker's */
	struct blx__account account;
	struct blx__account found_account;       /* the worker's */
	struct blx__need_privileges *privileges; /* owned; of that kind only */
	char name[];
};

/* Returns the entry with one more user. NULL: the name is empty, or out of memory. */
struct blx__unit_need *blx__unit_need_get(
	struct blx__unit_bus *bus, const char *name, enum blx__need_kind kind);
/* Likewise. NULL also if the host can lack none of these privileges. */
struct blx__unit_need *blx__unit_need_get_privileges(
	struct blx__unit_bus *bus, const char *user, const struct blx__privileges *privileges);
/* NULL is allowed. The entry stays until the next round, for a watch that is renewed. */
void blx__unit_need_put(struct blx__unit_need *need);

/* Call when all watches have ended. A round in flight counts in bus->leaving. */
void blx__unit_needs_close(struct blx__unit_bus *bus);

#endif
