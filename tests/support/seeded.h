/* SPDX-License-Identifier: Apache-2.0 */
/* Random choices for a property test. It prints its seed, and BLX_SEED repeats a run. */
#ifndef BLX_TESTS_SEEDED_H
#define BLX_TESTS_SEEDED_H

#include "core/base/rng.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define SEEDED_PICK(rng, list) ((list)[blx__rng_below((rng), sizeof(list) / sizeof((list)[0]))])

static inline struct blx__rng seeded_rng(void)
{
	const char *text =
		getenv("BLX_SEED") != NULL ? getenv("BLX_SEED") : getenv("BLX_SEED_BASE");
	unsigned long long seed =
		text != NULL ? strtoull(text, NULL, 10) : (unsigned long long)time(NULL);
	struct blx__rng rng;

	(void)fprintf(stderr, "BLX_SEED=%llu\n", seed);
	blx__rng_init(&rng, seed);
	return rng;
}

#endif
