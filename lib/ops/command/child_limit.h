/* SPDX-License-Identifier: Apache-2.0 */
/* Runs a program with a time limit. */
#ifndef BLX_OPS_CHILD_LIMIT_H
#define BLX_OPS_CHILD_LIMIT_H

#include <stdint.h>

/* As blx__child_run(), without input. The program is killed with its children after limit_ms
 * (-ETIMEDOUT), or 2 s after stop_fd has become readable (-ECANCELED). stop_fd may be -1. */
int blx__child_run_limited(
	const char *const *argv, uint32_t limit_ms, int stop_fd, int *ret_status);

#endif
