/* SPDX-License-Identifier: Apache-2.0 */
#include "pool.h"

#include "core/base/assert.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#ifndef __has_feature
#define __has_feature(name) 0
#endif

/* Blocks of this size and more come from the C library, which can reuse them for other sizes. */
#if defined(__SANITIZE_ADDRESS__) || __has_feature(address_sanitizer)
#define LARGE 1
#else
#define LARGE ((size_t)4 << 20)
#endif

#define HUGE_PAGE ((size_t)2 << 20)
#define CHUNK     (16 * HUGE_PAGE)

struct head {
	struct head *next; /* in the list of free blocks; the head itself while in use */
	size_t size;
} __attribute__((aligned(16)));

/* The free blocks of each class. Eight classes share the sizes up to the next power of two. Many
 * buffers are just above one, and the kernel must clear even the unused part of a huge page. */
static struct head *unused[64 * 8];

/* The part of the newest chunk that was never used. */
static uint8_t *fresh;
static size_t fresh_size;

/* New and freed blocks are overwritten, so that a read of either shows. As with AddressSanitizer's
 * max_malloc_fill_size, only their beginning is: the rest of the large buffers takes a third of a
 * run's time. The bytes are fixed, so that a seed repeats such a fault. */
#define FILL_MAX   4096
#define FILL_NEW   0x5a
#define FILL_FREED 0xa5

static void *fill(void *block, int byte, size_t size)
{
	return memset(block, byte, size < FILL_MAX ? size : FILL_MAX);
}

/* Returns the logarithm of the distance between the classes around this size; at least 16 bytes. */
static unsigned step_of(size_t size)
{
	return 60 - (unsigned)__builtin_clzll((size - 1) | 128);
}

static unsigned class_of(size_t size)
{
	return 8 * step_of(size) + (unsigned)((size - 1) >> step_of(size));
}

/* Returns the greatest size of the class. */
static size_t room_of(size_t size)
{
	return (((size - 1) >> step_of(size)) + 1) << step_of(size);
}

static struct head *take_fresh(size_t size)
{
	if (size > fresh_size) {
		uint8_t *chunk = mmap(NULL, CHUNK + HUGE_PAGE, PROT_READ | PROT_WRITE,
			MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

		if (chunk == MAP_FAILED) {
			return NULL;
		}
		fresh = chunk + -(uintptr_t)chunk % HUGE_PAGE;
		fresh_size = CHUNK;
		(void)madvise(fresh, CHUNK, MADV_HUGEPAGE); /* small pages are only slower */
	}
	fresh_size -= size;
	fresh += size;
	return (void *)(fresh - size);
}

void *sim_pool_alloc(size_t size)
{
	unsigned class = class_of(size);
	struct head *head;

	PRE(size > 0);

	if (size >= LARGE) {
		head = malloc(sizeof *head + size);
	} else if (unused[class] != NULL) {
		head = unused[class];
		unused[class] = head->next;
		__builtin_prefetch(head->next, 1);
	} else {
		head = take_fresh(sizeof *head + room_of(size));
	}
	if (head == NULL) {
		return NULL;
	}
	*head = (struct head){.next = head, .size = size};
	return fill(head + 1, FILL_NEW, size);
}

void sim_pool_free(void *ptr)
{
	struct head *head = ptr;

	if (head == NULL) {
		return;
	}
	head--;
	PRE(head->next == head);
	PRE(head->size > 0);
	if (head->size >= LARGE) {
		free(head);
		return;
	}
	head->next = unused[class_of(head->size)];
	unused[class_of(head->size)] = head;
	(void)fill(ptr, FILL_FREED, head->size);
}

size_t sim_pool_size(const void *ptr)
{
	return ((const struct head *)ptr - 1)->size;
}
