/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks that every public function makes on its arguments first.
 *
 * BLX__ENTER(error) comes first in each function that takes an error. It clears the error,
 * which is therefore empty after success and describes only this call after a failure.
 *
 * Structs begin with their size as the program was compiled, which an INIT macro sets.
 * Fields beyond that size are read as zero and are not written. A size that no version had,
 * or that is greater than this library knows, is refused with BLX_EINVAL.
 */
#ifndef BLX_BASE_OPTS_H
#define BLX_BASE_OPTS_H

#include "core/base/error.h"

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define BLX__ENTER(error)                                                                          \
	do {                                                                                       \
		if (blx__error_enter(error) != 0) {                                                \
			return BLX_EINVAL;                                                         \
		}                                                                                  \
	} while (0)

/* For calls that write. An error before the write gets the outcome BLX_OUTCOME_NOT_APPLIED, unless
 * it has another. After BLX__WRITTEN() an error keeps its own outcome, or has none. */
#define BLX__ENTER_WRITE(error)                                                                    \
	BLX__ENTER(error);                                                                         \
	BLX__WRITES(error)
/* The same for a function that is called after BLX__ENTER(). */
#define BLX__WRITES(error)                                                                         \
	__attribute__((cleanup(blx__write_leave), unused)) blx_error *blx__leaving = (error)
/* The write was applied. Later errors do not change its outcome. */
#define BLX__WRITTEN() blx__leaving = NULL

/* Checks the size at the beginning of a caller's struct. known is the size in this library. */
int blx__size_check(
	const void *from, size_t known, const char *init, int outcome, blx_error *error);

/* Copies options into their current form. from may be NULL: all zero. */
int blx__opts_take(
	void *to, size_t known, const void *from, const char *init, int outcome, blx_error *error);

/* to and from point to such structs. init is the INIT macro, which messages name. Returns 0
 * or BLX_EINVAL. */
#define BLX__OPTS(to, from, init, error)                                                           \
	blx__opts_take((to), sizeof *(to), (from), #init, BLX_OUTCOME_NONE, (error))

/* The same for a write. */
#define BLX__WRITE_OPTS(to, from, init, error)                                                     \
	blx__opts_take((to), sizeof *(to), (from), #init, BLX_OUTCOME_NOT_APPLIED, (error))

/* For the function that initializes a struct which has grown: see BLX_GROWN_INIT. size is that of
 * the struct in its first release. to may be NULL. */
static inline void blx__opts_init_first(void *to, size_t size)
{
	if (to != NULL) {
		memset(to, 0, size);
		memcpy(to, &size, sizeof size);
	}
}

/* Refuses flags other than the known ones. what names the struct in the message. */
int blx__flags_check(
	uint32_t flags, uint32_t known, const char *what, int outcome, blx_error *error);

/* Checks the size of an out struct. Call this before doing anything that cannot be undone. */
#define BLX__OUT_CHECK(to, init, error)                                                            \
	blx__size_check((to), sizeof *(to), #init, BLX_OUTCOME_NONE, (error))

/* Fills an out struct, as far as the caller's size allows. */
static inline void blx__out_copy(void *to, const void *from, size_t from_size)
{
	size_t size;

	memcpy(&size, to, sizeof size);
	memcpy((char *)to + sizeof size, (const char *)from + sizeof size,
		(size < from_size ? size : from_size) - sizeof size);
}

#define BLX__OUT(to, from) blx__out_copy((to), (from), sizeof *(from))

#endif
