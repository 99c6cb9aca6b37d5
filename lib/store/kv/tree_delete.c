/* SPDX-License-Identifier: Apache-2.0 */
/* Removes items from a tree. All leaves stay equally deep. No node except the root is empty. */
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/kv/tnode_search.h"

#include <string.h>

/* Replaces an inner root that has one child by that child, and one without children by an
 * empty leaf. */
static int root_collapse(struct blx__tree **tree)
{
	while (!(*tree)->leaf && (*tree)->count <= 1) {
		struct blx__tree *root = *tree;

		if (root->count == 0) {
			struct blx__tree *empty = blx__tnode_create(true);

			if (empty == NULL) {
				return BLX_ENOMEM;
			}
			*tree = empty;
		} else {
			*tree = blx__tree_ref(root->children[0]);
		}
		blx__tree_unref(root);
	}
	return 0;
}

/* Removes the entry at place i. The prefix shared by the other keys can only get longer, and
 * only if the first or the last entry goes. */
static void take_out(struct blx__tree *node, unsigned i)
{
	blx__tnode_shut(node, i);
	if (node->count > 0 && (i == 0 || i == node->count)) {
		blx__tnode_retag_ends(node);
	}
}

/* Joins the children at i and i + 1 if one is sparse and both fit. This only saves memory,
 * so it may be skipped if out of memory. */
static void join_children(struct blx__tree *parent, unsigned i)
{
	struct blx__tree *low = parent->children[i];
	struct blx__tree *high = parent->children[i + 1];
	unsigned k;

	PRE(i + 1 < parent->count);

	if ((low->count >= BLX__TREE_SPARSE && high->count >= BLX__TREE_SPARSE) ||
		low->count + high->count > BLX__TREE_JOINED ||
		blx__tnode_own(&parent->children[i]) != 0) {
		return;
	}
	low = parent->children[i];
	for (k = 0; k < high->count; k++) {
		low->keys[low->count + k] = high->keys[k];
		if (low->leaf) {
			blx__item_ref(high->keys[k]);
		} else {
			low->children[low->count + k] = blx__tree_ref(high->children[k]);
		}
	}
	low->count = (uint16_t)(low->count + high->count);
	blx__tnode_retag(low);
	blx__tnode_resum(low);
	take_out(parent, i + 1);
	blx__tree_unref(high);
}

/* Repairs the parent after the child at place i has lost an item: removes an empty child, or
 * joins it with its neighbours. */
static void child_mend(struct blx__tree *parent, unsigned i)
{
	struct blx__tree *child = parent->children[i];

	PRE(i < parent->count);

	if (child->count == 0) {
		take_out(parent, i);
		blx__tree_unref(child);
		return;
	}
	if (parent->keys[i] != child->keys[0]) {
		parent->keys[i] = child->keys[0];
		blx__tnode_retag_one(parent, i);
	}
	if (i + 1u < parent->count) {
		join_children(parent, i);
	}
	if (i > 0) {
		join_children(parent, i - 1);
	}
}

/* Subtracts the removed item from the sums of all nodes on the way. */
static void way_subtract(const struct blx__tree_way *way, const struct blx__item *item)
{
	unsigned level;

	for (level = 0; level <= way->depth; level++) {
		struct blx__tree *node = way->nodes[level];

		INVARIANT(node->items > 0);
		INVARIANT(blx__item_bytes(item) <= node->bytes);
		node->items--;
		node->bytes -= blx__item_bytes(item);
		node->hash -= item->hash;
	}
}

static int own_way(
	struct blx__tree **tree, const uint8_t *key, size_t key_len, struct blx__tree_way *way)
{
	struct blx__tree_search search = {.key = key, .key_len = key_len};
	struct blx__tree *node;
	int rv = blx__tnode_own(tree);

	node = *tree;
	while (rv == 0 && !node->leaf) {
		unsigned i = blx__tnode_child(node, &search);

		rv = blx__tnode_own(&node->children[i]);
		INVARIANT(way->depth + 1 < BLX__TREE_DEPTH_MAX);
		way->nodes[way->depth] = node;
		way->at[way->depth++] = i;
		node = node->children[i];
	}
	way->nodes[way->depth] = node;
	return rv;
}

int blx__tree_delete(struct blx__tree **tree, const uint8_t *key, size_t key_len, bool *ret_found)
{
	struct blx__tree_way way = {.depth = 0};
	struct blx__item *item;
	struct blx__tree *leaf;
	bool found;
	unsigned i;
	int rv;

	if (blx__tree_get(*tree, key, key_len) == NULL) {
		*ret_found = false;
		return 0;
	}
	rv = own_way(tree, key, key_len, &way);
	if (rv != 0) {
		return rv;
	}
	leaf = way.nodes[way.depth];
	i = blx__tnode_find_alike(leaf, key, key_len, &found);
	INVARIANT(found);
	item = leaf->keys[i];
	take_out(leaf, i);
	way_subtract(&way, item);
	while (way.depth-- > 0) {
		child_mend(way.nodes[way.depth], way.at[way.depth]);
	}
	blx__item_unref(item);
	*ret_found = true;
	/* Cannot fail: an inner root has at least two children, and lost at most one. */
	rv = root_collapse(tree);
	POST(rv == 0);
	if ((*tree)->items == 0) { /* the sums are those of an empty tree again */
		POST((*tree)->bytes == 0);
		POST((*tree)->hash == 0);
	}
	return rv;
}

/* ---- ranges ----------------------------------------------------------------------- */

/* The keys from low (included) to high (excluded). */
struct range {
	const uint8_t *low;
	size_t low_len;
	const uint8_t *high;
	size_t high_len;
};

static bool before_low(const struct range *range, const struct blx__item *item)
{
	return blx__key_compare(item->bytes, item->key_len, range->low, range->low_len) < 0;
}

static bool before_high(const struct range *range, const struct blx__item *item)
{
	return blx__key_compare(item->bytes, item->key_len, range->high, range->high_len) < 0;
}

static void leaf_cut(struct blx__tree *leaf, const struct range *range)
{
	unsigned kept = 0;
	unsigned i;

	PRE(leaf->leaf);

	for (i = 0; i < leaf->count; i++) {
		if (before_low(range, leaf->keys[i]) || !before_high(range, leaf->keys[i])) {
			leaf->keys[kept++] = leaf->keys[i];
		} else {
			blx__item_unref(leaf->keys[i]);
		}
	}
	blx__tnode_truncate(leaf, kept);
}

static int cut(struct blx__tree **slot, const struct range *range);

/* Drops the children that are entirely in the range, and cuts those at its ends. */
static int inner_cut(struct blx__tree *node, const struct range *range)
{
	unsigned i = 0;

	PRE(!node->leaf);

	while (i < node->count) {
		bool begins_in = !before_low(range, node->keys[i]);
		bool ends_in = i + 1u < node->count && !before_low(range, node->keys[i + 1]);
		int rv = 0;

		if (!before_high(range, node->keys[i])) {
			return 0; /* after the range */
		}
		if (begins_in && i + 1u < node->count &&
			blx__key_compare(node->keys[i + 1]->bytes, node->keys[i + 1]->key_len,
				range->high, range->high_len) <= 0) {
			blx__tree_unref(node->children[i]);
			blx__tnode_shut(node, i);
			continue;
		}
		if (begins_in || ends_in || i + 1u == node->count) {
			rv = cut(&node->children[i], range);
		}
		if (rv != 0) {
			return rv;
		}
		if (node->children[i]->count == 0) {
			blx__tree_unref(node->children[i]);
			blx__tnode_shut(node, i);
			continue;
		}
		node->keys[i] = node->children[i]->keys[0];
		i++;
	}
	return 0;
}

static int cut(struct blx__tree **slot, const struct range *range)
{
	int rv = blx__tnode_own(slot);

	if (rv != 0) {
		return rv;
	}
	if ((*slot)->leaf) {
		leaf_cut(*slot, range);
	} else {
		rv = inner_cut(*slot, range);
	}
	blx__tnode_retag(*slot);
	blx__tnode_resum(*slot);
	return rv;
}

static int delete_range(struct blx__tree **tree, const struct range *range)
{
	/* This reference forces cut() to copy every node that it changes, so that it can be
	 * undone. */
	struct blx__tree *before = blx__tree_ref(*tree);
	int rv = cut(tree, range);

	if (rv == 0) {
		rv = root_collapse(tree);
	}
	if (rv != 0) {
		blx__tree_unref(*tree);
		*tree = before;
		return rv;
	}
	POST((*tree)->items <= before->items);
	blx__tree_unref(before);
	return 0;
}

static int delete_all(struct blx__tree **tree)
{
	struct blx__tree *empty = blx__tnode_create(true);

	if (empty == NULL) {
		return BLX_ENOMEM;
	}
	blx__tree_unref(*tree);
	*tree = empty;
	return 0;
}

int blx__tree_delete_tree(
	struct blx__tree **tree, const uint8_t *key, size_t key_len, uint64_t *ret_count)
{
	uint64_t count = (*tree)->items;
	uint8_t low[BLX__KEY_LEN_MAX + 1];
	uint8_t high[BLX__KEY_LEN_MAX + 1];
	struct range below = {low, key_len + 1, high, key_len + 1};
	struct blx__tree *before;
	bool found;
	int rv;

	PRE(key_len <= BLX__KEY_LEN_MAX);

	if (key_len == 0) {
		rv = delete_all(tree);
	} else {
		memcpy(low, key, key_len);
		memcpy(high, key, key_len);
		low[key_len] = BLX__KEY_SEPARATOR;
		high[key_len] = BLX__KEY_SEPARATOR + 1;
		before = blx__tree_ref(*tree);
		rv = blx__tree_delete(tree, key, key_len, &found);
		if (rv == 0 && blx__tree_has_below(*tree, key, key_len)) {
			rv = delete_range(tree, &below);
		}
		if (rv != 0) {
			blx__tree_unref(*tree);
			*tree = blx__tree_ref(before);
		}
		blx__tree_unref(before);
	}
	if (rv == 0) {
		POST((*tree)->items <= count);
		*ret_count = count - (*tree)->items;
	}
	return rv;
}
