/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/region/pack.h"

#include "store/machine/region/region_loss.h"
#include "store/machine/shard/cargo.h"

/* The most keys that one answer compares. That takes a few milliseconds. */
#define STEPS_MAX (256 * 1024)

void blx__pack_command(
	struct blx__buf *buf, struct blx__region_command command, struct blx__buf *bytes)
{
	struct blx__buf encoded;

	command.bytes = (struct blx__span){bytes->data, bytes->len};
	blx__buf_init(&encoded);
	blx__region_command_put(&encoded, &command);
	blx__put_bytes(buf, encoded.data, encoded.len);
	buf->failed = buf->failed || !blx__buf_ok(&encoded) || !blx__buf_ok(bytes);
	blx__buf_finish(&encoded);
	blx__buf_reset(bytes);
}

void blx__pack_change(
	struct blx__buf *cargo, const struct blx__item *old_item, const struct blx__item *new_item)
{
	const struct blx__item *any = new_item != NULL ? new_item : old_item;

	if (blx__region_key_is_local(blx__item_key(any), any->key_len)) {
		return;
	}
	if (new_item != NULL) {
		blx__cargo_put_item(cargo, new_item);
	} else {
		blx__cargo_put_gone(cargo, blx__item_key(old_item), old_item->key_len);
	}
}

/* ---- transactions ----------------------------------------------------------------- */

bool blx__pack_reaches(const struct blx__history *history, uint64_t revision)
{
	size_t count;
	const struct blx__history_move *moves = blx__history_moves(history, &count);

	return revision >= blx__history_floor(history) && revision <= blx__history_last(history) &&
	       (count == 0 || moves[count - 1].revision <= revision);
}

/* Returns false if the transaction is too large. cargo is for use in between. */
static bool put_txn(struct blx__buf *bytes, struct blx__buf *cargo,
	const struct blx__history *history, uint64_t revision)
{
	size_t count;
	const struct blx__change *changes = blx__history_at(history, revision, &count);
	size_t i;

	blx__buf_reset(cargo);
	for (i = 0; i < count; i++) {
		blx__pack_change(cargo, changes[i].old_item, changes[i].new_item);
		if (cargo->len > BLX__PACK_TXN_BYTES) {
			return false;
		}
	}
	if (cargo->len > 0) {
		blx__put_varint(bytes, revision);
		blx__put_bytes(bytes, cargo->data, cargo->len);
	}
	bytes->failed = bytes->failed || !blx__buf_ok(cargo);
	return true;
}

bool blx__pack_changes(struct blx__buf *buf, const struct blx__history *history,
	struct blx__region_position *position)
{
	struct blx__region_command command = {.verb = BLX__REGION_APPLY, .from = *position};
	uint64_t last = blx__history_last(history);
	uint64_t first = position->revision;
	struct blx__buf bytes = {0};
	struct blx__buf cargo = {0};
	bool fits = true;

	while (fits && position->revision < last && buf->len < BLX__PACK_ANSWER_BYTES) {
		uint64_t next = blx__history_next(history, position->revision + 1);

		fits = next > last || put_txn(&bytes, &cargo, history, next);
		if (fits) {
			position->revision = next < last ? next : last;
		}
		if ((!fits || position->revision == last || bytes.len >= BLX__PACK_COMMAND_BYTES) &&
			position->revision > command.from.revision) {
			command.to = *position;
			blx__pack_command(buf, command, &bytes);
			command.from = *position;
		}
	}
	blx__buf_finish(&bytes);
	blx__buf_finish(&cargo);
	return fits || position->revision > first;
}

/* ---- images ----------------------------------------------------------------------- */

/* Images of different cuts may have copies of one item. */
static bool is_same(const struct blx__item *a, const struct blx__item *b)
{
	return a == b ||
	       (a != NULL && b != NULL && a->hash == b->hash &&
		       a->mod_revision == b->mod_revision && a->value_len == b->value_len &&
		       memcmp(blx__item_value(a), blx__item_value(b), a->value_len) == 0);
}

bool blx__pack_image(struct blx__buf *buf, const struct blx__image *base,
	const struct blx__image *image, const struct blx__region_command *head,
	struct blx__feed_cursor *cursor)
{
	struct blx__region_command command = *head;
	struct blx__buf bytes = {0};
	const struct blx__item *items[2];
	struct blx__tree_pair pair;
	size_t steps = 0;

	blx__tree_pair_begin(&pair, base != NULL ? blx__image_tree(base) : NULL,
		blx__image_tree(image), &cursor->next);
	while (!command.is_last && steps < STEPS_MAX && buf->len < BLX__PACK_ANSWER_BYTES) {
		while (bytes.len < BLX__PACK_COMMAND_BYTES && steps++ < STEPS_MAX &&
			blx__tree_pair_next(&pair, items)) {
			if (!is_same(items[0], items[1])) {
				blx__pack_change(&bytes, items[0], items[1]);
			}
		}
		command.piece = cursor->piece++;
		command.is_last = !blx__tree_pair_peek(&pair, &cursor->next);
		blx__pack_command(buf, command, &bytes);
	}
	blx__buf_finish(&bytes);
	return command.is_last;
}
