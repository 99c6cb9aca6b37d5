/* SPDX-License-Identifier: Apache-2.0 */
#include <blixard/client.h>
#include <blixard/library.h>

#include "core/base/abort.h"
#include "core/base/log_event.h"
#include "core/base/mem.h"

#include <stddef.h>

const char *blx_version(void)
{
	return BLX_VERSION_STRING;
}

void *blx_malloc(size_t size)
{
	return blx__malloc(size);
}

void blx_free(void *data)
{
	blx__free(data);
}

static void log_abort(const char *message)
{
	blx__log_event(BLX__LOGGED(ABORT, NULL),
		"a bug in libblixard " BLX_VERSION_STRING " aborts the process: %s", message);
}

void blx_log_set(int level_max, blx_log_cb cb, void *data)
{
	blx__abort_set_logger(log_abort);
	blx__log_set(cb, level_max, data);
}

void blx_allocator_init(blx_allocator *allocator)
{
	if (allocator != NULL) {
		*allocator = (blx_allocator)BLX_ALLOCATOR_INIT;
	}
}

static blx_log_fields_cb fields_cb;

_Static_assert(sizeof(blx_log_field) == sizeof(struct blx__log_field), "they are the same");

static void on_fields(int level, const char *component, const char *message,
	const struct blx__log_field *fields, size_t count, void *data)
{
	fields_cb(level, component, message, (const blx_log_field *)fields, count, data);
}

void blx_log_fields_set(blx_log_fields_cb cb)
{
	fields_cb = cb;
	blx__log_fields_set(cb != NULL ? on_fields : NULL);
}

int blx_allocator_set(const blx_allocator *allocator)
{
	struct blx__allocator inner;

	if (allocator == NULL) {
		blx__allocator_set(NULL);
		return 0;
	}
	if (allocator->size != sizeof *allocator || allocator->malloc_fn == NULL ||
		allocator->realloc_fn == NULL || allocator->free_fn == NULL) {
		return BLX_EINVAL;
	}
	inner.malloc = allocator->malloc_fn;
	inner.realloc = allocator->realloc_fn;
	inner.free = allocator->free_fn;
	inner.data = allocator->data;
	blx__allocator_set(&inner);
	return 0;
}
