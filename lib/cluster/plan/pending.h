/* SPDX-License-Identifier: Apache-2.0 */
/* Finds what the shard rules ask for and the cluster does not have yet, and why. Pure. */
#ifndef BLX_PLAN_PENDING_H
#define BLX_PLAN_PENDING_H

#include "cluster/plan/shards.h"

enum blx__pending_reason {
	BLX__PENDING_PLANNING = 0, /* rule: the next map will have its prefix */
	BLX__PENDING_OVERLAP,      /* rule, shard: that is in the way */
	BLX__PENDING_DUPLICATE,    /* rule: an earlier one has its prefix */
	BLX__PENDING_MAP_FULL,     /* rule */
	BLX__PENDING_FEW_MEMBERS,  /* count: groups that cannot be founded */
	BLX__PENDING_NO_QUORUM,    /* group */
	BLX__PENDING_OBSTACLE,     /* shard, item */
	BLX__PENDING_SLOTS,        /* shard, count: of the slots that have to move */
	BLX__PENDING_PURGING,      /* group */
	/* group: its voters are changing, or are about to. With member: that voter is refilling. */
	BLX__PENDING_REPLICAS,
	/* The others are warnings: the rules are met in spite of them. */
	BLX__PENDING_FEW_REPLICAS, /* count: groups with fewer than groups.replicas */
	BLX__PENDING_MEMBER_DOWN,  /* member, count: groups in which it votes */
	/* member, count: groups that have not released it, group: one of them, or 0 */
	BLX__PENDING_LEAVING
};

/* The reason names the fields that are set. The pointers are borrowed from facts and map. */
struct blx__pending {
	enum blx__pending_reason reason;
	const struct blx__shard_rule *rule;
	const struct blx__map_shard *shard;
	const struct blx__item *item;
	unsigned group;
	unsigned count;
	uint64_t member;
};

typedef void blx__pending_cb(const struct blx__pending *pending, void *data);

/* Calls cb for each finding, causes before their effects. */
void blx__plan_pending(const struct blx__shards_facts *facts, const struct blx__shard_map *map,
	blx__pending_cb *cb, void *data);

static inline bool blx__pending_is_warning(const struct blx__pending *pending)
{
	return pending->reason >= BLX__PENDING_FEW_REPLICAS;
}

#endif
