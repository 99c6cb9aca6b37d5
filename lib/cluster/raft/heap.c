/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/raft/heap.h"

#include "cluster/raft/libraft.h"
#include "core/base/mem.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

static atomic_bool is_set;

static void *heap_malloc(void *data, size_t size)
{
	(void)data;
	return blx__malloc(size);
}

static void heap_free(void *data, void *ptr)
{
	(void)data;
	blx__free(ptr);
}

static void *heap_calloc(void *data, size_t count, size_t size)
{
	(void)data;
	return blx__calloc(count, size);
}

static void *heap_realloc(void *data, void *ptr, size_t size)
{
	(void)data;
	return blx__realloc(ptr, size);
}

/* Only raft_uv needs aligned memory, and this library does not use raft_uv. */
static void *heap_aligned_alloc(void *data, size_t alignment, size_t size)
{
	(void)data;
	return aligned_alloc(alignment, size);
}

static void heap_aligned_free(void *data, size_t alignment, void *ptr)
{
	(void)data;
	(void)alignment;
	free(ptr);
}

static void heap_set(void)
{
	static struct raft_heap heap = {
		.malloc = heap_malloc,
		.free = heap_free,
		.calloc = heap_calloc,
		.realloc = heap_realloc,
		.aligned_alloc = heap_aligned_alloc,
		.aligned_free = heap_aligned_free,
	};

	raft_heap_set(&heap);
	atomic_store(&is_set, true);
}

void blx__raft_heap_set(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	if (!blx__allocator_is_libc()) {
		(void)pthread_once(&once, heap_set);
	}
}

void *blx__raft_heap_adopt(void *data, size_t len)
{
	void *copy;

	if (atomic_load(&is_set)) {
		return data;
	}
	copy = raft_malloc(len);
	if (copy != NULL) {
		memcpy(copy, data, len);
		blx__free(data);
	}
	return copy;
}
