/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/suspension.h"

#include "core/base/clock.h"

/* The distance of the two clocks is measured this exactly, unless the thread is preempted in
 * each attempt. */
#define OFFSET_ERROR_NS 100000
#define OFFSET_ATTEMPTS 100

int64_t blx__boot_offset_ns(void)
{
	int attempts = OFFSET_ATTEMPTS;
	uint64_t mono;
	uint64_t boot;

	do {
		mono = (uint64_t)blx__read_clock_ns(CLOCK_MONOTONIC);
		boot = (uint64_t)blx__read_clock_ns(CLOCK_BOOTTIME);
	} while ((uint64_t)blx__read_clock_ns(CLOCK_MONOTONIC) - mono > OFFSET_ERROR_NS &&
		 --attempts > 0);
	return (int64_t)(boot - mono);
}

uint64_t blx__suspended_ns(struct blx__env *env)
{
	int64_t offset = blx__boot_offset_ns();

	(void)env;
	return offset > 0 ? (uint64_t)offset : 0;
}
