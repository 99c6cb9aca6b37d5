/* SPDX-License-Identifier: Apache-2.0 */
#include "store/kv/tnode.h"
#include "store/kv/tnode_search.h"

#include "core/base/assert.h"
#include "core/base/pool.h"
#include "core/base/prefetch.h"

#include <string.h>

struct blx__tree *blx__tnode_create(bool leaf)
{
	size_t children = leaf ? 0 : BLX__TREE_FANOUT * sizeof(struct blx__tree *);
	bool is_pooled;
	struct blx__tree *node = blx__pool_alloc(sizeof *node + children, &is_pooled);

	if (node != NULL) {
		node->refs = 1;
		node->count = 0;
		node->skip = 0;
		node->latest = 0;
		node->leaf = leaf;
		node->is_pooled = is_pooled;
		node->items = 0;
		node->bytes = 0;
		node->hash = 0;
		memset(node->tags, 0xff, sizeof node->tags);
	}
	return node;
}

void blx__tnode_free(struct blx__tree *node)
{
	if (node != NULL) {
		blx__pool_free(node, node->is_pooled);
	}
}

static struct blx__tree *node_copy(const struct blx__tree *from)
{
	struct blx__tree *node = blx__tnode_create(from->leaf);
	unsigned i;

	INVARIANT(from->count <= BLX__TREE_FANOUT);

	if (node == NULL) {
		return NULL;
	}
	/* An atomic increment waits for its cache miss before the next one begins. */
	for (i = 0; i < from->count; i++) {
		blx__prefetch(from->leaf ? &from->keys[i]->refs : &from->children[i]->refs, 1);
	}
	node->count = from->count;
	node->skip = from->skip;
	node->latest = from->latest;
	node->items = from->items;
	node->bytes = from->bytes;
	node->hash = from->hash;
	memcpy(node->tags, from->tags, from->count * sizeof from->tags[0]);
	memcpy(node->keys, from->keys, from->count * sizeof from->keys[0]);
	for (i = 0; i < from->count; i++) {
		if (from->leaf) {
			blx__item_ref(node->keys[i]);
		} else {
			node->children[i] = blx__tree_ref(from->children[i]);
		}
	}
	return node;
}

int blx__tnode_unshare(struct blx__tree **slot)
{
	struct blx__tree *copy = node_copy(*slot);

	if (copy == NULL) {
		return BLX_ENOMEM;
	}
	blx__tree_unref(*slot);
	*slot = copy;
	return 0;
}

void blx__tnode_truncate(struct blx__tree *node, unsigned count)
{
	PRE(count <= node->count);

	while (node->count > count) {
		node->tags[--node->count] = UINT64_MAX;
	}
}

static size_t common_len(const struct blx__item *a, const struct blx__item *b)
{
	size_t len = a->key_len < b->key_len ? a->key_len : b->key_len;
	size_t i = 0;

	while (i < len && a->bytes[i] == b->bytes[i]) {
		i++;
	}
	return i;
}

void blx__tnode_retag(struct blx__tree *node)
{
	unsigned i;

	if (node->count == 0) {
		node->skip = 0;
		return;
	}
	/* The keys are sorted, so the prefix shared by the first and the last is shared by all. */
	node->skip = (uint16_t)common_len(node->keys[0], node->keys[node->count - 1]);
	if (node->count > 1) { /* equal keys would share all bytes of the last one */
		INVARIANT(node->skip < node->keys[node->count - 1]->key_len);
	}
	for (i = 0; i < node->count; i++) {
		node->tags[i] = tag_of(node->keys[i]->bytes, node->keys[i]->key_len, node->skip);
	}
}

void blx__tnode_retag_ends(struct blx__tree *node)
{
	PRE(node->count > 0);

	if (common_len(node->keys[0], node->keys[node->count - 1]) != node->skip) {
		blx__tnode_retag(node);
	}
}

void blx__tnode_retag_one(struct blx__tree *node, unsigned i)
{
	const struct blx__item *key = node->keys[i];

	PRE(i < node->count);

	node->tags[i] = tag_of(key->bytes, key->key_len, node->skip);
	if (i == 0 || i + 1u == node->count) {
		blx__tnode_retag_ends(node);
	}
}

void blx__tnode_resum(struct blx__tree *node)
{
	unsigned i;

	node->items = node->leaf ? node->count : 0;
	node->bytes = 0;
	node->hash = 0;
	for (i = 0; i < node->count; i++) {
		if (node->leaf) {
			node->bytes += blx__item_bytes(node->keys[i]);
			node->hash += node->keys[i]->hash;
		} else {
			node->items += node->children[i]->items;
			node->bytes += node->children[i]->bytes;
			node->hash += node->children[i]->hash;
		}
	}
	POST(node->items >= node->count); /* no child is empty */
}

void blx__tnode_open(struct blx__tree *node, unsigned i)
{
	unsigned behind = node->count - i;

	PRE(node->count < BLX__TREE_FANOUT && i <= node->count);

	memmove(&node->tags[i + 1], &node->tags[i], behind * sizeof node->tags[0]);
	memmove(&node->keys[i + 1], &node->keys[i], behind * sizeof node->keys[0]);
	if (!node->leaf) {
		memmove(&node->children[i + 1], &node->children[i],
			behind * sizeof node->children[0]);
	}
	node->count++;
}

void blx__tnode_shut(struct blx__tree *node, unsigned i)
{
	unsigned behind = node->count - i - 1;

	PRE(i < node->count);

	memmove(&node->tags[i], &node->tags[i + 1], behind * sizeof node->tags[0]);
	memmove(&node->keys[i], &node->keys[i + 1], behind * sizeof node->keys[0]);
	if (!node->leaf) {
		memmove(&node->children[i], &node->children[i + 1],
			behind * sizeof node->children[0]);
	}
	blx__tnode_truncate(node, node->count - 1u);
}

void blx__tnode_prefetch(const struct blx__tree *leaf)
{
	unsigned i;

	PRE(leaf->leaf);
	INVARIANT(leaf->count <= BLX__TREE_FANOUT);

	for (i = 0; i < leaf->count; i++) {
		__builtin_prefetch(leaf->keys[i]);
		__builtin_prefetch(leaf->keys[i]->bytes);
	}
}
