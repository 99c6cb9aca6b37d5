/* SPDX-License-Identifier: Apache-2.0 */
/*
 * libraft has one heap for the process, and 0.15 cannot tell which. The host may use libraft too,
 * with a heap of its own. Memory of base/mem must therefore never go to raft_free(), nor memory of
 * raft_malloc() to blx__free().
 */
#ifndef BLX_RAFT_HEAP_H
#define BLX_RAFT_HEAP_H

#include <stddef.h>

/* Routes libraft's allocations through base/mem if the host has called blx_allocator_set(), and
 * does nothing otherwise. Call this before any member is created. */
void blx__raft_heap_set(void);

/* Turns memory of base/mem into memory for raft_free(). NULL: out of memory, and data stays. */
void *blx__raft_heap_adopt(void *data, size_t len);

#endif
