/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/region/chain.h"

#include "support/test.h"

static struct blx__chains chains;

/* Every request has the cursor at which its follower has begun. */
static struct blx__feed_ask ask_of(uint8_t follower, uint64_t chain, uint64_t number)
{
	return (struct blx__feed_ask){.follower = {{follower}},
		.cursor.position = {.epoch = 1, .revision = 10},
		.stamp = 77,
		.chain = chain,
		.number = number};
}

static struct blx__feed_ask add(uint8_t follower, uint64_t chain, uint64_t number)
{
	struct blx__feed_ask ask = ask_of(follower, chain, number);

	blx__chains_add(&chains, &ask);
	return ask;
}

static void answer(const struct blx__feed_ask *ask, uint8_t verb, uint64_t revision)
{
	struct blx__region_command command = {.verb = verb,
		.from = ask->cursor.position,
		.to = {.epoch = 1, .revision = revision}};
	struct blx__buf one = {0};
	struct blx__buf all = {0};

	blx__region_command_put(&one, &command);
	blx__put_bytes(&all, one.data, one.len);
	blx__chains_advance(&chains, ask, (struct blx__span){all.data, all.len});
	blx__buf_finish(&one);
	blx__buf_finish(&all);
}

Test(chain, a_request_waits_for_the_answer_before_it_and_begins_where_that_ends)
{
	struct blx__feed_ask first = add(1, 5, 0);
	struct blx__feed_ask second = add(1, 5, 1);
	struct blx__feed_ask third = add(1, 5, 2);

	cr_assert_eq(blx__chains_resolve(&chains, &first), BLX__CHAIN_NOW);
	cr_assert_eq(first.stamp, 77);
	cr_assert_eq(blx__chains_resolve(&chains, &second), BLX__CHAIN_LATER);
	answer(&first, BLX__REGION_APPLY, 20);
	cr_assert_eq(blx__chains_resolve(&chains, &third), BLX__CHAIN_LATER);
	cr_assert_eq(blx__chains_resolve(&chains, &second), BLX__CHAIN_NOW);
	cr_assert_eq(second.cursor.position.revision, 20);
	cr_assert_eq(second.stamp, 0);

	blx__chains_advance(&chains, &second, (struct blx__span){NULL, 0});
	cr_assert_eq(blx__chains_resolve(&chains, &third), BLX__CHAIN_NOW);
	cr_assert_eq(third.cursor.position.revision, 20);
	cr_assert_eq(blx__chains_resolve(&chains, &second), BLX__CHAIN_NEVER);
}

Test(chain, an_image_ends_it)
{
	struct blx__feed_ask first = add(1, 5, 0);
	struct blx__feed_ask second = add(1, 5, 1);

	answer(&first, BLX__REGION_STAGE, 20);
	cr_assert_eq(blx__chains_resolve(&chains, &second), BLX__CHAIN_NEVER);
}

Test(chain, neither_an_old_chain_nor_another_follower_moves_the_cursor)
{
	struct blx__feed_ask old = add(1, 5, 0);
	struct blx__feed_ask old_second = add(1, 5, 1);
	struct blx__feed_ask first = add(1, 7, 0);
	struct blx__feed_ask second = add(1, 7, 1);
	struct blx__feed_ask other = add(2, 7, 0);

	answer(&old, BLX__REGION_APPLY, 30);
	answer(&other, BLX__REGION_APPLY, 40);
	cr_assert_eq(blx__chains_resolve(&chains, &old_second), BLX__CHAIN_NEVER);
	cr_assert_eq(blx__chains_resolve(&chains, &second), BLX__CHAIN_LATER);
	answer(&first, BLX__REGION_APPLY, 20);
	cr_assert_eq(blx__chains_resolve(&chains, &second), BLX__CHAIN_NOW);
	cr_assert_eq(second.cursor.position.revision, 20);
}

Test(chain, one_follower_too_many_replaces_the_least_recently_used)
{
	struct blx__feed_ask ask;
	uint8_t follower;

	for (follower = 1; follower <= BLX__CHAINS_MAX; follower++) {
		(void)add(follower, 5, 0);
	}
	ask = ask_of(1, 5, 0);
	answer(&ask, BLX__REGION_APPLY, 20);
	(void)add(follower, 5, 0);
	ask = ask_of(1, 5, 1);
	cr_assert_eq(blx__chains_resolve(&chains, &ask), BLX__CHAIN_NOW);
	ask = ask_of(2, 5, 1);
	cr_assert_eq(blx__chains_resolve(&chains, &ask), BLX__CHAIN_NEVER);
}

Test(chain, it_only_appends_to_the_request_of_version_3)
{
	struct blx__feed_ask plain = ask_of(1, 0, 0);
	struct blx__feed_ask chained = ask_of(1, 5, 3);
	struct blx__feed_ask got;
	struct blx__buf old = {0};
	struct blx__buf new = {0};

	blx__feed_ask_put(&old, &plain);
	blx__feed_ask_put(&new, &chained);
	cr_assert_eq(new.len, old.len + 9);
	cr_assert(blx__feed_ask_get(new.data, new.len, &got));
	cr_assert(got.chain == 5 && got.number == 3);
	cr_assert(blx__feed_ask_get(old.data, old.len, &got));
	cr_assert(got.chain == 0 && got.number == 0);
	cr_assert_not(blx__feed_ask_get(new.data, new.len - 1, &got));
	blx__buf_finish(&old);
	blx__buf_finish(&new);
}
