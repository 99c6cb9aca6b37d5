/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/plan/pending.h"

#include "store/machine/shard/holdings.h"

#include <string.h>

struct look {
	const struct blx__shards_facts *facts;
	const struct blx__shard_map *map;
	blx__pending_cb *cb;
	void *data;
};

static void tell(const struct look *look, struct blx__pending pending)
{
	look->cb(&pending, look->data);
}

/* ---- rules and slots ------------------------------------------------------------ */

static void look_at_rule(const struct look *look, const struct blx__shard_rule *rule)
{
	const struct blx__shard_map *map = look->map;
	struct blx__pending pending = {.reason = BLX__PENDING_PLANNING, .rule = rule};
	unsigned i = 0;

	while (i < map->count && !blx__prefix_overlaps(&map->shards[i].prefix, &rule->prefix)) {
		i++;
	}
	if (blx__shards_rule_of(look->facts, &rule->prefix) != rule) {
		pending.reason = BLX__PENDING_DUPLICATE;
	} else if (i < map->count && blx__prefix_equal(&map->shards[i].prefix, &rule->prefix)) {
		return;
	} else if (i < map->count) {
		pending.reason = BLX__PENDING_OVERLAP;
		pending.shard = &map->shards[i];
	} else if (map->count == BLX__SHARDS_MAX) {
		pending.reason = BLX__PENDING_MAP_FULL;
	}
	tell(look, pending);
}

/* The map that gets a prefix also gets the groups of its rule, if enough members are up. */
static void look_for_groups(const struct look *look)
{
	struct blx__pending pending = {.reason = BLX__PENDING_FEW_MEMBERS};
	const struct blx__shard_map *map = look->map;
	bool is_missing[BLX__GROUPS_MAX] = {false};
	unsigned group;
	unsigned i;

	for (i = 0; i < map->count; i++) {
		const struct blx__shard_rule *rule =
			blx__shards_rule_of(look->facts, &map->shards[i].prefix);

		for (group = 1; rule != NULL && group < BLX__GROUPS_MAX; group++) {
			if (rule->groups[group] && !blx__shard_map_has(map, group) &&
				!is_missing[group]) {
				is_missing[group] = true;
				pending.count++;
			}
		}
	}
	if (pending.count > 0 && !blx__plan_may_found(&look->facts->groups)) {
		tell(look, pending);
	} else if (pending.count > 0) {
		tell(look, (struct blx__pending){.reason = BLX__PENDING_PLANNING});
	}
}

static void look_at_slots(const struct look *look, const struct blx__map_shard *shard)
{
	struct blx__pending pending = {.reason = BLX__PENDING_SLOTS, .shard = shard};
	const struct blx__slot_move *move = &look->map->move;
	bool has_move = move->id != 0 && blx__prefix_equal(&move->slice.prefix, &shard->prefix);
	bool has_rule = blx__shards_rule_of(look->facts, &shard->prefix) != NULL;
	const struct blx__item *obstacle = NULL;
	uint8_t goal[BLX__SLOTS_MAX];
	unsigned slot;

	if (has_rule && memchr(shard->owners, BLX__SYSTEM_GROUP, shard->prefix.slots) != NULL) {
		obstacle = blx__shards_obstacle(look->facts, &shard->prefix);
	}
	if (obstacle != NULL) {
		tell(look,
			(struct blx__pending){
				.reason = BLX__PENDING_OBSTACLE, .shard = shard, .item = obstacle});
	}
	blx__shards_goal(look->facts, shard, goal);
	for (slot = 0; slot < shard->prefix.slots; slot++) {
		pending.count += shard->owners[slot] != goal[slot] ||
				 (has_move && blx__slots_have(&move->slice.slots, slot));
	}
	if (pending.count > 0) {
		tell(look, pending);
	} else if (!has_rule) {
		tell(look, (struct blx__pending){.reason = BLX__PENDING_PLANNING});
	}
}

/* ---- groups --------------------------------------------------------------------- */

/* Returns whether the deciders will give the group other members than the map has. */
static bool will_change(const struct blx__groups_facts *facts, const struct blx__replicas *wanted)
{
	bool has_spare = false;
	unsigned staying = 0;
	unsigned lost = 0;
	unsigned i;

	for (i = 0; i < facts->members_count; i++) {
		const struct blx__holder_facts *member = &facts->members[i];

		if (blx__replicas_have(wanted, member->id)) {
			staying += member->may_hold;
			lost += member->is_lost;
		} else if (member->may_hold && member->is_up) {
			has_spare = true;
		}
	}
	return wanted->count > facts->replicas ||
	       (staying < wanted->count && (has_spare || wanted->count > 1)) ||
	       (has_spare && (lost > 0 || wanted->count < facts->replicas));
}

/* Returns whether the group stays with fewer replicas than groups.replicas. */
static bool look_at_group(const struct look *look, unsigned group)
{
	const struct blx__groups_facts *facts = &look->facts->groups;
	const struct blx__group_report *report = &facts->reports[group];
	const struct blx__replicas *wanted = &look->map->groups[group].wanted;

	if (report->leader != 0 && report->is_purging) {
		tell(look, (struct blx__pending){.reason = BLX__PENDING_PURGING, .group = group});
	}
	if (report->leader == 0 || group == BLX__SYSTEM_GROUP) {
		return false;
	}
	if (!report->is_settled || report->others.count > 0 ||
		!blx__replicas_equal(&report->voters, wanted) || will_change(facts, wanted)) {
		tell(look, (struct blx__pending){.reason = BLX__PENDING_REPLICAS, .group = group});
		return false;
	}
	return wanted->count < facts->replicas;
}

static void look_at_member(const struct look *look, const struct blx__holder_facts *member)
{
	struct blx__pending pending = {.reason = BLX__PENDING_MEMBER_DOWN, .member = member->id};
	unsigned i;

	for (i = 1; !member->is_up && i < BLX__GROUPS_MAX; i++) {
		const struct blx__replicas *voters = &look->facts->groups.reports[i].voters;

		pending.count += blx__replicas_have(
			voters->count > 0 ? voters : &look->map->groups[i].wanted, member->id);
	}
	if (pending.count > 0) {
		tell(look, pending);
	}
}

/* Names a group without a leader if there is one, because that needs the operator. */
static void look_at_leaver(const struct look *look, uint64_t id)
{
	const struct blx__group_report *reports = look->facts->groups.reports;
	struct blx__pending pending = {.reason = BLX__PENDING_LEAVING, .member = id};

	for (unsigned i = 1; i < BLX__GROUPS_MAX; i++) {
		if (blx__group_has_released(&look->map->groups[i], &look->facts->acks[i], id)) {
			continue;
		}
		if (pending.count++ == 0 || reports[i].leader == 0) {
			pending.group = i;
		}
	}
	tell(look, pending);
}

void blx__plan_pending(const struct blx__shards_facts *facts, const struct blx__shard_map *map,
	blx__pending_cb *cb, void *data)
{
	struct look look = {.facts = facts, .map = map, .cb = cb, .data = data};
	struct blx__pending few = {.reason = BLX__PENDING_FEW_REPLICAS};
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (blx__shard_map_has(map, i) && facts->groups.reports[i].leader == 0) {
			tell(&look, (struct blx__pending){
					    .reason = BLX__PENDING_NO_QUORUM, .group = i});
		}
	}
	for (i = 0; i < facts->rules_count; i++) {
		look_at_rule(&look, &facts->rules[i]);
	}
	look_for_groups(&look);
	for (i = 0; i < map->count; i++) {
		look_at_slots(&look, &map->shards[i]);
	}
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		few.count += blx__shard_map_has(map, i) && look_at_group(&look, i);
	}
	if (few.count > 0) {
		tell(&look, few);
	}
	for (i = 0; i < facts->groups.members_count; i++) {
		const struct blx__holder_facts *member = &facts->groups.members[i];

		look_at_member(&look, member);
		if (blx__shard_map_leaver(map, member->id) != NULL && facts->acks != NULL) {
			look_at_leaver(&look, member->id);
		}
	}
}
