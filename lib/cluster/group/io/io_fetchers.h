/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The members that catch up from this leader's snapshot. They need its file, and then all entries
 * since. A newer snapshot removes these entries, so under steady writes a slow member would fetch
 * one snapshot after the other. The leader therefore postpones the next one, within bounds.
 */
#ifndef BLX_GROUP_IO_FETCHERS_H
#define BLX_GROUP_IO_FETCHERS_H

#include <stdbool.h>
#include <stdint.h>

struct blx__group;

/* The member gets a piece of the snapshot file with this index. An id of 0 is ignored. */
void blx__fetchers_note(struct blx__group *group, uint64_t id, uint64_t index, uint64_t offset);

/* Returns whether a snapshot that is due should wait for such a member. */
bool blx__fetchers_postpone(struct blx__group *group);

/* ---- at the member that fetches ---- */

/* Notes whether the replica has caught up. */
void blx__fetchers_tick(struct blx__group *group);

/* Returns the most snapshots that a replica of this member has begun to fetch without catching up.
 */
unsigned blx__fetchers_in_a_row(const struct blx__group *system);

#endif
