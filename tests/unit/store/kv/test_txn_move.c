/* SPDX-License-Identifier: Apache-2.0 */
#include "store/kv/txn_move.h"

#include "store/kv/keep.h"
#include "support/test.h"

#include <string.h>

static void add(struct blx__txn *txn, uint8_t kind, const char *key, const struct blx__txn *keep)
{
	struct blx__txn_line line = {.kind = kind,
		.key = (const uint8_t *)key,
		.key_len = strlen(key),
		.value = (const uint8_t *)"v",
		.value_len = kind == BLX__TXN_PUT || kind == BLX__TXN_PUT_WHILE ? 1 : 0,
		.revision = 7};
	struct blx__buf buf;

	blx__buf_init(&buf);
	if (keep != NULL) {
		blx__keep_encode(keep, &buf);
		line.keep = buf.data;
		line.keep_len = buf.len;
	}
	cr_assert_eq(blx__txn_add(txn, &line), 0);
	blx__buf_finish(&buf);
}

/* A transaction with a line of each form. All keys are "a", with the prefix. */
static void fill(struct blx__txn *txn, const char *key)
{
	struct blx__txn conditions;

	blx__txn_init(&conditions);
	add(&conditions, BLX__TXN_ANY, "", NULL);
	add(&conditions, BLX__TXN_IF_EXISTS, key, NULL);
	add(&conditions, BLX__TXN_IF_CHILDREN, key, NULL);
	add(&conditions, BLX__TXN_END, "", NULL);

	add(txn, BLX__TXN_NONE, "", NULL);
	add(txn, BLX__TXN_IF_REVISION, key, NULL);
	add(txn, BLX__TXN_END, "", NULL);
	add(txn, BLX__TXN_PUT_WHILE, key, &conditions);
	add(txn, BLX__TXN_PUT, key, NULL);
	cr_assert_eq(blx__txn_else(txn), 0);
	add(txn, BLX__TXN_GET, key, NULL);
	blx__txn_finish(&conditions);
}

static int prefix(void *data, struct blx__key *key)
{
	cr_assert_eq(key->len, 1);
	cr_assert_eq(key->bytes[0], 'a');
	memcpy(key->bytes, data, strlen(data));
	key->len = strlen(data);
	return 0;
}

static int refuse(void *data, struct blx__key *key)
{
	unsigned *left = data;

	return (*left)-- > 0 ? 0 : BLX_EPERM;
}

Test(txn_move, changes_each_key_and_nothing_else)
{
	char moved_key[] = "root/a";
	struct blx__txn from;
	struct blx__txn to;
	struct blx__txn expected;
	struct blx__buf got;
	struct blx__buf wanted;

	blx__txn_init(&from);
	blx__txn_init(&to);
	blx__txn_init(&expected);
	blx__buf_init(&got);
	blx__buf_init(&wanted);
	fill(&from, "a");
	fill(&expected, moved_key);
	cr_assert_eq(blx__txn_move(&from, prefix, moved_key, &to), 0);
	blx__txn_encode(&to, &got);
	blx__txn_encode(&expected, &wanted);
	cr_assert_eq(got.len, wanted.len);
	cr_assert_arr_eq(got.data, wanted.data, wanted.len);

	blx__txn_finish(&from);
	blx__txn_finish(&to);
	blx__txn_finish(&expected);
	blx__buf_finish(&got);
	blx__buf_finish(&wanted);
}

Test(txn_move, a_refused_key_ends_it)
{
	struct blx__txn from;
	unsigned i;

	blx__txn_init(&from);
	fill(&from, "a");
	for (i = 0; i <= 6; i++) {
		unsigned left = i;
		struct blx__txn to;

		blx__txn_init(&to);
		cr_assert_eq(
			blx__txn_move(&from, refuse, &left, &to), i < 6 ? BLX_EPERM : 0, "%u", i);
		blx__txn_finish(&to);
	}
	blx__txn_finish(&from);
}
