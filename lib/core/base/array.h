/* SPDX-License-Identifier: Apache-2.0 */
/* Arrays that grow by doubling. Their owner keeps the pointer and a size_t for the capacity. */
#ifndef BLX_BASE_ARRAY_H
#define BLX_BASE_ARRAY_H

#include <stdbool.h>
#include <stddef.h>

/* Doubles the capacity of the array that items_ptr points to; from 0 it becomes first_cap. Returns
 * false if out of memory, and then changes nothing. */
bool blx__array_grow(void *items_ptr, size_t *cap, size_t item_size, size_t first_cap);

/* Ensures that items[used] exists, for used <= cap. Returns false if out of memory. */
#define BLX__ARRAY_RESERVE(items, used, cap, first_cap)                                            \
	((used) < (cap) || blx__array_grow(&(items), &(cap), sizeof *(items), (first_cap)))

#endif
