/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Loads the nodes and items of keys into the processor's cache, before they are used. A search
 * waits for memory at each level of the tree. Several searches that descend together wait only as
 * long as one. Changes nothing. Pure.
 */
#ifndef BLX_STORE_PRELOAD_H
#define BLX_STORE_PRELOAD_H

#include "store/kv/tree.h"

/* About as many loads as a processor has under way. */
#define BLX__PRELOAD_KEYS 16

struct blx__preload {
	const struct blx__tree *tree; /* borrowed; must not change until blx__preload_finish() */
	const uint8_t *keys[BLX__PRELOAD_KEYS]; /* borrowed until then */
	size_t lens[BLX__PRELOAD_KEYS];
	unsigned count;
};

void blx__preload_init(struct blx__preload *preload, const struct blx__tree *tree);

/* Adds a key, which may be any bytes. Loads when enough keys have come together. */
void blx__preload_add(struct blx__preload *preload, const uint8_t *key, size_t key_len);

/* Loads the remaining keys. */
void blx__preload_finish(struct blx__preload *preload);

#endif
