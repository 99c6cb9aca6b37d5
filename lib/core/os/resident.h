/* SPDX-License-Identifier: Apache-2.0 */
/* Measures how much the resident memory of the process grows. For one thread at a time. */
#ifndef BLX_SYS_RESIDENT_H
#define BLX_SYS_RESIDENT_H

#include <stdint.h>

struct blx__resident {
	int64_t begin;
	int64_t latest;
	int64_t latest_ms; /* when it was measured */
};

void blx__resident_init(struct blx__resident *resident);

/* Returns the growth in bytes. Asks the kernel at most once in a millisecond. */
int64_t blx__resident_growth(struct blx__resident *resident);

#endif
