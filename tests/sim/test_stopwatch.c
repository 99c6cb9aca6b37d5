/* SPDX-License-Identifier: Apache-2.0 */
#include "stopwatch.h"

#include "support/test.h"

#define START   100
#define SETBACK 3

static struct sim_stopwatch watch;
static uint64_t now;

static void begin(void)
{
	watch = (struct sim_stopwatch){.started_ns = 0};
	now = START;
	sim_stopwatch_follow(&watch, now, START, 0, SETBACK);
}

static void run_and_pause(uint64_t run, uint64_t pause)
{
	now += run;
	sim_stopwatch_follow(&watch, now, START, 0, SETBACK);
	now += pause;
	sim_stopwatch_follow(&watch, now, START, now, SETBACK);
}

static uint64_t sum(void)
{
	return now - sim_stopwatch_since_ns(&watch);
}

TestSuite(stopwatch, .init = begin);

Test(stopwatch, a_pause_costs_its_setback_and_no_more_than_its_stretch)
{
	run_and_pause(26, 50);
	cr_assert_eq(sum(), 23);
	run_and_pause(2, 1);
	cr_assert_eq(sum(), 23);
	run_and_pause(26, 1);
	cr_assert_eq(sum(), 46);
}

Test(stopwatch, only_a_new_start_begins_the_sum_again)
{
	run_and_pause(26, 1);
	sim_stopwatch_follow(&watch, now + 4, now, 0, SETBACK);
	now += 4;
	cr_assert_eq(sum(), 4);
}

Test(stopwatch, an_election_costs_only_a_part_of_the_last_term)
{
	run_and_pause(43, 1);
	sim_stopwatch_note_election(&watch, 5, 10);
	cr_assert_eq(sum(), 30);
	run_and_pause(6, 1);
	sim_stopwatch_note_election(&watch, 5, 10);
	cr_assert_eq(sum(), 30);
	run_and_pause(11, 1);
	sim_stopwatch_note_election(&watch, 5, 10);
	cr_assert_eq(sum(), 33);
}

Test(stopwatch, an_election_before_the_checkpoint_costs_all)
{
	run_and_pause(12, 1);
	sim_stopwatch_note_election(&watch, 5, 10);
	cr_assert_eq(sum(), 0);
	run_and_pause(13, 1);
	sim_stopwatch_note_election(&watch, 5, 10);
	sim_stopwatch_note_election(&watch, 5, 10);
	cr_assert_eq(sum(), 5);
}
