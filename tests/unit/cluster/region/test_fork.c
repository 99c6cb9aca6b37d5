/* SPDX-License-Identifier: Apache-2.0 */
/* The comparison of a cluster with a staged image, at forks that are rare between real clusters. */
#include "store/machine/region/region_fork.h"
#include "store/machine/region/region_loss.h"
#include "store/machine/region/region_timeline.h"
#include "support/test.h"

#include <stdio.h>

/* The first revision after the promotion of the source. */
#define SINCE 1000

static const struct blx__region_id old = {{1}};
static const struct blx__region_id source = {{2}};

static struct blx__region region;
static struct blx__tree *own;
static uint64_t own_revision = 20;
static struct blx__tree *staged;

static void put_bytes(struct blx__tree **tree, struct blx__span key, struct blx__span value,
	uint64_t created, uint64_t revision)
{
	struct blx__item *item = blx__item_create(key.data, key.len, value.data, value.len);

	cr_assert_not_null(item);
	item->create_revision = created;
	item->mod_revision = revision;
	cr_assert_eq(blx__tree_put(tree, item), 0);
}

/* Each revision has a value of its own. */
static void put(struct blx__tree **tree, const char *key, uint64_t created, uint64_t revision)
{
	put_bytes(tree, (struct blx__span){(const uint8_t *)key, strlen(key)},
		(struct blx__span){(const uint8_t *)&revision, sizeof revision}, created, revision);
}

static void erase(struct blx__tree **tree, const char *key, size_t len)
{
	bool found;

	cr_assert(blx__tree_delete(tree, (const uint8_t *)key, len, &found) == 0 && found);
}

static void begin_run(struct blx__tree **tree, uint64_t stamp, uint64_t start)
{
	struct blx__buf value = {0};

	blx__timeline_extend(*tree, (struct blx__timeline_run){1, stamp, start}, &value);
	put_bytes(tree,
		(struct blx__span){(const uint8_t *)BLX__TIMELINE_RUNS_KEY, BLX__TIMELINE_RUNS_LEN},
		(struct blx__span){value.data, value.len}, 1, start);
	blx__buf_finish(&value);
}

/* Both have "a" and "b", and the source was promoted at revision 10 of the old primary. */
static void begin(void)
{
	cr_assert(blx__tree_create(&own) == 0 && blx__tree_create(&staged) == 0);
	region = (struct blx__region){.role = BLX__REGION_FOLLOWER,
		.family = old,
		.claim = {old, source, 1},
		.position = {old, 0, 10, 0},
		.staging = {.run = 1,
			.to = {source, 1, SINCE + 5, 0},
			.origin = {{old, 0, 10, 0}, SINCE}}};
	put(&own, "a", 3, 3);
	put(&own, "b", 4, 4);
	put(&staged, "a", 3, 3);
	put(&staged, "b", 4, 4);
}

static void end(void)
{
	blx__tree_unref(own);
	blx__tree_unref(staged);
}

static int put_base(void *data, struct blx__span key, struct blx__span value)
{
	put_bytes(data, key, value, SINCE, SINCE);
	return 0;
}

/* The source was promoted with its present data, at a cut with revision 10 in two groups. */
static void promote_at_cut(void)
{
	struct blx__region_points points = {.of = {{10, 0}, {10, 0}}};
	struct blx__tree *before = blx__tree_ref(staged);

	region.staging.origin.fork.cut = 1;
	cr_assert_eq(blx__base_build(before, &points, put_base, (void *)&staged), 0);
	blx__tree_unref(before);
}

static void follow_to(uint64_t first, uint64_t second)
{
	region.position = (struct blx__region_position){old, 0, 20, 3};
	region.points = (struct blx__region_points){.of = {{first, 0}, {second, 0}}};
}

/* expected: each key that is listed, with the first letter of its fate. */
static void check(const char *expected)
{
	const struct blx__item *items[2];
	struct blx__tree_pair pair;
	struct blx__fork fork;
	char text[128] = "";

	blx__fork_init(&fork, &region, own, own_revision, staged);
	blx__tree_pair_begin(&pair, own, staged, &(struct blx__key){.len = 0});
	while (blx__tree_pair_next(&pair, items)) {
		enum blx__fate fate = blx__fork_fate(&fork, items);
		size_t len = strlen(text);

		if (fate != BLX__FATE_NONE) {
			(void)snprintf(text + len, sizeof text - len, "%s%c:%c", len > 0 ? " " : "",
				blx__item_key(items[items[0] == NULL])[0], "-KLSU"[fate]);
		}
	}
	cr_assert_str_eq(text, expected);
	cr_assert_eq(blx__fork_has_loss(&region, own, own_revision, staged), expected[0] != '\0');
	cr_assert(strchr(text, 'U') == NULL || !blx__fork_is_exact(&fork));
}

Test(fork, a_follower_of_shards_is_judged_by_its_point_in_each_group, .init = begin, .fini = end)
{
	promote_at_cut();
	erase(&own, "a", 1);
	put(&own, "c", 5, 5);
	erase(&staged, "b", 1);

	follow_to(10, 9);
	check("");
	follow_to(10, 11);
	check("a:L c:L");
	follow_to(9, 11);
	check("a:U c:U");
}

Test(fork, a_base_that_is_not_whole_counts_as_none, .init = begin, .fini = end)
{
	promote_at_cut();
	region.position.revision = 0;
	erase(&staged, "b", 1);
	check("");

	erase(&staged, BLX__BASE_DIR "\0000", sizeof BLX__BASE_DIR + 1);
	check("b:U");
}

Test(fork, a_base_finds_each_of_many_keys, .init = begin, .fini = end)
{
	struct blx__base base;
	char key[16];
	unsigned i;

	for (i = 0; i < 2000; i++) {
		(void)snprintf(key, sizeof key, "k%u", i);
		put(&staged, key, 1, 1 + i % 900);
	}
	promote_at_cut();

	cr_assert(blx__base_open(staged, SINCE, &base) && base.buckets > 1);
	for (i = 0; i < 4000; i++) {
		(void)snprintf(key, sizeof key, "k%u", i);
		cr_assert_eq(blx__base_revision(&base, (const uint8_t *)key, strlen(key)),
			i < 2000 ? 1 + i % 900 : 0);
	}
}

Test(fork, a_removal_shows_after_a_recovery_without_a_base, .init = begin, .fini = end)
{
	region.claim = (struct blx__region_claim){source, source, 0};
	region.staging.to.epoch = 0;
	erase(&own, "a", 1);
	check("");

	region.position.revision = 12;
	put(&own, "b", 4, 12);
	check("a:L b:L");
}

Test(fork, nothing_is_called_lost_after_a_second_promotion, .init = begin, .fini = end)
{
	region.staging.origin.fork = (struct blx__region_position){{{3}}, 1, 500, 0};
	erase(&own, "a", 1);
	erase(&staged, "b", 1);
	put(&staged, "c", 400, 400);

	check("a:U b:U");
}

Test(fork, rivals_are_compared_with_the_history_that_both_have_left, .init = begin, .fini = end)
{
	region.origin = (struct blx__region_origin){{old, 0, 10, 0}, 2000};
	region.position = (struct blx__region_position){{{3}}, 1, 0, 0};
	erase(&own, "a", 1);
	put(&own, "c", 2001, 2001);
	erase(&staged, "b", 1);

	check("a:L c:L");
}

Test(fork, a_source_that_went_back_has_parted_where_its_next_run_began, .init = begin, .fini = end)
{
	region.claim = (struct blx__region_claim){old, old, 0};
	region.staging.to = (struct blx__region_position){old, 0, 30, 0};
	region.staging.origin = (struct blx__region_origin){0};
	begin_run(&own, 7, 1);
	begin_run(&staged, 7, 1);
	put(&own, "a", 3, 9);
	put(&staged, "b", 4, 9);
	check("");

	begin_run(&staged, 8, 8);
	check("a:L");
}

Test(fork, a_promotion_does_not_hide_that_the_old_primary_went_back, .init = begin, .fini = end)
{
	begin_run(&own, 7, 1);
	begin_run(&staged, 7, 1);
	put(&own, "c", 9, 9);
	check("");

	begin_run(&staged, 8, 8);
	check("c:U");
}

/* The old primary has its own data, and lacks "c", which it had written before the fork. */
static void forget_c(void)
{
	region.position.revision = 0;
	begin_run(&own, 7, 1);
	begin_run(&staged, 7, 1);
	begin_run(&staged, 9, SINCE + 1);
	put(&staged, "c", 9, 9);
}

Test(fork, an_old_primary_has_not_removed_what_it_has_forgotten, .init = begin, .fini = end)
{
	forget_c();
	erase(&own, "a", 1);
	put(&own, "b", 4, 12);
	put(&staged, "b", 4, 10);
	check("a:L b:L c:L");

	own_revision = 8;
	check("a:U b:U c:U");

	own_revision = 20;
	begin_run(&own, 8, 8);
	check("a:L b:S");
}

Test(fork, what_an_old_primary_with_shards_has_forgotten_is_unknown, .init = begin, .fini = end)
{
	forget_c();
	promote_at_cut();
	check("c:L");

	begin_run(&own, 8, 8);
	check("c:U");
}

Test(fork, an_empty_cluster_with_the_id_of_the_old_primary_has_no_loss, .init = begin, .fini = end)
{
	region.position.revision = 0;
	erase(&own, "a", 1);
	erase(&own, "b", 1);
	own_revision = 2;
	check("");

	own_revision = 20;
	begin_run(&own, 8, 2);
	begin_run(&staged, 7, 1);
	check("");
}

Test(fork, a_timeline_that_began_after_the_fork_shows_no_rollback, .init = begin, .fini = end)
{
	struct blx__buf value = {0};

	region.position.revision = 0;
	blx__timeline_extend(staged, (struct blx__timeline_run){.stamp = 7}, &value);
	put_bytes(&staged,
		(struct blx__span){(const uint8_t *)BLX__TIMELINE_RUNS_KEY, BLX__TIMELINE_RUNS_LEN},
		(struct blx__span){value.data, value.len}, SINCE + 1, SINCE + 1);
	blx__buf_finish(&value);
	erase(&own, "a", 1);

	check("a:L");
}

Test(fork, a_follower_that_is_older_than_the_timeline_may_go_on, .init = begin, .fini = end)
{
	uint64_t i;

	for (i = 1; i <= BLX__TIMELINE_RUNS_MAX + 1; i++) {
		begin_run(&staged, i, 10 * i);
	}

	cr_assert(blx__timeline_has(staged, 5000, (struct blx__timeline_point){1, 19}));
	cr_assert_not(blx__timeline_has(staged, 5000, (struct blx__timeline_point){1, 20}));
	cr_assert(blx__timeline_has(staged, 5000, (struct blx__timeline_point){2, 29}));
	cr_assert_not(blx__timeline_has(staged, 5000, (struct blx__timeline_point){2, 30}));
	cr_assert_not(blx__timeline_has(staged, 5000, (struct blx__timeline_point){0, 5001}));
}
