/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/suspension.h"

#include "core/base/time.h"

#include <time.h>

/* The distance of the two clocks is measured this exactly, unless the thread is preempted in
 * each attempt. */
#define OFFSET_ERROR_NS 100000
#define OFFSET_ATTEMPTS 100

static uint64_t clock_ns(clockid_t clock)
{
	struct timespec now;

	(void)clock_gettime(clock, &now);
	return (uint64_t)now.tv_sec * BLX__NS_PER_S + (uint64_t)now.tv_nsec;
}

int64_t blx__boot_offset_ns(void)
{
	int attempts = OFFSET_ATTEMPTS;
	uint64_t mono;
	uint64_t boot;

	do {
		mono = clock_ns(CLOCK_MONOTONIC);
		boot = clock_ns(CLOCK_BOOTTIME);
	} while (clock_ns(CLOCK_MONOTONIC) - mono > OFFSET_ERROR_NS && --attempts > 0);
	return (int64_t)(boot - mono);
}

uint64_t blx__suspended_ns(struct blx__env *env)
{
	int64_t offset = blx__boot_offset_ns();

	(void)env;
	return offset > 0 ? (uint64_t)offset : 0;
}
