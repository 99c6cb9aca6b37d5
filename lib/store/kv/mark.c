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
		blx__tree_unref(mark->leaves[i]);
	}
	blx__free(mark->leaves);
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

/* Adds up to *left items below the node. at is the way to the first one; NULL: the first of the
 * node. Counting saves reading any key. False: out of memory. */
static bool gather(
	struct blx__mark *mark, const struct blx__tree *node, const unsigned *at, uint64_t *left)
{
	unsigned i = at != NULL ? *at : 0;

	if (node->leaf) {
		unsigned count = node->count - i < *left ? node->count - i : (unsigned)*left;
		bool fits = BLX__ARRAY_RESERVE(mark->leaves, mark->count, mark->room, 16);
		struct blx__tree *part = fits ? part_of(node, i, count) : NULL;

		if (part != NULL) {
			mark->leaves[mark->count++] = part;
			*left -= count;
		}
		return part != NULL;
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

struct walk {
	const struct blx__mark *mark;
	size_t leaf;
	unsigned at;
};

/* NULL: the walk has ended. */
static const struct blx__tree *leaf_of(const struct walk *walk)
{
	return walk->leaf < walk->mark->count ? walk->mark->leaves[walk->leaf] : NULL;
}

static void step(struct walk *walk)
{
	if (++walk->at == leaf_of(walk)->count) {
		walk->leaf++;
		walk->at = 0;
	}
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
	const struct blx__item *was = leaf_of(old) != NULL ? leaf_of(old)->keys[old->at] : NULL;
	const struct blx__item *is = leaf_of(now) != NULL ? leaf_of(now)->keys[now->at] : NULL;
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
	struct walk old = {.mark = mark};
	struct walk now = {.mark = &moved};
	int rv = set(&moved, tree, dir, items_max) ? 0 : BLX_ENOMEM;

	while (rv == 0 && (leaf_of(&old) != NULL || leaf_of(&now) != NULL)) {
		if (leaf_of(&old) == leaf_of(&now)) {
			INVARIANT(old.at == 0 && now.at == 0);
			old.leaf++;
			now.leaf++;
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
