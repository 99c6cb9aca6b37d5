/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/assert.h"
#include "core/base/prefetch.h"
#include "store/kv/tnode_search.h"

static const struct blx__tree *node_at(const struct blx__cursor *cursor, unsigned level)
{
	return cursor->nodes[level];
}

/* Begins to load the items of the leaf that the cursor has entered, and the leaf after it. */
static void prefetch(const struct blx__cursor *cursor)
{
	const struct blx__tree *parent = node_at(cursor, cursor->depth - 1);
	unsigned next = cursor->at[cursor->depth - 1] + 1;

	blx__tnode_prefetch(node_at(cursor, cursor->depth));
	if (next < parent->count) {
		blx__prefetch(parent->children[next], sizeof *parent);
	}
}

/* Returns the item at the cursor. If the leaf is finished, moves up and then down to the
 * first item of the next leaf. */
static struct blx__item *settle(struct blx__cursor *cursor)
{
	unsigned level = cursor->depth;

	while (cursor->at[level] >= node_at(cursor, level)->count) {
		if (level == 0) {
			return NULL;
		}
		level--;
		cursor->at[level]++;
	}
	if (level < cursor->depth) {
		while (!node_at(cursor, level)->leaf) {
			cursor->nodes[level + 1] =
				node_at(cursor, level)->children[cursor->at[level]];
			level++;
			cursor->at[level] = 0;
		}
		prefetch(cursor);
	}
	INVARIANT(level == cursor->depth); /* all leaves are equally deep */
	return node_at(cursor, level)->keys[cursor->at[level]];
}

struct blx__item *blx__cursor_seek(struct blx__cursor *cursor, const struct blx__tree *tree,
	const uint8_t *key, size_t key_len)
{
	struct blx__tree_search search = {.key = key, .key_len = key_len};
	bool found;

	cursor->depth = 0;
	cursor->nodes[0] = tree;
	while (!tree->leaf) {
		unsigned i = blx__tnode_child(tree, &search);

		cursor->at[cursor->depth++] = i;
		INVARIANT(cursor->depth < BLX__TREE_DEPTH_MAX);
		tree = tree->children[i];
		cursor->nodes[cursor->depth] = tree;
	}
	cursor->at[cursor->depth] = blx__tnode_find(tree, &search, &found);
	return settle(cursor);
}

struct blx__item *blx__cursor_next(struct blx__cursor *cursor)
{
	PRE(cursor->at[cursor->depth] < node_at(cursor, cursor->depth)->count); /* not at the end */

	cursor->at[cursor->depth]++;
	return settle(cursor);
}
