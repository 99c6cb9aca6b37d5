/* SPDX-License-Identifier: Apache-2.0 */
/* The role of a DRBD resource, by the programs of drbd-utils. They may hang. */
#ifndef BLX_SYS_GUARD_ROLE_H
#define BLX_SYS_GUARD_ROLE_H

#include <stdbool.h>

/* Returns whether the resource is known to be Secondary or down. */
bool blx__role_is_given_up(const char *resource);

/* The same for the output of "drbdsetup events2 --now all". Pure. */
bool blx__role_shows_given_up(const char *events, const char *resource);

void blx__role_demote(const char *resource);

#endif
