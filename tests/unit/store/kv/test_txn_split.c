/* SPDX-License-Identifier: Apache-2.0 */
/* Random transactions, applied to one tree, and divided among the trees of three groups. */
#include "store/kv/txn_split.h"

#include "core/base/rng.h"
#include "support/seed.h"
#include "support/test.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define GROUPS 3

struct world {
	struct blx__rng rng;
	struct blx__tree *whole;         /* owned */
	struct blx__tree *trees[GROUPS]; /* owned */
	uint64_t revision;

	/* Of one transaction. All buffers are owned. */
	struct blx__buf bytes;
	struct blx__txn_reader txn;
	uint8_t groups[BLX_TXN_OPS_MAX];
	unsigned lines;
	struct blx__txn_split split;
	struct blx__buf parts[GROUPS];
	struct blx__buf found[GROUPS][3]; /* the results of both branches, and the guards */
	struct blx__findings findings[GROUPS];
	struct blx__buf rest;
	struct blx__buf foreign[2];
	struct blx__buf result;
};

static struct world world;

static void begin(void)
{
	uint64_t seed = seed_or(1);
	unsigned i;

	blx__rng_init(&world.rng, seed);
	cr_assert_eq(blx__tree_create(&world.whole), 0);
	for (i = 0; i < GROUPS; i++) {
		cr_assert_eq(blx__tree_create(&world.trees[i]), 0);
	}
}

static void clear(void)
{
	unsigned i;

	for (i = 0; i < GROUPS * 3; i++) {
		blx__buf_finish(&world.found[i / 3][i % 3]);
		blx__buf_finish(&world.parts[i / 3]);
		blx__buf_finish(&world.foreign[i % 2]);
	}
	blx__buf_finish(&world.bytes);
	blx__buf_finish(&world.rest);
	blx__buf_finish(&world.result);
	world.lines = 0;
}

static void end(void)
{
	unsigned i;

	clear();
	blx__tree_unref(world.whole);
	for (i = 0; i < GROUPS; i++) {
		blx__tree_unref(world.trees[i]);
	}
}

static unsigned below(unsigned bound)
{
	return (unsigned)blx__rng_below(&world.rng, bound);
}

static struct blx__span span_of(const struct blx__buf *buf)
{
	return (struct blx__span){buf->data, buf->len};
}

/* ---- transactions ---- */

/* The first byte of a key is its group. */
static void add_line(struct blx__txn *txn, uint8_t kind, unsigned group)
{
	uint8_t key[] = {(uint8_t)('0' + group), BLX__KEY_SEPARATOR, (uint8_t)('a' + below(2))};
	uint8_t value = (uint8_t)('x' + below(2));
	struct blx__txn_line line = {.kind = kind,
		.key = key,
		.key_len = below(4) == 0 ? 1 : sizeof key,
		.value = &value,
		.value_len = 1,
		.revision = below(3)};

	cr_assert_eq(blx__txn_add(txn, &line), 0);
	world.groups[world.lines++] = (uint8_t)group;
}

static void add_guards(struct blx__txn *txn, unsigned depth)
{
	static const uint8_t kinds[] = {BLX__TXN_IF_ABSENT, BLX__TXN_IF_EXISTS, BLX__TXN_IF_VALUE,
		BLX__TXN_IF_VERSION, BLX__TXN_IF_CHILDREN, BLX__TXN_IF_FEWER};
	unsigned count;

	for (count = below(4); count > 0; count--) {
		struct blx__txn_line line = {.kind = (uint8_t)(BLX__TXN_ALL + below(3))};

		if (depth == 0 || below(2) == 0) {
			add_line(txn, kinds[below(sizeof kinds)], below(GROUPS));
			continue;
		}
		cr_assert_eq(blx__txn_add(txn, &line), 0);
		add_guards(txn, depth - 1);
		line.kind = BLX__TXN_END;
		cr_assert_eq(blx__txn_add(txn, &line), 0);
	}
}

static void add_ops(struct blx__txn *txn)
{
	static const uint8_t kinds[] = {BLX__TXN_PUT, BLX__TXN_PUT, BLX__TXN_PUT, BLX__TXN_GET,
		BLX__TXN_GET, BLX__TXN_DELETE, BLX__TXN_DELETE_TREE};
	unsigned count;

	for (count = below(6); count > 0; count--) {
		add_line(txn, kinds[below(sizeof kinds)], below(GROUPS));
	}
}

/* Frees the transaction. */
static void take(struct blx__txn *txn, unsigned home)
{
	blx__txn_encode(txn, &world.bytes);
	blx__txn_finish(txn);
	cr_assert_eq(blx__txn_read(world.bytes.data, world.bytes.len, true, &world.txn, NULL), 0);
	world.split = (struct blx__txn_split){&world.txn, world.groups, home};
	world.revision++;
}

static void take_random(void)
{
	struct blx__txn txn;

	blx__txn_init(&txn);
	add_guards(&txn, 3);
	add_ops(&txn);
	if (below(3) != 0) {
		cr_assert_eq(blx__txn_else(&txn), 0);
		add_ops(&txn);
	}
	take(&txn, below(GROUPS));
}

/* ---- the steps of the groups ---- */

static int apply(struct blx__tree **tree, const struct blx__buf *txn, uint64_t revision,
	struct blx__buf *result)
{
	struct blx__txn_outcome outcome;

	cr_assert_eq(blx__txn_apply(tree, txn->data, txn->len, revision, &outcome, result), 0);
	return outcome.code;
}

static struct blx__txn_reader part_of(unsigned group)
{
	struct blx__txn_reader part;

	cr_assert_eq(
		blx__txn_read(world.parts[group].data, world.parts[group].len, true, &part, NULL),
		0);
	return part;
}

static void apply_branch(struct blx__tree **tree, unsigned group, int branch, uint64_t revision)
{
	struct blx__txn_reader part = part_of(group);
	struct blx__buf txn = {0};

	blx__buf_reset(&world.found[group][branch]);
	cr_assert_eq(blx__txn_branch(&part, branch, &txn), 0);
	cr_assert_eq(apply(tree, &txn, revision, &world.found[group][branch]), 0);
	blx__buf_finish(&txn);
}

static void prepare(unsigned group)
{
	struct blx__buf *found = world.found[group];
	struct blx__txn_reader part;
	int branch;

	cr_assert_eq(blx__txn_part(&world.split, group, &world.parts[group]), 0);
	part = part_of(group);
	cr_assert_eq(blx__txn_guards_each(world.trees[group], &part, &found[2]), 0);
	for (branch = BLX__THEN; branch <= BLX__ELSE; branch++) {
		struct blx__tree *tree = blx__tree_ref(world.trees[group]);

		apply_branch(&tree, group, branch, BLX__REVISION_PENDING);
		blx__tree_unref(tree);
	}
	world.findings[group] = (struct blx__findings){
		span_of(&found[2]), {span_of(&found[BLX__THEN]), span_of(&found[BLX__ELSE])}};
}

/* Returns the code of the whole, and leaves its result in world.result. */
static int commit(void)
{
	unsigned home = world.split.home;
	struct blx__buf own = {0};
	unsigned i;
	int code;

	for (i = 1; i < GROUPS; i++) {
		prepare((home + i) % GROUPS);
	}
	cr_assert_eq(blx__txn_rest(&world.split, world.findings, &world.rest, world.foreign), 0);
	code = apply(&world.trees[home], &world.rest, world.revision, &own);
	for (i = 1; code == 0 && i < GROUPS; i++) {
		apply_branch(&world.trees[(home + i) % GROUPS], (home + i) % GROUPS,
			own.data[0] != 0 ? BLX__THEN : BLX__ELSE, world.revision);
	}
	if (code == 0) {
		struct blx__span foreign[] = {
			span_of(&world.foreign[BLX__THEN]), span_of(&world.foreign[BLX__ELSE])};

		blx__txn_results_join(span_of(&own), foreign, &world.result);
	}
	blx__buf_finish(&own);
	return code;
}

/* ---- what must hold ---- */

struct expecting {
	struct blx__reader whole;
	struct blx__buf *buf;
};

/* Copies a result of the whole. A group that is not the home does not know its new revision. */
static int expect_op(void *data, const struct blx__txn_line *op)
{
	struct expecting *expecting = data;
	struct blx__txn_op_result result;

	cr_assert_eq(blx__txn_op_result_get(&expecting->whole, &result), 0);
	if (op->key[0] != '0' + world.split.home) {
		result.create_revision *= result.create_revision != world.revision;
		result.mod_revision *= result.mod_revision != world.revision;
	}
	blx__txn_op_result_put(expecting->buf, &result);
	return 0;
}

static void check_result(const struct blx__buf *whole)
{
	struct blx__buf buf = {0};
	struct expecting expecting = {blx__reader_of(whole->data, whole->len), &buf};
	struct blx__txn_result_head head;

	cr_assert_eq(blx__txn_result_head_get(&expecting.whole, &head), 0);
	blx__buf_append(&buf, whole->data, expecting.whole.at);
	(void)blx__txn_each_op(
		world.bytes.data, world.bytes.len, !head.succeeded, expect_op, &expecting);
	cr_assert_eq(world.result.len, buf.len);
	cr_assert_arr_eq(world.result.data, buf.data, buf.len);
	blx__buf_finish(&buf);
}

static void check_trees(void)
{
	struct blx__cursor cursor;
	const struct blx__item *item = blx__cursor_seek(&cursor, world.whole, NULL, 0);
	uint64_t count = 0;
	unsigned i;

	for (; item != NULL; item = blx__cursor_next(&cursor)) {
		const uint8_t *key = blx__item_key(item);
		const struct blx__item *same =
			blx__tree_get(world.trees[key[0] - '0'], key, item->key_len);

		cr_assert(same != NULL && same->hash == item->hash);
	}
	for (i = 0; i < GROUPS; i++) {
		count += blx__tree_count(world.trees[i]);
	}
	cr_assert_eq(count, blx__tree_count(world.whole));
}

Test(txn_split, the_parts_together_do_what_the_whole_does, .init = begin, .fini = end)
{
	unsigned ends[3] = {0}; /* else, then, conflict */
	unsigned i;

	for (i = 0; i < 3000; i++) {
		struct blx__buf whole = {0};
		int code;

		take_random();
		code = apply(&world.whole, &world.bytes, world.revision, &whole);

		cr_assert_eq(commit(), code, "transaction %u", i);
		check_trees();
		if (code == 0) {
			check_result(&whole);
		}
		ends[code == 0 ? whole.data[0] : 2]++;
		blx__buf_finish(&whole);
		clear();
	}
	cr_assert(ends[0] > 300 && ends[1] > 300 && ends[2] > 300);
}

Test(txn_split, a_failed_foreign_guard_of_the_longest_transaction_is_a_conflict, .init = begin,
	.fini = end)
{
	struct blx__txn txn;

	blx__txn_init(&txn);
	add_line(&txn, BLX__TXN_IF_EXISTS, 1);
	while (world.lines < BLX_TXN_OPS_MAX) {
		add_line(&txn, BLX__TXN_PUT, 0);
	}
	take(&txn, 0);

	cr_assert_eq(commit(), BLX_ECONFLICT);
}

Test(txn_split, findings_that_do_not_fit_their_part_are_refused, .init = begin, .fini = end)
{
	struct blx__txn txn;

	blx__txn_init(&txn);
	add_line(&txn, BLX__TXN_IF_ABSENT, 1);
	add_line(&txn, BLX__TXN_PUT, 1);
	take(&txn, 0);
	prepare(1);

	world.findings[1].guards.len--;
	cr_assert_eq(blx__txn_rest(&world.split, world.findings, &world.rest, world.foreign),
		BLX_EPROTO);
	world.findings[1].guards.len++;
	world.findings[1].results[BLX__THEN].len--;
	cr_assert_eq(blx__txn_rest(&world.split, world.findings, &world.rest, world.foreign),
		BLX_EPROTO);
}
