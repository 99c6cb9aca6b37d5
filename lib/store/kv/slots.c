/* SPDX-License-Identifier: Apache-2.0 */
#include "store/kv/slots.h"

#include "core/base/assert.h"
#include "core/base/mix.h"
#include "store/kv/path.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

uint64_t blx__shard_hash(const void *data, size_t len)
{
	const uint8_t *bytes = data;
	uint64_t hash = UINT64_C(0xcbf29ce484222325);
	size_t i;

	for (i = 0; i < len; i++) {
		hash = (hash ^ bytes[i]) * UINT64_C(0x100000001b3);
	}
	return blx__mix64(hash);
}

/* ---- services ------------------------------------------------------------------- */

#define SERVICES   ":services"
#define MIGRATIONS ":migrations"

/* The hexadecimal digits at the end of a migration's id. */
#define MARK_LEN 8

/* Reservations are not here: pending ones depend on leases, which are in the system group. */
static const char *const service_dirs[] = {MIGRATIONS, ":placement", SERVICES, ":vms"};

uint32_t blx__service_hash(const char *name)
{
	struct blx__key key;

	return blx__path_parse_name(name, strlen(name), key.bytes, &key.len, NULL) == 0
		       ? (uint32_t)blx__shard_hash(key.bytes, key.len)
		       : 0;
}

void blx__migration_id_mark(char *id, const char *service)
{
	size_t len = strlen(id);

	PRE(len >= MARK_LEN);

	(void)snprintf(id + len - MARK_LEN, MARK_LEN + 1, "%08" PRIx32, blx__service_hash(service));
}

/* Returns false if the id does not end in a hash. */
static bool mark_of(const uint8_t *id, size_t len, uint32_t *ret_hash)
{
	static const char digits[16] = {
		'0', '1', '2', '3', '4', '5', '6', '7', '8', '9', 'a', 'b', 'c', 'd', 'e', 'f'};
	uint32_t hash = 0;
	size_t i;

	if (len < MARK_LEN) {
		return false;
	}
	for (i = len - MARK_LEN; i < len; i++) {
		const char *digit = memchr(digits, id[i], sizeof digits);

		if (digit == NULL) {
			return false;
		}
		hash = hash << 4 | (uint32_t)(digit - digits);
	}
	*ret_hash = hash;
	return true;
}

/* ---- prefixes ------------------------------------------------------------------- */

bool blx__prefix_key_valid(const uint8_t *key, size_t len)
{
	return len > 0 && len <= BLX__PREFIX_LEN_MAX && blx__key_valid(key, len) &&
	       (!blx__key_is_system(key, len) ||
		       (len == strlen(SERVICES) && memcmp(key, SERVICES, len) == 0));
}

struct blx__sharded_dir blx__prefix_dir(const struct blx__prefix *prefix, unsigned i)
{
	if (!blx__prefix_is_of_services(prefix)) {
		return (struct blx__sharded_dir){prefix->key, i == 0 ? prefix->len : 0};
	}
	return i < sizeof service_dirs / sizeof service_dirs[0]
		       ? (struct blx__sharded_dir){(const uint8_t *)service_dirs[i],
				 strlen(service_dirs[i])}
		       : (struct blx__sharded_dir){NULL, 0};
}

size_t blx__prefix_dir_len(const struct blx__prefix *prefix, const uint8_t *key, size_t len)
{
	struct blx__sharded_dir dir;
	unsigned i;

	for (i = 0; (dir = blx__prefix_dir(prefix, i)).len != 0; i++) {
		if (len > dir.len + 1 && key[dir.len] == BLX__KEY_SEPARATOR &&
			memcmp(key, dir.key, dir.len) == 0) {
			break;
		}
	}
	return dir.len;
}

struct blx__item *blx__prefix_skip(const struct blx__prefix *prefix, const struct blx__tree *tree,
	struct blx__cursor *cursor, struct blx__item *item)
{
	unsigned i = 0;

	while (item != NULL &&
		blx__prefix_dir_len(prefix, blx__item_key(item), item->key_len) == 0) {
		struct blx__sharded_dir dir = blx__prefix_dir(prefix, i++);
		uint8_t first[BLX__PREFIX_LEN_MAX + 1];

		if (dir.len == 0) {
			return NULL;
		}
		memcpy(first, dir.key, dir.len);
		first[dir.len] = BLX__KEY_SEPARATOR;
		if (blx__key_compare(blx__item_key(item), item->key_len, first, dir.len + 1) < 0) {
			item = blx__cursor_seek(cursor, tree, first, dir.len + 1);
		}
	}
	return item;
}

static size_t shard_len_of(const uint8_t *key, size_t len, size_t dir_len)
{
	const uint8_t *end = memchr(key + dir_len + 1, BLX__KEY_SEPARATOR, len - dir_len - 1);

	return end != NULL ? (size_t)(end - key) : len;
}

size_t blx__prefix_shard_len(const struct blx__prefix *prefix, const uint8_t *key, size_t len)
{
	size_t dir_len = blx__prefix_dir_len(prefix, key, len);

	return dir_len != 0 ? shard_len_of(key, len, dir_len) : 0;
}

static uint64_t hash_of(
	const struct blx__prefix *prefix, const uint8_t *key, size_t len, size_t dir_len)
{
	const uint8_t *name;
	size_t name_len;
	uint32_t hash;

	PRE(dir_len != 0);

	name = key + dir_len + 1;
	name_len = shard_len_of(key, len, dir_len) - dir_len - 1;
	if (!blx__prefix_is_of_services(prefix)) {
		return blx__shard_hash(name, name_len);
	}
	return dir_len == strlen(MIGRATIONS) && mark_of(name, name_len, &hash)
		       ? hash
		       : (uint32_t)blx__shard_hash(name, name_len);
}

unsigned blx__prefix_slot(const struct blx__prefix *prefix, const uint8_t *key, size_t len)
{
	return (unsigned)(hash_of(prefix, key, len, blx__prefix_dir_len(prefix, key, len)) %
			  prefix->slots);
}

uint64_t blx__prefix_lock(const struct blx__prefix *prefix, const uint8_t *key, size_t len)
{
	return blx__prefix_is_of_services(prefix)
		       ? hash_of(prefix, key, len, blx__prefix_dir_len(prefix, key, len))
		       : blx__shard_hash(key, blx__prefix_shard_len(prefix, key, len));
}

bool blx__prefix_is_within(const struct blx__prefix *prefix, const uint8_t *key, size_t len)
{
	struct blx__sharded_dir dir;
	unsigned i;

	for (i = 0; (dir = blx__prefix_dir(prefix, i)).len != 0; i++) {
		if (len == 0 || (len <= dir.len && memcmp(key, dir.key, len) == 0 &&
					(len == dir.len || dir.key[len] == BLX__KEY_SEPARATOR))) {
			return true;
		}
	}
	return false;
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
	if (slots == 0 || slots > BLX__SLOTS_MAX || !blx__prefix_key_valid(key, len)) {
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
	const struct blx__prefix *prefix = &slice->prefix;
	size_t dir_len = blx__prefix_dir_len(prefix, key, len);

	return dir_len != 0 &&
	       blx__slots_have(&slice->slots,
		       (unsigned)(hash_of(prefix, key, len, dir_len) % prefix->slots));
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
