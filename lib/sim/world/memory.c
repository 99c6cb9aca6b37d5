/* SPDX-License-Identifier: Apache-2.0 */
#include "sim/world/memory.h"

#include "core/base/assert.h"
#include "core/base/mem.h"

#include <stdlib.h>
#include <string.h>

struct sim_pages sim_pages = {.alloc = malloc, .free = free};

static _Thread_local struct sim_owner *current;

struct sim_owner *sim_memory_owner(void)
{
	return current;
}

void sim_owner_init(struct sim_owner *owner)
{
	blx__list_init(&owner->blocks);
	owner->count = 0;
}

struct sim_owner *sim_memory_enter(struct sim_owner *owner)
{
	struct sim_owner *was = current;

	current = owner;
	return was;
}

void sim_owner_drop(struct sim_owner *owner)
{
	struct blx__list *link;

	while ((link = owner->blocks.next) != &owner->blocks) {
		blx__free(blx__container_of(link, struct sim_block, link) + 1);
	}
}

size_t sim_owner_first(const struct sim_owner *owner)
{
	if (blx__list_empty(&owner->blocks)) {
		return 0;
	}
	return blx__container_of(owner->blocks.next, struct sim_block, link)->size;
}

void sim_memory_exhausted(void)
{
	IMPOSSIBLE("the simulator is out of memory");
}

void *sim_alloc(size_t size)
{
	/* glibc's calloc() does not use its cache of small blocks. */
	bool is_small = size <= 1024;
	void *ptr = is_small ? malloc(size) : calloc(1, size);

	if (ptr == NULL) {
		sim_memory_exhausted();
	}
	if (is_small) {
		explicit_bzero(ptr, size); /* with memset(), the compiler would call calloc() */
	}
	return ptr;
}

void *sim_resize(void *ptr, size_t size)
{
	void *moved = realloc(ptr, size);

	if (moved == NULL) {
		sim_memory_exhausted();
	}
	return moved;
}

char *sim_text(const char *text)
{
	char *copy = strdup(text);

	if (copy == NULL) {
		sim_memory_exhausted();
	}
	return copy;
}
