/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Before the first step of a call that asks for a user: finds the account, and makes a missing one.
 * This process may not write /etc, so systemd-sysusers runs as a transient unit. Loop thread only.
 */
#ifndef BLX_SYS_UNIT_ACCOUNT_H
#define BLX_SYS_UNIT_ACCOUNT_H

#include "systemd/units/unit_doing.h"

/* The SyslogIdentifier= of these units, and the beginning of their names. */
#define BLX__ACCOUNT_TAG "blixard-user"

/* Checks the command of a call against the host's list, and notes the user that it gets. */
int blx__unit_call_allowed(
	struct blx__unit_bus *bus, struct blx__unit_call *call, blx_error *error);

/* Looks the user up. blx__doing_step() follows once doing->awaits_user is false. */
void blx__doing_find_user(struct blx__doing *doing);
/* Makes the user of a running unit again, and then repeats the step. Some hosts remove each user
 * that their configuration does not declare. */
void blx__doing_remake_user(struct blx__doing *doing, const char *user);
/* The job of systemd-sysusers has ended. */
void blx__doing_user_made(struct blx__doing *doing);
/* The operation ends, so a lookup in flight loses it. */
void blx__doing_drop_lookup(struct blx__doing *doing);

/* In unit_setup.c. NULL: out of memory. */
sd_bus_message *blx__unit_account_message(
	struct blx__unit_manager *manager, sd_bus *bus, const char *user);

#endif
