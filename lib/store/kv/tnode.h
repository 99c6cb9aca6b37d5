/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The inside of a tree: B+ nodes (tnode.c), shared by tree.c, tree_delete.c and cursor.c.
 *
 * A leaf holds items in order of their keys. An inner node holds children, and for each
 * child a borrowed pointer to the first item below it. A node with a single reference
 * belongs to its parent or tree and may be changed. Any other node is frozen.
 *
 * Neighbouring keys share long prefixes, and comparing two keys costs a cache miss. Each
 * node therefore stores the length of the prefix that all its keys share (skip), and the
 * next 8 bytes of each key (tags). Most searches read only one full key in addition to the
 * tags.
 */
#ifndef BLX_STORE_TNODE_H
#define BLX_STORE_TNODE_H

#include "store/kv/tree.h"

#define BLX__TREE_FANOUT 32

/* A node with fewer entries is joined with a neighbour if both together have at most
 * BLX__TREE_JOINED. */
#define BLX__TREE_SPARSE (BLX__TREE_FANOUT / 4)
#define BLX__TREE_JOINED (BLX__TREE_FANOUT * 3 / 4)

struct blx__tree {
	_Atomic uint32_t refs;
	uint16_t count;
	uint16_t skip;
	uint16_t latest; /* place of the latest new entry; only a hint where to split */
	bool leaf;
	bool is_pooled; /* base/pool.h */
	uint64_t items; /* sums over everything below the node */
	uint64_t bytes;
	uint64_t hash;
	uint64_t tags[BLX__TREE_FANOUT]; /* UINT64_MAX from count on: a search reads those too */
	struct blx__item *keys[BLX__TREE_FANOUT]; /* leaf: owned; inner: borrowed from children */
	struct blx__tree *children[];             /* inner: owned; none in a leaf */
};

struct blx__tree *blx__tnode_create(bool leaf);

/* Frees the node alone, whatever it refers to. NULL is allowed. */
void blx__tnode_free(struct blx__tree *node);

/* Replaces *slot by a copy. BLX_ENOMEM. */
int blx__tnode_unshare(struct blx__tree **slot);

/* Makes *slot a node that may be changed. Copies it if it is shared. BLX_ENOMEM. */
static inline int blx__tnode_own(struct blx__tree **slot)
{
	/* Acquire: the thread that dropped the last other reference has finished reading the
	 * node. */
	return atomic_load_explicit(&(*slot)->refs, memory_order_acquire) == 1
		       ? 0
		       : blx__tnode_unshare(slot);
}

/* The only way to lower the count. The caller handles the references of the dropped entries. */
void blx__tnode_truncate(struct blx__tree *node, unsigned count);

/* Begins to load the items of a leaf into the cache. They lie all over memory, and loading them at
 * once takes little longer than loading one. Call it before a visit to each of them. */
void blx__tnode_prefetch(const struct blx__tree *leaf);

/* Recomputes skip and all tags. Call it after keys were changed. */
void blx__tnode_retag(struct blx__tree *node);

/* Recomputes skip and all tags if the first and the last key, which alone decide the prefix, now
 * share more or less of it. This mostly saves reading the keys between them. */
void blx__tnode_retag_ends(struct blx__tree *node);

/* Updates skip and tags after only the key at place i was changed or inserted. */
void blx__tnode_retag_one(struct blx__tree *node, unsigned i);

/* Recomputes items, bytes and hash. Call it after any change in the node. */
void blx__tnode_resum(struct blx__tree *node);

/* Opens a gap at place i, or closes it. The caller handles the reference at that place. */
void blx__tnode_open(struct blx__tree *node, unsigned i);
void blx__tnode_shut(struct blx__tree *node, unsigned i);

/* An item that is in another tree has its hash already, and other threads may be reading it. */
static inline void blx__item_set_hash(struct blx__item *item)
{
	uint64_t hash = blx__item_hash(item);

	if (item->hash != hash) {
		item->hash = hash;
	}
}

#endif
