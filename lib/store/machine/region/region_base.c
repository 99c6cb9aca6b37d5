/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/region/region_base.h"

#include "core/base/mem.h"
#include "store/kv/slots.h"
#include "store/machine/shard/shard_rule.h"

#include <inttypes.h>
#include <stdio.h>

#define HEAD_KEY  BLX__BASE_DIR "\0head"
#define ENTRY_LEN 16

/* The average number of keys in a bucket. */
#define BUCKET_KEYS 256

/* A bucket has at most this many keys. Only chosen keys fill one, and no base is stored then. */
#define BUCKET_KEYS_MAX 16384

/* Makes the points take bytes. */
static const struct blx__region_position any_cut = {.cut = 1};

struct bucket_key {
	char bytes[sizeof BLX__BASE_DIR + 24];
	size_t len;
};

static struct bucket_key bucket_key_of(uint64_t number)
{
	struct bucket_key key = {.bytes = BLX__BASE_DIR, .len = sizeof BLX__BASE_DIR};

	key.len += (size_t)snprintf(
		key.bytes + key.len, sizeof key.bytes - key.len, "%" PRIu64, number);
	return key;
}

bool blx__base_key_is(const uint8_t *key, size_t len)
{
	return len > sizeof BLX__BASE_DIR && memcmp(key, BLX__BASE_DIR, sizeof BLX__BASE_DIR) == 0;
}

bool blx__base_has_shard_rules(const struct blx__tree *tree)
{
	return blx__tree_has_below(tree, (const uint8_t *)BLX__SHARDS_DIR, strlen(BLX__SHARDS_DIR));
}

/* ---- writing ---------------------------------------------------------------------- */

/* Returns false if a bucket is too large. */
static bool fill_buckets(const struct blx__tree *tree, struct blx__buf *buckets, uint64_t count)
{
	struct blx__cursor cursor;
	const struct blx__item *item = blx__cursor_seek(&cursor, tree, NULL, 0);

	for (; item != NULL; item = blx__cursor_next(&cursor)) {
		const uint8_t *key = blx__item_key(item);
		uint64_t hash = blx__shard_hash(key, item->key_len);
		struct blx__buf *bucket = &buckets[hash % count];

		if (blx__region_key_is_local(key, item->key_len) ||
			blx__base_key_is(key, item->key_len)) {
			continue;
		}
		if (bucket->len / ENTRY_LEN == BUCKET_KEYS_MAX) {
			return false;
		}
		blx__put_u64(bucket, hash);
		blx__put_u64(bucket, item->mod_revision);
	}
	return true;
}

static int put_value(blx__base_put_fn *put, void *data, const char *key, size_t len,
	const struct blx__buf *value)
{
	return blx__buf_ok(value) ? put(data, (struct blx__span){(const uint8_t *)key, len},
					    (struct blx__span){value->data, value->len})
				  : BLX_ENOMEM;
}

static void head_encode(struct blx__buf *head, const struct blx__tree *tree, uint64_t count,
	const struct blx__region_points *points)
{
	blx__put_u64(head, count);
	if (points != NULL) {
		blx__put_u8(head, BLX__BASE_POINTS);
		blx__region_points_put(head, &any_cut, points);
	} else {
		blx__put_u8(
			head, blx__base_has_shard_rules(tree) ? BLX__BASE_CUT : BLX__BASE_PLAIN);
	}
}

int blx__base_build(const struct blx__tree *tree, const struct blx__region_points *points,
	blx__base_put_fn *put, void *data)
{
	uint64_t count = blx__tree_count(tree) / BUCKET_KEYS + 1;
	struct blx__buf *buckets = blx__calloc((size_t)count, sizeof *buckets);
	struct blx__buf head = {0};
	bool fits;
	uint64_t i;
	int rv;

	if (buckets == NULL) {
		return BLX_ENOMEM;
	}
	fits = fill_buckets(tree, buckets, count);
	head_encode(&head, tree, count, points);
	rv = fits ? put_value(put, data, HEAD_KEY, sizeof HEAD_KEY - 1, &head) : 0;
	for (i = 0; i < count; i++) {
		struct bucket_key key = bucket_key_of(i);

		if (rv == 0 && fits) {
			rv = put_value(put, data, key.bytes, key.len, &buckets[i]);
		}
		blx__buf_finish(&buckets[i]);
	}
	blx__buf_finish(&head);
	blx__free(buckets);
	return rv;
}

/* ---- reading ---------------------------------------------------------------------- */

/* Returns the number of values of the base that are as they were written. */
static uint64_t count_intact(const struct blx__tree *tree, uint64_t revision)
{
	struct blx__cursor cursor;
	const struct blx__item *item = blx__cursor_seek(
		&cursor, tree, (const uint8_t *)BLX__BASE_DIR, sizeof BLX__BASE_DIR);
	uint64_t count = 0;

	for (; blx__item_begins(item, BLX__BASE_DIR, sizeof BLX__BASE_DIR);
		item = blx__cursor_next(&cursor)) {
		count += item->mod_revision == revision;
	}
	return count;
}

bool blx__base_open(const struct blx__tree *tree, uint64_t revision, struct blx__base *ret_base)
{
	const struct blx__item *head =
		blx__tree_get(tree, (const uint8_t *)HEAD_KEY, sizeof HEAD_KEY - 1);
	struct blx__reader reader;

	if (head == NULL || head->mod_revision != revision) {
		return false;
	}
	reader = blx__reader_of(blx__item_value(head), head->value_len);
	*ret_base = (struct blx__base){.tree = tree, .buckets = blx__get_u64(&reader)};
	ret_base->kind = blx__get_u8(&reader);
	if (ret_base->kind == BLX__BASE_POINTS) {
		blx__region_points_get(&reader, &any_cut, &ret_base->points);
	}
	return blx__reader_done(&reader) && ret_base->kind <= BLX__BASE_CUT &&
	       ret_base->buckets > 0 && count_intact(tree, revision) - 1 == ret_base->buckets;
}

uint64_t blx__base_revision(const struct blx__base *base, const uint8_t *key, size_t len)
{
	uint64_t hash = blx__shard_hash(key, len);
	struct bucket_key name = bucket_key_of(hash % base->buckets);
	const struct blx__item *bucket =
		blx__tree_get(base->tree, (const uint8_t *)name.bytes, name.len);
	size_t at;

	for (at = 0; bucket != NULL && at + ENTRY_LEN <= bucket->value_len; at += ENTRY_LEN) {
		if (blx__load_u64(blx__item_value(bucket) + at) == hash) {
			return blx__load_u64(blx__item_value(bucket) + at + 8);
		}
	}
	return 0;
}
