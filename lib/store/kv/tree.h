/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The tree: an immutable ordered map from keys to items, shared by reference count. A change
 * produces a new root that shares all unchanged nodes with the old one. Nodes without other
 * references are changed in place, so a store without readers copies nothing. Pure. Any
 * thread may take and drop references; one thread makes changes.
 *
 * Each inner node has the count, the bytes and the hash of everything below it, so the
 * totals are always available.
 */
#ifndef BLX_STORE_TREE_H
#define BLX_STORE_TREE_H

#include "core/base/error.h"
#include "store/kv/path.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* A key and its value. Once the item is in a tree, only its reference count changes. */
struct blx__item {
	_Atomic uint32_t refs;
	uint32_t key_len;
	uint32_t value_len;
	uint32_t keep_len : 31;
	bool is_pooled : 1; /* base/pool.h */
	uint64_t create_revision;
	uint64_t mod_revision;
	uint64_t version;
	uint64_t hash;   /* blx__item_hash(), set by blx__tree_put() */
	uint8_t bytes[]; /* the key, the value, and the conditions (kv/keep.h) */
};

/* Creates an item with one reference; revisions and version are 0. Copies the arguments.
 * NULL: out of memory. */
struct blx__item *blx__item_create(
	const void *key, size_t key_len, const void *value, size_t value_len);

/* The parts of an item. All pointers are borrowed until the call returns. */
struct blx__item_parts {
	const void *key;
	size_t key_len;
	const void *value;
	size_t value_len;
	const void *keep; /* conditions; length 0: none */
	size_t keep_len;
};
struct blx__item *blx__item_create_of(const struct blx__item_parts *parts);
void blx__item_ref(struct blx__item *item);
void blx__item_unref(struct blx__item *item);

static inline const uint8_t *blx__item_key(const struct blx__item *item)
{
	return item->bytes;
}

static inline const uint8_t *blx__item_value(const struct blx__item *item)
{
	return item->bytes + item->key_len;
}

static inline size_t blx__item_value_len(const struct blx__item *item)
{
	return item->value_len;
}

static inline const uint8_t *blx__item_keep(const struct blx__item *item)
{
	return item->bytes + item->key_len + item->value_len;
}

/* Returns whether the item is not NULL and its key begins with the prefix. */
static inline bool blx__item_begins(const struct blx__item *item, const void *prefix, size_t len)
{
	return item != NULL && item->key_len >= len &&
	       (len == 0 || memcmp(item->bytes, prefix, len) == 0);
}

/* Returns false if either item is NULL. */
static inline bool blx__item_has_same_value(const struct blx__item *a, const struct blx__item *b)
{
	return a != NULL && b != NULL && a->value_len == b->value_len &&
	       memcmp(blx__item_value(a), blx__item_value(b), a->value_len) == 0;
}

/* Returns how much the item adds to blx__tree_bytes(). */
static inline uint64_t blx__item_bytes(const struct blx__item *item)
{
	return (uint64_t)item->key_len + item->value_len + item->keep_len;
}

/* Returns the hash of key, value, conditions, revisions and version. The hash of a tree is
 * the sum over its items. */
uint64_t blx__item_hash(const struct blx__item *item);

struct blx__tree;

/* Creates an empty tree. BLX_ENOMEM. */
int blx__tree_create(struct blx__tree **ret_tree);
struct blx__tree *blx__tree_ref(struct blx__tree *tree);
void blx__tree_unref(struct blx__tree *tree); /* NULL is allowed */

uint64_t blx__tree_count(const struct blx__tree *tree);
uint64_t blx__tree_bytes(const struct blx__tree *tree); /* keys, values and conditions */
uint64_t blx__tree_hash(const struct blx__tree *tree);

/* Returns the item, borrowed from the tree. NULL: the key has no value. */
struct blx__item *blx__tree_get(const struct blx__tree *tree, const uint8_t *key, size_t key_len);

/* Returns the item at /dir/name. NULL: there is none, or blx__key_child() refuses the name. */
const struct blx__item *blx__tree_child(
	const struct blx__tree *tree, const char *dir, const char *name);

/* Returns the number of items at the key and below it. Costs one walk down the tree, not a
 * scan. */
uint64_t blx__tree_count_at(const struct blx__tree *tree, const uint8_t *key, size_t key_len);

/* Returns the sum of the hashes of the items below /dir, at about the same cost. */
uint64_t blx__tree_hash_below(const struct blx__tree *tree, const char *dir);

/* Returns whether there are items below the key, not counting the key itself. */
bool blx__tree_has_below(const struct blx__tree *tree, const uint8_t *key, size_t key_len);

/*
 * Changes. *tree is the caller's reference; it is replaced by the changed tree. After
 * BLX_ENOMEM the content of *tree is unchanged.
 */

/* Puts the item and replaces any item with the same key. On success the tree takes over the
 * caller's reference. */
int blx__tree_put(struct blx__tree **tree, struct blx__item *item);

/* Removes the value at the key. *ret_found: the key had a value. */
int blx__tree_delete(struct blx__tree **tree, const uint8_t *key, size_t key_len, bool *ret_found);

/* Removes the value at the key and everything below it. */
int blx__tree_delete_tree(
	struct blx__tree **tree, const uint8_t *key, size_t key_len, uint64_t *ret_count);

#define BLX__TREE_DEPTH_MAX 16

/* A way from the root down to a leaf. */
struct blx__tree_way {
	struct blx__tree *nodes[BLX__TREE_DEPTH_MAX];
	unsigned at[BLX__TREE_DEPTH_MAX];
	unsigned depth;
};

/* The place of a key, ready for a put. Valid until the tree is changed or gets a reference. */
struct blx__tree_slot {
	struct blx__tree_way way;
	struct blx__item *item; /* borrowed; NULL: the key has no value */
};

/* blx__tree_put() in two steps, for an item that depends on the old one. The first step does not
 * change the content of the tree. The second takes over the caller's reference to the item, which
 * must have the same key, and gives the caller the tree's reference to slot->item. */
int blx__tree_slot_find(struct blx__tree **tree, const uint8_t *key, size_t key_len,
	struct blx__tree_slot *ret_slot);
void blx__tree_slot_put(const struct blx__tree_slot *slot, struct blx__item *item);

/*
 * Builds a tree from items in ascending order of keys, in less time than by blx__tree_put(). The
 * result equals that of puts. Zeroed memory is the beginning of an empty tree.
 */
struct blx__tree_build {
	struct blx__tree *last[BLX__TREE_DEPTH_MAX]; /* owned; the last node of each level */
	unsigned depth;
};

/* Adds an item with a greater key than all before. On success takes over the caller's reference.
 * BLX_ENOMEM changes nothing. */
int blx__tree_build_add(struct blx__tree_build *build, struct blx__item *item);
/* Returns the tree. The next one can then begin. BLX_ENOMEM: only possible without items. */
int blx__tree_build_finish(struct blx__tree_build *build, struct blx__tree **ret_tree);
/* Frees what was added since the last tree was finished. */
void blx__tree_build_drop(struct blx__tree_build *build);

/*
 * Walks through the tree in order of keys. A cursor is plain memory and needs no cleanup. It
 * holds no reference, so the tree must stay alive and unchanged.
 */
struct blx__cursor {
	const void *nodes[BLX__TREE_DEPTH_MAX];
	unsigned at[BLX__TREE_DEPTH_MAX];
	unsigned depth;
};

/* Moves to the first item whose key is not less than the given one, and returns it,
 * borrowed. NULL: there is none. */
struct blx__item *blx__cursor_seek(struct blx__cursor *cursor, const struct blx__tree *tree,
	const uint8_t *key, size_t key_len);
struct blx__item *blx__cursor_next(struct blx__cursor *cursor);

#endif
