/* SPDX-License-Identifier: Apache-2.0 */
/* No clock stops the cluster's time for years. */
#include "store/machine/clock.h"

#include "core/base/time.h"
#include "entries.h"
#include "support/test.h"

#define NOW  ENTRIES_TIME_MS
#define HOUR INT64_C(3600000)
#define YEAR (365 * 24 * HOUR)

Test(clock, without_a_line_the_wall_clock_is_believed_up_to_the_year_2100)
{
	struct blx__clock clock = {0};

	cr_assert_eq(blx__clock_believe(&clock, NOW + YEAR, 1000), NOW + YEAR);
	cr_assert_eq(blx__clock_believe(&clock, INT64_MAX, 1000), BLX__TIME_MAX_MS);
}

Test(clock, one_that_jumps_ahead_is_cut_at_the_line_of_the_others)
{
	const int64_t limit = NOW + HOUR + HOUR / 4 + BLX__CLOCK_AHEAD_MS;
	struct blx__clock clock = {0};

	blx__clock_note(&clock, NOW, 5000, false);
	cr_assert_eq(blx__clock_believe(&clock, NOW + 100, 5100), NOW + 100);
	cr_assert_eq(blx__clock_believe(&clock, NOW - YEAR, 5100), NOW - YEAR);
	cr_assert_eq(blx__clock_believe(&clock, NOW + YEAR, 5000), NOW);
	/* Time goes on by the monotonic clock, and a quarter is allowed for drift. */
	cr_assert_eq(blx__clock_believe(&clock, limit, 5000 + HOUR), limit);
	cr_assert_eq(blx__clock_believe(&clock, limit + 1, 5000 + HOUR), NOW + HOUR);
	blx__clock_confirm(&clock, 5000 + HOUR);
	cr_assert_eq(blx__clock_believe(&clock, limit, 5000 + HOUR), NOW + HOUR);
}

Test(clock, a_lead_does_not_add_up_when_the_leaders_take_turns)
{
	struct blx__clock wrong = {0};
	struct blx__clock right = {0};
	int64_t time = NOW;
	int i;

	for (i = 0; i < 1000; i++) {
		blx__clock_note(&wrong, time, i, false);
		blx__clock_reach(&right, blx__clock_believe(&wrong, NOW + YEAR, i), i);
		time = blx__clock_floor(&right, i);
	}
	cr_assert_leq(time, NOW + 1000);
}

Test(clock, a_time_that_is_ahead_keeps_running_and_is_caught_up_with)
{
	struct blx__clock clock = {0};

	cr_assert_eq(blx__clock_floor(&clock, HOUR), 0);
	blx__clock_reach(&clock, NOW + HOUR, 8000);
	blx__clock_reach(&clock, NOW, 16000);
	cr_assert_eq(blx__clock_floor(&clock, 16000), NOW + HOUR + 7000);
	cr_assert_eq(blx__clock_floor(&clock, 8000 + 8 * HOUR), NOW + 8 * HOUR);
	blx__clock_reach(&clock, BLX__TIME_MAX_MS, 0);
	cr_assert_eq(blx__clock_floor(&clock, HOUR), BLX__TIME_MAX_MS);
}

Test(clock, a_leader_does_not_follow_its_own_entries)
{
	struct blx__clock clock = {0};
	int64_t time = NOW;
	int i;

	blx__clock_note(&clock, time, 0, true);
	for (i = 1; i < 1000; i++) {
		time = blx__clock_believe(&clock, NOW + YEAR, i);
		blx__clock_note(&clock, time, i, true);
	}
	cr_assert_leq(time, NOW + BLX__CLOCK_AHEAD_MS + 2000);
}

Test(clock, the_line_is_that_of_the_leader_whose_clock_is_ahead)
{
	struct blx__clock clock = {0};

	blx__clock_note(&clock, NOW - HOUR, 0, true);
	blx__clock_note(&clock, NOW, 10, false);
	blx__clock_note(&clock, NOW - HOUR, 20, false);
	cr_assert_eq(blx__clock_believe(&clock, NOW + 5, 20), NOW + 5);
}

Test(entry, of_a_year_that_cannot_be_is_none)
{
	struct entries e;
	uint64_t revision;

	entries_init(&e);
	(void)entries_put(&e, "a", "1");
	revision = blx__machine_revision(e.machine);
	e.time_ms = BLX__TIME_MAX_MS + 1;
	entries_begin(&e);
	(void)entries_end(&e);
	cr_assert_eq(blx__machine_time_ms(e.machine), ENTRIES_TIME_MS);
	cr_assert_eq(blx__machine_revision(e.machine), revision);
	entries_finish(&e);
}
