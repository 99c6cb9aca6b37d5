/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides which members hold each group, and which of them leads it. The replicas of a group are
 * spread over regions first, and then over zones. One goes to the zone that is to lead, and the
 * others to the members that have the fewest. A group changes one replica at a time. Leaders are
 * balanced among the members of the best zone (plan/prefer.h). Pure.
 */
#ifndef BLX_PLAN_GROUPS_H
#define BLX_PLAN_GROUPS_H

#include "cluster/plan/prefer.h"
#include "cluster/plan/report.h"

struct blx__holder_facts {
	uint64_t id;
	uint64_t zone;   /* equal for members of one zone; those without one count as a zone */
	bool may_hold;   /* by its role, and because it is not about to be removed */
	bool is_demoted; /* its role alone forbids replicas */
	bool is_up;
	bool lacks_scheduler;
	bool is_full;    /* its disk is full or slow, or was within leader.stable_after */
	bool is_behind;  /* its replica of group 0 is outdated */
	bool is_lost;    /* for longer than groups.repair_after */
	uint64_t region; /* likewise equal for members of one region */
	enum blx__standing standing;
	uint8_t ranks[BLX__GROUPS_MAX]; /* of its zone for each group; 0 without preferred zones */
};

struct blx__groups_facts {
	const struct blx__holder_facts *members; /* borrowed; all of the cluster */
	unsigned members_count;
	const struct blx__group_report *reports; /* borrowed; one for each number */
	unsigned replicas;                       /* groups.replicas */
	bool may_weigh; /* leaders may move because of their load, which was not done lately */
	bool prefers[BLX__GROUPS_MAX]; /* the group has preferred zones for its leader */
};

/* Returns whether enough members are up to found a group. */
bool blx__plan_may_found(const struct blx__groups_facts *facts);

/* Chooses the first replicas of a group that does not exist. Does nothing while too few members are
 * up. */
void blx__plan_group_found(
	const struct blx__groups_facts *facts, struct blx__shard_map *map, unsigned number);

/* Changes the groups of the map by at most one step each. */
void blx__plan_groups(const struct blx__groups_facts *facts, struct blx__shard_map *map);

#endif
