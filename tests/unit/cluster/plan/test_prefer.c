/* SPDX-License-Identifier: Apache-2.0 */
/* Five voters, each with its own memory, in virtual time. An election takes a second. */
#include "cluster/plan/prefer.h"

#include "core/base/rng.h"
#include "core/base/time.h"
#include "support/test.h"

#include <string.h>

#define COUNT   5
#define TICK_MS 100
#define HOUR_S  3600

/* The zone of each member is also its rank. Member n is at n - 1. */
static const unsigned zones[COUNT] = {0, 0, 1, 2, 2};

static struct blx__prefer memories[COUNT];
static struct blx__prefer_seen seen[COUNT];
static uint64_t now_ms;
static uint64_t leader;
static uint64_t elect_ms; /* when the next election ends */
static uint64_t winner;   /* of elections */
static bool do_transfers_fail;
static unsigned moves_to[3]; /* by zone; failed ones count */

static void set_up(uint64_t id, bool is_up)
{
	seen[id - 1].is_up = is_up;
	if (!is_up) {
		memset(&memories[id - 1], 0, sizeof memories[0]);
	}
	if (!is_up && leader == id) {
		leader = 0;
		elect_ms = now_ms + 1000;
	}
}

static void set_first_zone(bool is_up)
{
	set_up(1, is_up);
	set_up(2, is_up);
}

static void begin(void)
{
	unsigned i;

	memset(memories, 0, sizeof memories);
	memset(moves_to, 0, sizeof moves_to);
	for (i = 0; i < COUNT; i++) {
		seen[i] = (struct blx__prefer_seen){i + 1, zones[i], true, true};
	}
	now_ms = 1;
	leader = winner = 5;
	do_transfers_fail = false;
}

static void decide(const struct blx__prefer_facts *facts)
{
	struct blx__prefer *memory = &memories[leader - 1];
	struct blx__candidate voters[COUNT];
	struct blx__prefer_verdict verdict;
	unsigned i;

	for (i = 0; i < COUNT; i++) {
		voters[i] = blx__prefer_candidate(memory, i + 1, zones[i]);
	}
	verdict = blx__prefer_judge(voters, COUNT, zones[leader - 1]);
	if (verdict.reason == BLX__PREFER_MOVE) {
		cr_assert(seen[verdict.by.id - 1].is_up && seen[verdict.by.id - 1].is_fit);
		blx__prefer_tried(memory, facts, verdict.by.id);
		moves_to[verdict.rank]++;
		leader = do_transfers_fail ? leader : verdict.by.id;
	}
}

static void run_ms(uint64_t ms)
{
	struct blx__prefer_facts facts = {
		.stable_ns = 30 * BLX__NS_PER_S, .members = seen, .count = COUNT};
	uint64_t end_ms = now_ms + ms;
	unsigned i;

	for (; now_ms < end_ms; now_ms += TICK_MS) {
		leader = leader == 0 && now_ms >= elect_ms ? winner : leader;
		facts.now_ns = now_ms * BLX__NS_PER_MS;
		facts.leader = leader;
		for (i = 0; i < COUNT; i++) {
			facts.is_leader = leader == i + 1;
			if (seen[i].is_up) {
				blx__prefer_observe(&memories[i], &facts);
			}
		}
		if (leader != 0) {
			decide(&facts);
		}
	}
}

static void run_s(uint64_t s)
{
	run_ms(s * 1000);
}

static bool leads(unsigned zone)
{
	return leader != 0 && zones[leader - 1] == zone;
}

Test(prefer, leadership_moves_once_within_10_s_and_stays, .init = begin)
{
	set_first_zone(false);
	run_s(1);
	set_first_zone(true); /* a little later than the second zone */
	run_s(10);
	cr_assert(leads(0));

	run_s(HOUR_S / 4);
	cr_assert(moves_to[0] == 1 && moves_to[1] == 0);
}

Test(prefer, after_one_outage_leadership_returns_within_10_s, .init = begin)
{
	run_s(400);
	set_first_zone(false);
	run_s(10);
	cr_assert(leads(1));

	set_first_zone(true);
	run_s(10);
	cr_assert(leads(0));
}

Test(prefer, a_zone_that_flaps_for_an_hour_gets_leadership_once, .init = begin)
{
	struct blx__rng rng;

	blx__rng_init(&rng, 1);
	set_first_zone(false);
	while (now_ms < HOUR_S * 1000) {
		run_ms(TICK_MS + blx__rng_below(&rng, 40000));
		set_first_zone(true);
		run_ms(TICK_MS + blx__rng_below(&rng, 29500));
		set_first_zone(false);
	}
	cr_assert_eq(moves_to[0], 1);
	cr_assert_leq(moves_to[1], 2, "at the start, and after the only loss of a leader");

	run_s(HOUR_S / 4);
	set_first_zone(true);
	run_s(29);
	cr_assert(leads(1));
	run_s(2);
	cr_assert(leads(0));
}

Test(prefer, in_an_hour_of_slow_flaps_each_recovery_causes_one_move_after_30_s, .init = begin)
{
	unsigned recoveries = 0;

	winner = 3;
	run_s(10);
	for (; now_ms < HOUR_S * 1000; recoveries++) {
		set_first_zone(false);
		run_s(15);
		set_first_zone(true);
		run_s(29);
		cr_assert(leads(1));
		run_s(16);
		cr_assert(leads(0));
	}
	cr_assert(moves_to[0] == 1 + recoveries && moves_to[1] == 0);
}

Test(prefer, a_manual_transfer_out_of_the_zone_lasts_30_s, .init = begin)
{
	run_s(400);
	leader = 3;
	run_s(29);
	cr_assert(leads(1));
	run_s(2);
	cr_assert(leads(0));

	leader = 3 - leader; /* within the zone */
	run_s(100);
	cr_assert_eq(moves_to[0], 2);
}

Test(prefer, a_member_that_lags_or_is_full_gets_no_leadership, .init = begin)
{
	seen[0].is_fit = seen[1].is_fit = false;
	run_s(100);
	cr_assert(leads(1));

	seen[1].is_fit = true;
	run_s(10);
	cr_assert_eq(leader, 2);
}

Test(prefer, a_failed_transfer_is_repeated_only_after_30_s, .init = begin)
{
	leader = 3;
	set_up(2, false);
	do_transfers_fail = true;
	run_s(100);
	cr_assert_eq(moves_to[0], 4);
}
