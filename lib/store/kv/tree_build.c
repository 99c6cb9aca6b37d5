/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/assert.h"
#include "store/kv/tnode.h"

/* Entries in a node that is built. The room left over is for keys that come later, and for the
 * last child of a level, so that finishing needs no memory. */
#define FILL (BLX__TREE_FANOUT * 7 / 8)

/* Hands a node with its final entries to its parent. */
static void attach(struct blx__tree *parent, struct blx__tree *child)
{
	PRE(parent->count < BLX__TREE_FANOUT);
	PRE(child->count > 0);

	blx__tnode_retag(child);
	parent->keys[parent->count] = child->keys[0];
	parent->children[parent->count] = child;
	parent->count++;
	parent->items += child->items;
	parent->bytes += child->bytes;
	parent->hash += child->hash;
}

/* Makes room for one more entry in the level's last node. This may begin another node, and a level
 * above. BLX_ENOMEM changes nothing. */
static int make_room(struct blx__tree_build *build, unsigned level)
{
	struct blx__tree *node;
	int rv = 0;

	INVARIANT(level < BLX__TREE_DEPTH_MAX);

	if (level < build->depth && build->last[level]->count < FILL) {
		return 0;
	}
	node = blx__tnode_create(level == 0);
	if (node == NULL) {
		return BLX_ENOMEM;
	}
	if (level == build->depth) {
		build->depth++;
	} else {
		rv = make_room(build, level + 1);
		if (rv != 0) {
			blx__tnode_free(node);
			return rv;
		}
		attach(build->last[level + 1], build->last[level]);
	}
	build->last[level] = node;
	return 0;
}

int blx__tree_build_add(struct blx__tree_build *build, struct blx__item *item)
{
	struct blx__tree *leaf;
	int rv = make_room(build, 0);

	if (rv != 0) {
		return rv;
	}
	leaf = build->last[0];
	if (leaf->count > 0) {
		const struct blx__item *before = leaf->keys[leaf->count - 1];

		PRE(blx__key_compare(before->bytes, before->key_len, item->bytes, item->key_len) <
			0);
	}
	if (item->hash ==
		0) { /* or the thread that made it has set it, while it was in the cache */
		blx__item_set_hash(item);
	}
	leaf->keys[leaf->count++] = item;
	leaf->items++;
	leaf->bytes += blx__item_bytes(item);
	leaf->hash += item->hash;
	return 0;
}

int blx__tree_build_finish(struct blx__tree_build *build, struct blx__tree **ret_tree)
{
	unsigned level;

	if (build->depth == 0) {
		return blx__tree_create(ret_tree);
	}
	for (level = 0; level + 1 < build->depth; level++) {
		attach(build->last[level + 1], build->last[level]);
	}
	INVARIANT(build->last[level]->count > 0);
	blx__tnode_retag(build->last[level]);
	*ret_tree = build->last[level];
	POST((*ret_tree)->items >= (*ret_tree)->count); /* no child is empty */
	*build = (struct blx__tree_build){.depth = 0};
	return 0;
}

void blx__tree_build_drop(struct blx__tree_build *build)
{
	unsigned level;

	for (level = 0; level < build->depth; level++) {
		blx__tree_unref(build->last[level]);
	}
	*build = (struct blx__tree_build){.depth = 0};
}
