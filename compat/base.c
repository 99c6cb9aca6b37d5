/* SPDX-License-Identifier: Apache-2.0 */
#include "base.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- errors and the log --------------------------------------------------------------- */

int blx__compat_fail(blx_error *error, int code, const char *format, ...)
{
	va_list args;

	if (error == NULL || error->size < sizeof *error) {
		return code;
	}
	error->code = code;
	error->outcome = BLX_OUTCOME_NONE;
	error->revision = 0;
	va_start(args, format);
	(void)vsnprintf(error->message, sizeof error->message, format, args);
	va_end(args);
	return code;
}

int blx__compat_no_memory(blx_error *error, const char *what)
{
	return blx__compat_fail(error, BLX_ENOMEM, "%s: out of memory", what);
}

int blx__compat_not_applied(blx_error *error, int code)
{
	if (error != NULL && error->size >= sizeof *error) {
		error->outcome = BLX_OUTCOME_NOT_APPLIED;
	}
	return code;
}

void blx_compat_log_set(blx_log_cb cb, int level_max, void *data)
{
	blx_log_set(level_max, cb, data);
}

/* ---- memory --------------------------------------------------------------------------- */

static blx_allocator current; /* zero: malloc() */

int blx_compat_set_allocator(const blx_allocator *allocator)
{
	int rv = blx_allocator_set(allocator);

	if (rv == 0) {
		BLX__COMPAT_OPTS(&current, allocator);
	}
	return rv;
}

void *blx__compat_malloc(size_t size)
{
	return current.malloc_fn != NULL ? current.malloc_fn(size, current.data) : malloc(size);
}

/* ---- options -------------------------------------------------------------------------- */

void blx__compat_opts_copy(void *to, size_t size, const void *from)
{
	size_t given = 0;

	memset(to, 0, size);
	if (from != NULL) {
		memcpy(&given, from, sizeof given);
		memcpy(to, from, given < size ? given : size);
	}
	memcpy(to, &size, sizeof size);
}

blx_read_opts blx__compat_read_opts(int consistent, uint32_t timeout_ms)
{
	return (blx_read_opts){.size = sizeof(blx_read_opts),
		.timeout_ms = timeout_ms,
		.consistency = consistent ? BLX_READ_LINEARIZABLE : BLX_READ_LOCAL};
}
