/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the memory of ended requests for the next ones. Requests begin and end in batches, which
 * exceed the C library's cache of a few blocks.
 *
 * ANY THREAD. A thread that finds the list in use does not wait, and calls the allocator instead.
 * Nothing is kept if the program has its own allocator, or under the address sanitizer.
 */
#ifndef BLX_BASE_FREELIST_H
#define BLX_BASE_FREELIST_H

#include <stdbool.h>
#include <stddef.h>

/* Class n has the sizes from n steps to below n + 1 steps. Larger blocks are not kept. */
#define BLX__FREELIST_STEP    ((size_t)128)
#define BLX__FREELIST_CLASSES 16

/* Limit for the bytes of all kept blocks. */
#define BLX__FREELIST_BYTES_MAX ((size_t)256 * 1024)

/* Zeroed: empty. */
struct blx__freelist {
	_Atomic bool is_locked;
	size_t bytes;
	struct blx__freelist_block *classes[BLX__FREELIST_CLASSES]; /* owned */
};

/* Frees the kept blocks. No other thread may use the list. */
void blx__freelist_finish(struct blx__freelist *list);

/* Like blx__malloc(). blx__free() may also free the result. */
void *blx__freelist_alloc(struct blx__freelist *list, size_t size);

/* Pass the same size as to blx__freelist_alloc(). */
void blx__freelist_free(struct blx__freelist *list, void *memory, size_t size);

#endif
