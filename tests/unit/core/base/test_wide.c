/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/wide.h"

#include "core/base/rng.h"
#include "support/test.h"

static const uint64_t edges[] = {0, 1, 2, UINT32_MAX, (uint64_t)UINT32_MAX + 1, INT64_MAX,
	(uint64_t)INT64_MAX + 1, UINT64_MAX - 1, UINT64_MAX};

enum { EDGES = sizeof edges / sizeof edges[0] };

static void check_product(uint64_t a, uint64_t b)
{
	uint64_t high, high_by_parts;
	uint64_t low = blx__multiply(a, b, &high);
	uint64_t low_by_parts = blx__multiply_by_parts(a, b, &high_by_parts);

	cr_assert(low == low_by_parts && high == high_by_parts, "%#llx * %#llx",
		(unsigned long long)a, (unsigned long long)b);
}

Test(wide, products_by_parts_equal_those_of_the_compiler)
{
	struct blx__rng rng;
	int i, k;

	for (i = 0; i < EDGES; i++) {
		for (k = 0; k < EDGES; k++) {
			check_product(edges[i], edges[k]);
		}
	}
	blx__rng_init(&rng, 1);
	for (i = 0; i < 10000; i++) {
		check_product(blx__rng_u64(&rng), blx__rng_u64(&rng));
	}
}

Test(wide, a_product_has_both_halves)
{
	uint64_t high;

	cr_assert(blx__multiply_by_parts(UINT64_MAX, UINT64_MAX, &high) == 1);
	cr_assert(high == UINT64_MAX - 1);
}

Test(wide, a_sum_comes_back_from_beyond_64_bits)
{
	struct blx__sum sum = {0};

	blx__sum_add(&sum, INT64_MAX);
	blx__sum_add(&sum, INT64_MAX);
	cr_assert(blx__sum_clamp(&sum) == INT64_MAX);
	blx__sum_subtract(&sum, INT64_MAX);
	blx__sum_subtract(&sum, 1);
	cr_assert(blx__sum_clamp(&sum) == INT64_MAX - 1);

	blx__sum_add(&sum, INT64_MIN);
	cr_assert(blx__sum_clamp(&sum) == -2);
	blx__sum_add(&sum, INT64_MIN);
	cr_assert(blx__sum_clamp(&sum) == INT64_MIN);
}

Test(wide, what_was_added_and_subtracted_in_any_order_leaves_zero)
{
	struct blx__sum sum = {0};
	int i;

	for (i = 0; i < EDGES; i++) {
		blx__sum_add(&sum, (int64_t)edges[i]);
		blx__sum_subtract(&sum, (int64_t)edges[EDGES - 1 - i]);
	}
	cr_assert(blx__sum_is_zero(&sum));
	blx__sum_subtract(&sum, INT64_MIN);
	cr_assert(blx__sum_clamp(&sum) == INT64_MAX);
	blx__sum_add(&sum, INT64_MIN);
	cr_assert(blx__sum_is_zero(&sum));
}
