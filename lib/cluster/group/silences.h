/* SPDX-License-Identifier: Apache-2.0 */
/*
 * For how much leader time (leader_time.h) the leaders have not heard each member. The health of
 * members and nodes, autopilot and the repair of shard groups all use this one silence. Later
 * leaders continue the count (checkpoints.h). The functions take the system group, and are for its
 * leader. Loop thread only.
 */
#ifndef BLX_GROUP_SILENCES_H
#define BLX_GROUP_SILENCES_H

#include "cluster/raft/members.h"

#include <stdint.h>

struct blx__group;

/* Its times are leader time. */
struct blx__silence {
	uint64_t id;
	uint64_t known_ns;     /* since when this leader knows the member */
	uint64_t heard_ns;     /* when this member last heard it, or earlier; 0: never */
	uint64_t message_ns;   /* the same by the monotonic clock */
	uint64_t inherited_ns; /* since when earlier leaders have not heard it; 0: not known */
};

struct blx__silences {
	uint64_t term;
	uint64_t loads; /* of checkpoints.h, when inherited_ns was read */
	unsigned count;
	struct blx__silence list[BLX__MEMBERS_MAX]; /* in the order of the configuration */
};

/* Call on each tick. */
void blx__silences_tick(struct blx__group *system);

/* Returns what is known of the member now. */
struct blx__silence blx__silence_of(struct blx__group *system, uint64_t id);

/* Returns the length of the member's silence. */
uint64_t blx__silence_ns(struct blx__group *system, uint64_t id);

#endif
