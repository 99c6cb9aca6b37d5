/* SPDX-License-Identifier: Apache-2.0 */
/* The images of a cut, at each step of transactions and moves. See groups.h for the texts. */
#include "groups.h"
#include "store/machine/image_piece.h"
#include "store/machine/shard/merge.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

#define SHARDED .init = groups_init_sharded, .fini = groups_finish

/* Carries an image as between two members. Returns the number of pieces. */
static unsigned carry(const struct blx__image *image, unsigned group, struct blx__image **ret_copy)
{
	struct blx__image_place place = {0};
	struct blx__image_builder *builder;
	unsigned pieces;

	cr_assert_eq(blx__image_builder_create(blx__image_meta(image), &builder), 0);
	for (pieces = 0; place.stage != BLX__IMAGE_END; pieces++) {
		struct blx__image_place theirs = place;
		struct blx__buf piece = {0};

		blx__image_piece_put(&piece, image, group, &theirs);
		cr_assert_eq(blx__image_piece_take(builder, piece.data, piece.len, &place), 0);
		blx__buf_finish(&piece);
	}
	cr_assert_eq(blx__image_builder_finish(builder, ret_copy), 0);
	blx__image_builder_destroy(builder);
	return pieces;
}

/* Merges the groups as they are. Their copies must give the same. */
static struct blx__image *merged(void)
{
	struct blx__image *images[2][GROUPS];
	struct blx__image *results[2];
	struct blx__merge_opts opts[2] = {{.cancel = NULL}, {.cancel = NULL}};
	blx_error error = BLX_ERROR_INIT;
	unsigned i;

	for (i = 0; i < GROUPS; i++) {
		images[0][i] = blx__machine_pin(groups[i].steady.machine);
		(void)carry(images[0][i], i, &images[1][i]);
		opts[0].images[i] = images[0][i];
		opts[1].images[i] = images[1][i];
	}
	for (i = 0; i < 2; i++) {
		cr_assert_eq(blx__merge(&opts[i], &results[i], &error), 0, "%s", error.message);
	}
	for (i = 0; i < 2 * GROUPS; i++) {
		blx__image_unref(images[i / GROUPS][i % GROUPS]);
	}
	cr_assert_eq(blx__image_hash(results[0]), blx__image_hash(results[1]));
	blx__image_unref(results[1]);
	return results[0];
}

static int describe(const struct blx__item *item, void *data)
{
	char path[BLX__PATH_TEXT_SIZE];
	char *text = data;

	(void)blx__path_format(blx__item_key(item), item->key_len, path);
	(void)sprintf(text + strlen(text), "%s%.20s=%.*s", text[0] != '\0' ? " " : "",
		strncmp(path, "/s/", 3) == 0 ? path + 3 : path, (int)item->value_len,
		(const char *)blx__item_value(item));
	return 0;
}

/* Returns the content of the cut as a text. It must pass the checks of a file. */
static const char *cut(void)
{
	static char text[256];
	struct blx__image *image = merged();
	struct blx__image *copy = entries_copy_image(image);

	cr_assert_eq(blx__image_hash(copy), blx__image_hash(image));
	cr_assert_eq(blx__tree_count(blx__image_ledger(image)), 0);
	cr_assert_eq(blx__image_sessions(image), 0);
	text[0] = '\0';
	(void)blx__image_each_item(image, describe, text);
	blx__image_unref(copy);
	blx__image_unref(image);
	return text;
}

#define EXPECT(text)                                                                               \
	do {                                                                                       \
		const char *is = cut();                                                            \
                                                                                                   \
		cr_assert_str_eq(is, text, "%s", is);                                              \
	} while (0)

static void step(struct blx__ledger_command *move, uint8_t verb)
{
	cr_assert_eq(move_step(move, verb), 0, "verb %u", verb);
}

static void write_all(void)
{
	cr_assert_eq(group_write(0, 1, "/r=1 a=1 /t=1"), 0);
	cr_assert_eq(group_write(1, 2, "b=1 e=1"), 0);
	cr_assert_eq(group_write(2, 3, "c=1"), 0);
}

Test(merge, has_the_keys_of_all_groups_and_their_greatest_revision, SHARDED)
{
	struct blx__image *image;
	unsigned i;

	write_all();
	for (i = 0; i < 9; i++) {
		cr_assert_eq(group_write(1, 0, i % 2 == 0 ? "b=1" : "b=2"), 0);
	}

	EXPECT("/r=1 a=1 b=1 c=1 e=1 /t=1");
	image = merged();
	cr_assert_eq(blx__image_meta(image)->revision, groups[1].revision);
	cr_assert_eq(blx__image_meta(image)->index, groups[0].steady.index);
	blx__image_unref(image);
}

Test(merge, a_transaction_is_in_it_from_its_decision_on, SHARDED)
{
	struct attempt *attempt = attempt_of(4, "a=2 b=2 -e c=2");

	write_all();
	cr_assert_eq(attempt_prepare(attempt, 1), 0);
	cr_assert_eq(attempt_prepare(attempt, 2), 0);
	EXPECT("/r=1 a=1 b=1 c=1 e=1 /t=1");

	cr_assert_eq(attempt_decide(attempt), BLX__VERDICT_THEN);
	EXPECT("/r=1 a=2 b=2 c=2 /t=1");
	attempt_finish(attempt, 1, attempt->votes[1].ticket, BLX__VERDICT_THEN);
	EXPECT("/r=1 a=2 b=2 c=2 /t=1");
	cr_assert_eq(group_write(1, 0, "b=3"), 0);
	attempt_finish(attempt, 2, attempt->votes[2].ticket, BLX__VERDICT_THEN);
	EXPECT("/r=1 a=2 b=3 c=2 /t=1");
}

Test(merge, takes_the_branch_that_the_home_has_chosen, SHARDED)
{
	struct attempt *attempt = attempt_of(1, "?b b=then c=then | b=else c=else");

	cr_assert_eq(attempt_prepare(attempt, 2), 0);
	cr_assert_eq(attempt_decide(attempt), BLX__VERDICT_ELSE);

	EXPECT("b=else c=else");
}

Test(merge, leaves_out_an_aborted_part, SHARDED)
{
	struct attempt *attempt = attempt_of(1, "b=1 c=1");

	cr_assert_eq(attempt_prepare(attempt, 2), 0);
	cr_assert_eq(attempt_ask(attempt, 2, attempt->votes[2].ticket), BLX__VERDICT_ABORT);

	EXPECT("");
}

Test(merge, leaves_out_a_late_copy_of_a_committed_part, SHARDED)
{
	struct attempt *attempt = attempt_of(1, "b=1 c=1");

	cr_assert_eq(attempt_prepare(attempt, 2), 0);
	cr_assert_eq(attempt_end(attempt), 0);
	cr_assert_eq(group_write(2, 0, "c=2"), 0);
	cr_assert_eq(attempt_prepare(attempt, 2), 0);

	cr_assert_eq(group_count(2, BLX__LEDGER_PREPARED), 1);
	EXPECT("b=1 c=2");
}

Test(merge, applies_the_parts_of_a_batch_in_order, SHARDED)
{
	struct attempt *first = attempt_of(1, "b=1 c=1");
	struct attempt *second = attempt_of(2, "b=2 c=2");

	second->attempt = blx__attempt_after(&first->attempt);
	cr_assert_eq(group_write(2, 0, "c=0"), 0);
	cr_assert_eq(attempt_prepare(first, 2), 0);
	cr_assert_eq(attempt_prepare(second, 2), 0);

	cr_assert_eq(attempt_decide(first), BLX__VERDICT_THEN);
	EXPECT("b=1 c=1");
	cr_assert_eq(attempt_decide(second), BLX__VERDICT_THEN);
	EXPECT("b=2 c=2");
}

Test(merge, a_prepared_value_gets_no_revision_of_another_value, SHARDED)
{
	static const uint8_t key[] = {'s', BLX__KEY_SEPARATOR, 'c'};
	struct attempt *attempt = attempt_of(1, "b=1 c=1");
	struct blx__image *image;
	uint64_t before;
	uint64_t revision;

	cr_assert_eq(group_write(2, 0, "c=0"), 0);
	before = blx__tree_get(group_inside(2).tree, key, sizeof key)->mod_revision;
	cr_assert_eq(attempt_prepare(attempt, 2), 0);
	cr_assert_eq(attempt_decide(attempt), BLX__VERDICT_THEN);
	image = merged();
	attempt_finish(attempt, 2, attempt->votes[2].ticket, BLX__VERDICT_THEN);

	revision = blx__tree_get(blx__image_tree(image), key, sizeof key)->mod_revision;
	cr_assert_gt(revision, before);
	cr_assert_leq(revision, blx__tree_get(group_inside(2).tree, key, sizeof key)->mod_revision);
	cr_assert_leq(revision, blx__image_meta(image)->revision);
	blx__image_unref(image);
}

Test(merge, a_part_removes_the_values_that_depend_on_it, SHARDED)
{
	struct attempt *attempt = attempt_of(1, "b=1 -c/x c/w=1@c/none");

	cr_assert_eq(group_write(2, 0, "c=1 c/x=1 c/y=1@c/x c/z=1@c"), 0);
	cr_assert_eq(attempt_prepare(attempt, 2), 0);
	EXPECT("c=1 c/x=1 c/y=1 c/z=1");

	cr_assert_eq(attempt_decide(attempt), BLX__VERDICT_THEN);
	EXPECT("b=1 c=1 c/z=1");
}

static void move_in_steps(unsigned from, unsigned to)
{
	struct blx__ledger_command move = move_of(from, to, SLOT_E);

	cr_assert_eq(group_write(from, 0, "e=1 e/x=1"), 0);
	step(&move, BLX__VERB_BEGIN);
	step(&move, BLX__VERB_IMPORT);
	cr_assert_eq(group_write(from, 0, "e=2"), 0);
	EXPECT("e=2 e/x=1");
	step(&move, BLX__VERB_FREEZE);
	EXPECT("e=2 e/x=1");

	step(&move, BLX__VERB_ARRIVE);
	EXPECT("e=2 e/x=1");
	cr_assert_eq(group_write(to, 0, "e=3 -e/x"), 0);
	EXPECT("e=3");
	step(&move, BLX__VERB_RELEASE);
	EXPECT("e=3");
	step(&move, BLX__VERB_PURGE);
	EXPECT("e=3");
}

Test(merge, one_group_counts_for_a_slot_in_each_phase_of_a_move, SHARDED)
{
	move_in_steps(1, 2);
	move_in_steps(2, 0);
	move_in_steps(0, 1);
}

Test(merge, applies_a_part_in_a_frozen_slot, SHARDED)
{
	struct blx__ledger_command move = move_of(1, 2, SLOT_E);
	struct attempt *attempt = attempt_of(1, "a=1 e=1");

	step(&move, BLX__VERB_BEGIN);
	cr_assert_eq(attempt_prepare(attempt, 1), 0);
	step(&move, BLX__VERB_FREEZE);
	cr_assert_eq(attempt_decide(attempt), BLX__VERDICT_THEN);

	EXPECT("a=1 e=1");
}

Test(merge, refuses_images_that_are_no_cut, SHARDED)
{
	struct blx__image *early = blx__machine_pin(groups[2].steady.machine);
	struct blx__merge_opts opts = {.cancel = NULL};
	struct blx__image *images[GROUPS];
	struct blx__image *image;
	unsigned i;

	move_all(1, 2, SLOT_E);
	for (i = 0; i < GROUPS; i++) {
		opts.images[i] = images[i] = blx__machine_pin(groups[i].steady.machine);
	}

	opts.images[2] = NULL;
	cr_assert_eq(blx__merge(&opts, &image, NULL), BLX_EPROTO);
	opts.images[2] = early;
	cr_assert_eq(blx__merge(&opts, &image, NULL), BLX_EPROTO);
	for (i = 0; i < GROUPS; i++) {
		blx__image_unref(images[i]);
	}
	blx__image_unref(early);
}

/* ---- pieces ---- */

static struct blx__image *image_of(unsigned count, size_t value_len)
{
	static const uint8_t value[BLX__IMAGE_PIECE_BYTES / 2];
	struct blx__image_builder *builder;
	struct blx__image *image;
	char key[16];
	struct blx__image_item item = {.key = (const uint8_t *)key,
		.value = value,
		.value_len = value_len,
		.create_revision = 1,
		.mod_revision = 1,
		.version = 1};

	cr_assert_eq(
		blx__image_builder_create(&(struct blx__image_meta){.revision = 1}, &builder), 0);
	while (count-- > 0) {
		item.key_len = (size_t)snprintf(key, sizeof key, "%u", count);
		cr_assert_eq(blx__image_builder_add_item(builder, &item), 0);
	}
	cr_assert_eq(blx__image_builder_finish(builder, &image), 0);
	blx__image_builder_destroy(builder);
	return image;
}

static void expect_pieces(unsigned count, size_t value_len, unsigned pieces)
{
	struct blx__image *image = image_of(count, value_len);
	struct blx__image *copy;

	cr_assert_eq(carry(image, BLX__SYSTEM_GROUP, &copy), pieces);
	cr_assert_eq(blx__image_hash(copy), blx__image_hash(image));
	blx__image_unref(copy);
	blx__image_unref(image);
}

Test(image_piece, a_piece_is_bounded_by_keys_and_by_bytes)
{
	expect_pieces(0, 0, 1);
	expect_pieces(BLX__IMAGE_PIECE_KEYS, 1, 1);
	expect_pieces(2 * BLX__IMAGE_PIECE_KEYS + 1, 1, 3);
	expect_pieces(5, BLX__IMAGE_PIECE_BYTES / 2, 3);
}

Test(image_piece, a_truncated_piece_is_refused, SHARDED)
{
	struct blx__image_place place = {0};
	struct blx__buf piece = {0};
	struct blx__image *image;
	size_t len;

	write_all();
	image = blx__machine_pin(groups[1].steady.machine);
	blx__image_piece_put(&piece, image, 1, &place);

	for (len = 0; len <= piece.len; len++) {
		struct blx__image_builder *builder;

		cr_assert_eq(blx__image_builder_create(blx__image_meta(image), &builder), 0);
		cr_assert_eq(blx__image_piece_take(builder, piece.data, len, &place),
			len < piece.len ? BLX_EPROTO : 0);
		blx__image_builder_destroy(builder);
	}
	blx__buf_finish(&piece);
	blx__image_unref(image);
}
