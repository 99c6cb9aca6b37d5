/* SPDX-License-Identifier: Apache-2.0 */
#include "support/scarce.h"

#include "core/base/mem.h"

#include <jansson.h>
#include <stdlib.h>

static struct scarce now;
static unsigned long fails_at;
static bool is_lasting;

static bool may_allocate(void)
{
	if (++now.made != fails_at && !(is_lasting && now.failed)) {
		return true;
	}
	now.failed = true;
	return false;
}

static void *scarce_malloc(size_t size, void *data)
{
	void *ptr = may_allocate() ? malloc(size) : NULL;

	(void)data;
	now.left += ptr != NULL;
	return ptr;
}

static void *scarce_realloc(void *ptr, size_t size, void *data)
{
	void *moved = may_allocate() ? realloc(ptr, size) : NULL;

	(void)data;
	now.left += ptr == NULL && moved != NULL;
	return moved;
}

static void scarce_free(void *ptr, void *data)
{
	(void)data;
	now.left--;
	free(ptr);
}

/* libjansson 2.14 writes beyond the text that it reads if the buffer for it cannot grow. That
 * buffer's size is a power of two, so such allocations never fail here, and are not counted. */
static void *json_malloc(size_t size)
{
	void *ptr;

	if (size < 32 || (size & (size - 1)) != 0) {
		return scarce_malloc(size, NULL);
	}
	ptr = malloc(size);
	now.left += ptr != NULL;
	return ptr;
}

void scarce_begin(unsigned long k)
{
	static const struct blx__allocator allocator = {
		scarce_malloc, scarce_realloc, scarce_free, NULL};
	static bool installed;

	if (!installed) {
		blx__allocator_set(&allocator);
		json_set_alloc_funcs(json_malloc, blx__free);
		installed = true;
	}
	now = (struct scarce){.made = 0};
	fails_at = k;
	is_lasting = false;
}

void scarce_begin_lasting(unsigned long k)
{
	scarce_begin(k);
	is_lasting = true;
}

struct scarce scarce_end(void)
{
	fails_at = 0;
	is_lasting = false;
	return now;
}

bool scarce_has_failed(void)
{
	return now.failed;
}
