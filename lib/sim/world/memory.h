/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The library's memory, by the member it belongs to: a crash takes all of a
 * member's at once, and one that ended in good order must have given back
 * everything. Blocks have owners only if the program installs an allocator for
 * that, as tests/sim/allocator.c does.
 */
#ifndef BLX_SIM_MEMORY_H
#define BLX_SIM_MEMORY_H

#include "core/base/list.h"

#include <stddef.h>

struct sim_owner {
	struct blx__list blocks;
	size_t count;
};

/* Precedes each block of such an allocator. */
struct sim_block {
	struct blx__list link;
	struct sim_owner *owner; /* NULL: the simulator's */
	size_t size;
} __attribute__((aligned(16)));

/* The allocator for the pages of disks. Set it before the first disk; default: the C library's. */
extern struct sim_pages {
	void *(*alloc)(size_t size);
	void (*free)(void *ptr);
} sim_pages;

void sim_owner_init(struct sim_owner *owner);

/* Whose what is allocated from here on is; NULL: the simulator's. Returns who it was. */
struct sim_owner *sim_memory_enter(struct sim_owner *owner);

struct sim_owner *sim_memory_owner(void);

/* Frees all of it. */
void sim_owner_drop(struct sim_owner *owner);

/* The size of the first block that is left, and how many there are; for a report of a
 * leak. */
size_t sim_owner_first(const struct sim_owner *owner);

/* The simulator's own allocations, which do not fail. */
void *sim_alloc(size_t size); /* zeros */
void *sim_resize(void *ptr, size_t size);
char *sim_text(const char *text);
__attribute__((noreturn)) void sim_memory_exhausted(void);

#endif
