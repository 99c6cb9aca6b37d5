/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The cluster version: the newest version of the formats (base/format.h) that all members read
 * and write. It is the setting /:config/version, and it never decreases.
 *
 * The leader raises it when every member of the committed configuration supports more, according
 * to the hellos of the connected members. Until then a cluster can be downgraded, because nobody
 * has written anything newer. Afterwards members refuse an older one. Loop thread only.
 */
#ifndef BLX_GROUP_VERSION_H
#define BLX_GROUP_VERSION_H

#include "core/base/error.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

uint32_t blx__group_version(struct blx__group *group);

/* For the leader of any group, with a write that came at since_ns and needs a later version.
 * Returns whether the version is about to rise, or may have risen without this member's knowledge:
 * only a read index of the system group from after that time excludes that. In a new cluster, the
 * write also waits briefly for initial members that have not connected. */
bool blx__group_version_is_due(struct blx__group *group, uint64_t since_ns);

/* Returns the name of a member that keeps the version from rising because it is not connected,
 * borrowed from the configuration. NULL: there is none. */
const char *blx__group_version_blocker(struct blx__group *group);

/* BLX_EVERSION: the replica of the system group says that this member is too old. */
int blx__group_version_check(struct blx__group *group, blx_error *error);

/* Raises the cluster version if this member leads and the others allow it. Stops this member if
 * it is older than the cluster version. Call it at each tick. */
void blx__group_version_tick(struct blx__group *group);

/* Returns whether the replica has no cluster version yet, and may be about to get one. The member
 * is not ready until then, or a new cluster would begin with the behaviour of version 1. That wait
 * is brief if an initial member is absent, and there is none beside a member of version 1. */
bool blx__group_awaits_version(struct blx__group *group);

/* Writes the first version as soon as the leader has caught up. Returns true once, when the wait
 * for that version has ended. Call it after each event. */
bool blx__group_version_poll(struct blx__group *group);

#endif
