/* SPDX-License-Identifier: Apache-2.0 */
#include "store/slots.h"

#include "base/assert.h"
#include "store/path.h"

#include <string.h>

uint64_t blx__shard_hash(const void *data, size_t len)
{
	const uint8_t *bytes = data;
	uint64_t hash = UINT64_C(0xcbf29ce484222325);
	size_t i;

	for (i = 0; i < len; i++) {
		hash = (hash ^ bytes[i]) * UINT64_C(0x100000001b3);
	}
	hash = (hash ^ hash >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
	hash = (hash ^ hash >> 27) * UINT64_C(0x94d049bb133111eb);
	return hash ^ hash >> 31;
}

/* ---- prefixes ------------------------------------------------------------------- */

size_t blx__prefix_shard_len(const struct blx__prefix *prefix, const uint8_t *key, size_t len)
{
	size_t begin = (size_t)prefix->len + 1;
	const uint8_t *end;

	if (len <= begin || key[prefix->len] != BLX__KEY_SEPARATOR ||
		memcmp(key, prefix->key, prefix->len) != 0) {
		return 0;
	}
	end = memchr(key + begin, BLX__KEY_SEPARATOR, len - begin);
	return end != NULL ? (size_t)(end - key) : len;
}

static unsigned slot_of(const struct blx__prefix *prefix, const uint8_t *key, size_t shard_len)
{
	size_t begin = (size_t)prefix->len + 1;

	PRE(shard_len >= begin);

	return (unsigned)(blx__shard_hash(key + begin, shard_len - begin) % prefix->slots);
}

unsigned blx__prefix_slot(const struct blx__prefix *prefix, const uint8_t *key, size_t len)
{
	return slot_of(prefix, key, blx__prefix_shard_len(prefix, key, len));
}

bool blx__prefix_is_within(const struct blx__prefix *prefix, const uint8_t *key, size_t len)
{
	return len == 0 || (len <= prefix->len && memcmp(key, prefix->key, len) == 0 &&
				   (len == prefix->len || prefix->key[len] == BLX__KEY_SEPARATOR));
}

bool blx__prefix_overlaps(const struct blx__prefix *a, const struct blx__prefix *b)
{
	return blx__prefix_is_within(a, b->key, b->len) || blx__prefix_is_within(b, a->key, a->len);
}

bool blx__prefix_equal(const struct blx__prefix *a, const struct blx__prefix *b)
{
	return a->slots == b->slots && a->len == b->len && memcmp(a->key, b->key, a->len) == 0;
}

void blx__prefix_put(struct blx__buf *buf, const struct blx__prefix *prefix)
{
	PRE(prefix->len > 0 && prefix->slots > 0);

	blx__put_u16(buf, prefix->slots);
	blx__put_bytes(buf, prefix->key, prefix->len);
}

void blx__prefix_get(struct blx__reader *reader, struct blx__prefix *ret_prefix)
{
	uint16_t slots = blx__get_u16(reader);
	size_t len;
	const uint8_t *key = blx__get_bytes(reader, BLX__PREFIX_LEN_MAX, &len);

	*ret_prefix = (struct blx__prefix){.slots = 1};
	if (len == 0 || slots == 0 || slots > BLX__SLOTS_MAX || !blx__key_valid(key, len) ||
		blx__key_is_system(key, len)) {
		reader->failed = true;
		return;
	}
	ret_prefix->slots = slots;
	ret_prefix->len = (uint8_t)len;
	memcpy(ret_prefix->key, key, len);
}

/* ---- sets of slots -------------------------------------------------------------- */

struct blx__slots blx__slots_all(const struct blx__prefix *prefix)
{
	struct blx__slots slots = {{0}};
	unsigned slot;

	for (slot = 0; slot < prefix->slots; slot++) {
		blx__slots_add(&slots, slot);
	}
	return slots;
}

unsigned blx__slots_count(const struct blx__slots *slots)
{
	unsigned count = 0;
	size_t i;

	for (i = 0; i < sizeof slots->bits; i++) {
		count += (unsigned)__builtin_popcount(slots->bits[i]);
	}
	return count;
}

void blx__slots_add_all(struct blx__slots *slots, const struct blx__slots *more)
{
	size_t i;

	for (i = 0; i < sizeof slots->bits; i++) {
		slots->bits[i] |= more->bits[i];
	}
}

void blx__slots_remove_all(struct blx__slots *slots, const struct blx__slots *less)
{
	size_t i;

	for (i = 0; i < sizeof slots->bits; i++) {
		slots->bits[i] &= (uint8_t)~less->bits[i];
	}
}

/* ---- slices --------------------------------------------------------------------- */

bool blx__slice_has(const struct blx__slice *slice, const uint8_t *key, size_t len)
{
	size_t shard_len = blx__prefix_shard_len(&slice->prefix, key, len);

	return shard_len != 0 &&
	       blx__slots_have(&slice->slots, slot_of(&slice->prefix, key, shard_len));
}

static size_t bytes_of(const struct blx__prefix *prefix)
{
	return ((size_t)prefix->slots + 7) / 8;
}

void blx__slice_put(struct blx__buf *buf, const struct blx__slice *slice)
{
	blx__prefix_put(buf, &slice->prefix);
	blx__buf_append(buf, slice->slots.bits, bytes_of(&slice->prefix));
}

void blx__slice_get(struct blx__reader *reader, struct blx__slice *ret_share)
{
	const uint8_t *bits;
	size_t len;

	blx__prefix_get(reader, &ret_share->prefix);
	ret_share->slots = (struct blx__slots){{0}};
	len = bytes_of(&ret_share->prefix);
	bits = blx__get_raw(reader, len);
	if (bits == NULL || bits[len - 1] >> (ret_share->prefix.slots - 8 * (len - 1)) != 0) {
		reader->failed = true;
		return;
	}
	memcpy(ret_share->slots.bits, bits, len);
}
