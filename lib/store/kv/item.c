/* SPDX-License-Identifier: Apache-2.0 */
#include "store/kv/tree.h"

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/mem.h"
#include "core/base/pool.h"
#include "core/base/wide.h"

#include <string.h>

static void copy(uint8_t *to, const void *from, size_t len)
{
	if (len > 0) {
		memcpy(to, from, len);
	}
}

struct blx__item *blx__item_create_of(const struct blx__item_parts *parts)
{
	size_t value_at = parts->key_len;
	size_t keep_at = value_at + parts->value_len;
	size_t size = sizeof(struct blx__item) + keep_at + parts->keep_len;
	struct blx__item *item;
	bool is_pooled = false;

	PRE(parts->key_len <= BLX__KEY_LEN_MAX);
	PRE(parts->value_len <= UINT32_MAX);
	PRE(parts->keep_len <= INT32_MAX);

	/* An item without a key is a value that a client got, and belongs to no store. */
	item = parts->key_len > 0 ? blx__pool_alloc(size, &is_pooled) : blx__malloc(size);
	if (item == NULL) {
		return NULL;
	}
	*item = (struct blx__item){.refs = 1,
		.key_len = (uint32_t)parts->key_len,
		.value_len = (uint32_t)parts->value_len,
		.keep_len = (uint32_t)parts->keep_len & INT32_MAX,
		.is_pooled = is_pooled};
	copy(item->bytes, parts->key, parts->key_len);
	copy(item->bytes + value_at, parts->value, parts->value_len);
	copy(item->bytes + keep_at, parts->keep, parts->keep_len);
	return item;
}

struct blx__item *blx__item_create(
	const void *key, size_t key_len, const void *value, size_t value_len)
{
	struct blx__item_parts parts = {
		.key = key, .key_len = key_len, .value = value, .value_len = value_len};

	return blx__item_create_of(&parts);
}

void blx__item_ref(struct blx__item *item)
{
	uint32_t refs = atomic_fetch_add_explicit(&item->refs, 1, memory_order_relaxed);

	PRE(refs > 0);
}

void blx__item_unref(struct blx__item *item)
{
	uint32_t refs = atomic_fetch_sub_explicit(&item->refs, 1, memory_order_acq_rel);

	PRE(refs > 0);
	if (refs == 1) {
		blx__pool_free(item, item->is_pooled);
	}
}

/* Odd constants with about half their bits set (fractions of square roots of primes). */
#define MIX_A UINT64_C(0x9e3779b97f4a7c15)
#define MIX_B UINT64_C(0xbb67ae8584caa73b)
#define MIX_C UINT64_C(0x3c6ef372fe94f82b)

/* Folds both halves of the product, so that every input bit affects every output bit. */
static inline uint64_t mix(uint64_t a, uint64_t b)
{
	uint64_t high;
	uint64_t low = blx__multiply(a, b, &high);

	return low ^ high;
}

/* Returns the len bytes before end as a number, at most 8. It loads the whole word before end. */
static inline uint64_t load_tail(const uint8_t *end, size_t len)
{
	return len > 0 ? blx__load_u64(end - 8) >> (64 - 8 * len) : 0;
}

_Static_assert(offsetof(struct blx__item, bytes) - offsetof(struct blx__item, refs) >=
		       8 + sizeof(uint32_t),
	"load_tail() stays in the item, and behind what other threads change");

/* data is in the bytes of an item. The last block is padded with zeros. */
static inline uint64_t hash_bytes(uint64_t hash, const uint8_t *data, size_t len)
{
	const uint8_t *end = data + len;
	uint64_t low;
	uint64_t high;

	hash = mix(hash ^ MIX_B, (uint64_t)len ^ MIX_C);
#pragma GCC unroll 4
	for (; len > 16; data += 16, len -= 16) {
		hash = mix(blx__load_u64(data) ^ MIX_A ^ hash, blx__load_u64(data + 8) ^ MIX_B);
	}
	low = len > 8 ? blx__load_u64(data) : load_tail(end, len);
	high = len > 8 ? load_tail(end, len - 8) : 0;
	return mix(low ^ MIX_A ^ hash, high ^ MIX_C);
}

__attribute__((flatten)) uint64_t blx__item_hash(const struct blx__item *item)
{
	uint64_t hash = mix(item->create_revision ^ MIX_A, item->mod_revision ^ MIX_B);

	hash = mix(hash ^ item->version, MIX_C);
	hash = hash_bytes(hash, blx__item_key(item), item->key_len);
	hash = hash_bytes(hash, blx__item_value(item), item->value_len);
	return item->keep_len == 0 ? hash : hash_bytes(hash, blx__item_keep(item), item->keep_len);
}
