/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/bench/times.h"

#include "core/base/clock.h"

#include <stdlib.h>

uint64_t blx__times_now_us(void)
{
	return (uint64_t)blx__read_clock_ns(CLOCK_MONOTONIC) / 1000;
}

static int compare_times(const void *a, const void *b)
{
	const uint32_t *left = a;
	const uint32_t *right = b;

	return (*left > *right) - (*left < *right);
}

void blx__times_sum_up(uint32_t *times_us, size_t count, blx_bench_result *result)
{
	qsort(times_us, count, sizeof *times_us, compare_times);
	result->p50_us = times_us[(count - 1) / 2];
	result->p99_us = times_us[(count - 1) * 99 / 100];
	result->max_us = times_us[count - 1];
}

void blx_bench_result_init(blx_bench_result *result)
{
	if (result != NULL) {
		*result = (blx_bench_result)BLX_BENCH_RESULT_INIT;
	}
}
