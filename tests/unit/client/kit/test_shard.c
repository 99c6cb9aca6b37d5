/* SPDX-License-Identifier: Apache-2.0 */
/* The calls of shard.h, on a cluster of one member. */
#include "one_fixture.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

static blx_shard_opts groups(uint32_t count, const uint32_t *numbers)
{
	return (blx_shard_opts){sizeof(blx_shard_opts), ONE_LONG_MS, count, numbers};
}

static int add(const char *name, const char *prefix, uint32_t slots, blx_shard_opts opts)
{
	return blx_shard_add(one.client, name, prefix, slots, &opts, &one.error);
}

static int rebalance(const char *name, blx_shard_opts opts)
{
	return blx_shard_rebalance(one.client, name, &opts, &one.error);
}

static void assert_rule(const char *path, const char *text)
{
	blx_value *value;

	cr_assert_eq(blx_get(one.client, path, NULL, &value, NULL, &one.error), 0);
	cr_assert(blx_value_len(value) == strlen(text) &&
			  memcmp(blx_value_data(value), text, strlen(text)) == 0,
		"%.*s", (int)blx_value_len(value), (const char *)blx_value_data(value));
	blx_value_free(value);
}

static blx_shard_location locate(const char *path)
{
	blx_shard_location at = BLX_SHARD_LOCATION_INIT;

	cr_assert_eq(
		blx_shard_wait(one.client, ONE_LONG_MS, &one.error), 0, "%s", one.error.message);
	cr_assert_eq(blx_shard_locate(one.client, path, NULL, &at, &one.error), 0);
	return at;
}

Test(shard, a_path_is_located_where_its_slot_has_moved, .init = begin_remote, .fini = end)
{
	blx_shard_location at = locate("/acct/alice/x");

	cr_assert(at.map_version == 0 && at.slots == 0 && at.group == 0);
	cr_assert_eq(add("acct", "/acct", 0, groups(2, NULL)), 0);
	cr_assert_eq(blx_shard_move(one.client, "acct", 92, 2, ONE_LONG_MS, &one.error), 0);

	at = locate("/acct/alice/x");

	cr_assert(at.slots == 256 && at.slot == 92 && at.group == 2 && at.next_group == 2);
	cr_assert_str_eq(at.leader, "a");
	cr_assert_eq(locate("/acct").slots, 0);
	cr_assert_eq(blx_shard_remove(one.client, "acct", ONE_LONG_MS, &one.error), 0);
	cr_assert_eq(locate("/acct/alice/x").slots, 0);
}

Test(shard, a_change_keeps_the_lowest_groups_and_unknown_fields, .init = begin_remote, .fini = end)
{
	(void)one_put(&one, "/:shards/s",
		"{\"prefix\":\"/s\",\"groups\":[2,5],\"later\":1,\"pinned\":{\"0\":5}}");

	cr_assert_eq(rebalance("s", groups(3, NULL)), 0);
	assert_rule("/:shards/s", "{\"prefix\":\"/s\",\"groups\":[1,2,5],\"later\":1}");
	cr_assert_eq(rebalance("s", groups(2, NULL)), 0);
	assert_rule("/:shards/s", "{\"prefix\":\"/s\",\"groups\":[1,2],\"later\":1}");
	cr_assert_eq(rebalance("s", groups(1, (const uint32_t[]){5})), 0);
	assert_rule("/:shards/s", "{\"prefix\":\"/s\",\"groups\":[5],\"later\":1}");
	cr_assert_eq(rebalance("t", groups(1, NULL)), BLX_ENOENT);
}

Test(shard, rules_that_conflict_are_refused, .init = begin_remote, .fini = end)
{
	char prefix[16];
	int i;

	cr_assert_eq(add("s", "/s/t", 4, groups(1, NULL)), 0);
	cr_assert_eq(add("s", "/s/t", 4, groups(1, NULL)), 0, "the same again");

	cr_assert_eq(add("s", "/s/t", 8, groups(1, NULL)), BLX_EEXIST);
	cr_assert_eq(one.error.outcome, BLX_OUTCOME_NOT_APPLIED);
	cr_assert_eq(add("above", "/s", 4, groups(1, NULL)), BLX_EINVAL);
	cr_assert_eq(add("below", "/s/t/u", 4, groups(1, NULL)), BLX_EINVAL);
	cr_assert_eq(add("none", "/n", 4, groups(0, NULL)), BLX_EINVAL);
	cr_assert_eq(add("many", "/n", 256, groups(BLX_SHARD_GROUP_MAX + 1, NULL)), BLX_EINVAL);
	for (i = 1; i <= BLX_SHARD_RULES_MAX; i++) {
		(void)snprintf(prefix, sizeof prefix, "/s/t%d", i);
		cr_assert_eq(add(prefix + 3, prefix, 4, groups(1, NULL)),
			i < BLX_SHARD_RULES_MAX ? 0 : BLX_EINVAL, "%d", i);
	}
	cr_assert_eq(rebalance("s", groups(2, NULL)), 0, "a change is not one more");
}
