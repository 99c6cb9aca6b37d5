/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A fast allocator for one thread. Each run is a new process that allocates many short-lived
 * blocks, so malloc() and the faults of new pages would take a fifth of its time.
 *
 * The pool overwrites new and freed blocks. Under the address sanitizer, it passes each call to the
 * C library.
 */
#ifndef SIM_POOL_H
#define SIM_POOL_H

#include <stddef.h>

/* Returns a block that is aligned to 16 bytes, or NULL if out of memory. size is not 0. */
void *sim_pool_alloc(size_t size);

/* NULL is allowed. Aborts if the block is already free, or if its head was overwritten. */
void sim_pool_free(void *ptr);

/* Returns the size that the caller asked for. */
size_t sim_pool_size(const void *ptr);

#endif
