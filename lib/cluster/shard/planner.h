/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the deciders of the map (plan/shards.h) on the leader of the system group. Loop thread only.
 */
#ifndef BLX_SHARD_PLANNER_H
#define BLX_SHARD_PLANNER_H

#include "cluster/plan/shards.h"
#include "cluster/shard/shards.h"

/* Call at each tick, and after is_plan_due may have been set. */
void blx__planner_tick(struct blx__shards *shards);
void blx__planner_poll(struct blx__shards *shards);

/* What the deciders go by, with the memory that it points to. */
struct blx__planner_facts {
	struct blx__shards_facts facts;
	struct blx__holder_facts members[BLX__MEMBERS_MAX];
	struct blx__shard_rule rules[2 * BLX__SHARDS_MAX];
	const struct blx__item *items[2 * BLX__SHARDS_MAX]; /* borrowed; of the rules */
};

/* Returns NULL if out of memory. Valid until the next entry is applied. Free it with blx__free().
 */
struct blx__planner_facts *blx__planner_facts(struct blx__shards *shards);

/* Returns whether the member with that name may hold replicas, or still does. */
bool blx__planner_may_hold(const struct blx__shards *shards, const char *name);

/* Returns whether the member has a replica of the group, or is to have one. */
bool blx__planner_holds(const struct blx__shards *shards, unsigned group, uint64_t id);

/* Returns whether the log may have a newer map than shards->map. Only for a leader, and certain
 * only once it has committed an entry of its term. */
bool blx__planner_is_map_pending(const struct blx__shards *shards);

/* Proposes the map that follows the current one. Only while no map is being written. */
void blx__planner_write(struct blx__shards *shards, const struct blx__shard_map *map);

#endif
