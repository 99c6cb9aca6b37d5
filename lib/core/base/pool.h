/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Memory for the millions of small objects of a store. With malloc() they lie in small pages, so
 * each costs a fault when it is first used, and a walk through the page tables at most reads. And
 * their memory does not go back to the system.
 *
 * The pool takes chunks of 2 MiB from the system, as huge pages once it is large. A chunk has 64
 * slabs, and a slab has objects of one size. An empty slab can get another size. Empty slabs go
 * back to the system, except for a reserve.
 *
 * The process has one pool. Safe from any thread, and after fork().
 */
#ifndef BLX_BASE_POOL_H
#define BLX_BASE_POOL_H

#include <stdbool.h>
#include <stddef.h>

#define BLX__POOL_SIZE_MAX 1024

/* Returns memory that is aligned to 8 bytes. NULL: out of memory. It comes from blx__malloc() if
 * the pool is off, or the size is beyond its limit. Pass *ret_pooled to blx__pool_free(). */
void *blx__pool_alloc(size_t size, bool *ret_pooled);
void blx__pool_free(void *ptr, bool pooled);

/* The kernel clears a new huge page at once, which can take milliseconds. Returns whether the pool
 * will soon need one. The caller must then have blx__pool_prepare() called, on a thread that may
 * wait. */
bool blx__pool_wants_chunk(void);
void blx__pool_prepare(void *unused);

/* The pool is off while the host has an allocator of its own. It begins off under the address
 * sanitizer, which cannot see into it. */
void blx__pool_set_on(bool is_on);

/* Returns how much memory the pool has from the system, at most. */
size_t blx__pool_bytes(void);

#endif
