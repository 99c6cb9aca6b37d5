/* SPDX-License-Identifier: Apache-2.0 */
/* Whom member 1 believes. By its own log the voters are 1, 2 and 3. */
#include "support/test.h"

#include "cluster/raft/vouch.h"

#define ROUND 100

static const struct blx__testimony own = {.term = 2, .index = 10, .voters = {3, 3, {1, 2, 3}}};
static const struct blx__testimony grown = {.term = 2, .index = 11, .voters = {4, 4, {1, 2, 3, 4}}};

static struct blx__vouch vouch;
static uint64_t now;

static void next_round(void)
{
	now += ROUND;
	cr_assert(blx__vouch_is_due(&vouch, now, ROUND));
	blx__vouch_begin(&vouch, &own, now, ROUND);
	cr_assert(!blx__vouch_is_due(&vouch, now + ROUND - 1, ROUND));
	cr_assert(!blx__vouch_hear(&vouch, 1, &own, now));
}

static void begin(void)
{
	vouch = (struct blx__vouch){0};
	next_round();
}

static bool has(uint64_t id)
{
	return blx__vouch_has(&vouch, id, now, ROUND);
}

Test(vouch, only_a_voter_with_a_newer_log_vouches, .init = begin)
{
	struct blx__testimony stale = grown;

	stale.term = 1;
	cr_assert(!blx__vouch_hear(&vouch, 4, &grown, now));
	cr_assert(!blx__vouch_hear(&vouch, 3, &stale, now));
	cr_assert(!has(4));

	cr_assert(blx__vouch_hear(&vouch, 2, &grown, now));
	cr_assert(has(4));
	next_round();
	cr_assert(has(4));
	now += BLX__VOUCH_MEMORY * ROUND;
	cr_assert(!has(4));
}

Test(vouch, a_new_voter_vouches_for_the_next, .init = begin)
{
	struct blx__testimony later = {.term = 3, .index = 20, .voters = {3, 3, {1, 4, 5}}};

	cr_assert(blx__vouch_hear(&vouch, 2, &grown, now));
	cr_assert(blx__vouch_hear(&vouch, 4, &later, now));
	cr_assert(has(5));
	cr_assert(!has(2));
}

Test(vouch, the_majority_is_that_of_the_newest_list, .init = begin)
{
	unsigned i;

	for (i = 0; i < BLX__VOUCH_ROUNDS; i++) {
		cr_assert(!blx__vouch_is_helpless(&vouch));
		(void)blx__vouch_hear(&vouch, 2, &grown, now);
		next_round();
	}
	cr_assert(blx__vouch_is_helpless(&vouch));

	(void)blx__vouch_hear(&vouch, 2, &own, now);
	cr_assert(!blx__vouch_is_helpless(&vouch));
	next_round();
	cr_assert(!blx__vouch_is_helpless(&vouch));
}

Test(vouch, a_leader_or_a_pause_restarts_the_count, .init = begin)
{
	unsigned i;

	for (i = 1; i < 3 * BLX__VOUCH_ROUNDS; i++) {
		if (i == BLX__VOUCH_ROUNDS) {
			blx__vouch_confirm(&vouch);
		} else if (i == 2 * BLX__VOUCH_ROUNDS) {
			now += BLX__VOUCH_MEMORY * ROUND;
		}
		next_round();
		cr_assert(!blx__vouch_is_helpless(&vouch));
	}
}
