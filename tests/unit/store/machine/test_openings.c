/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/session/openings.h"

#include "support/test.h"

#define NOW INT64_C(1700000000000)

static void add(struct blx__openings *openings, uint64_t subject, int64_t time_ms, unsigned count)
{
	while (count-- > 0) {
		blx__openings_add(openings, subject, time_ms);
	}
}

Test(openings, subject_has_a_burst_and_then_an_average)
{
	struct blx__openings openings = {0};

	cr_assert(blx__openings_allow(&openings, 7, NOW));
	add(&openings, 7, NOW, BLX__OPENINGS_BURST - 1);
	cr_assert(blx__openings_allow(&openings, 7, NOW));
	add(&openings, 7, NOW, 1);
	cr_assert_not(blx__openings_allow(&openings, 7, NOW));
	cr_assert(blx__openings_allow(&openings, 8, NOW), "another one");

	cr_assert(blx__openings_allow(&openings, 7, NOW + BLX__OPENING_MS));
	add(&openings, 7, NOW + BLX__OPENING_MS, 1);
	cr_assert_not(blx__openings_allow(&openings, 7, NOW + BLX__OPENING_MS));
}

Test(openings, what_was_under_way_is_counted_too)
{
	struct blx__openings openings = {0};
	int64_t burst_ms = BLX__OPENINGS_BURST * BLX__OPENING_MS;

	add(&openings, 7, NOW, 3 * BLX__OPENINGS_BURST);

	cr_assert_not(blx__openings_allow(&openings, 7, NOW + 2 * burst_ms));
	cr_assert(blx__openings_allow(&openings, 7, NOW + 2 * burst_ms + 1));
}
