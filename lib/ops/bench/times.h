/* SPDX-License-Identifier: Apache-2.0 */
/* The latencies of a measurement. */
#ifndef BLX_OPS_BENCH_TIMES_H
#define BLX_OPS_BENCH_TIMES_H

#include <blixard/bench.h>

uint64_t blx__times_now_us(void);

/* Sorts the times, of which there is at least one, and sets the percentiles. */
void blx__times_sum_up(uint32_t *times_us, size_t count, blx_bench_result *result);

#endif
