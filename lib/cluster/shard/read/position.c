/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/read/position.h"

#include "cluster/shard/replica.h"
#include "store/watch/arrivals.h"
#include "store/watch/reach.h"

/* The latest state of a group that this member knows. */
struct known {
	bool is_known;
	uint64_t revision;
	uint64_t done; /* as in struct blx__holdings */
};

static struct known known_of(const struct blx__shards *shards, unsigned group)
{
	const struct blx__replica *replica = blx__shards_replica(shards, group);
	const struct blx__group_report *report = &shards->reports[group];
	struct blx__machine_inside inside;

	if (replica == NULL ||
		(group != BLX__SYSTEM_GROUP && !atomic_load(&replica->is_readable))) {
		return (struct known){report->term != 0, report->revision, report->done};
	}
	inside = blx__group_inside(replica->group);
	if (report->done > inside.holdings->done) {
		return (struct known){true, report->revision, report->done};
	}
	return (struct known){true, inside.meta->revision, inside.holdings->done};
}

/* The prefixes do not overlap, so a pattern that is narrow for one reaches no other. */
static enum blx__reach reach_of(
	const struct blx__shard_map *map, const struct blx__pattern *pattern)
{
	enum blx__reach reach = BLX__REACH_NONE;
	unsigned i;

	for (i = 0; map != NULL && i < map->count && reach == BLX__REACH_NONE; i++) {
		reach = blx__reach_of(pattern, &map->shards[i].prefix);
	}
	return reach;
}

bool blx__shards_is_plain(struct blx__shards *shards, const struct blx__pattern *pattern)
{
	struct blx__rwlock_slot *slot = blx__rwlock_read_begin(&shards->lock);
	bool is_plain = reach_of(shards->map, pattern) == BLX__REACH_NONE;

	blx__rwlock_read_end(slot);
	return is_plain;
}

/* The watch must start in the source of a move until that has released the slot. */
static int find_narrow(const struct blx__shards *shards, const struct blx__pattern *pattern,
	struct blx__position *position)
{
	const struct blx__shard_map *map = shards->map;
	struct known known;
	unsigned group;
	size_t len;

	(void)blx__pattern_dir(pattern, &len);
	group = blx__shard_map_group(map, pattern->key, len, false);
	group = blx__shard_map_group(
		map, pattern->key, len, known_of(shards, group).done >= map->move.id);
	known = known_of(shards, group);
	position->kind = BLX__POSITION_NARROW;
	position->revisions[group] = known.revision + 1;
	return known.is_known && known.done <= map->version ? 0 : BLX_EBUSY;
}

static bool is_founded(const struct blx__shards *shards, unsigned group)
{
	return group == BLX__SYSTEM_GROUP || shards->map->groups[group].is_founded;
}

/* Returns whether the start is or may be torn (watch/arrivals.h). The sources of a group's arrivals
 * are unknown if its replica is elsewhere, lags, or has forgotten them. Only the report of a leader
 * then tells that a group lacks no move. */
static bool may_be_torn(const struct blx__shards *shards, const uint64_t done[BLX__GROUPS_MAX])
{
	const struct blx__slot_move *move = &shards->map->move;
	struct blx__arrivals arrivals = {.lost = 0};
	unsigned i;

	if (move->id != 0 && done[move->to] >= move->id) {
		blx__arrivals_add(&arrivals, move->from, move->id);
	}
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		const struct blx__replica *replica = blx__shards_replica(shards, i);

		if (replica != NULL && replica->watches.holdings->done == done[i]) {
			blx__arrivals_add_history(&arrivals, replica->watches.history, i);
		} else if (done[i] > arrivals.lost) {
			arrivals.lost = done[i];
		}
	}
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (is_founded(shards, i) && done[i] < arrivals.lost &&
			shards->reports[i].leader == 0) {
			return true;
		}
	}
	return blx__arrivals_are_torn(&arrivals, done);
}

static int find_wide(const struct blx__shards *shards, struct blx__position *position)
{
	uint64_t done[BLX__GROUPS_MAX] = {0};
	unsigned i;

	position->kind = BLX__POSITION_WIDE;
	position->move = 1;
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (is_founded(shards, i)) {
			struct known known = known_of(shards, i);

			if (!known.is_known || known.done > shards->map->version) {
				return BLX_EBUSY;
			}
			position->revisions[i] = known.revision + 1;
			done[i] = known.done;
		}
	}
	return may_be_torn(shards, done) ? BLX_EBUSY : 0;
}

int blx__shards_position(const struct blx__shards *shards, const struct blx__pattern *pattern,
	bool is_audit, struct blx__position *ret_position)
{
	struct blx__position position = {.rules = known_of(shards, BLX__SYSTEM_GROUP).revision + 1};
	int rv = reach_of(shards->map, pattern) == BLX__REACH_NARROW && !is_audit
			 ? find_narrow(shards, pattern, &position)
			 : find_wide(shards, &position);

	if (rv == 0) {
		*ret_position = position;
	}
	return rv;
}
