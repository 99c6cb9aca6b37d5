/* SPDX-License-Identifier: Apache-2.0 */
#include "support/seed.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

uint64_t seed_or(uint64_t fixed)
{
	const char *text = getenv("BLX_SEED");
	uint64_t seed = text != NULL ? strtoull(text, NULL, 0) : fixed;

	(void)fprintf(stderr, "BLX_SEED=%llu\n", (unsigned long long)seed);
	return seed;
}

uint64_t seed_any(void)
{
	uint64_t seed;

	return seed_or(getrandom(&seed, sizeof seed, 0) == (ssize_t)sizeof seed ? seed : 1);
}
