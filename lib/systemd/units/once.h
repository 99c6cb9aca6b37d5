/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The note that a unit may start only once with a token, because it is the run of a job. Otherwise
 * "systemctl restart", as by needrestart, would repeat the run. The note is a file
 * RUN_DIR/once/UNIT with a line for the token, to which the gate adds the id of the start that it
 * lets pass. Only units of the member's own manager have one: another user's gate cannot write it.
 */
#ifndef BLX_SYS_ONCE_H
#define BLX_SYS_ONCE_H

#include "core/base/error.h"

#include <stdbool.h>
#include <stdint.h>

/* Allows one start with that token. Call before each start by the cluster. */
int blx__once_set(const char *run_dir, const char *unit, uint64_t epoch, blx_error *error);

void blx__once_clear(const char *run_dir, const char *unit);

/* Returns false if the unit has had another start with that token. invocation is systemd's
 * INVOCATION_ID of this start. NULL: the caller is no start, so it passes and uses nothing up. */
bool blx__once_take(const char *run_dir, const char *unit, uint64_t epoch, const char *invocation);

#endif
