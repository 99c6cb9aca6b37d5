/* SPDX-License-Identifier: Apache-2.0 */
#include "store/kv/tree.h"

#include "core/base/mem.h"
#include "core/base/rng.h"
#include "oracle.h"
#include "store/kv/preload.h"
#include "support/seed.h"
#include "support/scarce.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct blx__tree *tree_new(void)
{
	struct blx__tree *tree;

	cr_assert_eq(blx__tree_create(&tree), 0);
	return tree;
}

/* Few names, so that keys meet, with bytes that need care in the order. */
static size_t random_key(struct blx__rng *rng, uint8_t *key)
{
	static const char *const names[] = {
		"a", "ab", "abcdefghijklmnop", "abcdefghijklmnoq", "b", "\1\1", "\1\2", "~", ":x"};
	size_t depth = blx__rng_below(rng, 8) == 0 ? 3 : 1 + blx__rng_below(rng, 2);
	size_t len = 0;
	size_t i;

	for (i = 0; i < depth; i++) {
		const char *name = names[blx__rng_below(rng, sizeof names / sizeof names[0])];

		if (i > 0) {
			key[len++] = BLX__KEY_SEPARATOR;
		}
		memcpy(key + len, name, strlen(name));
		len += strlen(name);
		if (i < 2 && blx__rng_below(rng, 2) == 0) {
			len += (size_t)snprintf(
				(char *)key + len, 8, "%u", (unsigned)blx__rng_below(rng, 6));
		}
	}
	return len;
}

static struct blx__item *random_item(struct blx__rng *rng, uint64_t revision)
{
	uint8_t key[BLX__KEY_LEN_MAX];
	uint8_t value[64];
	size_t key_len = random_key(rng, key);
	size_t value_len = blx__rng_below(rng, sizeof value);
	struct blx__item *item;

	memset(value, (int)blx__rng_below(rng, 256), sizeof value);
	item = blx__item_create(key, key_len, value, value_len);
	item->create_revision = revision;
	item->mod_revision = revision;
	item->version = 1;
	return item;
}

/* One random change of both. */
static void step(
	struct blx__rng *rng, struct oracle *oracle, struct blx__tree **tree, uint64_t revision)
{
	uint64_t kind = blx__rng_below(rng, 1000);
	uint8_t key[BLX__KEY_LEN_MAX];
	size_t len;
	bool found;
	bool removed;
	uint64_t count;
	size_t i;

	if (kind < 600) {
		struct blx__item *item = random_item(rng, revision);

		oracle_put(oracle, item);
		cr_assert_eq(blx__tree_put(tree, item), 0);
		return;
	}
	len = random_key(rng, key);
	i = oracle_find(oracle, key, len, &found);
	if (kind < 997) {
		cr_assert_eq(blx__tree_delete(tree, key, len, &removed), 0);
		cr_assert_eq(removed, found);
		if (found) {
			oracle_remove(oracle, i);
		}
		return;
	}
	cr_assert_eq(blx__tree_delete_tree(tree, key, len, &count), 0);
	cr_assert_eq(count, oracle_remove_tree(oracle, key, len));
}

static void look(struct blx__rng *rng, const struct oracle *oracle, const struct blx__tree *tree)
{
	uint8_t key[BLX__KEY_LEN_MAX];
	size_t len = random_key(rng, key);
	struct blx__cursor cursor;
	bool found;
	size_t i = oracle_find(oracle, key, len, &found);

	cr_assert_eq(blx__tree_get(tree, key, len), found ? oracle->items[i] : NULL);
	cr_assert_eq(blx__cursor_seek(&cursor, tree, key, len),
		i < oracle->count ? oracle->items[i] : NULL);
	cr_assert_eq(blx__tree_has_below(tree, key, len), oracle_has_below(oracle, key, len));
}

/* The thread sanitizer makes each step forty times as long, and has nothing to see here.
 */
#if defined(BLX_TEST_STANDIN) && !defined(__SANITIZE_ADDRESS__)
#define STEPS 50000
#else
#define STEPS 1000000
#endif

/* A million changes, each compared by what is cheap and now and then in whole; roots that
 * were pinned on the way stay what they were. */
Test(tree, a_million_changes_agree_with_a_sorted_array)
{
	enum { PINS = 16 };
	struct blx__rng rng;
	struct oracle oracle = {.items = NULL};
	struct blx__tree *tree = tree_new();
	struct blx__tree *pins[PINS] = {NULL};
	uint64_t pin_hash[PINS] = {0};
	uint64_t pin_count[PINS] = {0};
	uint64_t seed = seed_or(20261125);
	unsigned i;

	cr_log_info("BLX_SEED=%llu", (unsigned long long)seed);
	blx__rng_init(&rng, seed);
	for (i = 1; i <= STEPS; i++) {
		step(&rng, &oracle, &tree, i);
		oracle_sums_equal(&oracle, tree);
		look(&rng, &oracle, tree);
		if (i % 1000 == 0) {
			unsigned k = (unsigned)blx__rng_below(&rng, PINS);

			if (pins[k] != NULL) {
				cr_assert_eq(blx__tree_hash(pins[k]), pin_hash[k]);
				cr_assert_eq(blx__tree_count(pins[k]), pin_count[k]);
				blx__tree_unref(pins[k]);
			}
			pins[k] = blx__rng_below(&rng, 2) == 0 ? blx__tree_ref(tree) : NULL;
			pin_hash[k] = blx__tree_hash(tree);
			pin_count[k] = blx__tree_count(tree);
		}
		if (i % 20000 == 0) {
			oracle_contents_equal(&oracle, tree);
		}
	}
	for (i = 0; i < PINS; i++) {
		blx__tree_unref(pins[i]);
	}
	blx__tree_unref(tree);
	oracle_finish(&oracle);
}

Test(tree, a_pinned_root_keeps_its_contents_while_the_tree_changes)
{
	struct blx__rng rng;
	struct oracle oracle = {.items = NULL};
	struct oracle ignored = {.items = NULL};
	struct blx__tree *tree = tree_new();
	struct blx__tree *pin;
	unsigned i;

	blx__rng_init(&rng, seed_or(20261125));
	for (i = 1; i <= 3000; i++) {
		step(&rng, &oracle, &tree, i);
	}
	for (i = 0; i < oracle.count; i++) {
		oracle_put(&ignored, oracle.items[i]);
	}
	pin = blx__tree_ref(tree);
	for (i = 1; i <= 3000; i++) {
		step(&rng, &ignored, &tree, 10000 + i);
	}
	oracle_contents_equal(&oracle, pin);
	oracle_contents_equal(&ignored, tree);
	blx__tree_unref(pin);
	blx__tree_unref(tree);
	oracle_finish(&oracle);
	oracle_finish(&ignored);
}

/* An allocator whose countdown-th allocation fails. */
Test(tree, a_change_without_memory_changes_nothing)
{
	struct blx__rng rng;
	struct oracle oracle = {.items = NULL};
	struct blx__tree *tree;
	unsigned failures = 0;
	unsigned i;

	scarce_begin(0);
	tree = tree_new();
	blx__rng_init(&rng, seed_or(20261125));
	for (i = 1; i <= 20000; i++) {
		struct blx__tree *pin = i % 3 == 0 ? blx__tree_ref(tree) : NULL;
		struct blx__item *item = random_item(&rng, i);
		uint64_t hash = blx__tree_hash(tree);
		uint64_t kind = blx__rng_below(&rng, 10);
		uint64_t count;
		bool found;
		int rv;

		scarce_begin(1 + (unsigned long)blx__rng_below(&rng, 4));
		if (kind < 6) {
			rv = blx__tree_put(&tree, item);
			if (rv == 0) {
				oracle_put(&oracle, item);
				item = NULL;
			}
		} else if (kind < 9) {
			rv = blx__tree_delete(&tree, blx__item_key(item), item->key_len, &found);
			if (rv == 0 && found) {
				size_t at = oracle_find(
					&oracle, blx__item_key(item), item->key_len, &found);
				oracle_remove(&oracle, at);
			}
		} else {
			rv = blx__tree_delete_tree(
				&tree, blx__item_key(item), item->key_len, &count);
			if (rv == 0) {
				(void)oracle_remove_tree(
					&oracle, blx__item_key(item), item->key_len);
			}
		}
		(void)scarce_end();
		if (rv != 0) {
			cr_assert_eq(rv, BLX_ENOMEM);
			cr_assert_eq(blx__tree_hash(tree), hash);
			failures++;
		}
		if (item != NULL) {
			blx__item_unref(item);
		}
		blx__tree_unref(pin);
		if (i % 500 == 0) {
			oracle_contents_equal(&oracle, tree);
		}
	}
	cr_assert_gt(failures, 100);
	blx__tree_unref(tree);
	oracle_finish(&oracle);
}

/* The number-th of count keys, in their order. */
static struct blx__item *numbered_item(unsigned number)
{
	char key[16];
	int len = snprintf(key, sizeof key, "run%c%05u", 'a' + (int)(number / 10000), number);
	struct blx__item *item = blx__item_create(key, (size_t)len, "value", 5);

	item->create_revision = 1;
	item->mod_revision = 1;
	item->version = 1;
	return item;
}

/* Puts the keys 0 to runs * len - 1: the first of each run, then the second of each, ... */
static struct blx__tree *tree_of_runs(unsigned runs, unsigned len, bool descending)
{
	struct blx__tree *tree = tree_new();
	unsigned i;
	unsigned run;

	for (i = 0; i < len; i++) {
		for (run = 0; run < runs; run++) {
			unsigned at = descending ? len - 1 - i : i;

			cr_assert_eq(blx__tree_put(&tree, numbered_item(run * len + at)), 0);
		}
	}
	return tree;
}

/* Such as the keys of a snapshot at a restart, or of logs with a directory each. */
Test(tree, keys_that_are_put_in_order_fill_their_nodes)
{
	enum { RUNS = 20, LEN = 2000, FULL = 32 };
	const struct {
		unsigned runs;
		bool descending;
	} cases[] = {{1, false}, {1, true}, {RUNS, false}};
	size_t i;

	for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		unsigned count = RUNS * LEN;
		struct blx__tree *tree;
		unsigned nodes;

		scarce_begin(0);
		tree = tree_of_runs(cases[i].runs, count / cases[i].runs, cases[i].descending);
		nodes = (unsigned)scarce_end().made - count;

		cr_assert_eq(blx__tree_count(tree), count);
		cr_assert_lt(nodes, count / FULL * 5 / 4, "case %zu has %u nodes", i, nodes);
		blx__tree_unref(tree);
	}
}

/* The order in which keys came decides the shape of a tree, and nothing that can be seen. */
Test(tree, a_tree_is_the_same_in_whatever_order_its_keys_came)
{
	static const unsigned counts[] = {1, 2, 31, 32, 33, 62, 63, 64, 65, 992, 993, 1024, 1025};
	struct blx__rng rng;
	size_t i;

	blx__rng_init(&rng, seed_or(20261125));
	for (i = 0; i < 4 * sizeof counts / sizeof counts[0]; i++) {
		unsigned count = counts[i / 4];
		struct blx__tree *tree = tree_of_runs(1, count, i % 2 == 0);
		struct blx__tree *other = tree_new();
		struct oracle oracle = {.items = NULL};
		unsigned k;

		for (k = 0; k < 8 * count; k++) {
			unsigned number = k < 7 * count ? (unsigned)blx__rng_below(&rng, count)
							: k - 7 * count;
			struct blx__item *item = numbered_item(number);

			oracle_put(&oracle, item);
			cr_assert_eq(blx__tree_put(&other, item), 0);
		}
		cr_assert_eq(blx__tree_hash(tree), blx__tree_hash(other));
		cr_assert_eq(blx__tree_bytes(tree), blx__tree_bytes(other));
		oracle_contents_equal(&oracle, other);
		blx__tree_unref(tree);
		blx__tree_unref(other);
		oracle_finish(&oracle);
	}
}

/* Replicas on other machines, and of later versions, must come to the same numbers. */
Test(item, has_a_hash_that_is_the_same_everywhere)
{
	struct blx__item *item = blx__item_create("key", 3, "a value that has twenty3", 23);
	struct blx__item *other = blx__item_create("keya", 4, " value that has twenty3", 22);

	item->create_revision = 1;
	item->mod_revision = 2;
	item->version = 2;
	cr_assert_eq(blx__item_hash(item), UINT64_C(0x80d802f724abecd5));
	other->create_revision = 1;
	other->mod_revision = 2;
	other->version = 2;
	cr_assert_neq(blx__item_hash(other), blx__item_hash(item));
	item->version = 3;
	cr_assert_neq(blx__item_hash(item), UINT64_C(0x80d802f724abecd5));
	blx__item_unref(item);
	blx__item_unref(other);
}

/* Each bit of the input moves each bit of the hash about every other time. */
Test(item, has_a_hash_of_which_every_bit_depends_on_every_bit)
{
	enum { BITS = 41 * 8, ROUNDS = 200 };
	struct blx__rng rng;
	unsigned moved[64] = {0};
	unsigned round;
	unsigned bit;
	unsigned i;

	blx__rng_init(&rng, seed_or(20261125));
	for (round = 0; round < ROUNDS; round++) {
		uint8_t bytes[41];
		struct blx__item *item;
		uint64_t hash;

		for (i = 0; i < sizeof bytes; i++) {
			bytes[i] = (uint8_t)blx__rng_u64(&rng);
		}
		item = blx__item_create(bytes, 20, bytes + 20, 21);
		hash = blx__item_hash(item);
		for (bit = 0; bit < BITS; bit++) {
			uint64_t other;

			item->bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
			other = blx__item_hash(item) ^ hash;
			item->bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
			cr_assert_neq(other, 0);
			for (i = 0; i < 64; i++) {
				moved[i] += other >> i & 1;
			}
		}
		blx__item_unref(item);
	}
	for (i = 0; i < 64; i++) {
		cr_assert_gt(moved[i], ROUNDS * BITS * 48 / 100, "bit %u", i);
		cr_assert_lt(moved[i], ROUNDS * BITS * 52 / 100, "bit %u", i);
	}
}

Test(tree, deleting_the_root_removes_everything)
{
	struct blx__rng rng;
	struct blx__tree *tree = tree_new();
	uint64_t count;
	unsigned i;

	blx__rng_init(&rng, 1);
	for (i = 1; i < 5000; i++) {
		cr_assert_eq(blx__tree_put(&tree, random_item(&rng, i)), 0);
	}
	i = (unsigned)blx__tree_count(tree);

	cr_assert_eq(blx__tree_delete_tree(&tree, NULL, 0, &count), 0);

	cr_assert_eq(count, i);
	cr_assert_eq(blx__tree_count(tree), 0);
	cr_assert_eq(blx__tree_hash(tree), 0);
	blx__tree_unref(tree);
}

Test(tree, counts_what_is_at_a_key_and_below_without_going_through_it)
{
	static const char *const keys[] = {"a", "a\0b", "a\0b\0c", "a\0c", "a\1\1", "ab", "b"};
	static const size_t lens[] = {1, 3, 5, 3, 3, 2, 1};
	struct blx__tree *tree;
	size_t i;

	cr_assert_eq(blx__tree_create(&tree), 0);
	cr_assert_eq(blx__tree_count_at(tree, (const uint8_t *)"a", 1), 0);
	for (i = 0; i < sizeof keys / sizeof keys[0]; i++) {
		cr_assert_eq(blx__tree_put(&tree, blx__item_create(keys[i], lens[i], "v", 1)), 0);
	}
	for (i = 0; i < 5000; i++) {
		char key[16];

		(void)snprintf(key, sizeof key, "d.%05zu", i);
		key[1] = '\0';
		cr_assert_eq(blx__tree_put(&tree, blx__item_create(key, 7, "v", 1)), 0);
	}
	cr_assert_eq(blx__tree_count_at(tree, (const uint8_t *)"a", 1), 4);
	cr_assert_eq(blx__tree_count_at(tree, (const uint8_t *)"a\0b", 3), 2);
	cr_assert_eq(blx__tree_count_at(tree, (const uint8_t *)"ab", 2), 1);
	cr_assert_eq(blx__tree_count_at(tree, (const uint8_t *)"d", 1), 5000);
	cr_assert_eq(blx__tree_count_at(tree, (const uint8_t *)"e", 1), 0);
	cr_assert_eq(blx__tree_count_at(tree, NULL, 0), 5007);
	blx__tree_unref(tree);
}

/* The sanitizers judge this: each key has exactly its length in memory. */
Test(tree, preloading_accepts_any_bytes_as_keys_at_any_size_of_the_tree)
{
	struct blx__tree *tree = tree_new();
	struct blx__preload preload;
	uint8_t *keys[BLX__PRELOAD_KEYS + 3];
	struct blx__rng rng;
	unsigned round;
	unsigned i;

	blx__rng_init(&rng, seed_or(20261125));
	for (round = 1; round <= 3000; round++) {
		blx__preload_init(&preload, tree);
		for (i = 0; i < sizeof keys / sizeof keys[0]; i++) {
			uint8_t key[BLX__KEY_LEN_MAX];
			size_t len = random_key(&rng, key);

			key[blx__rng_below(&rng, len)] ^= (uint8_t)(i % 2 * round);
			len = blx__rng_below(&rng, len + 1);
			keys[i] = blx__memdup(key, len);
			blx__preload_add(&preload, keys[i], len);
		}
		blx__preload_finish(&preload);
		for (i = 0; i < sizeof keys / sizeof keys[0]; i++) {
			blx__free(keys[i]);
		}
		cr_assert_eq(blx__tree_put(&tree, random_item(&rng, round)), 0);
	}
	blx__tree_unref(tree);
}

Test(tree, the_hash_below_a_directory_is_that_of_its_items)
{
	static const char *const dirs[] = {"a", "b", "ba", "c"};
	struct blx__tree *tree;
	uint64_t sum = 0;

	cr_assert_eq(blx__tree_create(&tree), 0);
	for (unsigned i = 0; i < 4000; i++) {
		char key[16];
		int len = snprintf(key, sizeof key, "%s%c%u", dirs[i % 4], 0, i);
		struct blx__item *item = blx__item_create(key, (size_t)len, "x", 1);

		sum += i % 4 == 1 ? blx__item_hash(item) : 0;
		cr_assert_eq(blx__tree_put(&tree, item), 0);
		cr_assert_eq(blx__tree_hash_below(tree, "b"), sum);
	}
	blx__tree_unref(tree);
}
