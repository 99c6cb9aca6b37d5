/* SPDX-License-Identifier: Apache-2.0 */
/*
 * All allocations of the library go through these functions. The host can set its own
 * allocator, and a test can make the k-th allocation fail. Safe from any thread. Callers
 * must check every result.
 */
#ifndef BLX_BASE_MEM_H
#define BLX_BASE_MEM_H

#include <stdbool.h>
#include <stddef.h>

/* The address sanitizer finds a use after free only if memory goes back to the C library. */
#if defined(__SANITIZE_ADDRESS__)
#define BLX__HAS_ASAN true
#elif defined(__has_feature)
#define BLX__HAS_ASAN __has_feature(address_sanitizer)
#else
#define BLX__HAS_ASAN false
#endif

struct blx__allocator {
	void *(*malloc)(size_t size, void *data);
	void *(*realloc)(void *ptr, size_t size, void *data);
	void (*free)(void *ptr, void *data);
	void *data;
};

/* Replaces the allocator; NULL restores that of libc. Call this before anything is
 * allocated. */
void blx__allocator_set(const struct blx__allocator *allocator);
bool blx__allocator_is_libc(void);

void *blx__malloc(size_t size);
void *blx__calloc(size_t count, size_t size); /* also NULL on overflow */
void *blx__realloc(void *ptr, size_t size);
void blx__free(void *ptr);
char *blx__strdup(const char *text);
char *blx__strndup(const char *text, size_t len);
/* Returns the three texts as one, such as "dir", "/" and "name". */
char *blx__strjoin(const char *first, const char *between, const char *last);
void *blx__memdup(const void *data, size_t len); /* len 0 returns a valid pointer */

static inline void blx__freep(void *ptr)
{
	blx__free(*(void **)ptr);
}

/* Frees the variable when it goes out of scope. */
#define BLX__CLEANUP_FREE __attribute__((cleanup(blx__freep)))

#endif
