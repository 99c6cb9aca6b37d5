/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/shard/ledger.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/machine/region/region.h"

#include <string.h>

/* ---- keys and items ------------------------------------------------------------- */

static struct blx__ledger_key with_number(struct blx__ledger_key key, uint64_t number)
{
	int shift;

	PRE(key.len + sizeof number <= sizeof key.bytes);

	for (shift = 56; shift >= 0; shift -= 8) {
		key.bytes[key.len++] = (uint8_t)(number >> shift);
	}
	return key;
}

struct blx__ledger_key blx__ledger_key(enum blx__ledger_kind kind)
{
	return (struct blx__ledger_key){.bytes = {(uint8_t)kind}, .len = 1};
}

struct blx__ledger_key blx__ledger_key1(enum blx__ledger_kind kind, uint64_t first)
{
	return with_number(blx__ledger_key(kind), first);
}

struct blx__ledger_key blx__ledger_key2(enum blx__ledger_kind kind, uint64_t first, uint64_t second)
{
	return with_number(blx__ledger_key1(kind, first), second);
}

uint64_t blx__ledger_number(const struct blx__item *item, unsigned i)
{
	PRE(1 + 8 * (i + 1) <= item->key_len);

	return __builtin_bswap64(blx__load_u64(blx__item_key(item) + 1 + 8 * i));
}

struct blx__item *blx__ledger_get(const struct blx__tree *ledger, struct blx__ledger_key key)
{
	return blx__tree_get(ledger, key.bytes, key.len);
}

struct blx__item *blx__ledger_first(
	struct blx__cursor *cursor, const struct blx__tree *ledger, struct blx__ledger_key key)
{
	struct blx__item *item = blx__cursor_seek(cursor, ledger, key.bytes, key.len);

	return blx__item_begins(item, key.bytes, key.len) ? item : NULL;
}

struct blx__item *blx__ledger_next(struct blx__cursor *cursor, struct blx__ledger_key key)
{
	struct blx__item *item = blx__cursor_next(cursor);

	return blx__item_begins(item, key.bytes, key.len) ? item : NULL;
}

int blx__ledger_put(struct blx__tree **ledger, struct blx__ledger_key key, struct blx__buf *value)
{
	struct blx__item *item =
		blx__buf_ok(value) ? blx__item_create(key.bytes, key.len, value->data, value->len)
				   : NULL;
	int rv = item != NULL ? blx__tree_put(ledger, item) : BLX_ENOMEM;

	if (rv != 0 && item != NULL) {
		blx__item_unref(item);
	}
	blx__buf_finish(value);
	return rv;
}

int blx__ledger_delete(struct blx__tree **ledger, struct blx__ledger_key key)
{
	bool found;

	return blx__tree_delete(ledger, key.bytes, key.len, &found);
}

static struct blx__reader reader_of(const struct blx__item *item)
{
	return blx__reader_of(blx__item_value(item), item->value_len);
}

void blx__ledger_holdings(const struct blx__tree *ledger, struct blx__holdings *ret_holdings)
{
	const struct blx__item *item =
		blx__ledger_get(ledger, blx__ledger_key(BLX__LEDGER_HOLDINGS));

	if (item == NULL) {
		memset(ret_holdings, 0, sizeof *ret_holdings);
	} else if (!blx__holdings_get(blx__item_value(item), item->value_len, ret_holdings)) {
		IMPOSSIBLE("the holdings were checked");
	}
}

void blx__ledger_map(const struct blx__tree *ledger, struct blx__shard_map *ret_map)
{
	const struct blx__item *item = blx__ledger_get(ledger, blx__ledger_key(BLX__LEDGER_MAP));

	if (item == NULL) {
		memset(ret_map, 0, sizeof *ret_map);
	} else if (!blx__shard_map_get(blx__item_value(item), item->value_len, ret_map)) {
		IMPOSSIBLE("the map was checked");
	}
}

/* ---- attempts ------------------------------------------------------------------- */

/* In the byte of the home: three more bytes follow. */
#define ATTEMPT_EXTENDED 0x80

_Static_assert(BLX__GROUPS_MAX == ATTEMPT_EXTENDED, "the other bits are the number of a group");

static bool is_extended(const struct blx__attempt *attempt)
{
	return attempt->position > 0 || attempt->retries > 0 || attempt->is_ordered;
}

void blx__attempt_put(struct blx__buf *buf, const struct blx__attempt *attempt)
{
	blx__put_u64(buf, attempt->id);
	blx__put_u64(buf, attempt->deadline_ms);
	blx__put_u8(buf, (uint8_t)(attempt->home | (is_extended(attempt) ? ATTEMPT_EXTENDED : 0)));
	if (is_extended(attempt)) {
		blx__put_u8(buf, attempt->position);
		blx__put_u8(buf, attempt->retries);
		blx__put_u8(buf, attempt->is_ordered);
	}
}

struct blx__attempt blx__attempt_get(struct blx__reader *reader)
{
	struct blx__attempt attempt = {.id = blx__get_u64(reader)};

	attempt.deadline_ms = blx__get_u64(reader);
	attempt.home = blx__get_u8(reader);
	if (attempt.home >= ATTEMPT_EXTENDED) {
		attempt.home -= ATTEMPT_EXTENDED;
		attempt.position = blx__get_u8(reader);
		attempt.retries = blx__get_u8(reader);
		attempt.is_ordered = blx__get_bool(reader);
		reader->failed = reader->failed || !is_extended(&attempt);
	}
	reader->failed = reader->failed || attempt.id <= attempt.position;
	return attempt;
}

void blx__prepared_put(struct blx__buf *buf, const struct blx__prepared *prepared)
{
	blx__put_u64(buf, prepared->ticket);
	blx__attempt_put(buf, &prepared->attempt);
	blx__subject_put(buf, &prepared->subject);
	blx__put_u64(buf, prepared->session);
	blx__put_varint(buf, prepared->seq);
	blx__put_bytes(buf, prepared->part.data, prepared->part.len);
	blx__put_u32(buf, prepared->more_bytes);
	blx__put_u32(buf, prepared->more_keys);
}

static struct blx__prepared prepared_get(struct blx__reader *reader)
{
	struct blx__prepared prepared = {.ticket = blx__get_u64(reader)};

	prepared.attempt = blx__attempt_get(reader);
	prepared.subject = blx__subject_get(reader);
	prepared.session = blx__get_u64(reader);
	prepared.seq = blx__get_varint(reader);
	prepared.part.data = blx__get_bytes(reader, BLX_TXN_BYTES_MAX, &prepared.part.len);
	prepared.more_bytes = blx__get_u32(reader);
	prepared.more_keys = blx__get_u32(reader);
	return prepared;
}

struct blx__prepared blx__prepared_of(const struct blx__item *item)
{
	struct blx__reader reader = reader_of(item);
	struct blx__prepared prepared = prepared_get(&reader);

	INVARIANT(blx__reader_done(&reader));
	return prepared;
}

void blx__decision_put(struct blx__buf *buf, const struct blx__decision *decision)
{
	blx__put_u8(buf, decision->verdict);
	blx__put_bytes(buf, decision->tickets.data, decision->tickets.len);
}

struct blx__decision blx__decision_get(struct blx__reader *reader)
{
	struct blx__decision decision = {.verdict = blx__get_u8(reader)};
	size_t at;

	decision.tickets.data = blx__get_bytes(
		reader, BLX__GROUPS_MAX * BLX__DECISION_TICKET_LEN, &decision.tickets.len);
	for (at = 0; at < decision.tickets.len; at += BLX__DECISION_TICKET_LEN) {
		reader->failed = reader->failed || decision.tickets.data[at] >= BLX__GROUPS_MAX;
	}
	reader->failed = reader->failed || decision.verdict > BLX__VERDICT_ELSE ||
			 at != decision.tickets.len;
	return decision;
}

struct blx__decision blx__decision_of(const struct blx__item *item)
{
	struct blx__reader reader = reader_of(item);
	struct blx__decision decision = blx__decision_get(&reader);

	INVARIANT(blx__reader_done(&reader));
	return decision;
}

uint8_t blx__decision_for(const struct blx__decision *decision, unsigned group, uint64_t ticket)
{
	size_t at;

	for (at = 0; at < decision->tickets.len; at += BLX__DECISION_TICKET_LEN) {
		const uint8_t *entry = decision->tickets.data + at;

		if (entry[0] == group && blx__load_u64(entry + 1) == ticket) {
			return decision->verdict;
		}
	}
	return BLX__VERDICT_ABORT;
}

/* ---- locks and gates ------------------------------------------------------------ */

#define LOCK_LEN 9

void blx__lock_put(struct blx__buf *buf, const struct blx__lock *lock)
{
	blx__put_u64(buf, lock->ticket);
	blx__put_u8(buf, lock->is_exclusive);
}

static bool is_own(const struct blx__attempt *own, uint64_t id)
{
	return own != NULL && id >= blx__attempt_first_id(own) && id <= own->id;
}

bool blx__ledger_is_locked(
	const struct blx__tree *ledger, const struct blx__lock_question *question)
{
	struct blx__ledger_key key = blx__ledger_key1(BLX__LEDGER_LOCK, question->hash);
	struct blx__cursor cursor;
	const struct blx__item *item = blx__ledger_first(&cursor, ledger, key);

	for (; item != NULL; item = blx__ledger_next(&cursor, key)) {
		const uint8_t *lock = blx__item_value(item);

		if (!is_own(question->own, blx__ledger_number(item, 1)) &&
			blx__load_u64(lock) <= question->ticket_max &&
			(question->is_writer || lock[LOCK_LEN - 1] != 0)) {
			return true;
		}
	}
	return false;
}

bool blx__ledger_has_locks(const struct blx__tree *ledger)
{
	struct blx__cursor cursor;

	return blx__ledger_first(&cursor, ledger, blx__ledger_key(BLX__LEDGER_LOCK)) != NULL;
}

bool blx__ledger_has_prepared(const struct blx__tree *ledger, uint64_t ticket_max)
{
	struct blx__ledger_key key = blx__ledger_key(BLX__LEDGER_PREPARED);
	struct blx__cursor cursor;
	const struct blx__item *item = blx__ledger_first(&cursor, ledger, key);

	while (item != NULL && blx__load_u64(blx__item_value(item)) > ticket_max) {
		item = blx__ledger_next(&cursor, key);
	}
	return item != NULL;
}

static int stop_in_slice(void *data, const struct blx__txn_line *line)
{
	return blx__slice_has(data, line->key, line->key_len);
}

bool blx__ledger_has_prepared_in(const struct blx__tree *ledger, const struct blx__slice *slice)
{
	struct blx__ledger_key key = blx__ledger_key(BLX__LEDGER_PREPARED);
	struct blx__slice copy = *slice;
	struct blx__cursor cursor;
	const struct blx__item *item = blx__ledger_first(&cursor, ledger, key);

	for (; item != NULL; item = blx__ledger_next(&cursor, key)) {
		struct blx__span part = blx__prepared_of(item).part;

		if (blx__txn_each_line(part.data, part.len, stop_in_slice, &copy) != 0) {
			return true;
		}
	}
	return false;
}

bool blx__ledger_is_gated(const struct blx__tree *ledger)
{
	struct blx__cursor cursor;

	return blx__ledger_first(&cursor, ledger, blx__ledger_key(BLX__LEDGER_GATE)) != NULL;
}

/* ---- items from a file ---------------------------------------------------------- */

static int check_large(const struct blx__item *item, bool is_map)
{
	BLX__CLEANUP_FREE void *room =
		blx__malloc(is_map ? sizeof(struct blx__shard_map) : sizeof(struct blx__holdings));
	const uint8_t *value = blx__item_value(item);

	if (room == NULL) {
		return BLX_ENOMEM;
	}
	return item->key_len == 1 && (is_map ? blx__shard_map_get(value, item->value_len, room)
					     : blx__holdings_get(value, item->value_len, room))
		       ? 0
		       : BLX_ECORRUPT;
}

static bool is_prepared_valid(const struct blx__item *item)
{
	struct blx__reader reader = reader_of(item);
	struct blx__prepared prepared = prepared_get(&reader);
	struct blx__txn_reader part;

	return blx__reader_done(&reader) && item->key_len == 9 &&
	       blx__ledger_number(item, 0) == prepared.attempt.id &&
	       blx__txn_read(prepared.part.data, prepared.part.len, false, &part, NULL) == 0;
}

int blx__ledger_item_check(const struct blx__item *item)
{
	struct blx__reader reader = reader_of(item);
	bool is_valid = false;

	switch (item->key_len > 0 ? blx__item_key(item)[0] : 0) {
	case BLX__LEDGER_DECISION:
		(void)blx__decision_get(&reader);
		is_valid = item->key_len == 17 && blx__reader_done(&reader);
		break;
	case BLX__LEDGER_GATE:
		is_valid = item->key_len == 9 && item->value_len == 8;
		break;
	case BLX__LEDGER_HOLDINGS:
		return check_large(item, false);
	case BLX__LEDGER_LOCK:
		is_valid = item->key_len == 17 && item->value_len == LOCK_LEN;
		break;
	case BLX__LEDGER_MAP:
		return check_large(item, true);
	case BLX__LEDGER_PREPARED:
		is_valid = is_prepared_valid(item);
		break;
	case BLX__LEDGER_REGION:
		is_valid = item->key_len == 1 &&
			   blx__region_get(reader.data, reader.len, &(struct blx__region){0});
		break;
	case BLX__LEDGER_STAGED:
		is_valid = item->key_len == 9; /* the machine checks the bytes as it reads them */
		break;
	default:
		break;
	}
	return is_valid ? 0 : BLX_ECORRUPT;
}
