/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/assert.h"
#include "core/base/prefetch.h"
#include "store/kv/path.h"
#include "store/kv/tnode_search.h"

#include <string.h>

int blx__tree_create(struct blx__tree **ret_tree)
{
	struct blx__tree *tree = blx__tnode_create(true);

	if (tree == NULL) {
		return BLX_ENOMEM;
	}
	*ret_tree = tree;
	return 0;
}

struct blx__tree *blx__tree_ref(struct blx__tree *tree)
{
	uint32_t refs = atomic_fetch_add_explicit(&tree->refs, 1, memory_order_relaxed);

	PRE(refs > 0);
	return tree;
}

void blx__tree_unref(struct blx__tree *tree)
{
	uint32_t refs;
	unsigned i;

	if (tree == NULL) {
		return;
	}
	refs = atomic_fetch_sub_explicit(&tree->refs, 1, memory_order_acq_rel);
	PRE(refs > 0);
	if (refs != 1) {
		return;
	}
	if (tree->leaf) {
		blx__tnode_prefetch(tree);
	}
	for (i = 0; i < tree->count; i++) {
		if (tree->leaf) {
			blx__item_unref(tree->keys[i]);
		} else {
			blx__tree_unref(tree->children[i]); /* at most BLX__TREE_DEPTH_MAX deep */
		}
	}
	blx__tnode_free(tree);
}

uint64_t blx__tree_count(const struct blx__tree *tree)
{
	return tree->items;
}

uint64_t blx__tree_bytes(const struct blx__tree *tree)
{
	return tree->bytes;
}

uint64_t blx__tree_hash(const struct blx__tree *tree)
{
	return tree->hash;
}

/* Returns the child, and begins to load all of it. The sums mostly show whether it has children. */
static inline const struct blx__tree *child_fetched(const struct blx__tree *node, unsigned i)
{
	const struct blx__tree *child = node->children[i];

	blx__prefetch(child, sizeof *child + BLX__CACHE_LINE);
	if (node->items > (uint64_t)node->count * BLX__TREE_FANOUT) {
		blx__prefetch(child->children, BLX__TREE_FANOUT * sizeof child->children[0]);
	}
	return child;
}

__attribute__((flatten)) struct blx__item *blx__tree_get(
	const struct blx__tree *tree, const uint8_t *key, size_t key_len)
{
	struct blx__tree_search search = {.key = key, .key_len = key_len};
	bool found;
	unsigned i;

	while (!tree->leaf) {
		tree = child_fetched(tree, blx__tnode_child(tree, &search));
	}
	/* Does not compare the key with the prefix of the leaf, because it is compared with the
	 * whole key of the item. */
	i = blx__tnode_find_alike(tree, key, key_len, &found);
	return found ? tree->keys[i] : NULL;
}

const struct blx__item *blx__tree_child(
	const struct blx__tree *tree, const char *dir, const char *name)
{
	struct blx__key key;

	return blx__key_child(dir, dir, name, &key, NULL) == 0
		       ? blx__tree_get(tree, key.bytes, key.len)
		       : NULL;
}

/* Returns how many items have a lower key. */
static uint64_t rank_of(const struct blx__tree *tree, const uint8_t *key, size_t key_len)
{
	struct blx__tree_search search = {.key = key, .key_len = key_len};
	uint64_t rank = 0;
	bool found;

	while (!tree->leaf) {
		unsigned at = blx__tnode_child(tree, &search);
		unsigned i;

		for (i = 0; i < at; i++) {
			rank += tree->children[i]->items;
		}
		tree = tree->children[at];
	}
	return rank + blx__tnode_find(tree, &search, &found);
}

uint64_t blx__tree_count_at(const struct blx__tree *tree, const uint8_t *key, size_t key_len)
{
	uint8_t end[BLX__KEY_LEN_MAX + 1];
	uint64_t before;
	uint64_t behind;

	PRE(key_len <= BLX__KEY_LEN_MAX);

	if (key_len == 0) {
		return tree->items;
	}
	memcpy(end, key, key_len);
	end[key_len] = BLX__KEY_SEPARATOR;
	before = rank_of(tree, end, key_len + 1);
	end[key_len] = BLX__KEY_SEPARATOR + 1;
	behind = rank_of(tree, end, key_len + 1);
	INVARIANT(before <= behind);
	INVARIANT(behind <= tree->items);
	return behind - before + (blx__tree_get(tree, key, key_len) != NULL);
}

/* Returns the sum of the hashes of the items that have a lower key. */
static uint64_t hash_before(const struct blx__tree *tree, const uint8_t *key, size_t key_len)
{
	struct blx__tree_search search = {.key = key, .key_len = key_len};
	uint64_t hash = 0;
	bool found;

	while (!tree->leaf) {
		unsigned at = blx__tnode_child(tree, &search);

		for (unsigned i = 0; i < at; i++) {
			hash += tree->children[i]->hash;
		}
		tree = tree->children[at];
	}
	for (unsigned i = blx__tnode_find(tree, &search, &found); i > 0; i--) {
		hash += tree->keys[i - 1]->hash;
	}
	return hash;
}

uint64_t blx__tree_hash_below(const struct blx__tree *tree, const char *dir)
{
	uint8_t end[BLX__KEY_LEN_MAX + 1];
	size_t len = strlen(dir);
	uint64_t before;

	PRE(len > 0 && len <= BLX__KEY_LEN_MAX);

	memcpy(end, dir, len + 1); /* the NUL is the separator */
	before = hash_before(tree, end, len + 1);
	end[len] = BLX__KEY_SEPARATOR + 1;
	return hash_before(tree, end, len + 1) - before;
}

bool blx__tree_has_below(const struct blx__tree *tree, const uint8_t *key, size_t key_len)
{
	uint8_t below[BLX__KEY_LEN_MAX + 1];
	struct blx__cursor cursor;
	const struct blx__item *item;

	PRE(key_len <= BLX__KEY_LEN_MAX);

	if (key_len == 0) {
		return tree->items > 0;
	}
	memcpy(below, key, key_len);
	below[key_len] = BLX__KEY_SEPARATOR;
	item = blx__cursor_seek(&cursor, tree, below, key_len + 1);
	return item != NULL && item->key_len > key_len + 1 &&
	       memcmp(item->bytes, below, key_len + 1) == 0;
}

/* ---- putting --------------------------------------------------------------------- */

/* Returns how many entries a full node keeps when it is split for the key. Keys that are put in
 * order, one behind the other, would leave half-full nodes behind. If this key follows the latest
 * one, the node is therefore split between it and the next. */
static unsigned kept_by_split(const struct blx__tree *node, struct blx__tree_search search)
{
	struct blx__tree_search again = {.key = search.key, .key_len = search.key_len};
	unsigned before = blx__tnode_child(node, &again);

	PRE(node->count == BLX__TREE_FANOUT);

	if (before != node->latest) {
		return BLX__TREE_FANOUT / 2;
	}
	return before + 1u < BLX__TREE_FANOUT ? before + 1u : BLX__TREE_FANOUT - 1u;
}

/* Moves the last entries of a full child into a new child. The parent must have room. */
__attribute__((noinline)) static int split_child(
	struct blx__tree *parent, unsigned i, struct blx__tree_search search)
{
	struct blx__tree *low = parent->children[i];
	struct blx__tree *high = blx__tnode_create(low->leaf);
	unsigned kept = kept_by_split(low, search);

	PRE(parent->count < BLX__TREE_FANOUT);
	PRE(i < parent->count);

	INVARIANT(kept > 0); /* neither half is empty */
	INVARIANT(kept < low->count);
	if (high == NULL) {
		return BLX_ENOMEM;
	}
	high->count = (uint16_t)(low->count - kept);
	high->skip = low->skip;
	memcpy(high->tags, &low->tags[kept], high->count * sizeof high->tags[0]);
	memcpy(high->keys, &low->keys[kept], high->count * sizeof high->keys[0]);
	if (!low->leaf) {
		memcpy(high->children, &low->children[kept],
			high->count * sizeof high->children[0]);
	}
	blx__tnode_resum(high);
	INVARIANT(low->items > high->items);
	blx__tnode_truncate(low, kept);
	low->items -= high->items;
	low->bytes -= high->bytes;
	low->hash -= high->hash;
	blx__tnode_retag_ends(low);
	blx__tnode_retag_ends(high);
	blx__tnode_open(parent, i + 1);
	parent->latest = (uint16_t)(i + 1);
	parent->children[i + 1] = high;
	parent->keys[i + 1] = high->keys[0];
	blx__tnode_retag_one(parent, i + 1);
	return 0;
}

__attribute__((noinline)) static int split_root(
	struct blx__tree **tree, struct blx__tree_search search)
{
	struct blx__tree *root = blx__tnode_create(false);
	int rv;

	PRE((*tree)->count == BLX__TREE_FANOUT);

	if (root == NULL) {
		return BLX_ENOMEM;
	}
	root->count = 1;
	root->children[0] = *tree;
	root->keys[0] = (*tree)->keys[0];
	blx__tnode_retag(root);
	rv = split_child(root, 0, search);
	if (rv != 0) {
		blx__tnode_free(root);
		return rv;
	}
	blx__tnode_resum(root);
	*tree = root;
	POST(root->count == 2);
	return 0;
}

/* Finds the way to the leaf for the key. Makes each node on it changeable, with room for one
 * more entry. This does not change the content of the tree, so a failure needs no undo. */
static int way_down(
	struct blx__tree **tree, struct blx__tree_search *search, struct blx__tree_way *way)
{
	struct blx__tree *node;
	int rv = blx__tnode_own(tree);

	if (rv == 0 && (*tree)->count == BLX__TREE_FANOUT) {
		rv = split_root(tree, *search);
	}
	node = *tree;
	way->depth = 0;
	while (rv == 0 && !node->leaf) {
		unsigned i = blx__tnode_child(node, search);

		blx__prefetch(node->children[i], sizeof *node);
		rv = blx__tnode_own(&node->children[i]);
		if (rv == 0 && node->children[i]->count == BLX__TREE_FANOUT) {
			rv = split_child(node, i, *search);
			search->shared = 0; /* the same node again */
			i = rv == 0 ? blx__tnode_child(node, search) : i;
		}
		INVARIANT(way->depth + 1 < BLX__TREE_DEPTH_MAX);
		way->nodes[way->depth] = node;
		way->at[way->depth++] = i;
		node = node->children[i];
	}
	way->nodes[way->depth] = node;
	way->at[way->depth] = 0;
	if (rv == 0) {
		POST(node->leaf);
		POST(node->count < BLX__TREE_FANOUT);
	}
	return rv;
}

/* Updates the sums and first keys along the way after the item was put into the leaf. */
static void way_sum_up(
	const struct blx__tree_way *way, const struct blx__item *old, const struct blx__item *item)
{
	uint64_t old_bytes = old != NULL ? blx__item_bytes(old) : 0;
	uint64_t more_bytes = blx__item_bytes(item) - old_bytes; /* may wrap around */
	uint64_t more_items = old == NULL;
	uint64_t more_hash = item->hash - (old != NULL ? old->hash : 0);
	size_t depth = way->depth;
	size_t level;

	for (level = 0; level <= depth; level++) {
		struct blx__tree *node = way->nodes[level];

		INVARIANT(old_bytes <= node->bytes);
		node->items += more_items;
		node->bytes += more_bytes;
		node->hash += more_hash;
		INVARIANT(node->items >= node->count); /* no child is empty */
	}
	for (level = depth; level > 0 && way->at[level] == 0; level--) {
		struct blx__tree *parent = way->nodes[level - 1];

		parent->keys[way->at[level - 1]] = way->nodes[level]->keys[0];
		if (old == NULL) {
			blx__tnode_retag_one(parent, way->at[level - 1]);
		}
	}
}

/* Checks the order around a new key. The tags are the keys' first bytes that differ. */
static void order_check(const struct blx__tree *leaf, unsigned i)
{
	if (i > 0) {
		INVARIANT(leaf->tags[i - 1] <= leaf->tags[i]);
	}
	if (i + 1u < leaf->count) {
		INVARIANT(leaf->tags[i] <= leaf->tags[i + 1]);
	}
}

__attribute__((flatten)) int blx__tree_slot_find(struct blx__tree **tree, const uint8_t *key,
	size_t key_len, struct blx__tree_slot *ret_slot)
{
	struct blx__tree_search search = {.key = key, .key_len = key_len};
	struct blx__tree_way *way = &ret_slot->way;
	struct blx__tree *leaf;
	bool found;
	int rv = way_down(tree, &search, way);

	if (rv != 0) {
		return rv;
	}
	leaf = way->nodes[way->depth];
	way->at[way->depth] = blx__tnode_find(leaf, &search, &found);
	ret_slot->item = found ? leaf->keys[way->at[way->depth]] : NULL;
	return 0;
}

void blx__tree_slot_put(const struct blx__tree_slot *slot, struct blx__item *item)
{
	struct blx__tree *leaf = slot->way.nodes[slot->way.depth];
	unsigned i = slot->way.at[slot->way.depth];

	PRE(atomic_load_explicit(&slot->way.nodes[0]->refs, memory_order_relaxed) == 1);

	blx__item_set_hash(item);
	if (slot->item != NULL) {
		PRE(slot->item == leaf->keys[i]);
		PRE(slot->item->key_len == item->key_len);
		leaf->keys[i] = item;
	} else {
		blx__tnode_open(leaf, i);
		leaf->latest = (uint16_t)i;
		leaf->keys[i] = item;
		blx__tnode_retag_one(leaf, i);
		order_check(leaf, i);
	}
	way_sum_up(&slot->way, slot->item, item);
}

int blx__tree_put(struct blx__tree **tree, struct blx__item *item)
{
	struct blx__tree_slot slot;
	int rv = blx__tree_slot_find(tree, item->bytes, item->key_len, &slot);

	if (rv != 0) {
		return rv;
	}
	blx__tree_slot_put(&slot, item);
	if (slot.item != NULL) {
		blx__item_unref(slot.item);
	}
	return 0;
}
