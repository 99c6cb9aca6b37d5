/* SPDX-License-Identifier: Apache-2.0 */
#include "allocator.h"

#include "cluster/raft/heap.h"
#include "core/base/mem.h"
#include "pool.h"
#include "sim/world/memory.h"

#include <jansson.h>
#include <sqlite3.h>
#include <string.h>

static void *block_malloc(size_t size, void *data)
{
	struct sim_owner *current = sim_memory_owner();
	struct sim_block *block = sim_pool_alloc(sizeof *block + size);

	if (block == NULL) {
		return NULL;
	}
	block->owner = current;
	block->size = size;
	blx__list_init(&block->link);
	if (current != NULL) {
		blx__list_push_back(&current->blocks, &block->link);
		current->count++;
	}
	return block + 1;
}

static void block_free(void *ptr, void *data)
{
	struct sim_block *block = ptr;

	if (block == NULL) {
		return;
	}
	block--;
	blx__list_remove(&block->link);
	if (block->owner != NULL) {
		block->owner->count--;
	}
	sim_pool_free(block);
}

static void *block_realloc(void *ptr, size_t size, void *data)
{
	struct sim_block *block = ptr;
	void *moved = block_malloc(size, data);

	if (moved != NULL && block != NULL) {
		block--;
		memcpy(moved, ptr, block->size < size ? block->size : size);
		block_free(ptr, data);
	}
	return moved;
}

static void *json_block_malloc(size_t size)
{
	return block_malloc(size, NULL);
}

static void json_block_free(void *ptr)
{
	block_free(ptr, NULL);
}

/* SQLite's blocks have no owner, because some of them outlive the member that caused them. */
static void *sqlite_malloc(int size)
{
	return sim_pool_alloc((size_t)size);
}

static int sqlite_size(void *ptr)
{
	return (int)sim_pool_size(ptr);
}

static void *sqlite_realloc(void *ptr, int size)
{
	void *moved = sqlite_malloc(size);

	if (moved != NULL) {
		memcpy(moved, ptr, (size_t)(sqlite_size(ptr) < size ? sqlite_size(ptr) : size));
		sim_pool_free(ptr);
	}
	return moved;
}

static int sqlite_round(int size)
{
	return (size + 7) & ~7;
}

static int sqlite_init(void *data)
{
	return SQLITE_OK;
}

void sim_memory_install(void)
{
	static const struct blx__allocator allocator = {
		.malloc = block_malloc,
		.realloc = block_realloc,
		.free = block_free,
	};
	static const sqlite3_mem_methods methods = {
		.xMalloc = sqlite_malloc,
		.xFree = sim_pool_free,
		.xRealloc = sqlite_realloc,
		.xSize = sqlite_size,
		.xRoundup = sqlite_round,
		.xInit = sqlite_init,
	};

	sim_pages = (struct sim_pages){.alloc = sim_pool_alloc, .free = sim_pool_free};
	blx__allocator_set(&allocator);
	blx__raft_heap_set();
	json_set_alloc_funcs(json_block_malloc, json_block_free);
	/* SQLite would take a lock to count each allocation. Only queries need the count, and a
	 * run has none. */
	(void)sqlite3_config(SQLITE_CONFIG_SINGLETHREAD);
	(void)sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
	(void)sqlite3_config(SQLITE_CONFIG_MALLOC, &methods);
	/* Each connection would allocate 20 pages at once, and a snapshot here needs about 6. */
	(void)sqlite3_config(SQLITE_CONFIG_PAGECACHE, NULL, 0, 0);
}
