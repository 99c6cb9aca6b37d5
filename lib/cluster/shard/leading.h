/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Moves the leader of the system group to the preferred zone, as plan/prefer.h decides, and
 * explains where the leaders of all groups are. The other groups follow the map (shard/tend.h),
 * whose decider uses the standings from here. Loop thread only.
 */
#ifndef BLX_SHARD_LEADING_H
#define BLX_SHARD_LEADING_H
#include "cluster/plan/prefer.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;
struct blx__shards;
struct json_t;

/* The commit index of a short while ago. A member that has it keeps up, however far away it is and
 * however many entries are on their way. */
struct blx__commit_marks {
	uint64_t older; /* half an election timeout to a whole one ago */
	uint64_t newer;
	uint64_t newer_ns;
};

/* Call at each tick. */
void blx__commit_marks_tick(struct blx__commit_marks *marks, const struct blx__group *group);

/* Leader only. */
bool blx__commit_marks_reached(
	const struct blx__commit_marks *marks, const struct blx__group *group, uint64_t id);

struct blx__leading {
	struct blx__prefer prefer;
	struct blx__commit_marks marks;
	struct blx__prefer_seen seen[BLX__PREFER_MEMBERS_MAX]; /* buffer of a tick */
	struct blx__member_lag {
		uint64_t id;
		uint64_t since_ns; /* since when it lacks the marks; 0: it has them */
	} lags[BLX__PREFER_MEMBERS_MAX];
};

void blx__leading_tick(struct blx__shards *shards);

/* Returns whether the member has been behind in the system group for so long that its replica is
 * outdated. Only the leader knows that. */
bool blx__leading_is_behind(const struct blx__shards *shards, uint64_t id);

/* Adds "leader_prefer", "leader_reason" and "leader_why" to the object. BLX_ENOMEM. */
int blx__leading_explain(const struct blx__shards *shards, unsigned group, struct json_t *object);

#endif
