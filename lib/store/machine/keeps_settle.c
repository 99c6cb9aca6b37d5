/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks the conditions that are due, a portion after each transaction.
 *
 * The askers of a due key are checked in a round, in ascending order of keys. The round
 * records its position in `from`, the last asker checked; without `from` it has not started.
 * If the key becomes due again during a round, the round continues to the end, wraps, and
 * ends at `until`, the position at which the key became due again. Every asker is therefore
 * checked, however often the key becomes due.
 */
#include "core/base/assert.h"
#include "core/base/buf.h"
#include "core/base/codec.h"
#include "store/kv/keep.h"
#include "store/kv/path.h"
#include "store/machine/keeps_impl.h"

#include <string.h>

/* Askers checked before the round's position is saved. */
#define BATCH 64

/* Maximum work for one due key before others have their turn. */
#define ENTRY_WORK (BLX__KEEPS_WORK_MAX / 8)

/* Weights of the kinds of work. A unit takes about 100 ns. */
#define WORK_OF_LOOK      12
#define WORK_OF_REMOVAL   36
#define JSON_PER_WORK     16
#define ASKED_PER_WORK    2
#define CHILDREN_PER_WORK 4

enum round_flags { ROUND_FROM = 1, ROUND_UNTIL = 2, ROUND_WRAPPED = 4 };

struct round {
	uint8_t flags;
	struct blx__key from;
	struct blx__key until;
};

/* The work after one transaction. */
struct settle {
	struct blx__keeps *keeps;
	struct blx__tree *const *tree;
	blx__keeps_remove remove;
	void *data;
	struct blx__meter meter;
	uint64_t removed;
	uint64_t looks;
};

static uint64_t work_of(const struct settle *settle)
{
	const struct blx__meter *meter = &settle->meter;

	INVARIANT(settle->removed <= settle->looks);

	return settle->looks * WORK_OF_LOOK + meter->guards + settle->removed * WORK_OF_REMOVAL +
	       meter->json / JSON_PER_WORK + meter->asked / ASKED_PER_WORK +
	       meter->children / CHILDREN_PER_WORK;
}

/* ---- rounds ---------------------------------------------------------------------- */

static bool round_get(const struct blx__item *item, struct round *round)
{
	struct blx__reader reader =
		blx__reader_of(blx__item_value(item), blx__item_value_len(item));

	*round = (struct round){.flags = blx__get_u8(&reader)};
	return round->flags <= (ROUND_FROM | ROUND_UNTIL | ROUND_WRAPPED) &&
	       ((round->flags & ROUND_FROM) == 0 || blx__key_get(&reader, &round->from)) &&
	       ((round->flags & ROUND_UNTIL) == 0 || blx__key_get(&reader, &round->until)) &&
	       blx__reader_done(&reader);
}

static int map_put(struct blx__tree **map, const uint8_t *key, size_t key_len, const void *value,
	size_t value_len)
{
	struct blx__item *item = blx__item_create(key, key_len, value, value_len);
	int rv = item != NULL ? blx__tree_put(map, item) : BLX_ENOMEM;

	if (rv != 0 && item != NULL) {
		blx__item_unref(item);
	}
	return rv;
}

static int round_put(
	struct blx__tree **map, const uint8_t *key, size_t key_len, const struct round *round)
{
	uint8_t bytes[1 + 2 * (BLX__KEY_LEN_MAX + 10)];
	struct blx__buf buf;
	int rv;

	if ((round->flags & ROUND_WRAPPED) != 0) {
		PRE((round->flags & ROUND_UNTIL) != 0); /* it ends there */
	}
	if (round->flags == 0) {
		bytes[0] = 0;
		return map_put(map, key, key_len, bytes, 1);
	}
	blx__buf_init(&buf);
	blx__put_u8(&buf, round->flags);
	if ((round->flags & ROUND_FROM) != 0) {
		blx__put_bytes(&buf, round->from.bytes, round->from.len);
	}
	if ((round->flags & ROUND_UNTIL) != 0) {
		blx__put_bytes(&buf, round->until.bytes, round->until.len);
	}
	rv = blx__buf_ok(&buf) ? map_put(map, key, key_len, buf.data, buf.len) : BLX_ENOMEM;
	blx__buf_finish(&buf);
	return rv;
}

int blx__keeps_mark(
	struct blx__keeps *keeps, enum blx__keeps_kind kind, const uint8_t *key, size_t key_len)
{
	struct blx__tree **map = &keeps->due[kind];
	const struct blx__item *item = blx__tree_get(*map, key, key_len);
	struct round round = {0};

	PRE(kind < BLX__KEEPS_TURN);

	if (item != NULL) {
		bool ok = round_get(item, &round);

		INVARIANT(ok); /* entries read from a file were validated there */
		if ((round.flags & ROUND_FROM) == 0 && (round.flags & ROUND_WRAPPED) == 0) {
			return 0; /* the round has not started, so it covers everything */
		}
		if ((round.flags & ROUND_FROM) == 0) {
			round.flags = 0; /* wrapped, not continued: start over in full */
		} else {
			round.flags = ROUND_FROM | ROUND_UNTIL;
			round.until = round.from;
		}
	}
	return round_put(map, key, key_len, &round);
}

static int unmark(struct settle *settle, enum blx__keeps_kind kind, const struct blx__key *key)
{
	bool found;

	return blx__tree_delete(&settle->keeps->due[kind], key->bytes, key->len, &found);
}

/* ---- looking --------------------------------------------------------------------- */

/* Checks the item's conditions and removes the item if they do not hold. item is borrowed. */
static int look(struct settle *settle, struct blx__item *item)
{
	const uint8_t *cause;
	size_t cause_len;
	bool holds;
	int rv;

	PRE(item->keep_len > 0);

	settle->meter.json_max = settle->meter.json + BLX_TXN_FIELDS_READ_MAX;
	rv = blx__keep_holds(*settle->tree, blx__item_keep(item), item->keep_len, &settle->meter,
		&holds, &cause, &cause_len);

	settle->looks++;
	if (rv == 0 && !holds) {
		settle->removed++;
		blx__item_ref(item);
		rv = settle->remove(item, cause, cause_len, settle->data);
		blx__item_unref(item);
	}
	return rv;
}

static bool is_behind(const struct blx__item *item, const struct blx__key *key)
{
	return blx__key_compare(blx__item_key(item), item->key_len, key->bytes, key->len) > 0;
}

static struct blx__item *first_behind(
	struct blx__cursor *cursor, const struct blx__tree *tree, const struct blx__key *key)
{
	struct blx__item *item = blx__cursor_seek(cursor, tree, key->bytes, key->len);

	return item != NULL && !is_behind(item, key) ? blx__cursor_next(cursor) : item;
}

static void key_of(const struct blx__item *item, struct blx__key *ret_key)
{
	PRE(item->key_len <= sizeof ret_key->bytes);

	ret_key->len = item->key_len;
	memcpy(ret_key->bytes, blx__item_key(item), item->key_len);
}

/* Returns the next askers of a round, with references. */
static size_t batch_take(
	const struct blx__asked *asked, const struct round *round, struct blx__item *batch[BATCH])
{
	struct blx__cursor cursor;
	struct blx__item *item = (round->flags & ROUND_FROM) != 0
					 ? first_behind(&cursor, asked->askers, &round->from)
					 : blx__cursor_seek(&cursor, asked->askers, NULL, 0);
	size_t count = 0;

	while (item != NULL && count < BATCH &&
		((round->flags & ROUND_WRAPPED) == 0 || !is_behind(item, &round->until))) {
		blx__item_ref(item);
		batch[count++] = item;
		item = blx__cursor_next(&cursor);
	}
	POST(count <= BATCH);
	return count;
}

/* Ends the round at the last asker, or at `until` after wrapping. Wraps instead if the key
 * became due again during the round. */
static int round_end(struct settle *settle, enum blx__keeps_kind kind, const struct blx__key *key,
	struct round *round, bool *ret_done)
{
	PRE((round->flags & ROUND_WRAPPED) == 0 || (round->flags & ROUND_UNTIL) != 0);

	*ret_done = (round->flags & (ROUND_UNTIL | ROUND_WRAPPED)) != ROUND_UNTIL;
	if (*ret_done) {
		return unmark(settle, kind, key);
	}
	round->flags = ROUND_UNTIL | ROUND_WRAPPED;
	return round_put(&settle->keeps->due[kind], key->bytes, key->len, round);
}

/* Saves the new position first, because a removal may make the key due again. */
static int batch_look(struct settle *settle, enum blx__keeps_kind kind, const struct blx__key *key,
	struct round *round, struct blx__item **batch, size_t count)
{
	size_t i;
	int rv;

	PRE(count > 0);
	PRE(count <= BATCH);

	key_of(batch[count - 1], &round->from);
	round->flags |= ROUND_FROM;
	rv = round_put(&settle->keeps->due[kind], key->bytes, key->len, round);
	for (i = 0; i < count; i++) {
		if (rv == 0) {
			rv = look(settle, batch[i]);
		}
		blx__item_unref(batch[i]);
	}
	return rv;
}

/* Continues the round of a key's askers. */
static int go_round(struct settle *settle, enum blx__keeps_kind kind, const struct blx__key *key)
{
	uint64_t begin = work_of(settle);
	bool done = false;
	int rv = 0;

	PRE(kind == BLX__KEEPS_KEY || kind == BLX__KEEPS_CHILDREN);

	while (rv == 0 && !done && work_of(settle) - begin < ENTRY_WORK) {
		const struct blx__asked *asked = blx__asked_find(
			settle->keeps, key->bytes, key->len, kind == BLX__KEEPS_CHILDREN);
		const struct blx__item *item =
			blx__tree_get(settle->keeps->due[kind], key->bytes, key->len);
		struct blx__item *batch[BATCH];
		struct round round;
		size_t count;

		if (asked == NULL || item == NULL || !round_get(item, &round)) {
			return unmark(settle, kind, key);
		}
		count = batch_take(asked, &round, batch);
		rv = count > 0 ? batch_look(settle, kind, key, &round, batch, count)
			       : round_end(settle, kind, key, &round, &done);
	}
	return rv;
}

/* Checks the conditions of a value that was put. */
static int look_at_put(struct settle *settle, const struct blx__key *key)
{
	struct blx__item *item = blx__tree_get(settle->keeps->kept, key->bytes, key->len);
	int rv = unmark(settle, BLX__KEEPS_PUT, key);

	return rv == 0 && item != NULL ? look(settle, item) : rv;
}

/* ---- turns ----------------------------------------------------------------------- */

/* Finds the entry after the last turn's, or the first entry. Updates turn. */
static bool entry_next(const struct settle *settle, unsigned kind, struct blx__key *turn)
{
	const struct blx__tree *map = settle->keeps->due[kind];
	struct blx__cursor cursor;
	const struct blx__item *item = first_behind(&cursor, map, turn);

	if (item == NULL) {
		item = blx__cursor_seek(&cursor, map, NULL, 0);
	}
	if (item == NULL) {
		return false;
	}
	key_of(item, turn);
	return true;
}

static void turn_get(const struct blx__keeps *keeps, uint8_t kind, struct blx__key *turn)
{
	const struct blx__item *item = blx__tree_get(keeps->due[BLX__KEEPS_TURN], &kind, 1);

	turn->len = 0;
	if (item != NULL) {
		/* Loading a snapshot checks this length, too. */
		INVARIANT(blx__item_value_len(item) <= BLX__KEY_LEN_MAX);
		turn->len = blx__item_value_len(item);
		memcpy(turn->bytes, blx__item_value(item), turn->len);
	}
}

bool blx__keeps_behind(const struct blx__keeps *keeps)
{
	return blx__tree_count(keeps->due[BLX__KEEPS_PUT]) +
		       blx__tree_count(keeps->due[BLX__KEEPS_KEY]) +
		       blx__tree_count(keeps->due[BLX__KEEPS_CHILDREN]) >
	       0;
}

/* Saves the turns while something is due, and removes them otherwise. */
static int turns_put(struct blx__keeps *keeps, const struct blx__key turns[BLX__KEEPS_TURN])
{
	uint8_t kind;
	int rv = 0;

	for (kind = 0; rv == 0 && kind < BLX__KEEPS_TURN; kind++) {
		bool found;

		if (blx__keeps_behind(keeps)) {
			rv = map_put(&keeps->due[BLX__KEEPS_TURN], &kind, 1, turns[kind].bytes,
				turns[kind].len);
		} else if (blx__tree_count(keeps->due[BLX__KEEPS_TURN]) > 0) {
			rv = blx__tree_delete(&keeps->due[BLX__KEEPS_TURN], &kind, 1, &found);
		}
	}
	if (rv == 0 && !blx__keeps_behind(keeps)) { /* members must agree on the hash */
		POST(blx__tree_count(keeps->due[BLX__KEEPS_TURN]) == 0);
	}
	return rv;
}

static int entry_do(struct settle *settle, unsigned kind, const struct blx__key *key)
{
	PRE(kind < BLX__KEEPS_TURN);

	return kind == BLX__KEEPS_PUT ? look_at_put(settle, key)
				      : go_round(settle, (enum blx__keeps_kind)kind, key);
}

static int settle_all(struct settle *settle, uint64_t work_max)
{
	struct blx__key turns[BLX__KEEPS_TURN];
	uint8_t kind;
	int rv = 0;

	for (kind = 0; kind < BLX__KEEPS_TURN; kind++) {
		turn_get(settle->keeps, kind, &turns[kind]);
	}
	while (rv == 0 && blx__keeps_behind(settle->keeps) && work_of(settle) < work_max) {
		for (kind = 0; rv == 0 && kind < BLX__KEEPS_TURN; kind++) {
			if (entry_next(settle, kind, &turns[kind])) {
				rv = entry_do(settle, kind, &turns[kind]);
			}
		}
		rv = rv == 0 && settle->keeps->nomem ? BLX_ENOMEM : rv;
	}
	return rv != 0 ? rv : turns_put(settle->keeps, turns);
}

int blx__keeps_settle(struct blx__keeps *keeps, struct blx__tree *const *tree, uint64_t work_max,
	blx__keeps_remove remove, void *data, uint64_t *ret_work)
{
	struct settle settle;
	int rv;

	*ret_work = 0;
	if (keeps->nomem || !blx__keeps_behind(keeps)) {
		return keeps->nomem ? BLX_ENOMEM : 0; /* the usual case */
	}
	settle = (struct settle){.keeps = keeps, .tree = tree, .remove = remove, .data = data};
	rv = settle_all(&settle, work_max);
	*ret_work = work_of(&settle);
	return rv;
}

/* ---- in images ------------------------------------------------------------------- */

uint64_t blx__keeps_hash(struct blx__tree *const due[BLX__KEEPS_MAPS])
{
	uint64_t hash = 0;
	uint64_t i;

	for (i = 0; i < BLX__KEEPS_MAPS; i++) {
		hash += blx__tree_hash(due[i]) * (UINT64_C(0x9e3779b97f4a7c15) + 2 * i);
	}
	return hash;
}

bool blx__keeps_due_valid(const struct blx__item *item, unsigned map)
{
	struct round round;

	if (map == BLX__KEEPS_TURN) {
		return item->key_len == 1 && blx__item_key(item)[0] < BLX__KEEPS_TURN &&
		       blx__item_value_len(item) <= BLX__KEY_LEN_MAX;
	}
	return map < BLX__KEEPS_TURN && round_get(item, &round) &&
	       (round.flags == 0 || map != BLX__KEEPS_PUT) &&
	       ((round.flags & ROUND_WRAPPED) == 0 || (round.flags & ROUND_UNTIL) != 0);
}
