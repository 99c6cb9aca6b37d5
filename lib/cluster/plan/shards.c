/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/plan/shards.h"

#include "cluster/plan/slots.h"
#include "core/base/assert.h"
#include "store/machine/shard/holdings.h"

#include <string.h>

const struct blx__shard_rule *blx__shards_rule_of(
	const struct blx__shards_facts *facts, const struct blx__prefix *prefix)
{
	unsigned i;

	for (i = 0; i < facts->rules_count; i++) {
		if (blx__prefix_equal(&facts->rules[i].prefix, prefix)) {
			return &facts->rules[i];
		}
	}
	return NULL;
}

void blx__shards_goal(const struct blx__shards_facts *facts, const struct blx__map_shard *shard,
	uint8_t ret_owners[BLX__SLOTS_MAX])
{
	const struct blx__shard_rule *rule = blx__shards_rule_of(facts, &shard->prefix);

	memset(ret_owners, BLX__SYSTEM_GROUP, BLX__SLOTS_MAX);
	if (rule != NULL) {
		blx__plan_slots(rule, shard->owners, ret_owners);
	}
}

const struct blx__item *blx__shards_obstacle(
	const struct blx__shards_facts *facts, const struct blx__prefix *prefix)
{
	const struct blx__item *item = blx__prefix_obstacle(prefix, facts->kept);

	return item != NULL ? item : blx__services_obstacle(prefix, facts->tree);
}

/* ---- moves ---------------------------------------------------------------------- */

static void end_move(const struct blx__shards_facts *facts, struct blx__shard_map *map)
{
	const struct blx__slot_move *move = &map->move;
	struct blx__map_shard *shard = map->shards;
	unsigned slot;

	if (move->id == 0 || facts->groups.reports[move->from].done < move->id) {
		return;
	}
	while (!blx__prefix_equal(&shard->prefix, &move->slice.prefix)) {
		shard++;
		INVARIANT(shard < map->shards + map->count);
	}
	for (slot = 0; slot < shard->prefix.slots; slot++) {
		if (blx__slots_have(&move->slice.slots, slot)) {
			shard->owners[slot] = move->to;
		}
	}
	map->move.id = 0;
}

/* A move cannot be taken back, so it begins only between groups that work. */
static bool works(
	const struct blx__shards_facts *facts, const struct blx__shard_map *map, unsigned group)
{
	return group == BLX__SYSTEM_GROUP ||
	       (map->groups[group].is_founded && facts->groups.reports[group].leader != 0);
}

/* Moves all slots that go the way of the first one that can. */
static void begin_move(const struct blx__shards_facts *facts, struct blx__shard_map *map,
	const struct blx__map_shard *shard)
{
	struct blx__slot_move move = {.slice.prefix = shard->prefix};
	bool is_stuck = memchr(shard->owners, BLX__SYSTEM_GROUP, shard->prefix.slots) != NULL &&
			blx__shards_obstacle(facts, &shard->prefix) != NULL;
	uint8_t goal[BLX__SLOTS_MAX];
	unsigned slot;

	blx__shards_goal(facts, shard, goal);
	for (slot = 0; slot < shard->prefix.slots; slot++) {
		uint8_t from = shard->owners[slot];

		if (move.id == 0 && from != goal[slot] && works(facts, map, from) &&
			works(facts, map, goal[slot]) && !(is_stuck && from == BLX__SYSTEM_GROUP)) {
			move.id = map->version;
			move.from = from;
			move.to = goal[slot];
		}
		if (move.id != 0 && from == move.from && goal[slot] == move.to) {
			blx__slots_add(&move.slice.slots, slot);
		}
	}
	if (move.id != 0) {
		map->move = move;
	}
}

/* ---- prefixes ------------------------------------------------------------------- */

static bool is_all_back(const struct blx__map_shard *shard)
{
	unsigned slot = 0;

	while (slot < shard->prefix.slots && shard->owners[slot] == BLX__SYSTEM_GROUP) {
		slot++;
	}
	return slot == shard->prefix.slots;
}

static void drop_prefixes(const struct blx__shards_facts *facts, struct blx__shard_map *map)
{
	unsigned kept = 0;
	unsigned i;

	for (i = 0; i < map->count; i++) {
		const struct blx__map_shard *shard = &map->shards[i];

		if (map->move.id != 0 || !is_all_back(shard) ||
			blx__shards_rule_of(facts, &shard->prefix) != NULL) {
			memmove(&map->shards[kept++], shard, sizeof *shard);
		}
	}
	map->count = kept;
}

static bool has_room_for(const struct blx__shard_map *map, const struct blx__prefix *prefix)
{
	unsigned i;

	for (i = 0; i < map->count; i++) {
		if (blx__prefix_overlaps(&map->shards[i].prefix, prefix)) {
			return false;
		}
	}
	return map->count < BLX__SHARDS_MAX;
}

static void found_groups(const struct blx__shards_facts *facts, struct blx__shard_map *map,
	const struct blx__shard_rule *rule)
{
	unsigned i;

	for (i = 1; rule != NULL && i < BLX__GROUPS_MAX; i++) {
		if (rule->groups[i] && !blx__shard_map_has(map, i)) {
			blx__plan_group_found(&facts->groups, map, i);
		}
	}
}

/* ---- members that leave ---------------------------------------------------------- */

static bool is_member(const struct blx__groups_facts *facts, uint64_t id)
{
	for (unsigned i = 0; i < facts->members_count; i++) {
		if (facts->members[i].id == id) {
			return true;
		}
	}
	return false;
}

/* Drops the members that were removed, and those whose removal was given up. */
static void drop_leavers(const struct blx__shards_facts *facts, struct blx__shard_map *map)
{
	for (unsigned i = map->leavers_count; i-- > 0;) {
		const struct blx__leaver *leaver = &map->leavers[i];

		if (!is_member(&facts->groups, leaver->id) || leaver->until_ms <= facts->now_ms) {
			blx__leaving_end(map, leaver->id);
		}
	}
}

/* A group that is new, or from before cluster version 6, counts as changed. */
static void plan_groups(const struct blx__shards_facts *facts, struct blx__shard_map *map)
{
	struct blx__replicas before[BLX__GROUPS_MAX];

	for (unsigned i = 1; i < BLX__GROUPS_MAX; i++) {
		before[i] = map->groups[i].wanted;
	}
	blx__plan_groups(&facts->groups, map);
	for (unsigned i = 1; facts->acks != NULL && i < BLX__GROUPS_MAX; i++) {
		struct blx__map_group *group = &map->groups[i];

		if (blx__shard_map_has(map, i) &&
			(group->wanted_since == 0 ||
				!blx__replicas_equal(&before[i], &group->wanted))) {
			group->wanted_since = map->version;
		}
	}
}

/* ---- the whole ------------------------------------------------------------------ */

void blx__plan_shards(const struct blx__shards_facts *facts, struct blx__shard_map *map)
{
	unsigned known;
	unsigned i;

	map->version++;
	drop_leavers(facts, map);
	end_move(facts, map);
	drop_prefixes(facts, map);
	known = map->count;
	for (i = 0; i < facts->rules_count; i++) {
		if (has_room_for(map, &facts->rules[i].prefix)) {
			map->shards[map->count++] =
				(struct blx__map_shard){.prefix = facts->rules[i].prefix};
		}
	}
	for (i = 0; i < map->count; i++) {
		found_groups(facts, map, blx__shards_rule_of(facts, &map->shards[i].prefix));
	}
	plan_groups(facts, map);
	/* Until the map with a new prefix is applied, conditions may still cross its border. */
	for (i = 0; i < known && map->move.id == 0; i++) {
		begin_move(facts, map, &map->shards[i]);
	}
}
