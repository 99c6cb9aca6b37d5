/* SPDX-License-Identifier: Apache-2.0 */
#include "store/request/surge.h"

#include "support/test.h"

static struct blx__surge surge;
static uint64_t now_ns;

static void begin(void)
{
	surge = (struct blx__surge){0};
	now_ns = 1;
	cr_assert(!blx__surge_tick(&surge, now_ns));
}

/* A period with this many requests a second, of that many users in turn. */
static bool period(unsigned rate, unsigned users)
{
	unsigned i;

	for (i = 0; i < 2 * rate; i++) {
		blx__surge_count(&surge,
			&(struct blx__subject){.kind = BLX__SUBJECT_USER, .uid = 100 + i % users});
	}
	now_ns += BLX__SURGE_PERIOD_NS;
	return blx__surge_tick(&surge, now_ns);
}

Test(surge, a_flood_is_reported_once_with_its_sender, .init = begin)
{
	cr_assert(!period(0, 1));
	cr_assert(!period(900, 1));

	cr_assert(period(5000, 1));
	cr_assert(surge.has_suspect && surge.suspect.uid == 100);
	cr_assert(!period(5000, 1));
	cr_assert(surge.rate > 4900 && surge.rate < 5100);

	cr_assert(!period(0, 1));
	cr_assert_eq(surge.rate, 0);
}

Test(surge, none_of_many_senders_is_blamed, .init = begin)
{
	cr_assert(!period(0, 1));
	cr_assert(period(5000, 3));
	cr_assert(!surge.has_suspect);
}

Test(surge, a_load_from_the_start_is_usual, .init = begin)
{
	cr_assert(!period(5000, 1));
	cr_assert(!period(40000, 1));
}

Test(surge, a_load_that_lasts_becomes_usual, .init = begin)
{
	unsigned i;

	cr_assert(!period(0, 1));
	cr_assert(period(2000, 1));
	for (i = 0; i < BLX__SURGE_MAX_NS / BLX__SURGE_PERIOD_NS + 5; i++) {
		cr_assert(!period(2000, 1));
	}
	cr_assert_eq(surge.rate, 0);
}
