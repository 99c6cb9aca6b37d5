/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives a command its privileges (service/privileges.h), and shares them and its secret variables
 * with its checks.
 *
 * A start leaves a note of both among the unit's inputs. So a check has what the unit runs with,
 * and not what a later definition asks for. Only a check that runs as the unit's user gets any of
 * it. Loop thread only.
 */
#ifndef BLX_SYS_UNIT_PRIVILEGES_H
#define BLX_SYS_UNIT_PRIVILEGES_H

#include "systemd/units/unit_doing.h"

/* ---- unit_allow.c ---- */

/* Checks them against the host's list. BLX_EPERM. */
int blx__unit_privileges_allowed(const struct blx__unit_bus *bus, const char *unit,
	const struct blx__privileges *privileges, blx_error *error);

/* ---- unit_privileges.c ---- */

/* Calls next, unless the operation fails: the list must allow the privileges of doing->delivery,
 * each group must exist, and the directory must not belong to another user. systemd would give such
 * a directory and all its files to the command's user. */
void blx__doing_check_privileges(struct blx__doing *doing, void (*next)(struct blx__doing *doing));
/* The operation ends, so a lookup in flight loses it. */
void blx__doing_drop_privileges(struct blx__doing *doing);

/* Leaves the note, after the unit's inputs were written. */
int blx__doing_note_privileges(const struct blx__doing *doing, blx_error *error);
/* Reads the note into doing->check, if the operation runs a check or a test. Returns false if the
 * operation has failed. */
bool blx__doing_inherit_privileges(struct blx__doing *doing);

#endif
