/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/deque.h"

#include "core/base/array.h"
#include "core/base/mem.h"

#include <string.h>

void blx__deque_finish(struct blx__deque *deque)
{
	size_t i;

	for (i = deque->first / BLX__DEQUE_BLOCK; i < deque->end / BLX__DEQUE_BLOCK; i++) {
		blx__free(deque->blocks[i]);
	}
	blx__free(deque->blocks);
	*deque = (struct blx__deque){.blocks = NULL};
}

bool blx__deque_grow(struct blx__deque *deque, size_t size)
{
	size_t freed = deque->first / BLX__DEQUE_BLOCK;
	size_t used = deque->end / BLX__DEQUE_BLOCK;

	if (freed > used / 2) {
		used -= freed;
		memmove(deque->blocks, deque->blocks + freed, used * sizeof *deque->blocks);
		deque->first -= freed * BLX__DEQUE_BLOCK;
		deque->end -= freed * BLX__DEQUE_BLOCK;
	}
	if (!BLX__ARRAY_RESERVE(deque->blocks, used, deque->blocks_capacity, 4)) {
		return false;
	}
	deque->blocks[used] = blx__malloc(BLX__DEQUE_BLOCK * size);
	if (deque->blocks[used] == NULL) {
		return false;
	}
	deque->end += BLX__DEQUE_BLOCK;
	return true;
}

void blx__deque_pop(struct blx__deque *deque)
{
	PRE(deque->count > 0);

	deque->count--;
	deque->first++;
	if (deque->first % BLX__DEQUE_BLOCK == 0) {
		blx__free(deque->blocks[deque->first / BLX__DEQUE_BLOCK - 1]);
	}
}
