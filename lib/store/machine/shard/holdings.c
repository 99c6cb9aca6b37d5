/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/shard/holdings.h"

#include "core/base/assert.h"
#include "store/kv/keep.h"
#include "store/record/rule/rule.h"

#include <string.h>

void blx__holdings_put(struct blx__buf *buf, const struct blx__holdings *holdings)
{
	unsigned i;

	blx__put_u8(buf, (uint8_t)holdings->count);
	for (i = 0; i < holdings->count; i++) {
		blx__slice_put(buf, &holdings->slices[i]);
	}
	blx__slot_move_put(buf, &holdings->move);
	blx__put_varint(buf, holdings->run);
	blx__put_varint(buf, holdings->part);
	blx__put_varint(buf, holdings->done);
	blx__put_varint(buf, holdings->done_revision);
	blx__put_varint(buf, holdings->arrived);
	blx__put_varint(buf, holdings->limit.bytes);
	blx__put_varint(buf, holdings->limit.keys);
	blx__put_u8(buf, holdings->is_dirty);
	if (holdings->is_dirty) {
		blx__prefix_put(buf, &holdings->purge);
		blx__put_bytes(buf, holdings->purged.bytes, holdings->purged.len);
	}
	if (holdings->map_floor != 0) {
		blx__put_varint(buf, holdings->map_floor);
	}
}

bool blx__holdings_get(const void *data, size_t len, struct blx__holdings *ret_holdings)
{
	struct blx__reader reader = blx__reader_of(data, len);
	unsigned count = blx__get_u8(&reader);

	memset(ret_holdings, 0, sizeof *ret_holdings);
	while (ret_holdings->count < count && ret_holdings->count < BLX__SHARDS_MAX) {
		blx__slice_get(&reader, &ret_holdings->slices[ret_holdings->count++]);
	}
	blx__slot_move_get(&reader, &ret_holdings->move);
	ret_holdings->run = blx__get_varint(&reader);
	ret_holdings->part = blx__get_varint(&reader);
	ret_holdings->done = blx__get_varint(&reader);
	ret_holdings->done_revision = blx__get_varint(&reader);
	ret_holdings->arrived = blx__get_varint(&reader);
	ret_holdings->limit.bytes = blx__get_varint(&reader);
	ret_holdings->limit.keys = blx__get_varint(&reader);
	ret_holdings->is_dirty = blx__get_bool(&reader);
	if (ret_holdings->is_dirty) {
		const uint8_t *key;

		blx__prefix_get(&reader, &ret_holdings->purge);
		key = blx__get_bytes(&reader, BLX__KEY_LEN_MAX, &ret_holdings->purged.len);
		if (key != NULL) {
			memcpy(ret_holdings->purged.bytes, key, ret_holdings->purged.len);
		}
	}
	if (blx__reader_left(&reader) > 0) {
		ret_holdings->map_floor = blx__get_varint(&reader);
		reader.failed = reader.failed || ret_holdings->map_floor == 0;
	}
	return blx__reader_done(&reader) && count == ret_holdings->count;
}

unsigned blx__holdings_find(const struct blx__holdings *holdings, const uint8_t *key, size_t len)
{
	unsigned i = 0;

	while (i < holdings->count &&
		blx__prefix_dir_len(&holdings->slices[i].prefix, key, len) == 0) {
		i++;
	}
	return i;
}

unsigned blx__holdings_find_prefix(
	const struct blx__holdings *holdings, const struct blx__prefix *prefix)
{
	unsigned i = 0;

	while (i < holdings->count && !blx__prefix_equal(&holdings->slices[i].prefix, prefix)) {
		i++;
	}
	return i;
}

enum blx__custody blx__holdings_custody(
	const struct blx__holdings *holdings, unsigned group, const uint8_t *key, size_t len)
{
	unsigned i = blx__holdings_find(holdings, key, len);

	if (i == holdings->count) {
		return group == BLX__SYSTEM_GROUP ? BLX__CUSTODY_HELD : BLX__CUSTODY_NONE;
	}
	if (!blx__slice_has(&holdings->slices[i], key, len)) {
		return BLX__CUSTODY_NONE;
	}
	return holdings->move.id != 0 && blx__slice_has(&holdings->move.slice, key, len)
		       ? BLX__CUSTODY_FROZEN
		       : BLX__CUSTODY_HELD;
}

uint64_t blx__holdings_revision(
	const struct blx__holdings *holdings, const uint8_t *key, size_t len, uint64_t revision)
{
	return holdings->move.id != 0 && blx__holdings_custody(holdings, holdings->move.from, key,
						 len) == BLX__CUSTODY_FROZEN
		       ? holdings->frozen_revision
		       : revision;
}

size_t blx__holdings_shard_len(const struct blx__holdings *holdings, const uint8_t *key, size_t len)
{
	unsigned i = blx__holdings_find(holdings, key, len);

	return i < holdings->count ? blx__prefix_shard_len(&holdings->slices[i].prefix, key, len)
				   : 0;
}

uint64_t blx__holdings_lock(const struct blx__holdings *holdings, const uint8_t *key, size_t len)
{
	unsigned i = blx__holdings_find(holdings, key, len);

	return i < holdings->count ? blx__prefix_lock(&holdings->slices[i].prefix, key, len) : 0;
}

const struct blx__slice *blx__holdings_services(const struct blx__holdings *holdings)
{
	unsigned i;

	for (i = 0; i < holdings->count; i++) {
		if (blx__prefix_is_of_services(&holdings->slices[i].prefix)) {
			return &holdings->slices[i];
		}
	}
	return NULL;
}

bool blx__holdings_have_all_services(const struct blx__holdings *holdings)
{
	const struct blx__slice *slice = blx__holdings_services(holdings);

	return slice == NULL || blx__holdings_have_tree(holdings, BLX__SYSTEM_GROUP,
					slice->prefix.key, slice->prefix.len, false);
}

size_t blx__holdings_foreign_len(
	const struct blx__holdings *holdings, unsigned group, const uint8_t *key, size_t len)
{
	static const struct blx__slots none;
	unsigned i = blx__holdings_find(holdings, key, len);
	const struct blx__prefix *prefix;

	if (blx__holdings_custody(holdings, group, key, len) != BLX__CUSTODY_NONE) {
		return 0;
	}
	if (i < holdings->count) {
		prefix = &holdings->slices[i].prefix;
		return memcmp(&holdings->slices[i].slots, &none, sizeof none) != 0
			       ? blx__prefix_shard_len(prefix, key, len)
			       : blx__prefix_dir_len(prefix, key, len);
	}
	prefix = holdings->is_dirty ? &holdings->purge : &holdings->move.slice.prefix;
	return (holdings->is_dirty || holdings->move.id != 0) &&
			       blx__prefix_shard_len(prefix, key, len) != 0
		       ? blx__prefix_dir_len(prefix, key, len)
		       : len;
}

/* ---- what concerns several slots ------------------------------------------------- */

bool blx__holdings_have_tree(const struct blx__holdings *holdings, unsigned group,
	const uint8_t *key, size_t len, bool is_stale_ok)
{
	enum blx__custody custody = blx__holdings_custody(holdings, group, key, len);
	unsigned i;

	for (i = 0; i < holdings->count; i++) {
		const struct blx__slice *slice = &holdings->slices[i];
		bool is_frozen = holdings->move.id != 0 &&
				 blx__prefix_equal(&holdings->move.slice.prefix, &slice->prefix);

		if (blx__prefix_is_within(&slice->prefix, key, len) &&
			(blx__slots_count(&slice->slots) < slice->prefix.slots ||
				(is_frozen && !is_stale_ok))) {
			return false;
		}
	}
	return custody == BLX__CUSTODY_HELD || (custody == BLX__CUSTODY_FROZEN && is_stale_ok);
}

/* A value with conditions. */
struct bound {
	const struct blx__prefix *prefix;
	const uint8_t *key;
	size_t shard_len;
};

static int crosses(const uint8_t *key, size_t key_len, bool children, void *data)
{
	const struct bound *bound = data;
	size_t shard_len = blx__prefix_shard_len(bound->prefix, key, key_len);

	return shard_len != bound->shard_len ||
	       (shard_len != 0 && memcmp(key, bound->key, shard_len) != 0) ||
	       (children && blx__prefix_is_within(bound->prefix, key, key_len));
}

static bool has_crossing(const struct blx__prefix *prefix, const struct blx__txn_line *put)
{
	struct bound bound = {.prefix = prefix, .key = put->key};

	if (put->keep_len == 0) {
		return false;
	}
	bound.shard_len = blx__prefix_shard_len(prefix, put->key, put->key_len);
	return blx__keep_each(put->keep, put->keep_len, crosses, &bound) != 0;
}

int blx__prefix_check_line(
	const struct blx__prefix *prefix, const struct blx__txn_line *line, blx_error *error)
{
	bool is_of_subtree =
		line->kind == BLX__TXN_DELETE_TREE || blx__txn_counts_children(line->kind);
	bool spans = is_of_subtree && blx__prefix_is_within(prefix, line->key, line->key_len);
	char dir[BLX__PATH_TEXT_SIZE];

	if (!spans && !has_crossing(prefix, line)) {
		return 0;
	}
	(void)blx__path_format(prefix->key, prefix->len, dir);
	return blx__error_set(error, BLX_EINVAL,
		spans ? "%.200s is sharded, so its children cannot be removed or counted at once; "
			"list them, and name each"
		      : "%.200s is sharded, so a value below it has no lease and no time to live, "
			"and no condition can link one of its children with another path",
		dir);
}

const struct blx__item *blx__prefix_obstacle(
	const struct blx__prefix *prefix, const struct blx__tree *kept)
{
	struct blx__cursor cursor;
	const struct blx__item *item = blx__cursor_seek(&cursor, kept, NULL, 0);

	for (; item != NULL; item = blx__cursor_next(&cursor)) {
		struct blx__txn_line put = {.key = blx__item_key(item),
			.key_len = item->key_len,
			.keep = blx__item_keep(item),
			.keep_len = item->keep_len};

		if (has_crossing(prefix, &put)) {
			break;
		}
	}
	return item;
}

const struct blx__item *blx__services_obstacle(
	const struct blx__prefix *prefix, const struct blx__tree *tree)
{
	static const char dir[] = ":migrations"; /* the NUL separates the components */
	struct blx__cursor cursor;
	const struct blx__item *item;

	if (!blx__prefix_is_of_services(prefix)) {
		return NULL;
	}
	item = blx__cursor_seek(&cursor, tree, (const uint8_t *)dir, sizeof dir);
	for (; blx__item_begins(item, dir, sizeof dir); item = blx__cursor_next(&cursor)) {
		if (blx__rule_check_id(item, NULL) != 0) {
			return item;
		}
	}
	return NULL;
}
