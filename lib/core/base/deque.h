/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A queue with access by index. Its elements are in blocks, so it grows without copying them, and
 * frees memory as it shrinks. All zero is an empty queue. size is that of an element, and must be
 * the same in all calls.
 */
#ifndef BLX_BASE_DEQUE_H
#define BLX_BASE_DEQUE_H

#include "core/base/assert.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Elements in a block. */
#define BLX__DEQUE_BLOCK ((size_t)128)

/* first <= first + count <= end. Only the blocks from first to end exist. */
struct blx__deque {
	uint8_t **blocks; /* owned, with the blocks */
	size_t blocks_capacity;
	size_t first;
	size_t count;
	size_t end; /* a multiple of BLX__DEQUE_BLOCK */
};

void blx__deque_finish(struct blx__deque *deque);

/* Adds a block. Returns false if out of memory. */
bool blx__deque_grow(struct blx__deque *deque, size_t size);

/* Removes the first element. A reserved place stays reserved. */
void blx__deque_pop(struct blx__deque *deque);

static inline void *blx__deque_at(const struct blx__deque *deque, size_t i, size_t size)
{
	size_t at = deque->first + i;

	PRE(i < deque->count);

	return deque->blocks[at / BLX__DEQUE_BLOCK] + at % BLX__DEQUE_BLOCK * size;
}

/* Reserves the place for one blx__deque_push(). Returns false if out of memory. */
static inline bool blx__deque_reserve(struct blx__deque *deque, size_t size)
{
	return deque->first + deque->count < deque->end || blx__deque_grow(deque, size);
}

/* Appends an element, and returns it uninitialized. */
static inline void *blx__deque_push(struct blx__deque *deque, size_t size)
{
	PRE(deque->first + deque->count < deque->end);

	deque->count++;
	return blx__deque_at(deque, deque->count - 1, size);
}

#endif
