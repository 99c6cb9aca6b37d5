/* SPDX-License-Identifier: Apache-2.0 */
/* Errors, memory and options, for the files of libblixard-compat. */
#ifndef BLX_COMPAT_BASE_H
#define BLX_COMPAT_BASE_H

#include "blixard-compat-calls.h"

/* Describes a failure, and returns code. error may be NULL. */
__attribute__((format(printf, 3, 4))) int blx__compat_fail(
	blx_error *error, int code, const char *format, ...);
int blx__compat_no_memory(blx_error *error, const char *what);

/* Marks the failure of a write that was never sent, and returns code. */
int blx__compat_not_applied(blx_error *error, int code);

/* The allocator of libblixard, so that blx_free() frees the result. */
void *blx__compat_malloc(size_t size);

/* Copies options that begin with their size. from may be NULL. Fields beyond that size are zero. */
void blx__compat_opts_copy(void *to, size_t size, const void *from);
#define BLX__COMPAT_OPTS(to, from) blx__compat_opts_copy((to), sizeof *(to), (from))

/* Today's options for a read that had these two parameters. */
blx_read_opts blx__compat_read_opts(int consistent, uint32_t timeout_ms);

#endif
