/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a clock of the system. Code on a member's loop asks its struct blx__env instead. */
#ifndef BLX_BASE_CLOCK_H
#define BLX_BASE_CLOCK_H

#include "core/base/time.h"

#include <time.h>

static inline int64_t blx__read_clock_ns(clockid_t clock)
{
	struct timespec now = {0};

	(void)clock_gettime(clock, &now);
	return (int64_t)now.tv_sec * BLX__NS_PER_S + now.tv_nsec;
}

static inline int64_t blx__read_clock_ms(clockid_t clock)
{
	return blx__read_clock_ns(clock) / BLX__NS_PER_MS;
}

#endif
