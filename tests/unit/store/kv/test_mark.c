/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/rng.h"
#include "store/kv/mark.h"
#include "support/scarce.h"
#include "support/seed.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>

#define KEYS 3000

static struct blx__tree *tree;
static struct blx__mark mark;
static uint64_t revision;
static uint64_t stored[KEYS];   /* revisions of the keys below "d"; 0: absent */
static uint64_t reported[KEYS]; /* the same by the reports */

/* Returns the item, borrowed from the tree. */
static struct blx__item *put(const char *key, size_t len, unsigned number)
{
	struct blx__item *item = blx__item_create(key, len, "", 0);

	item->mod_revision = ++revision;
	item->version = number;
	cr_assert_eq(blx__tree_put(&tree, item), 0);
	return item;
}

static void change(const char *dir, unsigned number, bool removes)
{
	char key[32];
	size_t len = (size_t)snprintf(key, sizeof key, "%s%c%04u", dir, 0, number);
	bool found;

	if (removes) {
		cr_assert_eq(blx__tree_delete(&tree, (uint8_t *)key, len, &found), 0);
	} else {
		(void)put(key, len, number);
	}
	if (strcmp(dir, "d") == 0) {
		stored[number] = removes ? 0 : revision;
	}
}

static int report(const struct blx__item *item, bool is_removed, void *data)
{
	uint64_t now = is_removed ? 0 : item->mod_revision;

	(void)data;
	cr_assert(blx__item_begins(item, "d", 2));
	cr_assert_neq(reported[item->version], now, "the key has not changed");
	reported[item->version] = now;
	return 0;
}

static void change_some(struct blx__rng *rng)
{
	static const char *const dirs[] = {"c", "d", "d", "dd"};
	const char *dir = dirs[blx__rng_below(rng, 4)];
	unsigned at = (unsigned)blx__rng_below(rng, KEYS);
	uint64_t left = UINT64_C(1) << blx__rng_below(rng, 12);
	bool removes = blx__rng_below(rng, 2) == 0;

	for (; left > 0; left--) {
		change(dir, at % KEYS, removes);
		at += 1 + (blx__rng_below(rng, 8) == 0);
	}
	if (blx__rng_below(rng, 100) == 0) {
		cr_assert_eq(blx__tree_delete_tree(&tree, (const uint8_t *)"d", 1, &left), 0);
		memset(stored, 0, sizeof stored);
		(void)put("d", 1, 0);
	}
}

Test(mark, exactly_the_changed_keys_of_the_directory_are_reported)
{
	struct blx__rng rng;
	unsigned round;
	int rv;

	blx__rng_init(&rng, seed_or(1));
	cr_assert_eq(blx__tree_create(&tree), 0);
	for (round = 0; round < 1000; round++) {
		while (blx__rng_below(&rng, 3) != 0) {
			change_some(&rng);
		}
		scarce_begin((unsigned long)blx__rng_below(&rng, 50));
		rv = blx__mark_move(&mark, tree, "d", report, NULL);
		cr_assert_eq(rv, scarce_end().failed ? BLX_ENOMEM : 0);
		if (rv != 0) {
			memset(reported, 0, sizeof reported);
		} else {
			cr_assert_eq(memcmp(stored, reported, sizeof stored), 0);
		}
	}
	blx__mark_finish(&mark);
	blx__tree_unref(tree);
}

Test(mark, a_mark_keeps_no_value_of_another_directory_alive)
{
	struct blx__item *other;

	cr_assert_eq(blx__tree_create(&tree), 0);
	change("d", 1, false);
	other = put("e", 1, 0);
	blx__item_ref(other);
	cr_assert_eq(blx__mark_move(&mark, tree, "d", report, NULL), 0);
	blx__tree_unref(tree);
	cr_assert_eq(atomic_load(&other->refs), 1);
	blx__item_unref(other);
	blx__mark_finish(&mark);
}

Test(mark, a_mark_of_a_large_directory_has_few_references)
{
	uint8_t key[4] = "d";

	cr_assert_eq(blx__tree_create(&tree), 0);
	for (unsigned i = 0; i < 200 * 200; i++) {
		key[2] = (uint8_t)(1 + i / 200);
		key[3] = (uint8_t)(1 + i % 200);
		(void)put((const char *)key, sizeof key, 0);
	}
	cr_assert_eq(blx__mark_move(&mark, tree, "d", report, NULL), 0);
	cr_assert_lt(mark.count, 200);
	blx__mark_finish(&mark);
	blx__tree_unref(tree);
}

Test(mark, a_directory_is_read_in_portions_while_it_changes)
{
	unsigned i;

	cr_assert_eq(blx__tree_create(&tree), 0);
	for (i = 1; i < KEYS; i++) {
		change("d", i, false);
	}
	cr_assert_eq(blx__mark_grow(&mark, tree, "d", 1000, report, NULL), 0);
	cr_assert(mark.is_partial && reported[1000] != 0 && reported[1001] == 0);
	change("d", 0, false);
	change("d", 5, true);
	cr_assert_eq(blx__mark_grow(&mark, tree, "d", 1000, report, NULL), 0);
	cr_assert(mark.is_partial && reported[2000] != 0 && reported[2001] == 0);
	cr_assert_eq(blx__mark_grow(&mark, tree, "d", 1000, report, NULL), 0);
	cr_assert_not(mark.is_partial);
	cr_assert_eq(memcmp(stored, reported, sizeof stored), 0);
	blx__mark_finish(&mark);
	blx__tree_unref(tree);
}
