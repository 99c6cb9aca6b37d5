/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "cluster/offline/fold.h"
#include "store/machine/keeps.h"
#include "store/machine/shard/ledger.h"
#include "support/txns.h"

#include <string.h>

/* The prefix has one slot, which has the key below. */
static const struct blx__slice slice = {{.slots = 1, .len = 1, .key = "p"}, {{1}}};
static const uint8_t key[] = {'p', BLX__KEY_SEPARATOR, 'x'};

#define DEADLINE_MS 1000
#define TICKET      (UINT64_C(5) << 16)

/* What is left of one group. */
struct left {
	const char *value; /* of the key; NULL: none */
	uint64_t revision; /* of the value; the group's is 100 more */
	bool holds;
	uint64_t done;
	struct blx__slot_move move;
	uint64_t index;
	int64_t time_ms;

	/* Only the system group. */
	uint64_t version;
	uint8_t owner;
	struct blx__slot_move map_move;
	uint8_t verdict; /* to commit the part in group 1 with TICKET */

	uint64_t ticket; /* of a part whose first branch puts "then"; 0: none */
};

static struct blx__fold_input input;
static struct blx__fold_report report;
static struct blx__image *folded;

static void end(void)
{
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		blx__image_unref(input.images[i]);
	}
	blx__image_unref(input.backup);
	blx__image_unref(folded);
	blx__buf_finish(&report.losses);
}

static void add(
	struct blx__image_builder *builder, struct blx__ledger_key at, struct blx__buf *value)
{
	struct blx__key copy = {.len = at.len};

	memcpy(copy.bytes, at.bytes, at.len);
	cr_assert_eq(blx__image_builder_add_due(
			     builder, BLX__KEEPS_MAPS, &copy, value->data, value->len),
		0);
	blx__buf_finish(value);
}

static void add_holdings(
	struct blx__image_builder *builder, unsigned group, const struct left *left)
{
	static struct blx__holdings holdings;
	struct blx__buf value = {0};

	holdings = (struct blx__holdings){.count = left->holds || group == 0,
		.slices = {{slice.prefix, {{left->holds}}}},
		.move = left->move,
		.done = left->done};
	blx__holdings_put(&value, &holdings);
	add(builder, blx__ledger_key(BLX__LEDGER_HOLDINGS), &value);
}

static void add_map(struct blx__image_builder *builder, const struct left *left)
{
	static struct blx__shard_map map;
	struct blx__buf value = {0};

	map = (struct blx__shard_map){.version = left->version,
		.count = 1,
		.shards = {{slice.prefix, {left->owner}}},
		.groups = {[1] = {{1, {1}}}, [2] = {{1, {1}}}},
		.move = left->map_move};
	blx__shard_map_put(&value, &map);
	add(builder, blx__ledger_key(BLX__LEDGER_MAP), &value);
}

static void add_decision(struct blx__image_builder *builder, uint8_t verdict)
{
	uint8_t tickets[BLX__DECISION_TICKET_LEN] = {1};
	struct blx__buf value = {0};

	blx__store_u64(tickets + 1, TICKET);
	blx__decision_put(&value, &(struct blx__decision){verdict, {tickets, sizeof tickets}});
	add(builder, blx__ledger_key2(BLX__LEDGER_DECISION, DEADLINE_MS, 7), &value);
}

static void add_part(struct blx__image_builder *builder, uint64_t ticket)
{
	struct blx__txn_line put = {.kind = BLX__TXN_PUT,
		.key = key,
		.key_len = sizeof key,
		.value = (const uint8_t *)"then",
		.value_len = 4};
	struct blx__prepared prepared = {
		.attempt = {.id = 7, .deadline_ms = DEADLINE_MS}, .ticket = ticket};
	struct blx__buf value = {0};
	struct blx__buf part = {0};

	line_encode(&put, &part);
	prepared.part = (struct blx__span){part.data, part.len};
	blx__prepared_put(&value, &prepared);
	add(builder, blx__ledger_key1(BLX__LEDGER_PREPARED, 7), &value);
	blx__buf_finish(&part);
}

/* Group BLX__GROUPS_MAX is the backup. */
static void given(unsigned group, struct left left)
{
	struct blx__image_meta meta = {.index = left.index != 0 ? left.index : 9,
		.term = 1,
		.revision = left.revision + 100,
		.time_ms = left.time_ms};
	struct blx__image_item item = {.key = key,
		.key_len = sizeof key,
		.value = (const uint8_t *)left.value,
		.value_len = left.value != NULL ? strlen(left.value) : 0,
		.create_revision = 1,
		.mod_revision = left.revision != 0 ? left.revision : 1,
		.version = 1};
	struct blx__image **image = group < BLX__GROUPS_MAX ? &input.images[group] : &input.backup;
	struct blx__image_builder *builder;

	cr_assert_eq(blx__image_builder_create(&meta, &builder), 0);
	cr_assert(left.value == NULL || blx__image_builder_add_item(builder, &item) == 0);
	if (group < BLX__GROUPS_MAX) {
		add_holdings(builder, group, &left);
	}
	if (group == 0) {
		add_map(builder, &left);
	}
	if (left.verdict != BLX__VERDICT_ABORT) {
		add_decision(builder, left.verdict);
	}
	if (left.ticket != 0) {
		add_part(builder, left.ticket);
	}
	blx__image_unref(*image);
	cr_assert_eq(blx__image_builder_finish(builder, image), 0);
	blx__image_builder_destroy(builder);
}

/* Folds. value NULL: the key is absent. loss NULL: none is reported. */
static void expect(const char *value, const char *loss)
{
	const struct blx__item *item;
	const char *text;

	blx__image_unref(folded);
	blx__buf_finish(&report.losses);
	report = (struct blx__fold_report){0};
	cr_assert_eq(blx__fold(&input, &report, &folded), 0);
	blx__put_u8(&report.losses, 0);
	text = (const char *)report.losses.data;
	cr_assert(loss != NULL ? strstr(text, loss) != NULL : text[0] == '\0', "losses: %s", text);
	cr_assert_eq(blx__tree_count(blx__image_ledger(folded)), 0);
	item = blx__tree_get(blx__image_tree(folded), key, sizeof key);
	cr_assert_eq(item != NULL, value != NULL);
	if (value != NULL) {
		cr_assert_eq(blx__item_value_len(item), strlen(value));
		cr_assert_arr_eq(blx__item_value(item), value, strlen(value));
	}
}

static struct blx__slot_move move(uint64_t id, uint8_t from, uint8_t to)
{
	return (struct blx__slot_move){.id = id, .from = from, .to = to, .slice = slice};
}

Test(fold, a_key_comes_from_its_holder_and_not_from_what_was_left, .fini = end)
{
	given(0, (struct left){.value = "unpurged", .done = 2, .version = 3, .owner = 1});
	given(1, (struct left){.value = "held", .revision = 50, .holds = true, .done = 2});

	expect("held", NULL);
	cr_assert_eq(blx__image_meta(folded)->revision, 150);

	given(1, (struct left){.holds = true, .done = 2});
	expect(NULL, NULL);
}

Test(fold, frozen_slots_count_at_the_source_until_they_have_arrived, .fini = end)
{
	given(0, (struct left){.done = 2, .version = 4, .owner = 1, .map_move = move(4, 1, 2)});
	given(1, (struct left){.value = "frozen",
			 .revision = 900,
			 .holds = true,
			 .done = 2,
			 .move = move(4, 1, 2)});
	expect("frozen", "/p: 1 of 1 slots are as they were before a move: group 2 is in no dir");

	given(2, (struct left){.value = "copy", .move = move(4, 1, 2)});
	expect("frozen", NULL);

	given(2, (struct left){.value = "arrived", .holds = true, .done = 4});
	expect("arrived", NULL);
}

Test(fold, a_holder_from_before_a_move_is_used_and_named, .fini = end)
{
	given(0, (struct left){.done = 2, .version = 5, .owner = 2});
	given(1, (struct left){.value = "old", .holds = true, .done = 2});
	given(2, (struct left){0});
	expect("old", "before a move: group 2 does not have them");

	given(2, (struct left){.value = "new", .holds = true, .done = 4});
	expect("new", NULL);
}

Test(fold, a_slot_without_a_holder_gets_the_newest_copy_and_is_named, .fini = end)
{
	given(0, (struct left){.done = 2, .version = 4, .owner = 1, .map_move = move(4, 1, 2)});
	expect(NULL, "/p: 1 of 1 slots are lost: group 1 is in no directory");

	given(1, (struct left){.value = "unpurged", .revision = 20, .done = 4});
	given(BLX__GROUPS_MAX, (struct left){.value = "saved", .revision = 10});
	expect("unpurged", "lost: group 2 is in no directory");

	given(BLX__GROUPS_MAX, (struct left){.value = "saved", .revision = 30});
	expect("saved", "lost: group 2");
	cr_assert_eq(report.rescued, 1);
}

Test(fold, a_system_group_with_an_old_map_is_named, .fini = end)
{
	given(0, (struct left){.value = "old", .holds = true, .version = 1});
	given(1, (struct left){.value = "new", .holds = true, .done = 2});

	expect("new", "group 0 lacks writes: group 1");
}

Test(fold, a_part_gets_the_verdict_of_its_home, .fini = end)
{
	struct left home = {.done = 2, .version = 3, .owner = 1, .verdict = BLX__VERDICT_THEN};

	given(0, home);
	given(1, (struct left){.value = "before", .holds = true, .done = 2, .ticket = TICKET});
	expect("then", NULL);
	cr_assert_eq(report.committed, 1);

	home.verdict = BLX__VERDICT_ELSE;
	given(0, home);
	expect("before", NULL);

	home.verdict = BLX__VERDICT_THEN;
	given(0, home);
	given(1, (struct left){.value = "before", .holds = true, .done = 2, .ticket = TICKET + 1});
	expect("before", NULL);
	cr_assert_eq(report.aborted, 1, "a late copy of the part");
}

Test(fold, a_part_without_a_verdict_is_aborted_and_named_if_in_doubt, .fini = end)
{
	struct left home = {.done = 2, .version = 3, .owner = 1};

	given(0, home);
	given(1, (struct left){.value = "before", .holds = true, .done = 2, .ticket = TICKET});
	expect("before", "with /p/x may be half there: its part in group 1 is aborted");

	input.is_whole[0] = true;
	expect("before", NULL);

	home.time_ms = DEADLINE_MS + 1;
	given(0, home);
	expect("before", "group 0 may have forgotten the verdict");

	input.is_whole[1] = true;
	expect("before", NULL);
}

Test(fold, a_replica_from_before_a_committed_part_is_named, .fini = end)
{
	given(0, (struct left){.done = 2, .version = 3, .owner = 1, .verdict = BLX__VERDICT_THEN});
	given(1, (struct left){.value = "before", .holds = true, .done = 2, .index = 4});
	expect("before", "half there: group 1 lacks its part of at least 1");

	given(1, (struct left){.value = "then", .holds = true, .done = 2, .index = 6});
	expect("then", NULL);
}
