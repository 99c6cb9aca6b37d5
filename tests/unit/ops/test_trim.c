/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/daemon/trim.h"

#include "support/test.h"

Test(trim, memory_that_a_slow_snapshot_frees_is_returned_too)
{
	static const int64_t expected_s[] = {15, 30, 60, 120, 240};
	struct trim trim = {0};
	size_t count = 0;
	int64_t s;

	for (s = 0; s < 3600; s++) {
		if (blx__trim_is_due(&trim, 7, 1000 * s)) {
			cr_assert_lt(count, sizeof expected_s / sizeof expected_s[0]);
			cr_assert_eq(s, expected_s[count++]);
		}
	}
	cr_assert_eq(count, sizeof expected_s / sizeof expected_s[0]);
}

Test(trim, a_write_starts_the_wait_again)
{
	struct trim trim = {0};

	cr_assert_not(blx__trim_is_due(&trim, 7, 1000));
	cr_assert(blx__trim_is_due(&trim, 7, 16000));

	cr_assert_not(blx__trim_is_due(&trim, 8, 40000));
	cr_assert_not(blx__trim_is_due(&trim, 8, 54999));
	cr_assert(blx__trim_is_due(&trim, 8, 55000));
}
