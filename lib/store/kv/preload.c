/* SPDX-License-Identifier: Apache-2.0 */
#include "store/kv/preload.h"

#include "core/base/assert.h"
#include "core/base/prefetch.h"
#include "store/kv/tnode_search.h"

void blx__preload_init(struct blx__preload *preload, const struct blx__tree *tree)
{
	preload->tree = tree;
	preload->count = 0;
}

static void load(const struct blx__preload *preload)
{
	struct blx__tree_search searches[BLX__PRELOAD_KEYS];
	const struct blx__tree *nodes[BLX__PRELOAD_KEYS];
	unsigned i;

	PRE(preload->count > 0);

	for (i = 0; i < preload->count; i++) {
		searches[i] = (struct blx__tree_search){
			.key = preload->keys[i], .key_len = preload->lens[i]};
		nodes[i] = preload->tree;
	}
	while (!nodes[0]->leaf) { /* all leaves are equally deep */
		for (i = 0; i < preload->count; i++) {
			nodes[i] = nodes[i]->children[blx__tnode_child(nodes[i], &searches[i])];
			blx__prefetch(nodes[i], sizeof *nodes[i]);
		}
	}
	for (i = 0; i < preload->count; i++) {
		blx__prefetch(blx__tnode_guess(nodes[i], &searches[i]), 2 * BLX__CACHE_LINE);
	}
}

void blx__preload_add(struct blx__preload *preload, const uint8_t *key, size_t key_len)
{
	INVARIANT(preload->count < BLX__PRELOAD_KEYS);

	preload->keys[preload->count] = key;
	preload->lens[preload->count] = key_len;
	if (++preload->count == BLX__PRELOAD_KEYS) {
		blx__preload_finish(preload);
	}
}

void blx__preload_finish(struct blx__preload *preload)
{
	if (preload->count > 1 && !preload->tree->leaf) { /* otherwise nothing is gained */
		load(preload);
	}
	preload->count = 0;
}
