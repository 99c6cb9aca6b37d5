/* SPDX-License-Identifier: Apache-2.0 */
#include "store/kv/mark.h"

#include "core/base/array.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/kv/tnode.h"

void blx__mark_finish(struct blx__mark *mark)
{
	size_t i;

	for (i = 0; i < mark->count; i++) {
		blx__tree_unref(mark->subtrees[i]);
	}
	blx__free(mark->subtrees);
	*mark = (struct blx__mark){0};
}

/* ---- setting a mark ------------------------------------------------------------- */

/* Returns a reference to a leaf with just these items. A leaf at an end of the directory is copied,
 * because its other items may be large. Nothing searches the copy. NULL: out of memory. */
static struct blx__tree *part_of(const struct blx__tree *leaf, unsigned first, unsigned count)
{
	struct blx__tree *part;

	PRE(count > 0 && first + count <= leaf->count);

	if (count == leaf->count) {
		return blx__tree_ref((struct blx__tree *)(uintptr_t)leaf);
	}
	part = blx__tnode_create(true);
	for (; part != NULL && part->count < count; part->count++) {
		part->keys[part->count] = leaf->keys[first + part->count];
		blx__item_ref(part->keys[part->count]);
	}
	return part;
}

/* Takes over the reference, which is NULL after a lack of memory. False: out of memory. */
static bool add_subtree(struct blx__mark *mark, struct blx__tree *subtree)
{
	if (subtree == NULL || !BLX__ARRAY_RESERVE(mark->subtrees, mark->count, mark->room, 16)) {
		blx__tree_unref(subtree);
		return false;
	}
	mark->subtrees[mark->count++] = subtree;
	return true;
}

/* Adds up to *left items below the node. at is the way to the first one; NULL: the first of the
 * node. Counting saves reading any key. False: out of memory. */
static bool gather(
	struct blx__mark *mark, const struct blx__tree *node, const unsigned *at, uint64_t *left)
{
	unsigned i = at != NULL ? *at : 0;

	if (node->leaf) {
		unsigned count = node->count - i < *left ? node->count - i : (unsigned)*left;

		*left -= count;
		return add_subtree(mark, part_of(node, i, count));
	}
	if (at == NULL && node->items <= *left) {
		*left -= node->items;
		return add_subtree(mark, blx__tree_ref((struct blx__tree *)(uintptr_t)node));
	}
	for (; *left != 0 && i < node->count; i++) {
		if (!gather(mark, node->children[i], at != NULL ? at + 1 : NULL, left)) {
			return false;
		}
		at = NULL;
	}
	return true;
}

static bool set(
	struct blx__mark *mark, const struct blx__tree *tree, const char *dir, uint64_t items_max)
{
	const uint8_t *key = (const uint8_t *)dir;
	size_t len = strlen(dir);
	uint64_t left =
		blx__tree_count_at(tree, key, len) - (blx__tree_get(tree, key, len) != NULL);
	struct blx__cursor cursor;

	mark->is_partial = left > items_max;
	left = mark->is_partial ? items_max : left;
	mark->items = left;
	(void)blx__cursor_seek(&cursor, tree, key, len + 1); /* the NUL separates the components */
	return left == 0 || gather(mark, tree, cursor.at, &left);
}

/* ---- comparing two marks -------------------------------------------------------- */

/* Level 0 has the subtrees of a mark, and each further level the children of a node. */
struct walk {
	struct {
		struct blx__tree *const *next;
		size_t left;
	} levels[BLX__TREE_DEPTH_MAX + 1];
	unsigned depth;
	unsigned at; /* in a leaf */
};

/* NULL: the walk has ended. */
static const struct blx__tree *node_of(const struct walk *walk)
{
	return walk->levels[walk->depth].left > 0 ? *walk->levels[walk->depth].next : NULL;
}

static void skip_node(struct walk *walk)
{
	while (--walk->levels[walk->depth].left == 0 && walk->depth > 0) {
		walk->depth--;
	}
	walk->levels[walk->depth].next++;
	walk->at = 0;
}

static void enter_node(struct walk *walk)
{
	const struct blx__tree *node = node_of(walk);

	PRE(walk->depth < BLX__TREE_DEPTH_MAX && node->count > 0);

	walk->depth++;
	walk->levels[walk->depth].next = node->children;
	walk->levels[walk->depth].left = node->count;
}

static void step(struct walk *walk)
{
	if (++walk->at == node_of(walk)->count) {
		skip_node(walk);
	}
}

/* Returns the number of items below an inner node; 0: the walk is at none. */
static uint64_t inner_items(const struct walk *walk)
{
	const struct blx__tree *node = node_of(walk);

	return node != NULL && !node->leaf ? node->items : 0;
}

/* NULL comes last. */
static int order_of(const struct blx__item *a, const struct blx__item *b)
{
	if (a == b || a == NULL || b == NULL) {
		return (a == NULL) - (b == NULL);
	}
	return blx__key_compare(blx__item_key(a), a->key_len, blx__item_key(b), b->key_len);
}

/* Passes the lowest key that is left. */
static int compare_key(struct walk *old, struct walk *now, blx__mark_fn fn, void *data)
{
	const struct blx__item *was = node_of(old) != NULL ? node_of(old)->keys[old->at] : NULL;
	const struct blx__item *is = node_of(now) != NULL ? node_of(now)->keys[now->at] : NULL;
	int order = order_of(was, is);

	if (order <= 0) {
		step(old);
	}
	if (order >= 0) {
		step(now);
	}
	return was == is ? 0 : fn(order < 0 ? was : is, order < 0, data);
}

int blx__mark_move(struct blx__mark *mark, const struct blx__tree *tree, const char *dir,
	blx__mark_fn fn, void *data)
{
	return blx__mark_grow(mark, tree, dir, BLX__MARK_ALL, fn, data);
}

int blx__mark_grow(struct blx__mark *mark, const struct blx__tree *tree, const char *dir,
	uint64_t more, blx__mark_fn fn, void *data)
{
	uint64_t items_max = more == BLX__MARK_ALL ? more : mark->items + more;
	struct blx__mark moved = {0};
	int rv = set(&moved, tree, dir, items_max) ? 0 : BLX_ENOMEM;
	struct walk old = {.levels = {{mark->subtrees, mark->count}}};
	struct walk now = {.levels = {{moved.subtrees, moved.count}}};

	while (rv == 0 && (node_of(&old) != NULL || node_of(&now) != NULL)) {
		if (node_of(&old) == node_of(&now)) {
			INVARIANT(old.at == 0 && now.at == 0);
			skip_node(&old);
			skip_node(&now);
		} else if (inner_items(&old) + inner_items(&now) > 0) {
			/* The larger node may contain the other. */
			enter_node(inner_items(&old) > inner_items(&now) ? &old : &now);
		} else {
			rv = compare_key(&old, &now, fn, data);
		}
	}
	if (rv != 0) {
		blx__mark_finish(&moved);
	}
	blx__mark_finish(mark);
	*mark = moved;
	return rv;
}
