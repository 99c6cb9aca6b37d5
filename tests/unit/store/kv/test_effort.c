/* SPDX-License-Identifier: Apache-2.0 */
#include "store/kv/effort.h"

#include "store/kv/txn.h"
#include "support/test.h"

#include <string.h>

#define LONG_LEN 60000

static struct blx__tree *tree; /* "d/0" to "d/99", and "long" */
static struct blx__txn txn;
static struct blx__buf bytes;
static const struct blx__effort nothing;

static void tree_put(const char *key, size_t value_len)
{
	static const uint8_t value[LONG_LEN];
	struct blx__item *item =
		blx__item_create((const uint8_t *)key, strlen(key), value, value_len);

	cr_assert_not_null(item);
	cr_assert_eq(blx__tree_put(&tree, item), 0);
}

static void begin(void)
{
	char key[] = "d\0"
		     "00";
	unsigned i;

	cr_assert_eq(blx__tree_create(&tree), 0);
	for (i = 0; i < 100; i++) {
		struct blx__item *item;

		key[2] = (char)('0' + i / 10);
		key[3] = (char)('0' + i % 10);
		item = blx__item_create((const uint8_t *)key, 4, "v", 1);
		cr_assert_not_null(item);
		cr_assert_eq(blx__tree_put(&tree, item), 0);
	}
	tree_put("long", LONG_LEN);
	blx__txn_init(&txn);
	blx__buf_init(&bytes);
}

static void end(void)
{
	blx__tree_unref(tree);
	blx__txn_finish(&txn);
	blx__buf_finish(&bytes);
}

/* The effort of a transaction of that line, whose bytes are left in bytes. */
static struct blx__effort effort_of(
	uint8_t kind, const char *key, const char *value, uint64_t number)
{
	struct blx__txn_line line = {.kind = kind,
		.key = (const uint8_t *)key,
		.key_len = strlen(key),
		.value = (const uint8_t *)value,
		.value_len = value != NULL ? strlen(value) : 0,
		.revision = number};
	struct blx__effort effort;
	bool system;

	blx__txn_finish(&txn);
	blx__txn_init(&txn);
	blx__buf_reset(&bytes);
	cr_assert_eq(blx__txn_add(&txn, &line), 0);
	blx__txn_encode(&txn, &bytes);
	cr_assert_eq(blx__txn_check_ops(bytes.data, bytes.len, &system, &effort, NULL), 0);
	return effort;
}

static uint64_t reads_behind(const struct blx__effort *ahead)
{
	return blx__effort_of_reads(bytes.data, bytes.len, tree, ahead);
}

Test(effort, a_put_takes_what_it_has, .init = begin, .fini = end)
{
	struct blx__effort little = effort_of(BLX__TXN_PUT, "long", "v", 0);
	struct blx__effort record = effort_of(BLX__TXN_PUT, ":vms", "0123456789", 0);

	cr_assert_eq(little.puts, 1);
	cr_assert_eq(little.value_max, 1);
	cr_assert_not(little.reads);
	cr_assert_eq(reads_behind(&nothing), 0);
	cr_assert_gt(record.ns, little.ns + 100);
	cr_assert_eq(record.value_max, 10);
}

Test(effort, what_is_read_takes_what_the_tree_has, .init = begin, .fini = end)
{
	cr_assert(effort_of(BLX__TXN_GET, "long", NULL, 0).reads);
	cr_assert_geq(reads_behind(&nothing), LONG_LEN / 2);
	cr_assert(effort_of(BLX__TXN_IF_FIELDS, "long", "{}", 0).reads);
	cr_assert_geq(reads_behind(&nothing), 2 * LONG_LEN);
	cr_assert(effort_of(BLX__TXN_GET, "none", NULL, 0).reads);
	cr_assert_eq(reads_behind(&nothing), 0);
	cr_assert(effort_of(BLX__TXN_DELETE_TREE, "d", NULL, 0).reads);
	cr_assert_geq(reads_behind(&nothing), 100 * 20);
	cr_assert(effort_of(BLX__TXN_IF_FEWER, "d", NULL, 10).reads);
	cr_assert_lt(reads_behind(&nothing), 100 * 20, "it counts to ten");
}

/* The tree does not show them yet. */
Test(effort, transactions_ahead_count_for_what_is_read, .init = begin, .fini = end)
{
	struct blx__effort ahead = {.puts = 1000, .value_max = LONG_LEN};

	(void)effort_of(BLX__TXN_IF_FIELDS, "none", "{}", 0);
	cr_assert_geq(reads_behind(&ahead), 2 * LONG_LEN);
	(void)effort_of(BLX__TXN_DELETE_TREE, "none", NULL, 0);
	cr_assert_geq(reads_behind(&ahead), 1000 * 20);
}

Test(effort, malformed_bytes_read_nothing, .init = begin, .fini = end)
{
	cr_assert_eq(blx__effort_of_reads("\1\1\1", 3, tree, &nothing), 0);
}
