/* SPDX-License-Identifier: Apache-2.0 */
#include "store/kv/tree.h"

#include "core/base/rng.h"
#include "oracle.h"
#include "support/scarce.h"
#include "support/test.h"

#include <stdio.h>

/* The number-th item in the order of keys. */
static struct blx__item *item_of(unsigned number)
{
	char key[16];
	int len = snprintf(key, sizeof key, "k%06u", number);
	struct blx__item *item = blx__item_create(key, (size_t)len, key, number % 8);

	if (item == NULL) {
		return NULL;
	}
	item->create_revision = 1 + number % 3;
	item->mod_revision = 5;
	item->version = 2;
	return item;
}

/* Builds a tree of the keys 0, step, 2 * step, ... and fills the oracle with them. */
static struct blx__tree *built(unsigned count, unsigned step, struct oracle *oracle)
{
	struct blx__tree_build build = {.depth = 0};
	struct blx__tree *tree;
	unsigned i;

	for (i = 0; i < count; i++) {
		struct blx__item *item = item_of(i * step);

		oracle_put(oracle, item);
		cr_assert_eq(blx__tree_build_add(&build, item), 0);
	}
	cr_assert_eq(blx__tree_build_finish(&build, &tree), 0);
	return tree;
}

/* Around the sizes at which another node or level begins, now and with other fan-outs. */
static unsigned near_boundary(unsigned i)
{
	static const unsigned boundaries[] = {1, 28, 32, 784, 896, 1024, 21952, 25088};

	return boundaries[i / 3] + i % 3 - 1;
}

enum { SIZES = 24 };

Test(tree_build, a_built_tree_equals_one_of_puts)
{
	unsigned i;

	for (i = 0; i < SIZES; i++) {
		unsigned count = near_boundary(i);
		struct oracle oracle = {.items = NULL};
		struct blx__tree *tree = built(count, 1, &oracle);
		struct blx__tree *other;
		unsigned k;

		cr_assert_eq(blx__tree_create(&other), 0);
		for (k = 0; k < count; k++) {
			cr_assert_eq(blx__tree_put(&other, item_of(k)), 0);
		}
		oracle_sums_equal(&oracle, tree);
		oracle_contents_equal(&oracle, tree);
		cr_assert_eq(blx__tree_hash(tree), blx__tree_hash(other), "%u items", count);
		blx__tree_unref(tree);
		blx__tree_unref(other);
		oracle_finish(&oracle);
	}
}

static void change(
	struct blx__rng *rng, struct oracle *oracle, struct blx__tree **tree, unsigned max)
{
	struct blx__item *item = item_of((unsigned)blx__rng_below(rng, max));
	bool found;
	bool removed;
	size_t at;

	if (blx__rng_below(rng, 2) == 0) {
		oracle_put(oracle, item);
		cr_assert_eq(blx__tree_put(tree, item), 0);
		return;
	}
	at = oracle_find(oracle, blx__item_key(item), item->key_len, &found);
	cr_assert_eq(blx__tree_delete(tree, blx__item_key(item), item->key_len, &removed), 0);
	cr_assert_eq(removed, found);
	if (found) {
		oracle_remove(oracle, at);
	}
	blx__item_unref(item);
}

Test(tree_build, a_built_tree_can_be_changed)
{
	struct blx__rng rng;
	unsigned i;

	blx__rng_init(&rng, 20261223);
	for (i = 0; i < SIZES; i++) {
		unsigned count = near_boundary(i);
		struct oracle oracle = {.items = NULL};
		struct blx__tree *tree = built(count, 3, &oracle);
		unsigned k;

		for (k = 0; k < 5000; k++) {
			change(&rng, &oracle, &tree, 3 * count + 1);
			oracle_sums_equal(&oracle, tree);
		}
		oracle_contents_equal(&oracle, tree);
		blx__tree_unref(tree);
		oracle_finish(&oracle);
	}
}

/* Enough for a third level. A failed allocation is tried again, as the next one succeeds. */
static struct blx__tree *built_with_scarce_memory(unsigned count)
{
	struct blx__tree_build build = {.depth = 0};
	struct blx__tree *tree;
	unsigned i;

	for (i = 0; i < count; i++) {
		struct blx__item *item = item_of(i);

		item = item != NULL ? item : item_of(i);
		if (blx__tree_build_add(&build, item) != 0) {
			cr_assert_eq(blx__tree_build_add(&build, item), 0);
		}
	}
	cr_assert_eq(blx__tree_build_finish(&build, &tree), 0);
	return tree;
}

Test(tree_build, an_item_that_found_no_memory_can_be_added_again)
{
	enum { COUNT = 850 };
	uint64_t hash = 0;
	struct scarce scarce;
	unsigned long k = 0;

	do {
		struct blx__tree *tree;

		scarce_begin(k);
		tree = built_with_scarce_memory(COUNT);
		hash = k == 0 ? blx__tree_hash(tree) : hash;
		cr_assert_eq(blx__tree_count(tree), COUNT);
		cr_assert_eq(blx__tree_hash(tree), hash);
		blx__tree_unref(tree);
		scarce = scarce_end();
		cr_assert_eq(scarce.left, 0);
	} while (k++ == 0 || scarce.failed);
}

Test(tree_build, one_that_is_dropped_leaves_nothing_behind)
{
	struct blx__tree_build build = {.depth = 0};
	unsigned i;

	scarce_begin(0);
	blx__tree_build_drop(&build);
	for (i = 0; i < 1000; i++) {
		cr_assert_eq(blx__tree_build_add(&build, item_of(i)), 0);
	}
	blx__tree_build_drop(&build);
	cr_assert_eq(scarce_end().left, 0);
}
