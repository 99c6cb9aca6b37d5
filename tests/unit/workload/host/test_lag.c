/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/lag.h"
#include "support/test.h"

#define TICK_MS 100

static struct blx__lag lag;
static struct blx__lag_facts facts = {.has_leader = true, .is_confirmed = true};
static uint64_t now_ms = 5000;

/* Returns for how many ms of these the host lags. */
static unsigned pass(unsigned ms)
{
	unsigned lagging_ms = 0;

	for (unsigned i = 0; i < ms / TICK_MS; i++) {
		now_ms += TICK_MS;
		lagging_ms += blx__lag_note(&lag, &facts, now_ms * BLX__NS_PER_MS) ? TICK_MS : 0;
	}
	return lagging_ms;
}

/* The group commits an entry on each tick, and the replica applies it that much later. */
static unsigned trail(unsigned delay_ms, unsigned ms)
{
	unsigned lagging_ms = 0;

	for (unsigned i = 0; i < ms / TICK_MS; i++) {
		facts.commit = now_ms;
		facts.applied = now_ms - delay_ms;
		lagging_ms += pass(TICK_MS);
	}
	return lagging_ms;
}

Test(lag, a_replica_lags_after_a_second_without_a_committed_entry)
{
	cr_assert_eq(pass(3000), 0);
	facts.commit = 1;
	cr_assert_eq(pass(1000), 0);
	cr_assert_eq(pass(60000), 60000);
}

Test(lag, a_replica_that_is_missing_or_not_confirmed_lags_in_an_idle_group)
{
	facts.is_confirmed = false;
	cr_assert_eq(pass(1000), 0);
	cr_assert_eq(pass(3000), 3000);
}

Test(lag, the_agent_gets_a_second_for_its_reports)
{
	facts.commit = 1;
	cr_assert_eq(pass(2000), 1000);
	facts.applied = 1;
	cr_assert_eq(pass(1000), 1000);
	cr_assert_eq(pass(3000), 0);
}

Test(lag, a_busy_replica_that_is_never_level_does_not_lag)
{
	cr_assert_eq(trail(900, 10000), 0);
}

Test(lag, a_slow_replica_lags_without_a_break_until_it_keeps_up)
{
	cr_assert_eq(trail(1500, 2000), 1000);
	cr_assert_eq(trail(1500, 10000), 10000);
	cr_assert_geq(trail(500, 3000), TICK_MS);
	cr_assert_eq(trail(500, 10000), 0);
}

Test(lag, an_election_begins_no_lag_and_ends_none)
{
	facts.is_confirmed = false;
	facts.has_leader = false;
	cr_assert_eq(pass(5000), 0);
	facts.has_leader = true;
	cr_assert_eq(pass(900), 0);
	cr_assert_eq(pass(1000), 1000);
	facts.has_leader = false;
	cr_assert_eq(pass(5000), 5000);
}

Test(lag, a_pause_of_the_member_is_no_lag)
{
	cr_assert_eq(pass(1000), 0);
	now_ms += 5000;
	cr_assert_eq(pass(1000), 0);
}
