/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A binary heap, ordered by (key, order of insertion). Its elements store their own
 * position. Used for timers and the simulator's events.
 */
#ifndef BLX_BASE_HEAP_H
#define BLX_BASE_HEAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx__heap_item {
	uint64_t key;
	uint64_t seq;
	size_t at; /* 1 + index in the heap; 0: not in a heap */
};

/* Has a copy of the key, so that comparing does not visit items all over memory. */
struct blx__heap_place {
	uint64_t key;
	struct blx__heap_item *item; /* borrowed */
};

struct blx__heap {
	struct blx__heap_place *items; /* owned */
	size_t count;
	size_t cap;
	uint64_t seq;
};

void blx__heap_init(struct blx__heap *heap);
void blx__heap_finish(struct blx__heap *heap);

/* Returns false if out of memory. The item must not be in a heap. */
bool blx__heap_insert(struct blx__heap *heap, struct blx__heap_item *item, uint64_t key);

/* Does nothing if the item is not in a heap. */
void blx__heap_remove(struct blx__heap *heap, struct blx__heap_item *item);

/* Returns the smallest item without removing it; NULL if the heap is empty. */
struct blx__heap_item *blx__heap_min(const struct blx__heap *heap);

#endif
