/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/history.h"

#include "core/base/rng.h"
#include "feed.h"
#include "support/seed.h"
#include "support/scarce.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct feed feed;

static void begin(void)
{
	feed_init(&feed, BLX__HISTORY_BYTES);
}

static void end(void)
{
	feed_finish(&feed);
}

Test(history, every_change_of_a_transaction_in_order, .init = begin, .fini = end)
{
	feed_put(&feed, "/a", "0");
	feed_line(&feed, BLX__TXN_PUT, "/b", "1");
	feed_line(&feed, BLX__TXN_PUT, "/a", "2");
	feed_line(&feed, BLX__TXN_PUT, "/b", "3");
	feed_line(&feed, BLX__TXN_DELETE, "/a", NULL);
	feed_line(&feed, BLX__TXN_DELETE, "/absent", NULL);
	feed_line(&feed, BLX__TXN_GET, "/b", NULL);
	cr_assert_eq(feed_commit(&feed), 0);

	cr_assert_eq(blx__history_floor(feed.history), 0);
	cr_assert_eq(blx__history_last(feed.history), 2);
	cr_assert_str_eq(feed_text(&feed, 1), "/a=0");
	cr_assert_str_eq(feed_text(&feed, 2), "/b=1 /a=2<0 /b=3<1 /a<2");
}

/* Large transactions move the start of the queue, and small ones then make it grow. */
Test(history, a_ring_that_has_wrapped_keeps_its_order_when_it_grows)
{
	static char large[4096];
	char text[32];
	unsigned shift;
	unsigned i;

	memset(large, 'x', sizeof large - 1);
	for (shift = 20; shift < 70; shift += 7) {
		feed_init(&feed, 64 * 1024);
		for (i = 1; i <= shift + 100; i++) {
			(void)snprintf(text, sizeof text, "/%u", i);
			feed_put(&feed, text, i <= shift ? large : "v");
		}
		for (i = shift + 1; i <= shift + 100; i++) {
			(void)snprintf(text, sizeof text, "/%u=v", i);
			cr_assert_str_eq(feed_text(&feed, i), text);
		}
		feed_finish(&feed);
	}
}

Test(history, a_higher_bound_keeps_more_and_a_lower_one_is_reached_in_steps, .init = begin,
	.fini = end)
{
	static char value[128 * 1024];
	unsigned i;

	memset(value, 'x', sizeof value - 1);
	blx__history_resize(feed.history, 2 * BLX__HISTORY_BYTES);
	for (i = 0; i < 100; i++) {
		feed_put(&feed, "/a", value);
	}
	cr_assert_eq(blx__history_floor(feed.history), 0);

	blx__history_resize(feed.history, BLX__HISTORY_BYTES);
	cr_assert_gt(blx__history_floor(feed.history), 0);
	cr_assert_gt(blx__history_bytes(feed.history), BLX__HISTORY_BYTES);
	blx__history_resize(feed.history, BLX__HISTORY_BYTES);
	blx__history_resize(feed.history, BLX__HISTORY_BYTES);
	cr_assert_leq(blx__history_bytes(feed.history), BLX__HISTORY_BYTES);
	cr_assert_eq(blx__history_last(feed.history), 100);
}

Test(history, a_removed_tree_is_one_change_for_each_value, .init = begin, .fini = end)
{
	feed_put(&feed, "/a/x", "1");
	feed_put(&feed, "/a", "2");
	feed_put(&feed, "/a-b", "3");
	feed_put(&feed, "/a/x/y", "4");
	feed_put(&feed, "/b", "5");
	feed_delete_tree(&feed, "/a");
	feed_delete_tree(&feed, "/");

	cr_assert_str_eq(feed_text(&feed, 6), "/a<2 /a/x<1 /a/x/y<4");
	cr_assert_str_eq(feed_text(&feed, 7), "/a-b<3 /b<5");
}

Test(history, the_branch_that_was_done_is_told, .init = begin, .fini = end)
{
	feed_line(&feed, BLX__TXN_IF_EXISTS, "/lock", NULL);
	feed_line(&feed, BLX__TXN_PUT, "/then", "1");
	cr_assert_eq(blx__txn_else(&feed.txn), 0);
	feed_line(&feed, BLX__TXN_PUT, "/else", "2");
	cr_assert_eq(feed_commit(&feed), 0);

	cr_assert_eq(blx__history_last(feed.history), 1);
	cr_assert_str_eq(feed_text(&feed, 1), "/else=2");
}

static const struct blx__subject root = {
	.kind = BLX__SUBJECT_USER, .is_admin = true, .member = "n1", .pid = 12};
static const struct blx__subject alice = {
	.kind = BLX__SUBJECT_CLIENT, .name = "alice", .member = "n2", .address = "192.0.2.7:40000"};

static const struct blx__subject *who_made(uint64_t revision)
{
	return blx__history_by(feed.history, revision).subject;
}

Test(history, says_who_made_each_transaction, .init = begin, .fini = end)
{
	unsigned i;

	feed.subject = &root;
	feed_put(&feed, "/a", "1");
	feed_put(&feed, "/a", "2");
	feed.subject = &alice;
	feed_line(&feed, BLX__TXN_IF_EXISTS, "/absent", NULL);
	cr_assert_neq(feed_commit(&feed), 0, "no change of hers");
	feed_put(&feed, "/b", "3");
	feed.subject = NULL;
	feed_put(&feed, "/a", "4");

	for (i = 1; i <= 2; i++) {
		cr_assert(blx__subject_identical(who_made(i), &root));
	}
	cr_assert(blx__subject_identical(who_made(3), &alice));
	cr_assert_eq(who_made(4)->kind, BLX__SUBJECT_UNKNOWN);
	cr_assert_eq(who_made(1), who_made(2), "kept once");
}

/* The clock of the cluster does not go back, and neither does this. */
Test(history, says_when_each_transaction_was_made, .init = begin, .fini = end)
{
	feed.time_ms = 5000;
	feed_put(&feed, "/a", "1");
	feed.time_ms = 4000;
	feed_put(&feed, "/a", "2");
	feed.time_ms = 6000;
	feed_delete_tree(&feed, "/a");

	cr_assert_eq(blx__history_by(feed.history, 1).time_ms, 5000);
	cr_assert_eq(blx__history_by(feed.history, 2).time_ms, 5000);
	cr_assert_eq(blx__history_by(feed.history, 3).time_ms, 6000);
}

Test(history, says_whether_a_transaction_changed_a_value_of_the_cluster, .init = begin, .fini = end)
{
	feed_put(&feed, "/a", "1");
	feed_line(&feed, BLX__TXN_PUT, "/:own", "1");
	feed_line(&feed, BLX__TXN_PUT, "/b", "1");
	cr_assert_eq(feed_commit(&feed), 0);
	feed_delete_tree(&feed, "/a");
	feed_delete_tree(&feed, "/:own");

	cr_assert_not(blx__history_by(feed.history, 1).system);
	cr_assert(blx__history_by(feed.history, 2).system);
	cr_assert_not(blx__history_by(feed.history, 3).system);
	cr_assert(blx__history_by(feed.history, 4).system);
}

Test(history, what_changed_nothing_is_nothing, .init = begin, .fini = end)
{
	feed_line(&feed, BLX__TXN_IF_EXISTS, "/a", NULL);
	feed_line(&feed, BLX__TXN_PUT, "/a", "1");
	cr_assert_eq(feed_commit(&feed), BLX_ECONFLICT);
	feed_delete_tree(&feed, "/a");
	feed_line(&feed, BLX__TXN_DELETE, "/a", NULL);
	cr_assert_eq(feed_commit(&feed), 0);

	cr_assert_eq(blx__history_last(feed.history), 0);
	cr_assert_eq(blx__history_bytes(feed.history), 0);
}

/* ---- bounds --------------------------------------------------------------------- */

static void fill(unsigned count)
{
	char path[32];
	unsigned i;

	for (i = 0; i < count; i++) {
		(void)snprintf(path, sizeof path, "/fill/%u", i);
		feed_put(&feed, path, "0123456789");
	}
}

Test(history, the_oldest_go_when_there_is_no_room, .fini = end)
{
	uint64_t revision;
	char text[64];

	feed_init(&feed, 10000);
	fill(1000);

	cr_assert_leq(blx__history_bytes(feed.history), 10000);
	cr_assert_gt(blx__history_bytes(feed.history), 9000);
	cr_assert_eq(blx__history_last(feed.history), 1000);
	cr_assert_gt(blx__history_floor(feed.history), 500);
	cr_assert_lt(blx__history_floor(feed.history), 1000);
	for (revision = blx__history_floor(feed.history) + 1; revision <= 1000; revision++) {
		(void)snprintf(text, sizeof text, "/fill/%u=0123456789", (unsigned)revision - 1);
		cr_assert_str_eq(feed_text(&feed, revision), text);
	}
}

Test(history, what_is_larger_than_all_of_it_moves_the_floor_there, .fini = end)
{
	feed_init(&feed, 10000);
	fill(1000);
	feed_delete_tree(&feed, "/fill");

	cr_assert_eq(blx__history_last(feed.history), 1001);
	cr_assert_eq(blx__history_floor(feed.history), 1001);
	cr_assert_eq(blx__history_bytes(feed.history), 0);

	feed_put(&feed, "/after", "1");
	cr_assert_eq(blx__history_floor(feed.history), 1001);
	cr_assert_str_eq(feed_text(&feed, 1002), "/after=1");
}

Test(history, a_state_that_replaces_another_moves_the_floor_there, .init = begin, .fini = end)
{
	struct blx__image *image;

	fill(7);
	image = blx__machine_pin(feed.machine);
	fill(2);
	cr_assert_eq(blx__machine_restore(feed.machine, image), 0);
	blx__image_unref(image);

	cr_assert_eq(blx__history_floor(feed.history), 7);
	cr_assert_eq(blx__history_last(feed.history), 7);
	fill(1);
	cr_assert_str_eq(feed_text(&feed, 8), "/fill/0=0123456789<0123456789");
}

Test(history, one_that_comes_later_begins_where_the_machine_is, .init = begin, .fini = end)
{
	struct blx__machine_observer observer;
	struct blx__history *late;

	fill(5);
	cr_assert_eq(blx__history_create(1000, &late), 0);
	observer = blx__history_observer(late);
	blx__machine_observe(feed.machine, &observer);
	fill(1);
	blx__machine_observe(feed.machine, NULL);
	fill(1);

	cr_assert_eq(blx__history_floor(late), 5);
	cr_assert_eq(blx__history_last(late), 6);
	blx__history_destroy(late);
}

/* ---- memory that runs out: never a gap, never another state ------------------------ */

/* The history alone, so that the machine's allocations are not those that fail. */
Test(history, without_memory_it_forgets_and_says_so)
{
	static const struct blx__command command = {.session = 1, .seq = 1};
	struct blx__machine_observer observer;
	struct blx__history *history;
	unsigned long k;
	uint64_t i;

	scarce_begin(0);
	for (k = 1; k < 100; k++) {
		struct blx__item *item = blx__item_create("a", 1, "1", 1);
		uint64_t floor = 0;

		cr_assert_eq(blx__history_create(100000, &history), 0);
		observer = blx__history_observer(history);
		scarce_begin(k);
		for (i = 1; i <= 80; i++) {
			const struct blx__subject *subject = i % 2 == 0 ? &root : &alice;
			struct blx__machine_change put = {
				.new_item = item, .subject = subject, .command = &command};
			struct blx__machine_change removed = {.old_item = item,
				.cause = (const uint8_t *)"b",
				.cause_len = 1,
				.subject = subject,
				.command = &command};
			bool more = observer.changed(observer.data, i, &put);

			more = more && observer.changed(observer.data, i, &removed);
			observer.committed(observer.data, i, NULL);
			cr_assert_eq(blx__history_last(history), i);
			if (blx__history_floor(history) != floor) {
				floor = blx__history_floor(history);
				cr_assert_eq(floor, i, "all is forgotten, or nothing");
			}
		}
		cr_assert_eq(floor != 0, scarce_end().failed, "allocation %lu", k);
		blx__history_destroy(history);
		cr_assert_eq(atomic_load(&item->refs), 1);
		blx__item_unref(item);
	}
}

/* ---- against a model --------------------------------------------------------------- */

static const char *const paths[] = {"/", "/a", "/a/b", "/a/b/c", "/a/b/d", "/a/c", "/a-b", "/ab",
	"/b", "/b/a", "/b/a/a", "/c", "/c/x", "/c/y", "/d/e/f/g", "/d/e"};

#define PATHS_COUNT (sizeof paths / sizeof paths[0])

static void random_line(struct blx__rng *rng)
{
	static const uint8_t kinds[] = {BLX__TXN_PUT, BLX__TXN_PUT, BLX__TXN_PUT, BLX__TXN_DELETE,
		BLX__TXN_DELETE_TREE, BLX__TXN_GET};
	uint8_t kind = kinds[blx__rng_below(rng, sizeof kinds)];
	char value[24];

	(void)snprintf(value, sizeof value, "%llu", (unsigned long long)blx__rng_u64(rng));
	feed_line(&feed, kind, paths[blx__rng_below(rng, PATHS_COUNT)],
		kind == BLX__TXN_PUT ? value : NULL);
}

static void random_txn(struct blx__rng *rng)
{
	uint64_t count = 1 + blx__rng_below(rng, 5);

	if (blx__rng_below(rng, 3) == 0) {
		feed_line(&feed, BLX__TXN_IF_EXISTS, paths[blx__rng_below(rng, PATHS_COUNT)], NULL);
	}
	while (count-- > 0) {
		random_line(rng);
	}
	if (blx__rng_below(rng, 2) == 0) {
		cr_assert_eq(blx__txn_else(&feed.txn), 0);
		random_line(rng);
	}
	(void)feed_commit(&feed);
}

static size_t model_place(const struct blx__item *item)
{
	char path[BLX__PATH_TEXT_SIZE];
	size_t i;

	(void)blx__path_format(blx__item_key(item), item->key_len, path);
	for (i = 0; i < PATHS_COUNT && strcmp(paths[i], path) != 0; i++) {
	}
	cr_assert_lt(i, PATHS_COUNT);
	return i;
}

/* Each change finds what the one before it left: none is missing, double or misplaced. */
static void model_follow(struct blx__item **model, uint64_t revision)
{
	const struct blx__change *changes;
	size_t count;
	size_t i;

	changes = blx__history_at(feed.history, revision, &count);
	cr_assert_gt(count, 0);
	for (i = 0; i < count; i++) {
		struct blx__item *new_item = changes[i].new_item;
		size_t at = model_place(new_item != NULL ? new_item : changes[i].old_item);

		cr_assert_eq(changes[i].old_item, model[at]);
		if (new_item != NULL) {
			cr_assert_eq(new_item->mod_revision, revision);
			blx__item_ref(new_item);
		}
		if (model[at] != NULL) {
			blx__item_unref(model[at]);
		}
		model[at] = new_item;
	}
}

static int model_check(const struct blx__item *item, void *data)
{
	struct blx__item **model = data;

	cr_assert_eq(model[model_place(item)], item);
	return 0;
}

static void model_equals(struct blx__item **model)
{
	struct blx__image *image = blx__machine_pin(feed.machine);
	uint64_t count = 0;
	size_t i;

	for (i = 0; i < PATHS_COUNT; i++) {
		count += model[i] != NULL;
	}
	cr_assert_eq(blx__image_items(image), count);
	cr_assert_eq(blx__image_each_item(image, model_check, model), 0);
	blx__image_unref(image);
}

Test(history, whoever_follows_it_has_what_the_machine_has, .fini = end)
{
	struct blx__item *model[PATHS_COUNT] = {NULL};
	struct blx__rng rng;
	uint64_t followed = 0;
	unsigned step;
	size_t i;

	blx__rng_init(&rng, seed_or(20261125));
	feed_init(&feed, 64 * 1024);
	for (step = 0; step < 20000; step++) {
		random_txn(&rng);
		cr_assert_leq(blx__history_bytes(feed.history), 64 * 1024);
		cr_assert_eq(blx__history_last(feed.history), blx__machine_revision(feed.machine));
		/* Not after each one: it has to find its place again. */
		while (blx__rng_below(&rng, 3) == 0 && followed < blx__history_last(feed.history)) {
			cr_assert_geq(followed, blx__history_floor(feed.history));
			model_follow(model, ++followed);
		}
		while (followed + 20 < blx__history_last(feed.history)) {
			model_follow(model, ++followed);
		}
		if (followed == blx__history_last(feed.history)) {
			model_equals(model);
		}
	}
	cr_assert_gt(blx__history_floor(feed.history), 1000, "the bound was met");
	for (i = 0; i < PATHS_COUNT; i++) {
		if (model[i] != NULL) {
			blx__item_unref(model[i]);
		}
	}
}

static struct {
	void (*release)(void *garbage);
	void *garbage;
} taken;

static void on_release(void *data, void (*release)(void *garbage), void *garbage)
{
	cr_assert_null(taken.garbage);
	taken.release = release;
	taken.garbage = garbage;
}

Test(history, only_a_large_removal_is_freed_by_others_who_may_outlive_the_history)
{
	struct blx__subject subject = {0};
	struct blx__command command = {0};
	struct blx__item *item = blx__item_create("a", 1, "", 0);
	struct blx__machine_change change = {
		.old_item = item, .subject = &subject, .command = &command};
	struct blx__machine_observer observer;
	struct blx__history *history;
	unsigned revision;
	unsigned i;

	cr_assert_eq(blx__history_create(BLX__HISTORY_BYTES, &history), 0);
	blx__history_set_release(history, on_release, NULL);
	observer = blx__history_observer(history);
	for (revision = 1; revision <= 2; revision++) {
		for (i = 1; i < BLX_TXN_OPS_MAX + revision; i++) {
			cr_assert(observer.changed(history, revision, &change));
		}
		observer.committed(history, revision, NULL);
	}
	observer.replaced(history, 9, NULL);
	blx__history_destroy(history);
	cr_assert_eq(atomic_load(&item->refs), 1 + BLX_TXN_OPS_MAX + 1);

	taken.release(taken.garbage);
	cr_assert_eq(atomic_load(&item->refs), 1);
	blx__item_unref(item);
}
