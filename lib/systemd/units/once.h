/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The note that a unit may start only once with a token, because it is the run of a job. Otherwise
 * "systemctl restart", as by needrestart, would repeat the run. The note is a file
 * RUN_DIR/once/MANAGER/UNIT with a line for the token, to which the gate adds the id of the start
 * that it lets pass. Another user's gate cannot write it, and lets each start pass.
 *
 * While a unit has the note, its drop-in turns Restart= off.
 */
#ifndef BLX_SYS_ONCE_H
#define BLX_SYS_ONCE_H

#include "core/base/error.h"

#include <stdbool.h>
#include <stdint.h>

/* How the status of a unit explains a refusal. */
#define BLX__ONCE_CAUSE "it was restarted, but not by the cluster; a run starts only once"

/* All borrowed. */
struct blx__once {
	const char *run_dir;
	const char *manager; /* empty: the member's own */
	const char *unit;
};

/* Allows one start with that token. Call before each start by the cluster. */
int blx__once_set(struct blx__once once, uint64_t epoch, blx_error *error);

void blx__once_clear(struct blx__once once);
bool blx__once_is_set(struct blx__once once);

/* Returns false if the unit has had another start with that token. invocation is systemd's
 * INVOCATION_ID of this start. NULL: the caller is no start, so it passes and uses nothing up. */
bool blx__once_take(struct blx__once once, uint64_t epoch, const char *invocation);

/* A separate gate fails only the start job, and systemd then forgets the unit as one that has ended
 * well. So a refusal leaves the file RUN_DIR/repeated/MANAGER/UNIT. */
bool blx__once_was_refused(struct blx__once once);
void blx__once_forget_refusal(struct blx__once once);

#endif
