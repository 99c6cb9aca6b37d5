/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/region/region_fork.h"

#include "core/base/assert.h"
#include "store/machine/region/region_loss.h"
#include "store/machine/region/region_timeline.h"

struct sides {
	const struct blx__region *region;
	const struct blx__tree *own;
	uint64_t own_revision;
	const struct blx__tree *staged;
};

/* ---- where the histories part ----------------------------------------------------- */

/* A position without a revision is that of the cluster's own writes. */
static bool has_own_data(const struct blx__region *region)
{
	return region->position.revision == 0;
}

/* Positions of different families say nothing about each other. A cluster that changes its family
 * may use the number of an epoch again. */
static bool is_related(const struct blx__region *region)
{
	return blx__region_id_equal(region->family, region->claim.family);
}

/* A recovery begins a new family at epoch 0. */
static bool is_recovery(const struct blx__region *region)
{
	return region->staging.to.epoch == 0 && region->staging.origin.revision != 0;
}

/* Returns whether the first points are at or after the second in each group. */
static bool points_reach(const struct blx__region_points *a, const struct blx__region_points *b)
{
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (a->of[i].revision < b->of[i].revision) {
			return false;
		}
	}
	return true;
}

static struct blx__timeline_point own_point(const struct sides *sides)
{
	return (struct blx__timeline_point){.stamp = blx__timeline_last(sides->own).stamp,
		.revision = blx__region_system_revision(
			&sides->region->position, &sides->region->points)};
}

static bool is_rolled_back(const struct sides *sides)
{
	const struct blx__region *region = sides->region;
	const struct blx__region_staging *staging = &region->staging;
	unsigned i;

	/* A cut has no point for a group without slots. */
	for (i = 1; region->position.cut != 0 && i < BLX__GROUPS_MAX; i++) {
		if (staging->points.of[i].revision != 0 &&
			staging->points.of[i].revision < region->points.of[i].revision) {
			return true;
		}
	}
	return !blx__timeline_has(sides->staged,
		blx__region_system_revision(&staging->to, &staging->points), own_point(sides));
}

static void fork_in_same_history(struct blx__fork *fork, const struct sides *sides)
{
	const struct blx__region *region = sides->region;
	const struct blx__region_position *to = &region->staging.to;

	if (!is_rolled_back(sides)) {
		fork->kind = BLX__FORK_BEHIND;
	} else if (region->position.cut == 0 && to->cut == 0 &&
		   blx__timeline_shared(sides->own, sides->staged, &fork->shared)) {
		fork->kind = BLX__FORK_REVISION;
		fork->shared = fork->shared < to->revision ? fork->shared : to->revision;
		fork->since = fork->shared + 1;
		fork->is_ahead = true;
	} else {
		fork->since = 0;
	}
}

/* The backup of a cluster with shards has no points, but it has a heartbeat of their changes. */
static bool has_later_heartbeat(const struct blx__fork *fork, const struct blx__tree *own)
{
	const uint8_t *key = (const uint8_t *)BLX__TIMELINE_SHARDS_KEY;
	const struct blx__item *item = blx__tree_get(own, key, BLX__TIMELINE_SHARDS_LEN);

	return item != NULL &&
	       item->mod_revision > blx__base_revision(&fork->base, key, BLX__TIMELINE_SHARDS_LEN);
}

/* Returns 1 if a follower has got beyond the fork, 0 if it is at the fork, -1 if it is before it.
 * 2: that is unknown, or differs from group to group. */
static int compare_with_fork(const struct blx__fork *fork, const struct sides *sides, bool is_cut)
{
	const struct blx__region *region = sides->region;
	const struct blx__region_position *own = &region->position;
	uint64_t revision = blx__region_system_revision(own, &region->points);
	uint64_t shared = fork->shared;

	if (blx__region_position_equal(own, &region->staging.origin.fork)) {
		return 0;
	}
	if (is_cut && fork->kind == BLX__FORK_BASE && fork->base.kind == BLX__BASE_POINTS) {
		if (own->cut != 0) {
			return points_reach(&fork->base.points, &region->points)   ? -1
			       : points_reach(&region->points, &fork->base.points) ? 1
										   : 2;
		}
		shared = fork->base.points.of[BLX__SYSTEM_GROUP].revision;
	} else if (is_cut) {
		return fork->kind == BLX__FORK_BASE && own->revision >= shared &&
				       has_later_heartbeat(fork, sides->own)
			       ? 1
			       : 2;
	}
	return revision > shared ? 1 : -1;
}

/* Sets the kind of a fork from a history that the cluster has had. Returns whether it is a cut. */
static bool choose_kind(struct blx__fork *fork, const struct sides *sides)
{
	const struct blx__region *region = sides->region;
	const struct blx__region_origin *origin = &region->staging.origin;
	bool is_cut = origin->fork.cut != 0;

	fork->shared = origin->fork.revision;
	if (blx__base_open(sides->staged, origin->revision + is_recovery(region), &fork->base)) {
		fork->kind = BLX__FORK_BASE;
		return is_cut || (is_recovery(region) && fork->base.kind != BLX__BASE_PLAIN);
	}
	is_cut = is_cut ||
		 (is_recovery(region) &&
			 (region->position.cut != 0 || blx__base_has_shard_rules(sides->staged)));
	fork->kind = is_cut ? BLX__FORK_UNKNOWN : BLX__FORK_REVISION;
	return is_cut;
}

/* Returns whether an old primary has had the state that the source has taken over from it. It has
 * not if its disk went back, or if it was bootstrapped again under the same id. */
static bool has_had_fork(const struct blx__fork *fork, const struct sides *sides, bool is_cut)
{
	const struct blx__region_origin *origin = &sides->region->staging.origin;
	struct blx__timeline_run run = blx__timeline_before(sides->staged, origin->revision);
	struct blx__timeline_point point = {.stamp = run.stamp, .revision = run.start};

	if (!is_cut) {
		point.revision = origin->fork.revision;
	} else if (fork->kind == BLX__FORK_BASE && fork->base.kind == BLX__BASE_POINTS) {
		point.revision = fork->base.points.of[BLX__SYSTEM_GROUP].revision;
	}
	return blx__timeline_has(sides->own, sides->own_revision, point);
}

/* The old primary has not removed the keys that it has forgotten. */
static void fork_before_promotion(struct blx__fork *fork, const struct sides *sides, bool is_cut)
{
	uint64_t shared = 0;
	bool has_common_past = blx__timeline_shared(sides->own, sides->staged, &shared);

	if (has_common_past && !is_cut && shared <= sides->own_revision) {
		fork->kind = BLX__FORK_REVISION;
		fork->shared = shared;
		fork->since = shared + 1;
	} else {
		fork->kind = BLX__FORK_UNKNOWN;
		fork->seen = has_common_past ? UINT64_MAX : 0;
	}
}

/* The source has parted from the history of the cluster's data. */
static void fork_from_own_history(struct blx__fork *fork, const struct sides *sides)
{
	const struct blx__region *region = sides->region;
	const struct blx__region_origin *origin = &region->staging.origin;
	bool is_cut = choose_kind(fork, sides);
	int order = has_own_data(region) ? 1 : compare_with_fork(fork, sides, is_cut);
	/* A source that was promoted on its own data has all of that history. */
	bool is_resumed = blx__region_id_equal(origin->fork.cluster, region->staging.to.cluster);

	fork->is_ahead = order == 1;
	if (order > 0 && !is_resumed) {
		if (has_own_data(region) && !has_had_fork(fork, sides, is_cut)) {
			fork_before_promotion(fork, sides, is_cut);
		}
		return;
	}
	/* The disk of the old primary may have gone back before the fork. */
	if (blx__timeline_has(sides->staged, is_resumed ? origin->fork.revision : UINT64_MAX,
		    own_point(sides))) {
		fork->kind = BLX__FORK_BEHIND;
	} else {
		fork->kind = BLX__FORK_UNKNOWN;
	}
}

/* Both were promoted from one history. The revisions of the cluster have jumped then. */
static void fork_of_rivals(struct blx__fork *fork, const struct sides *sides)
{
	const struct blx__region_position *own = &sides->region->origin.fork;
	const struct blx__region_position *other = &sides->region->staging.origin.fork;

	(void)choose_kind(fork, sides);
	fork->is_ahead = blx__region_position_equal(own, other) ||
			 (own->cut == 0 && other->cut == 0 && own->revision >= other->revision);
	if (fork->kind == BLX__FORK_REVISION && !fork->is_ahead) {
		fork->kind = BLX__FORK_UNKNOWN;
	}
}

void blx__fork_init(struct blx__fork *fork, const struct blx__region *region,
	const struct blx__tree *own, uint64_t own_revision, const struct blx__tree *staged)
{
	const struct blx__region_origin *origin = &region->staging.origin;
	struct sides sides = {
		.region = region, .own = own, .own_revision = own_revision, .staged = staged};
	uint64_t revision;
	bool has_common_past = is_related(region) || blx__timeline_shared(own, staged, &revision);

	PRE(region->staging.run != 0);

	*fork = (struct blx__fork){.kind = BLX__FORK_UNKNOWN,
		.since = origin->revision,
		.seen = !has_own_data(region) ? region->position.revision
			: has_common_past     ? UINT64_MAX
					      : 0};
	if (is_related(region) &&
		blx__region_same_history(&region->staging.to, &region->position)) {
		fork_in_same_history(fork, &sides);
	} else if (origin->revision == 0) {
		fork->kind = has_common_past ? BLX__FORK_UNKNOWN : BLX__FORK_FOREIGN;
	} else if ((is_related(region) || is_recovery(region)) &&
		   blx__region_same_history(&origin->fork, &region->position)) {
		fork->seen = has_own_data(region) ? UINT64_MAX : fork->seen;
		fork_from_own_history(fork, &sides);
	} else if (is_related(region) && has_own_data(region) && region->origin.revision != 0 &&
		   blx__region_same_history(&origin->fork, &region->origin.fork) &&
		   !blx__region_id_equal(origin->fork.cluster, region->staging.to.cluster)) {
		fork_of_rivals(fork, &sides);
	}
}

bool blx__fork_is_exact(const struct blx__fork *fork)
{
	return fork->kind == BLX__FORK_BEHIND ||
	       (fork->is_ahead &&
		       (fork->kind == BLX__FORK_REVISION || fork->kind == BLX__FORK_BASE));
}

/* ---- the fate of a key ------------------------------------------------------------ */

/* The cluster has changed the key. existed: the common state has it. */
static enum blx__fate fate_of_change(
	const struct blx__fork *fork, const struct blx__item *const items[2], bool existed)
{
	if (blx__item_has_same_value(items[0], items[1])) {
		return BLX__FATE_KEPT;
	}
	return (items[1] != NULL ? items[1]->mod_revision >= fork->since : existed)
		       ? BLX__FATE_SUPERSEDED
		       : BLX__FATE_LOST;
}

static enum blx__fate fate_by_revision(
	const struct blx__fork *fork, const struct blx__item *const items[2])
{
	const struct blx__item *own = items[0];

	if (own != NULL ? own->mod_revision <= fork->shared
			: items[1]->create_revision >= fork->since) {
		return BLX__FATE_NONE;
	}
	return fate_of_change(fork, items, own == NULL || own->create_revision <= fork->shared);
}

static enum blx__fate fate_by_base(
	const struct blx__fork *fork, const struct blx__item *const items[2])
{
	const struct blx__item *own = items[0];
	const struct blx__item *any = own != NULL ? own : items[1];
	uint64_t before;

	PRE(any != NULL);

	/* Most keys are unchanged in the source, and need no search. */
	before = items[1] != NULL && items[1]->mod_revision < fork->since
			 ? items[1]->mod_revision
			 : blx__base_revision(&fork->base, blx__item_key(any), any->key_len);
	if (before == fork->since) {
		before = fork->shared; /* a record that the recovery has rewritten */
	}
	if (own != NULL ? own->mod_revision <= before : before == 0) {
		return BLX__FATE_NONE;
	}
	if (fork->is_ahead || blx__item_has_same_value(own, items[1]) ||
		(own != NULL && (before != 0 || own->mod_revision > fork->shared))) {
		return fate_of_change(fork, items, before != 0);
	}
	return own == NULL && before > fork->seen ? BLX__FATE_NONE : BLX__FATE_UNKNOWN;
}

static enum blx__fate fate_without_fork(
	const struct blx__fork *fork, const struct blx__item *const items[2])
{
	if (items[0] != NULL) {
		return blx__item_has_same_value(items[0], items[1]) ? BLX__FATE_NONE
								    : BLX__FATE_UNKNOWN;
	}
	return items[1]->create_revision <= fork->seen &&
			       (fork->since == 0 || items[1]->create_revision < fork->since)
		       ? BLX__FATE_UNKNOWN
		       : BLX__FATE_NONE;
}

bool blx__fork_is_lineage(const struct blx__item *item)
{
	return blx__base_key_is(blx__item_key(item), item->key_len) ||
	       blx__item_begins(item, BLX__TIMELINE_DIR, sizeof BLX__TIMELINE_DIR);
}

enum blx__fate blx__fork_fate(const struct blx__fork *fork, const struct blx__item *const items[2])
{
	const struct blx__item *any = items[0] != NULL ? items[0] : items[1];

	if (blx__region_key_is_local(blx__item_key(any), any->key_len) ||
		blx__fork_is_lineage(any)) {
		return BLX__FATE_NONE;
	}
	switch (fork->kind) {
	case BLX__FORK_FOREIGN:
		return items[0] == NULL || blx__item_has_same_value(items[0], items[1])
			       ? BLX__FATE_NONE
			       : fate_of_change(fork, items, false);
	case BLX__FORK_REVISION:
		return fate_by_revision(fork, items);
	case BLX__FORK_BASE:
		return fate_by_base(fork, items);
	case BLX__FORK_UNKNOWN:
		return fate_without_fork(fork, items);
	default:
		return BLX__FATE_NONE;
	}
}

bool blx__fork_has_loss(const struct blx__region *region, const struct blx__tree *own,
	uint64_t own_revision, const struct blx__tree *staged)
{
	const struct blx__item *items[2];
	struct blx__tree_pair pair;
	struct blx__fork fork;
	bool sees_removals;

	blx__fork_init(&fork, region, own, own_revision, staged);
	if (fork.kind == BLX__FORK_BEHIND) {
		return false;
	}
	sees_removals = fork.kind != BLX__FORK_FOREIGN && fork.seen != 0;
	blx__tree_pair_begin(&pair, own, staged, &(struct blx__key){.len = 0});
	while ((sees_removals || pair.next[0] != NULL) && blx__tree_pair_next(&pair, items)) {
		if (blx__fork_fate(&fork, items) > BLX__FATE_KEPT) {
			return true;
		}
	}
	return false;
}
