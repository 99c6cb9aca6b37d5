/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Adapts a group to the round trips to its voters (net/trips.h): how many entries are under way,
 * and how long voters wait for each other before they stand. Among near members nothing changes.
 *
 * The election timeout is never adapted. Read leases promise it across a restart, host leases are
 * checked against it, and members compare it. If it is too short for a link, the operator must
 * raise it. Loop thread only.
 */
#ifndef BLX_GROUP_DISTANCE_H
#define BLX_GROUP_DISTANCE_H

#include "core/base/error.h"

#include <stdbool.h>
#include <stdint.h>

/* A leader steps down after three quarters of an election timeout without an answer. That must hold
 * a message and its answer, and two more round trips to repair a lost packet. */
#define BLX__ELECTION_TRIPS_MIN 4

struct blx__group;

/* Call at each tick of raft. */
void blx__distance_tick(struct blx__group *group);

/* Returns whether any voter is far. */
bool blx__distance_is_far(const struct blx__group *group);

/* BLX_EINVAL: the member is too far to be a voter with this election timeout. */
int blx__distance_check_voter(struct blx__group *group, uint64_t id, blx_error *error);

#endif
