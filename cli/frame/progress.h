/* SPDX-License-Identifier: Apache-2.0 */
/* The progress bar: one line on standard error. It appears after a second, only on a terminal and
 * not with -o json. A thread draws it, because the verb may wait in the library meanwhile. The
 * process has one bar. */
#ifndef BLX_PROGRESS_H
#define BLX_PROGRESS_H

#include <stdint.h>

struct ctx;

/* Starts the clock, unless it runs already. The bar has no end until progress_set() gives one. */
void progress_begin(const struct ctx *ctx);
/* total 0: unknown. unit is a constant, such as "MiB". Safe from any thread. */
void progress_set(uint64_t done, uint64_t total, const char *unit);
/* Prints a line as hint() does, unless it equals the previous one since progress_begin(). */
__attribute__((format(printf, 2, 3))) void progress_line(
	const struct ctx *ctx, const char *format, ...);
/* Erases the bar for good. Call it before other output. Errors and out_done() do. */
void progress_end(void);

/* Erases the bar, and keeps it away until progress_release(), for a line in between. */
void progress_hold(void);
void progress_release(void);

#endif
