/* SPDX-License-Identifier: Apache-2.0 */
/* The end of the process after a bug of the library. */
#ifndef BLX_BASE_ABORT_H
#define BLX_BASE_ABORT_H

/* Sets the function that logs the message before the abort. The log itself has assertions, so this
 * file does not name it. */
void blx__abort_set_logger(void (*logger)(const char *message));

/* Writes the message to standard error, logs it, and aborts, even if the logger does not return. */
__attribute__((noreturn, cold)) void blx__abort(const char *message);

#endif
