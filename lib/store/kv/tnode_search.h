/* SPDX-License-Identifier: Apache-2.0 */
/* Searches a key in a node of the tree (tnode.h). Inline, so that a walk from the root to a leaf
 * keeps its search in registers. */
#ifndef BLX_STORE_TNODE_SEARCH_H
#define BLX_STORE_TNODE_SEARCH_H

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/prefetch.h"
#include "store/kv/tnode.h"

#include <string.h>

/* A search on its way down from the root. The first shared bytes of the key are known to be
 * those of the next node's first key, as far as both have them. A search begins with 0. Each
 * node passes what its tags tell to its child, which so needs to read none of its keys. */
struct blx__tree_search {
	const uint8_t *key;
	size_t key_len;
	size_t shared;
};

/* Returns the 8 bytes of the key from skip on as a number, with zeros behind the end of the key.
 * Loads a whole word if the key has one, because a copy of any length takes as long as the search
 * of a node. */
static inline uint64_t tag_of(const uint8_t *key, size_t key_len, size_t skip)
{
	uint64_t tag = 0;
	size_t at;

	if (skip < key_len && key_len >= sizeof tag) {
		at = skip < key_len - sizeof tag ? skip : key_len - sizeof tag;
		return __builtin_bswap64(blx__load_u64(key + at)) << 8 * (skip - at);
	}
	for (at = skip; at < key_len; at++) {
		tag |= (uint64_t)key[at] << (56 - 8 * (at - skip));
	}
	return tag;
}

/* Returns how many tags are lower. Finds the right eighth of the node, and then the place in it.
 * The comparisons of each step do not wait for each other, and no branch depends on them: the
 * processor would guess half of them wrong. */
static inline unsigned tags_below(const struct blx__tree *node, uint64_t tag)
{
	enum { PART = 4 };
	size_t first = 0;
	size_t below = 0;
	size_t i;

#pragma GCC unroll 8
	for (i = PART - 1; i < BLX__TREE_FANOUT - 1; i += PART) {
		first += node->tags[i] < tag;
	}
	first *= PART;
#pragma GCC unroll 8
	for (i = 0; i < PART; i++) {
		below += node->tags[first + i] < tag;
	}
	POST(first + below <= node->count);
	return (unsigned)(first + below);
}

/* Searches among the keys that have the same tag as the key at low. */
__attribute__((noinline, unused)) static unsigned find_in_run(const struct blx__tree *node,
	unsigned low, const uint8_t *key, size_t key_len, bool *ret_found)
{
	unsigned high = low + 1;

	while (high < node->count && node->tags[high] == node->tags[low]) {
		high++;
	}
	while (low < high) { /* keys with equal tags may differ */
		unsigned mid = (low + high) / 2;
		const struct blx__item *item = node->keys[mid];
		int order;

		blx__prefetch(item, 2 * BLX__CACHE_LINE); /* the key need not wait for its length */
		order = blx__key_compare(item->bytes, item->key_len, key, key_len);
		if (order == 0) {
			*ret_found = true;
			return mid;
		}
		if (order < 0) {
			low = mid + 1;
		} else {
			high = mid;
		}
	}
	return low;
}

/* Like blx__tnode_find() for a key that has the prefix of the node's keys. Any other key is
 * not found either, but the place is then meaningless. */
static inline unsigned blx__tnode_find_alike(
	const struct blx__tree *node, const uint8_t *key, size_t key_len, bool *ret_found)
{
	uint64_t tag = tag_of(key, key_len, node->skip);
	unsigned low = tags_below(node, tag);

	*ret_found = false;
	return low < node->count && node->tags[low] == tag
		       ? find_in_run(node, low, key, key_len, ret_found)
		       : low;
}

/* Returns the item that a search will probably read, and reads no item. The leaf is not empty. */
static inline const struct blx__item *blx__tnode_guess(
	const struct blx__tree *leaf, const struct blx__tree_search *search)
{
	unsigned i = tags_below(leaf, tag_of(search->key, search->key_len, leaf->skip));

	PRE(leaf->count > 0);

	return leaf->keys[i - (i == leaf->count)];
}

/* Returns whether the key has the prefix of the node's keys (0), or sorts before (-1) or after
 * all of them (1). */
static inline int prefix_order(const struct blx__tree *node, const struct blx__tree_search *search)
{
	size_t known = search->shared;
	size_t len = node->skip < search->key_len ? node->skip : search->key_len;
	int order = 0;

	if (known < len) {
		order = memcmp(search->key + known, node->keys[0]->bytes + known, len - known);
	}
	if (order == 0) {
		return search->key_len < node->skip ? -1 : 0;
	}
	return order < 0 ? -1 : 1;
}

/* Searches a key that is known to have the prefix of the node's keys. If the tag has
 * all the rest of the key, a key of the same tag and length is the same key. */
static inline unsigned find_prefixed(const struct blx__tree *node, uint64_t tag,
	const struct blx__tree_search *search, bool *ret_found)
{
	unsigned low = tags_below(node, tag);

	*ret_found = false;
	if (low == node->count || node->tags[low] != tag) {
		return low;
	}
	if (search->key_len <= node->skip + sizeof tag &&
		node->keys[low]->key_len == search->key_len) {
		*ret_found = true;
		return low;
	}
	return find_in_run(node, low, search->key, search->key_len, ret_found);
}

/* Returns the first place in a leaf whose key is not less than the one searched for.
 * *ret_found: the key there is equal. */
static inline unsigned blx__tnode_find(
	const struct blx__tree *node, const struct blx__tree_search *search, bool *ret_found)
{
	int order = node->count > 0 ? prefix_order(node, search) : -1;

	if (order != 0) {
		*ret_found = false;
		return order < 0 ? 0 : node->count;
	}
	return find_prefixed(
		node, tag_of(search->key, search->key_len, node->skip), search, ret_found);
}

/* Returns the place of the last key that is not greater, or 0 if all are. In an inner node this
 * is the child in which the key belongs, and the search is prepared for it. */
static inline unsigned blx__tnode_child(
	const struct blx__tree *node, struct blx__tree_search *search)
{
	int order = prefix_order(node, search);
	uint64_t tag = tag_of(search->key, search->key_len, node->skip);
	uint64_t differing;
	bool equal;
	unsigned i;

	PRE(node->count > 0);

	if (order != 0) {
		search->shared = 0;
		return order < 0 ? 0 : node->count - 1u;
	}
	i = find_prefixed(node, tag, search, &equal);
	i -= !equal && i > 0;
	differing = node->tags[i] ^ tag;
	search->shared = node->skip + (differing != 0 ? (size_t)__builtin_clzll(differing) / 8 : 8);
	return i;
}

#endif
