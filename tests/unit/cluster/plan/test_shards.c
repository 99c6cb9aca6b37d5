/* SPDX-License-Identifier: Apache-2.0 */
/* The deciders of the map, in a cluster whose groups do at once what the map says. */
#include "cluster/plan/shards.h"

#include "cluster/plan/pending.h"
#include "core/base/rng.h"
#include "store/kv/keep.h"
#include "support/test.h"

#include <string.h>

#define MEMBERS_MAX 12

static struct blx__holder_facts members[MEMBERS_MAX]; /* member n is at n - 1 */
static struct blx__group_report reports[BLX__GROUPS_MAX];
static struct blx__shard_rule rules[2];
static struct blx__tree *kept;
static struct blx__shards_facts facts;
static struct blx__shard_map map;
static unsigned moved; /* slots */

static void begin(void)
{
	cr_assert_eq(blx__tree_create(&kept), 0);
	facts = (struct blx__shards_facts){.groups = {.members = members,
						   .reports = reports,
						   .replicas = 3,
						   .may_weigh = true},
		.rules = rules};
	memset(&map, 0, sizeof map);
	memset(reports, 0, sizeof reports);
}

static void end(void)
{
	blx__tree_unref(kept);
}

/* Adds a member for each letter, which is its zone. */
static void join(const char *zones)
{
	for (; *zones != '\0'; zones++) {
		unsigned i = facts.groups.members_count++;

		members[i] = (struct blx__holder_facts){.id = i + 1,
			.zone = (uint64_t)*zones,
			.may_hold = true,
			.is_up = true,
			.standing = BLX__STANDING_STEADY};
	}
}

static void want_groups(unsigned count)
{
	rules[0] = (struct blx__shard_rule){.prefix = {256, 1, "s"}};
	memset(&rules[0].groups[1], true, count);
	facts.rules_count = 1;
}

static struct blx__buf bytes_of_map(void)
{
	struct blx__buf buf = {0};

	blx__shard_map_put(&buf, &map);
	return buf;
}

static unsigned count_new(const struct blx__replicas *set, const struct blx__replicas *old)
{
	unsigned count = 0;
	unsigned i;

	for (i = 0; i < set->count; i++) {
		count += !blx__replicas_have(old, set->ids[i]);
	}
	return count;
}

/* Returns whether the map has changed. The groups do not follow. */
static bool plan(void)
{
	static struct blx__shard_map old;
	struct blx__buf bytes[2];
	bool has_changed;
	unsigned i;

	old = map;
	map.version++;
	bytes[0] = bytes_of_map();
	map.version--;
	facts.kept = kept;
	blx__plan_shards(&facts, &map);
	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		if (blx__shard_map_has(&old, i)) {
			cr_assert_leq(count_new(&map.groups[i].wanted, &old.groups[i].wanted), 1);
			cr_assert_leq(count_new(&old.groups[i].wanted, &map.groups[i].wanted), 1);
		}
	}
	bytes[1] = bytes_of_map();
	cr_assert(blx__shard_map_get(bytes[1].data, bytes[1].len, &old), "the machine takes it");
	has_changed = bytes[0].len != bytes[1].len ||
		      memcmp(bytes[0].data, bytes[1].data, bytes[0].len) != 0;
	blx__buf_finish(&bytes[0]);
	blx__buf_finish(&bytes[1]);
	return has_changed;
}

static void follow(void)
{
	unsigned i;

	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		const struct blx__map_group *group = &map.groups[i];

		reports[i].voters = group->wanted;
		reports[i].leader = group->leader != 0 ? group->leader : group->wanted.ids[0];
		reports[i].is_settled = true;
	}
	if (map.move.id != 0 && reports[map.move.from].done < map.move.id) {
		reports[map.move.from].done = map.move.id;
		moved += blx__slots_count(&map.move.slice.slots);
	}
}

/* Returns how many maps it takes until none follows. */
static unsigned settle(void)
{
	unsigned count = 0;

	moved = 0;
	follow();
	while (plan()) {
		cr_assert_lt(++count, 1000, "the deciders never rest");
		follow();
	}
	return count;
}

static unsigned held_by(uint64_t id)
{
	unsigned count = 0;
	unsigned i;

	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		count += blx__replicas_have(&map.groups[i].wanted, id);
	}
	return count;
}

static unsigned led_by(uint64_t id)
{
	unsigned count = 0;
	unsigned i;

	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		count += map.groups[i].leader == id;
	}
	return count;
}

static unsigned zones_of(unsigned group)
{
	const struct blx__replicas *set = &map.groups[group].wanted;
	struct blx__replicas zones = {0};
	unsigned i;

	for (i = 0; i < set->count; i++) {
		blx__replicas_add(&zones, members[set->ids[i] - 1].zone);
	}
	return zones.count;
}

static unsigned slots_of(unsigned group)
{
	unsigned count = 0;
	unsigned i;

	for (i = 0; i < map.shards[0].prefix.slots; i++) {
		count += map.shards[0].owners[i] == group;
	}
	return count;
}

/* ---- slots ---- */

Test(shards, each_slot_moves_once_and_a_new_group_takes_only_its_share, .init = begin, .fini = end)
{
	unsigned n;

	join("aaa");
	want_groups(4);
	(void)settle();
	cr_assert_eq(moved, 256);

	for (n = 5; n <= 20; n++) {
		want_groups(n);
		(void)settle();
		cr_assert_eq(slots_of(n), 256 / n);
		cr_assert_eq(moved, 256 / n, "%u groups", n);
	}
}

Test(shards, slots_move_only_after_their_prefix_is_known_and_their_group_works, .init = begin,
	.fini = end)
{
	join("aaa");
	want_groups(1);
	cr_assert(plan());
	cr_assert_not(plan());
	cr_assert_eq(map.move.id, 0);

	follow();
	cr_assert(plan());
	cr_assert(map.move.id == map.version && map.move.from == 0 && map.move.to == 1);
	cr_assert_not(plan(), "until the source reports the end");
	cr_assert_eq(slots_of(0), 256);
}

Test(shards, without_a_rule_the_slots_move_back_and_the_prefix_leaves, .init = begin, .fini = end)
{
	join("a");
	want_groups(3);
	(void)settle();

	facts.rules_count = 0;
	(void)settle();

	cr_assert_eq(moved, 256);
	cr_assert_eq(map.count, 0);
}

Test(shards, a_rule_waits_for_the_prefix_that_it_overlaps, .init = begin, .fini = end)
{
	join("a");
	want_groups(2);
	rules[1] = (struct blx__shard_rule){.prefix = {16, 3, "s\0x"}, .groups = {[3] = true}};
	facts.rules_count = 2;
	(void)settle();
	cr_assert(map.count == 1 && !blx__shard_map_has(&map, 3));

	facts.rules = &rules[1];
	facts.rules_count = 1;
	(void)settle();

	cr_assert_eq(moved, 256 + 16);
	cr_assert(map.count == 1 && slots_of(3) == 16);
}

Test(shards, a_condition_across_shard_keys_keeps_all_slots_in_the_system_group, .init = begin,
	.fini = end)
{
	struct blx__txn_line exists = {
		.kind = BLX__TXN_IF_EXISTS, .key = (const uint8_t *)"lease", .key_len = 5};
	struct blx__item_parts parts = {.key = (const uint8_t *)"s\0a", .key_len = 3};
	struct blx__buf keep = {0};
	struct blx__txn guards;
	bool found;

	blx__txn_init(&guards);
	cr_assert_eq(blx__txn_add(&guards, &exists), 0);
	blx__keep_encode(&guards, &keep);
	parts.keep = keep.data;
	parts.keep_len = keep.len;
	cr_assert_eq(blx__tree_put(&kept, blx__item_create_of(&parts)), 0);
	join("a");
	want_groups(2);

	(void)settle();
	cr_assert_eq(moved, 0);
	cr_assert_eq(blx__tree_delete(&kept, parts.key, parts.key_len, &found), 0);
	(void)settle();
	cr_assert_eq(moved, 256);
	blx__txn_finish(&guards);
	blx__buf_finish(&keep);
}

/* ---- replicas ---- */

Test(groups, replicas_spread_over_zones_first_and_then_evenly, .init = begin, .fini = end)
{
	unsigned i;

	join("aaaabbc");
	want_groups(12);

	(void)settle();

	for (i = 1; i <= 12; i++) {
		cr_assert_eq(zones_of(i), 3);
	}
	cr_assert(held_by(1) == 3 && held_by(4) == 3 && held_by(5) == 6 && held_by(7) == 12);
}

Test(groups, new_members_and_zones_get_their_share, .init = begin, .fini = end)
{
	unsigned i;

	join("a");
	want_groups(12);
	(void)settle();
	join("aa");
	(void)settle();
	cr_assert(held_by(2) == 12 && held_by(3) == 12);

	join("bbbccc");
	(void)settle();

	for (i = 1; i <= 12; i++) {
		cr_assert_eq(zones_of(i), 3);
	}
	for (i = 1; i <= 9; i++) {
		cr_assert_eq(held_by(i), 4, "member %u has %u", i, held_by(i));
	}
}

Test(groups, only_two_groups_copy_their_data_for_balance_at_a_time, .init = begin, .fini = end)
{
	join("aaa");
	want_groups(12);
	(void)settle();
	join("a");

	while (plan()) {
	}

	cr_assert_eq(held_by(4), 2);
}

Test(groups, a_member_keeps_its_replicas_while_it_is_down_and_not_when_it_is_lost, .init = begin,
	.fini = end)
{
	join("aaaa");
	want_groups(8);
	(void)settle();

	members[0].is_up = false;
	(void)settle();
	cr_assert(held_by(1) == 6 && led_by(1) == 0);
	members[0].is_lost = true;
	(void)settle();
	cr_assert(held_by(1) == 0 && held_by(2) == 8);
	members[1].is_up = false;
	members[1].is_lost = true;
	(void)settle();
	cr_assert_eq(held_by(2), 8, "no other member can take them");
}

Test(groups, one_that_has_lost_its_majority_keeps_a_lost_voter_in_the_map, .init = begin,
	.fini = end)
{
	struct blx__replicas before;
	unsigned i;

	join("aaaaa");
	want_groups(1);
	(void)settle();
	before = map.groups[1].wanted;

	for (i = 0; i < 2; i++) {
		members[before.ids[i] - 1].is_up = false;
		members[before.ids[i] - 1].is_lost = true;
	}
	while (plan()) { /* the group follows no map */
	}
	cr_assert(blx__replicas_have(&map.groups[1].wanted, before.ids[1]));
}

Test(groups, one_without_a_majority_keeps_a_voter_that_is_being_removed, .init = begin, .fini = end)
{
	struct blx__replicas before;

	join("aaaaa");
	want_groups(1);
	(void)settle();
	before = map.groups[1].wanted;

	members[before.ids[0] - 1].is_up = false;
	members[before.ids[1] - 1].is_up = false;
	members[before.ids[1] - 1].may_hold = false;
	while (plan()) { /* the group follows no map */
	}
	cr_assert(blx__replicas_equal(&map.groups[1].wanted, &before));

	members[before.ids[0] - 1].is_up = true;
	(void)settle();
	cr_assert_not(blx__replicas_have(&map.groups[1].wanted, before.ids[1]));
}

Test(groups, a_frozen_voter_that_was_replaced_returns_to_the_map, .init = begin, .fini = end)
{
	struct blx__holder_facts *dead;
	struct blx__holder_facts *frozen;
	const struct blx__replicas *wanted = &map.groups[1].wanted;

	join("aaaaa");
	want_groups(1);
	(void)settle();
	dead = &members[wanted->ids[0] - 1];
	frozen = &members[wanted->ids[1] - 1];

	dead->is_up = false;
	dead->may_hold = false;
	frozen->may_hold = false;
	while (plan()) { /* the group follows no map */
	}
	cr_assert_not(blx__replicas_have(wanted, dead->id));
	cr_assert_not(blx__replicas_have(wanted, frozen->id));

	frozen->is_up = false;
	cr_assert(plan());
	cr_assert_not(plan());
	cr_assert(blx__replicas_have(wanted, dead->id) || blx__replicas_have(wanted, frozen->id));

	frozen->is_up = true;
	(void)settle();
	cr_assert_eq(held_by(dead->id) + held_by(frozen->id), 0);
	cr_assert_eq(wanted->count, 3);
}

static struct blx__holder_facts *demote(uint64_t id)
{
	members[id - 1].may_hold = false;
	members[id - 1].is_demoted = true;
	return &members[id - 1];
}

Test(groups, demoted_voters_stay_in_the_map_until_their_successors_vote, .init = begin, .fini = end)
{
	const struct blx__replicas *wanted = &map.groups[1].wanted;
	struct blx__replicas before;

	join("aaaaa");
	want_groups(1);
	(void)settle();
	before = *wanted;
	(void)demote(before.ids[0]);
	(void)demote(before.ids[1]);

	cr_assert(plan());
	cr_assert_not(plan());
	cr_assert(wanted->count == 4 && count_new(&before, wanted) == 0);

	follow();
	cr_assert(plan());
	cr_assert_not(plan(), "until the first one has left the group");
	cr_assert(wanted->count == 3 && blx__replicas_have(wanted, before.ids[1]));

	(void)settle();
	cr_assert(wanted->count == 3 && held_by(before.ids[0]) + held_by(before.ids[1]) == 0);
}

Test(groups, a_demoted_voter_leaves_the_map_while_it_is_down_and_returns_if_it_leads, .init = begin,
	.fini = end)
{
	const struct blx__replicas *wanted = &map.groups[1].wanted;
	struct blx__holder_facts *demoted;

	join("aaaaa");
	want_groups(1);
	(void)settle();
	demoted = demote(reports[1].leader);
	cr_assert(plan());

	demoted->is_up = false;
	cr_assert(plan());
	cr_assert_not(plan());
	cr_assert(wanted->count == 3 && held_by(demoted->id) == 0, "it gets no second successor");

	demoted->is_up = true;
	cr_assert(plan());
	cr_assert_not(plan());
	cr_assert(wanted->count == 4 && held_by(demoted->id) == 1 && led_by(demoted->id) == 0);

	(void)settle();
	cr_assert(wanted->count == 3 && held_by(demoted->id) == 0);
}

Test(groups, a_member_that_leaves_gives_up_all_but_the_last_replica, .init = begin, .fini = end)
{
	join("aaa");
	want_groups(4);
	(void)settle();

	members[0].may_hold = members[1].may_hold = false;
	(void)settle();
	cr_assert(held_by(1) + held_by(2) == 0 && led_by(3) == 4);
	members[2].may_hold = false;
	(void)settle();
	cr_assert_eq(held_by(3), 4);
}

Test(groups, the_map_says_when_their_wanted_voters_have_changed, .init = begin, .fini = end)
{
	static const struct blx__group_ack acks[BLX__GROUPS_MAX];
	uint64_t upgraded;

	join("aaaa");
	want_groups(1);
	(void)settle();
	cr_assert_eq(map.groups[1].wanted_since, 0, "below cluster version 6");

	facts.acks = acks;
	cr_assert(plan());
	upgraded = map.version;
	(void)settle();
	cr_assert_eq(map.groups[1].wanted_since, upgraded);

	members[map.groups[1].wanted.ids[0] - 1].may_hold = false;
	cr_assert(plan());
	cr_assert_eq(map.groups[1].wanted_since, map.version);
}

Test(groups, follow_the_number_of_replicas_up_and_down, .init = begin, .fini = end)
{
	join("aabbc");
	want_groups(1);
	facts.groups.replicas = 5;
	(void)settle();
	cr_assert_eq(map.groups[1].wanted.count, 5);

	facts.groups.replicas = 3;
	(void)settle();

	cr_assert(map.groups[1].wanted.count == 3 && zones_of(1) == 3);
}

Test(groups, none_is_founded_on_a_minority_and_none_changes_without_a_leader, .init = begin,
	.fini = end)
{
	join("aaa");
	want_groups(1);
	members[1].is_up = members[2].is_up = false;
	(void)settle();
	cr_assert_not(blx__shard_map_has(&map, 1));

	members[1].is_up = true;
	cr_assert(plan());
	members[2].is_up = true;
	cr_assert_not(plan());
	cr_assert_eq(map.groups[1].wanted.count, 2);
	(void)settle();
	cr_assert_eq(map.groups[1].wanted.count, 3);
}

/* ---- leaders ---- */

Test(groups, a_member_that_returns_leads_its_share_again, .init = begin, .fini = end)
{
	join("aaa");
	want_groups(12);
	members[0].is_up = false;
	(void)settle();
	cr_assert(led_by(2) == 6 && led_by(3) == 6);

	members[0].is_up = true;
	facts.groups.may_weigh = false;
	(void)settle();
	cr_assert_eq(led_by(1), 0);
	facts.groups.may_weigh = true;
	(void)settle();

	cr_assert(led_by(1) == 4 && led_by(2) == 4 && led_by(3) == 4);
}

Test(groups, a_member_that_flaps_gets_no_group_for_the_balance, .init = begin, .fini = end)
{
	join("aaa");
	want_groups(12);
	members[0].standing = BLX__STANDING_PROBATION;
	members[0].is_up = false;
	facts.groups.may_weigh = true;
	(void)settle();
	members[0].is_up = true;
	(void)settle();
	cr_assert_eq(led_by(1), 0);

	members[0].standing = BLX__STANDING_SETTLING;
	(void)settle();

	cr_assert(led_by(1) == 4 && led_by(2) == 4 && led_by(3) == 4);
}

Test(groups, the_balance_does_not_weaken_a_majority, .init = begin, .fini = end)
{
	join("aaa");
	want_groups(4);
	(void)settle();
	join("a");
	members[3].standing = BLX__STANDING_PROBATION;
	cr_assert_not(plan(), "the new holder flaps");

	members[3].standing = BLX__STANDING_STEADY;
	members[0].is_full = members[1].is_full = true;
	(void)settle();
	cr_assert_eq(held_by(4), 0, "each group would keep a slow disk");

	members[0].is_full = members[1].is_full = false;
	(void)settle();
	cr_assert_eq(held_by(4), 3);
}

Test(groups, a_member_that_flaps_does_not_block_the_balance, .init = begin, .fini = end)
{
	join("aaa");
	want_groups(4);
	(void)settle();
	join("aa");
	members[3].standing = BLX__STANDING_PROBATION;
	(void)settle();
	cr_assert_eq(held_by(4), 0);
	cr_assert_eq(held_by(5), 3);
}

Test(groups, the_leader_of_a_busy_group_gives_up_its_other_groups, .init = begin, .fini = end)
{
	join("aaa");
	want_groups(9);
	(void)settle();

	reports[1].load = 10000;
	(void)settle();

	cr_assert_eq(led_by(map.groups[1].leader), 1);
}

Test(groups, leaders_stay_while_the_load_only_wavers, .init = begin, .fini = end)
{
	struct blx__rng rng;
	unsigned changes = 0;
	unsigned i;

	blx__rng_init(&rng, 1);
	join("aaaaa");
	want_groups(16);
	(void)settle();

	for (i = 0; i < 16 * 200; i++) {
		reports[1 + i % 16].load = 900 + blx__rng_below(&rng, 200);
		changes += i % 16 == 15 ? settle() : 0;
	}

	cr_assert_eq(changes, 0);
}

static void disturb(struct blx__rng *rng)
{
	struct blx__holder_facts *member =
		&members[blx__rng_below(rng, facts.groups.members_count)];

	member->is_up = blx__rng_below(rng, 4) != 0;
	member->is_lost = !member->is_up && blx__rng_below(rng, 2) != 0;
	member->may_hold = blx__rng_below(rng, 6) != 0;
	member->is_demoted = !member->may_hold && member->id % 2 != 0;
	member->zone = blx__rng_below(rng, 4);
	reports[1 + blx__rng_below(rng, 10)].load = blx__rng_below(rng, 3000);
	facts.groups.replicas = blx__rng_below(rng, 8) != 0
					? facts.groups.replicas
					: 1 + 2 * (unsigned)blx__rng_below(rng, 4);
}

Test(groups, the_deciders_come_to_rest_after_any_change, .init = begin, .fini = end)
{
	struct blx__rng rng;
	unsigned i;

	blx__rng_init(&rng, 1);
	join("aaaaaaaaa");
	want_groups(10);

	for (i = 0; i < 400; i++) {
		unsigned group;

		disturb(&rng);
		(void)settle();
		for (group = 1; group <= 10; group++) {
			uint64_t leader = map.groups[group].leader;

			cr_assert(blx__shard_map_has(&map, group));
			cr_assert(leader == 0 ||
				  (members[leader - 1].is_up &&
					  blx__replicas_have(&map.groups[group].wanted, leader)));
		}
	}
}

/* ---- reports ---- */

Test(report, is_read_back_unless_its_sums_could_overflow)
{
	struct blx__group_report report = {
		0, 2, 3, 4, 5, 6, 7, 8, 13, 11, 12, true, true, false, {1, {9}}, {1, {10}}};
	struct blx__group_report back;
	struct blx__reader reader;
	struct blx__buf buf = {0};

	blx__group_report_put(&buf, &report);
	report.load = UINT64_MAX / 2;
	blx__group_report_put(&buf, &report);
	reader = blx__reader_of(buf.data, buf.len);

	back = blx__group_report_get(&reader);
	cr_assert(blx__reader_ok(&reader) && back.is_asleep && !back.is_settled);
	cr_assert(back.term == 2 && back.commit == 3 && back.revision == 4 && back.keys == 5 &&
		  back.bytes == 6 && back.load == 7 && back.done == 8);
	cr_assert(
		back.prepared == 11 && back.locks == 12 && back.is_purging && back.map_floor == 13);
	cr_assert(blx__replicas_have(&back.voters, 9) && blx__group_report_has(&back, 10));
	(void)blx__group_report_get(&reader);
	cr_assert_not(blx__reader_ok(&reader));
	blx__buf_finish(&buf);
}

/* ---- what is pending ---- */

static struct blx__pending found[BLX__GROUPS_MAX];
static unsigned found_count;

static void note(const struct blx__pending *pending, void *data)
{
	(void)data;
	cr_assert_lt(found_count, BLX__GROUPS_MAX);
	found[found_count++] = *pending;
}

/* Returns the reason of the first finding. -1: there is none. */
static int first_reason(void)
{
	facts.kept = kept;
	reports[BLX__SYSTEM_GROUP].leader = 1;
	found_count = 0;
	blx__plan_pending(&facts, &map, note, NULL);
	return found_count > 0 ? (int)found[0].reason : -1;
}

Test(pending, follows_a_rule_from_its_first_map_to_its_removal, .init = begin, .fini = end)
{
	join("aaa");
	cr_assert_eq(first_reason(), -1);
	want_groups(2);
	cr_assert_eq(first_reason(), BLX__PENDING_PLANNING);
	(void)plan();
	cr_assert_eq(first_reason(), BLX__PENDING_NO_QUORUM);
	follow();
	cr_assert_eq(first_reason(), BLX__PENDING_SLOTS);
	cr_assert_eq(found[0].count, 256);
	(void)settle();
	cr_assert_eq(first_reason(), -1);
	reports[BLX__SYSTEM_GROUP].is_purging = true;
	cr_assert_eq(first_reason(), BLX__PENDING_PURGING);
	reports[BLX__SYSTEM_GROUP].is_purging = false;

	facts.rules_count = 0;

	cr_assert_eq(first_reason(), BLX__PENDING_SLOTS);
	(void)settle();
	cr_assert_eq(first_reason(), -1);
}

Test(pending, names_the_prefix_that_a_rule_waits_for, .init = begin, .fini = end)
{
	join("aaa");
	want_groups(1);
	(void)settle();
	rules[1] = rules[0];
	facts.rules_count = 2;
	cr_assert_eq(first_reason(), BLX__PENDING_DUPLICATE);

	rules[1].prefix.slots = 8;

	cr_assert_eq(first_reason(), BLX__PENDING_OVERLAP);
	cr_assert(found[0].rule == &rules[1] && found[0].shard == &map.shards[0]);
}

Test(pending, says_that_members_are_too_few_or_down, .init = begin, .fini = end)
{
	join("aa");
	members[1].is_up = false;
	want_groups(2);
	(void)settle();
	cr_assert_eq(first_reason(), BLX__PENDING_FEW_MEMBERS);
	cr_assert_eq(found[0].count, 2);

	members[1].is_up = true;
	(void)settle();
	members[1].is_up = false;

	cr_assert_eq(first_reason(), BLX__PENDING_FEW_REPLICAS);
	cr_assert_eq(found_count, 2);
	cr_assert(found[1].reason == BLX__PENDING_MEMBER_DOWN && found[1].member == 2);
	cr_assert(blx__pending_is_warning(&found[0]) && blx__pending_is_warning(&found[1]));
}

/* Otherwise a wait would never end. */
Test(pending, has_only_warnings_whenever_the_deciders_rest, .init = begin, .fini = end)
{
	unsigned state;
	unsigned i;

	join("aabb");
	want_groups(2);
	(void)settle();
	/* Each member is up, down, lost or about to leave. */
	for (state = 0; state < 3 * 256; state++) {
		for (i = 0; i < 4; i++) {
			unsigned own = state >> 2 * i & 3;

			members[i].is_up = own == 0 || own == 3;
			members[i].is_lost = own == 2;
			members[i].may_hold = own != 3;
		}
		facts.groups.replicas = 1 + state / 256;
		(void)settle();
		cr_assert(first_reason() == -1 || blx__pending_is_warning(&found[0]), "%u: %d",
			state, found[0].reason);
	}
}

/* ---- regions and preferred zones ---- */

/* Ranks the zones by the position of their letters, for all groups. All members are steady. */
static void prefer(const char *zones)
{
	unsigned i;

	memset(facts.groups.prefers, true, sizeof facts.groups.prefers);
	for (i = 0; i < facts.groups.members_count; i++) {
		const char *at = strchr(zones, (int)members[i].zone);

		memset(members[i].ranks, at != NULL ? (int)(at - zones) : (int)strlen(zones),
			sizeof members[i].ranks);
		members[i].standing = BLX__STANDING_STEADY;
	}
}

Test(shards, replicas_are_spread_over_regions_before_zones, .init = begin, .fini = end)
{
	join("abcdxy");
	members[4].region = 1;
	members[5].region = 2;
	want_groups(8);
	(void)settle();

	cr_assert(held_by(5) == 8 && held_by(6) == 8);
	cr_assert(held_by(1) == 2 && held_by(4) == 2);
}

Test(shards, each_group_gets_a_replica_in_the_preferred_zone_and_keeps_its_spread, .init = begin,
	.fini = end)
{
	join("abxy");
	members[2].region = 1;
	members[3].region = 2;
	want_groups(8);
	(void)settle();
	cr_assert_eq(held_by(1), 4);

	prefer("a");
	(void)settle();

	cr_assert(held_by(1) == 8 && held_by(3) == 8 && held_by(4) == 8);
	cr_assert_eq(led_by(1), 8);
}

Test(shards, leaders_are_balanced_within_the_preferred_zone_only, .init = begin, .fini = end)
{
	join("aab");
	want_groups(12);
	(void)settle();
	cr_assert_gt(led_by(3), 0);

	prefer("ab");
	(void)settle();

	cr_assert_eq(led_by(3), 0);
	cr_assert(led_by(1) >= 5 && led_by(2) >= 5);
}

Test(shards, leaders_return_to_the_preferred_zone_only_when_it_is_steady, .init = begin,
	.fini = end)
{
	join("abc");
	prefer("ab");
	want_groups(4);
	(void)settle();
	cr_assert_eq(led_by(1), 4);

	members[0].is_up = false;
	members[0].standing = BLX__STANDING_UNFIT;
	(void)settle();
	cr_assert_eq(led_by(2), 4);

	members[0].is_up = true;
	members[0].standing = BLX__STANDING_PROBATION;
	cr_assert_eq(settle(), 0);

	members[0].standing = BLX__STANDING_STEADY;
	cr_assert_eq(settle(), 1);
	cr_assert_eq(led_by(1), 4);
}
