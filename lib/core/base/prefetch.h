/* SPDX-License-Identifier: Apache-2.0 */
/* Hints for the processor's cache. */
#ifndef BLX_BASE_PREFETCH_H
#define BLX_BASE_PREFETCH_H

#include <stddef.h>
#include <stdint.h>

#define BLX__CACHE_LINE 64

/* Begins to load memory into the cache, and does not wait. Several lines take no longer than one.
 * The memory need not exist. */
static inline void blx__prefetch(const void *from, size_t len)
{
	size_t at;

#pragma GCC unroll 16
	for (at = 0; at < len; at += BLX__CACHE_LINE) {
		__builtin_prefetch((const void *)((uintptr_t)from + at));
	}
	__asm__ volatile(""); /* or gcc finds that a caller has no effect, and drops calls of it */
}

/* For a walk through records that reads only the head of each. The processor does not foresee such
 * steps, so each head would be a cache miss. Call it with each record. */
static inline void blx__prefetch_ahead(const void *record, size_t len)
{
	const size_t ahead = 32 * BLX__CACHE_LINE;
	size_t at;

	for (at = 0; len < ahead && at < len; at += BLX__CACHE_LINE) {
		blx__prefetch((const void *)((uintptr_t)record + ahead + at), 1);
	}
}

#endif
