/* SPDX-License-Identifier: Apache-2.0 */
/* One timeout for a call that makes several requests. */
#ifndef BLX_OPS_BASE_TIMEOUT_H
#define BLX_OPS_BASE_TIMEOUT_H

#include "core/base/clock.h"

#include <blixard/client.h>
#include <stdint.h>

static inline int64_t blx__timeout_clock_ms(void)
{
	return blx__read_clock_ms(CLOCK_MONOTONIC);
}

/* Returns the deadline. */
static inline int64_t blx__timeout_begin(uint32_t timeout_ms)
{
	return blx__timeout_clock_ms() + (timeout_ms != 0 ? timeout_ms : BLX_TIMEOUT_DEFAULT_MS);
}

/* Returns at least 1, because 0 means the default. */
static inline uint32_t blx__timeout_left(int64_t deadline_ms)
{
	int64_t left = deadline_ms - blx__timeout_clock_ms();

	return left > 0 ? (uint32_t)left : 1;
}

#endif
