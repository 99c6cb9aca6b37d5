/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/rng.h"

#include "core/base/assert.h"
#include "core/base/mix.h"
#include "core/base/wide.h"

void blx__rng_init(struct blx__rng *rng, uint64_t seed)
{
	rng->state = seed;
}

uint64_t blx__rng_u64(struct blx__rng *rng)
{
	return blx__mix64(rng->state += 0x9e3779b97f4a7c15ull);
}

uint64_t blx__rng_below(struct blx__rng *rng, uint64_t bound)
{
	uint64_t high;

	PRE(bound > 0);

	/* Lemire's multiply-shift; its bias is below 2^-32 for the bounds used here. */
	(void)blx__multiply(blx__rng_u64(rng), bound, &high);
	return high;
}
