/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How keys divide into slots. A shard rule has a prefix. The component below the prefix is the
 * shard key, and its hash chooses the slot. So everything at and below <prefix>/<x> is in one slot.
 * The prefix itself is in none. Pure.
 */
#ifndef BLX_STORE_SLOTS_H
#define BLX_STORE_SLOTS_H

#include "base/buf.h"
#include "base/codec.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BLX__SLOTS_MAX      1024
#define BLX__SHARDS_MAX     16 /* rules of a cluster */
#define BLX__PREFIX_LEN_MAX 255

struct blx__prefix {
	uint16_t slots; /* 1 to BLX__SLOTS_MAX */
	uint8_t len;    /* of the key; never 0 */
	uint8_t key[BLX__PREFIX_LEN_MAX];
};

/* FNV-1a with 64 bits, then the finalizer of SplitMix64. Stored data depends on it: never change
 * it. */
uint64_t blx__shard_hash(const void *data, size_t len);

/* Returns the length of <prefix>/<x> at the beginning of the key. 0: the key is not below the
 * prefix. */
size_t blx__prefix_shard_len(const struct blx__prefix *prefix, const uint8_t *key, size_t len);

/* The key must be below the prefix. */
unsigned blx__prefix_slot(const struct blx__prefix *prefix, const uint8_t *key, size_t len);

/* Returns whether the key is the prefix or above it, so that all slots are below the key. */
bool blx__prefix_is_within(const struct blx__prefix *prefix, const uint8_t *key, size_t len);

/* Returns whether a key can be below both. */
bool blx__prefix_overlaps(const struct blx__prefix *a, const struct blx__prefix *b);
bool blx__prefix_equal(const struct blx__prefix *a, const struct blx__prefix *b);

void blx__prefix_put(struct blx__buf *buf, const struct blx__prefix *prefix);
/* Fails the reader unless the prefix is a valid key outside the system's namespace. */
void blx__prefix_get(struct blx__reader *reader, struct blx__prefix *ret_prefix);

/* A set of slots. Zeroed: empty. */
struct blx__slots {
	uint8_t bits[BLX__SLOTS_MAX / 8];
};

static inline bool blx__slots_have(const struct blx__slots *slots, unsigned slot)
{
	return (slots->bits[slot / 8] >> slot % 8 & 1) != 0;
}

static inline void blx__slots_add(struct blx__slots *slots, unsigned slot)
{
	slots->bits[slot / 8] |= (uint8_t)(1u << slot % 8);
}

struct blx__slots blx__slots_all(const struct blx__prefix *prefix);
unsigned blx__slots_count(const struct blx__slots *slots);
void blx__slots_add_all(struct blx__slots *slots, const struct blx__slots *more);
void blx__slots_remove_all(struct blx__slots *slots, const struct blx__slots *less);

/* Some slots of a prefix. */
struct blx__slice {
	struct blx__prefix prefix;
	struct blx__slots slots;
};

/* Returns whether the key is below the prefix, and in one of the slots. */
bool blx__slice_has(const struct blx__slice *slice, const uint8_t *key, size_t len);

void blx__slice_put(struct blx__buf *buf, const struct blx__slice *slice);
void blx__slice_get(struct blx__reader *reader, struct blx__slice *ret_share);

#endif
