/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How keys divide into slots. A shard rule has a prefix. The component below the prefix is the
 * shard key, and its hash chooses the slot. So everything at and below <prefix>/<x> is in one slot.
 * The prefix itself is in none.
 *
 * The prefix /:services stands for all directories with records of a service. Their slot comes from
 * the name of the service, so that they stay in one group. Pure.
 */
#ifndef BLX_STORE_SLOTS_H
#define BLX_STORE_SLOTS_H

#include "core/base/buf.h"
#include "core/base/codec.h"
#include "store/kv/tree.h"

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

/* Returns whether a key can be a prefix. */
bool blx__prefix_key_valid(const uint8_t *key, size_t len);

static inline bool blx__prefix_is_of_services(const struct blx__prefix *prefix)
{
	return prefix->len > 0 && prefix->key[0] == ':';
}

/* Returns the hash that chooses the slot of a service. name: as in its path. */
uint32_t blx__service_hash(const char *name);

/* Overwrites the last 8 characters of a migration's id with the hash of its service. */
void blx__migration_id_mark(char *id, const char *service);

/* A directory whose children are divided into slots. */
struct blx__sharded_dir {
	const uint8_t *key; /* borrowed from the prefix */
	size_t len;         /* 0: the prefix has no more */
};

/* Returns its directories, in the order of their keys. */
struct blx__sharded_dir blx__prefix_dir(const struct blx__prefix *prefix, unsigned i);

/* Returns the length of the directory that the key is below. 0: none. */
size_t blx__prefix_dir_len(const struct blx__prefix *prefix, const uint8_t *key, size_t len);

/* Returns the item of the cursor if it is below the prefix, or moves on to the next one that is.
 * NULL: there is none. */
struct blx__item *blx__prefix_skip(const struct blx__prefix *prefix, const struct blx__tree *tree,
	struct blx__cursor *cursor, struct blx__item *item);

/* Returns the length of <prefix>/<x> at the beginning of the key. 0: the key is not below the
 * prefix. */
size_t blx__prefix_shard_len(const struct blx__prefix *prefix, const uint8_t *key, size_t len);

/* The key must be below the prefix. */
unsigned blx__prefix_slot(const struct blx__prefix *prefix, const uint8_t *key, size_t len);

/* Returns the number of the lock that covers the key, which must be below the prefix. All records
 * of a service have one. */
uint64_t blx__prefix_lock(const struct blx__prefix *prefix, const uint8_t *key, size_t len);

/* Returns whether the key is the prefix or above it, so that all slots are below the key. */
bool blx__prefix_is_within(const struct blx__prefix *prefix, const uint8_t *key, size_t len);

/* Returns whether a key can be below both. */
bool blx__prefix_overlaps(const struct blx__prefix *a, const struct blx__prefix *b);
bool blx__prefix_equal(const struct blx__prefix *a, const struct blx__prefix *b);

void blx__prefix_put(struct blx__buf *buf, const struct blx__prefix *prefix);
/* Fails the reader unless the prefix is valid. */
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
