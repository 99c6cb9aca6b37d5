/* SPDX-License-Identifier: Apache-2.0 */
/* The map, the rules that ask for it, and the commands and answers of the ledger as bytes. */
#include "store/machine/shard/shard_map.h"

#include "store/machine/shard/ledger_command.h"
#include "store/machine/shard/shard_rule.h"
#include "support/test.h"

#include <string.h>

#define KEY(text) (const uint8_t *)(text), sizeof(text) - 1

static struct blx__shard_map map;
static struct blx__shard_map back;
static struct blx__buf buf;

/* The keys a, b, c and e are in slots 0 to 3. The last one is moving from group 1 to group 2. */
static void begin(void)
{
	map.version = 9;
	map.count = 1;
	map.shards[0] = (struct blx__map_shard){{4, 3, "x\0s"}, {0, 1, 2, 1}};
	map.groups[1] = (struct blx__map_group){{2, {5, 6}}, true, 6};
	map.groups[2] = (struct blx__map_group){{1, {UINT64_MAX}}, false, 0};
	map.move = (struct blx__slot_move){8, 1, 2, {map.shards[0].prefix, {{8}}}};
}

static void end(void)
{
	blx__buf_finish(&buf);
}

static bool is_read_back(void)
{
	blx__buf_reset(&buf);
	blx__shard_map_put(&buf, &map);
	return blx__shard_map_get(buf.data, buf.len, &back);
}

Test(shard_map, is_read_back_and_no_part_of_it, .init = begin, .fini = end)
{
	size_t len;

	cr_assert(is_read_back());

	cr_assert(back.version == 9 && back.move.id == 8 && back.groups[1].leader == 6);
	cr_assert(back.groups[1].is_founded && !back.groups[2].is_founded);
	cr_assert(blx__replicas_equal(&back.groups[2].wanted, &map.groups[2].wanted));
	cr_assert_arr_eq(back.shards[0].owners, map.shards[0].owners, BLX__SLOTS_MAX);
	for (len = 0; len < buf.len; len++) {
		cr_assert_not(blx__shard_map_get(buf.data, len, &back));
	}
}

Test(shard_map, has_the_members_that_leave_and_the_versions_of_the_voters, .init = begin,
	.fini = end)
{
	map.groups[2].wanted_since = 9;
	map.leavers[map.leavers_count++] = (struct blx__leaver){5, 1234};
	cr_assert(is_read_back());
	cr_assert(back.groups[1].wanted_since == 0 && back.groups[2].wanted_since == 9);
	cr_assert_eq(blx__shard_map_leaver(&back, 5)->until_ms, 1234);
	cr_assert_not(blx__shard_map_get(buf.data, buf.len - 1, &back));

	map.leavers[map.leavers_count++] = map.leavers[0];
	cr_assert_not(is_read_back(), "a member twice");
	map.leavers_count = 0;
	map.groups[2].wanted_since = 10;
	cr_assert_not(is_read_back(), "voters from the future");
}

Test(shard_map, one_that_contradicts_itself_is_refused, .init = begin, .fini = end)
{
	map.shards[0].owners[0] = 3;
	cr_assert_not(is_read_back(), "an owner that does not exist");
	begin();
	map.shards[map.count++].prefix = (struct blx__prefix){1, 1, "x"};
	cr_assert_not(is_read_back(), "prefixes that overlap");
	begin();
	map.move.to = 3;
	cr_assert_not(is_read_back(), "a target that does not exist");
	begin();
	map.move.slice.slots.bits[0] = 9;
	cr_assert_not(is_read_back(), "a slot that the source does not have");
	begin();
	map.move.slice.prefix.slots = 5;
	cr_assert_not(is_read_back(), "a move of another prefix");
	begin();
	map.move.id = 10;
	cr_assert_not(is_read_back(), "a move from the future");
}

Test(shard_map, gives_the_group_of_a_key_before_and_after_the_move, .init = begin)
{
	cr_assert_eq(blx__shard_map_group(&map, KEY("x\0s\0b\0deep"), true), 1);
	cr_assert_eq(blx__shard_map_group(&map, KEY("x\0s\0c"), false), 2);
	cr_assert_eq(blx__shard_map_group(&map, KEY("x\0s\0e"), false), 1);
	cr_assert_eq(blx__shard_map_group(&map, KEY("x\0s\0e"), true), 2);
	cr_assert_eq(blx__shard_map_group(&map, KEY("x\0s"), true), BLX__SYSTEM_GROUP);
	cr_assert(blx__shard_map_spans(&map, KEY("x")));
	cr_assert_not(blx__shard_map_spans(&map, KEY("x\0s\0b")));
}

/* ---- rules ---- */

static int parse(const char *text, struct blx__shard_rule *ret_rule)
{
	blx_error error = BLX_ERROR_INIT;

	return blx__shard_rule_parse(text, strlen(text), ret_rule, &error);
}

Test(shard_rule, has_256_slots_unless_it_says_otherwise)
{
	struct blx__shard_rule rule;

	cr_assert_eq(parse("{\"prefix\":\"/x/s/\",\"groups\":[127,1]}", &rule), 0);
	cr_assert(blx__prefix_equal(&rule.prefix, &(struct blx__prefix){256, 3, "x\0s"}));
	cr_assert(rule.groups[1] && !rule.groups[2] && rule.groups[127]);

	cr_assert_eq(
		parse("{\"prefix\":\"/s\",\"slots\":1024,\"groups\":[2],\"pinned\":{\"1023\":2}}",
			&rule),
		0);
	cr_assert(rule.prefix.slots == 1024 && rule.pinned[1023] == 2 && rule.pinned[0] == 0);
}

Test(shard_rule, one_with_a_wrong_field_is_refused)
{
#define RULE(more) "{\"prefix\":\"/s\"," more "}"
	static const char *const texts[] = {"", "[]", "{\"groups\":[1]}",
		"{\"prefix\":\"/\",\"groups\":[1]}", "{\"prefix\":\"/:vms\",\"groups\":[1]}",
		"{\"prefix\":\"s\",\"groups\":[1]}", RULE("\"groups\":[]"), RULE("\"groups\":1"),
		RULE("\"groups\":[1,0]"), RULE("\"groups\":[128]"), RULE("\"groups\":[4294967297]"),
		RULE("\"groups\":[\"1\"]"), RULE("\"groups\":[1],\"groups\":[2]"),
		RULE("\"groups\":[1],\"slots\":0"), RULE("\"groups\":[1],\"slots\":1025"),
		RULE("\"groups\":[1],\"slots\":1.5"), RULE("\"groups\":[1],\"pinned\":[1]"),
		RULE("\"groups\":[1],\"pinned\":{\"256\":1}"),
		RULE("\"groups\":[1],\"pinned\":{\"-0\":1}"),
		RULE("\"groups\":[1],\"pinned\":{\"\":1}"),
		RULE("\"groups\":[1],\"pinned\":{\"3\":2}")};
	struct blx__shard_rule rule;
	size_t i;

	for (i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		cr_assert_eq(parse(texts[i], &rule), BLX_EINVAL, "%s", texts[i]);
	}
}

static int check_put(const uint8_t *key, size_t len)
{
	struct blx__txn_line put = {.key = key, .key_len = len, .value = key, .value_len = 1};

	return blx__shard_rule_put_check(&put, NULL);
}

Test(shard_rule, only_puts_below_its_directory_are_checked)
{
	cr_assert_eq(check_put(KEY(":shards\0name")), BLX_EINVAL);
	cr_assert_eq(check_put(KEY(":shards\0name\0deep")), BLX_EINVAL);
	cr_assert_eq(check_put(KEY(":shardsx\0name")), 0);
}

/* ---- commands ---- */

Test(ledger_command, each_verb_is_read_back_and_no_part_of_it, .init = begin, .fini = end)
{
	static const uint8_t list[BLX__FINISH_LEN * BLX__FORGET_LEN] = {1};
	struct blx__ledger_command command = {.id = 1,
		.bytes = {list, sizeof list},
		.limit = {2, 3},
		.attempt = {4, 5, 6},
		.digest = 7,
		.version = 8,
		.txn = {list, 3},
		.tickets = {list, BLX__DECISION_TICKET_LEN},
		.foreign = {{list, 1}, {list, 2}},
		.move = map.move,
		.run = 9,
		.part = 10,
		.revision = 11,
		.floor_ms = 12};
	struct blx__ledger_command read;
	struct blx__buf again = {0};
	size_t len;

	for (; command.verb < BLX__VERBS; command.verb++) {
		blx__buf_reset(&buf);
		blx__buf_reset(&again);
		blx__ledger_command_put(&buf, &command);

		cr_assert_eq(blx__ledger_command_get(buf.data, buf.len, &read), 0);
		blx__ledger_command_put(&again, &read);
		cr_assert_eq(again.len, buf.len);
		cr_assert_arr_eq(again.data, buf.data, buf.len);
		for (len = 0; len < buf.len; len++) {
			cr_assert_eq(blx__ledger_command_get(buf.data, len, &read), BLX_EPROTO);
		}
	}
	blx__buf_finish(&again);
}

Test(ledger_command, an_unknown_verb_needs_a_later_version_and_a_list_has_whole_entries)
{
	static const uint8_t unknown[] = {UINT8_MAX};
	static const uint8_t short_list[] = {BLX__VERB_FINISH, 1, 0};
	struct blx__ledger_command read;

	cr_assert_eq(blx__ledger_command_get(unknown, sizeof unknown, &read), BLX_EVERSION);
	cr_assert_eq(blx__ledger_command_get(short_list, sizeof short_list, &read), BLX_EPROTO);
}
