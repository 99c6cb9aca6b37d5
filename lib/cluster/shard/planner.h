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

/* Returns whether a group cannot do without the member now. Leader only. */
bool blx__planner_needs(const struct blx__shards *shards, uint64_t id);

/* Call at the leader for a request to remove a member. Returns whether the groups can do without
 * it. Otherwise the request waits while its replicas move away, or has failed. */
bool blx__planner_may_remove(struct blx__shards *shards, struct blx__request *request);

#endif
