/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides the next map from the shard rules. Pure.
 *
 * The slots of a new prefix begin in the system group, and move to the groups of its rule. Without
 * a rule they move back, and the prefix leaves the map when all have. So no change of a rule loses
 * a key. A rule with another prefix or number of slots is another rule. A rule waits while its
 * prefix overlaps one of the map.
 */
#ifndef BLX_PLAN_SHARDS_H
#define BLX_PLAN_SHARDS_H

#include "cluster/plan/groups.h"
#include "cluster/plan/leaving.h"
#include "store/machine/shard/shard_rule.h"

struct blx__shards_facts {
	struct blx__groups_facts groups;
	const struct blx__shard_rule
		*rules; /* borrowed; by name. The first one of a prefix counts */
	unsigned rules_count;
	const struct blx__tree
		*kept; /* borrowed; the items of the system group that have conditions */
	const struct blx__tree
		*tree; /* borrowed; all its items. Only needed with sharded services */
	/* borrowed; one for each number. NULL: the cluster is below version 6. */
	const struct blx__group_ack *acks;
	int64_t now_ms; /* cluster time; only needed while a member is leaving */
};

/* Returns an item that keeps the slots of the prefix in the system group. NULL: none. */
const struct blx__item *blx__shards_obstacle(
	const struct blx__shards_facts *facts, const struct blx__prefix *prefix);

/* Returns the rule of a prefix. NULL: none. */
const struct blx__shard_rule *blx__shards_rule_of(
	const struct blx__shards_facts *facts, const struct blx__prefix *prefix);

/* Returns the group that each slot of the shard is to have. */
void blx__shards_goal(const struct blx__shards_facts *facts, const struct blx__map_shard *shard,
	uint8_t ret_owners[BLX__SLOTS_MAX]);

/* Turns the map into the next one, with the next version. It may differ in nothing else. */
void blx__plan_shards(const struct blx__shards_facts *facts, struct blx__shard_map *map);

#endif
