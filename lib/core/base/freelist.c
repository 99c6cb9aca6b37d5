/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/freelist.h"

#include "core/base/mem.h"

#include <stdatomic.h>

struct blx__freelist_block {
	struct blx__freelist_block *next; /* owned */
};

static bool may_keep(size_t size)
{
	return !BLX__HAS_ASAN && size < BLX__FREELIST_CLASSES * BLX__FREELIST_STEP;
}

static size_t block_size(size_t size)
{
	return (size / BLX__FREELIST_STEP + 1) * BLX__FREELIST_STEP;
}

static bool try_lock(struct blx__freelist *list)
{
	return blx__allocator_is_libc() &&
	       !atomic_exchange_explicit(&list->is_locked, true, memory_order_acquire);
}

static void unlock(struct blx__freelist *list)
{
	atomic_store_explicit(&list->is_locked, false, memory_order_release);
}

void blx__freelist_finish(struct blx__freelist *list)
{
	size_t i;

	for (i = 0; i < BLX__FREELIST_CLASSES; i++) {
		while (list->classes[i] != NULL) {
			struct blx__freelist_block *block = list->classes[i];

			list->classes[i] = block->next;
			blx__free(block);
		}
	}
	list->bytes = 0;
}

void *blx__freelist_alloc(struct blx__freelist *list, size_t size)
{
	struct blx__freelist_block *block = NULL;

	if (!may_keep(size)) {
		return blx__malloc(size);
	}
	if (try_lock(list)) {
		block = list->classes[size / BLX__FREELIST_STEP];
		if (block != NULL) {
			list->classes[size / BLX__FREELIST_STEP] = block->next;
			list->bytes -= block_size(size);
		} else if (list->bytes > BLX__FREELIST_BYTES_MAX / 2) {
			blx__freelist_finish(list); /* the sizes of the requests have changed */
		}
		unlock(list);
	}
	return block != NULL ? block : blx__malloc(block_size(size));
}

void blx__freelist_free(struct blx__freelist *list, void *memory, size_t size)
{
	struct blx__freelist_block *block = memory;
	bool is_kept = false;

	if (may_keep(size) && try_lock(list)) {
		is_kept = list->bytes + block_size(size) <= BLX__FREELIST_BYTES_MAX;
		if (is_kept) {
			block->next = list->classes[size / BLX__FREELIST_STEP];
			list->classes[size / BLX__FREELIST_STEP] = block;
			list->bytes += block_size(size);
		}
		unlock(list);
	}
	if (!is_kept) {
		blx__free(block);
	}
}
