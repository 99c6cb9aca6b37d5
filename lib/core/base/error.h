/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Functions that fill a blx_error. A NULL error is allowed everywhere. A message names the
 * operation, the path or peer, and the remedy.
 */
#ifndef BLX_BASE_ERROR_H
#define BLX_BASE_ERROR_H

#include <blixard/error.h>

/* Like blx_error_init(), but writes only the first byte of the message. For the path of each
 * request. error is not NULL. */
static inline void blx__error_clear(blx_error *error)
{
	error->size = sizeof *error;
	error->code = 0;
	error->outcome = BLX_OUTCOME_NONE;
	error->revision = 0;
	error->message[0] = '\0';
}

/* Sets code and message and returns code. code is negative. */
__attribute__((format(printf, 3, 4))) int blx__error_set(
	blx_error *error, int code, const char *format, ...);

/* Like blx__error_set(), for a write with this outcome. */
__attribute__((format(printf, 4, 5))) int blx__error_set_write(
	blx_error *error, int code, int outcome, const char *format, ...);

/* Clears the error on entry of a public function. BLX_EINVAL: its size is wrong. */
int blx__error_enter(blx_error *error);

/* Sets the outcome, unless the error has one already. error may be NULL. */
void blx__error_outcome(blx_error *error, int outcome);
/* Used by BLX__ENTER_WRITE() when the function returns. */
void blx__write_leave(blx_error **error);

/* Clears the error after success, for functions that continue after a failed attempt.
 * Returns rv. */
int blx__error_leave(int rv, blx_error *error);

/* Copies code, outcome, revision and message. */
void blx__error_copy(blx_error *to, const blx_error *from);

/* Returns the code for an errno of open, write, fsync and similar calls. */
int blx__code_of_errno(int errnum);

#endif
