/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/net/loss.h"

#include "support/test.h"

#define WINDOW_S (BLX__LOSS_PARTS * BLX__LOSS_PART_NS / BLX__NS_PER_S)

static struct blx__loss loss;
static struct blx__stream_stats stats;
static uint64_t now_ns;

static void begin(void)
{
	loss = (struct blx__loss){0};
	stats = (struct blx__stream_stats){0};
	now_ns = 1000 * BLX__NS_PER_S;
}

TestSuite(loss, .init = begin);

/* The counts are those of each second. */
static void pass(unsigned seconds, unsigned sent, unsigned retransmitted, unsigned duplicates)
{
	while (seconds-- > 0) {
		stats.sent += sent;
		stats.retransmitted += retransmitted;
		stats.duplicates += duplicates;
		now_ns += BLX__LOSS_SAMPLE_NS;
		blx__loss_sample(&loss, now_ns, &stats);
	}
}

static void reconnect(void)
{
	stats = (struct blx__stream_stats){0};
	blx__loss_reconnect(&loss);
}

Test(loss, steady_loss_is_named_with_its_share_and_fades)
{
	pass(BLX__LOSS_SAMPLES_MIN - 1, 20, 2, 0);
	cr_assert_eq(blx__loss_percent(&loss), 0);
	pass(600, 20, 2, 0);
	cr_assert_eq(blx__loss_percent(&loss), 10);
	pass(WINDOW_S, 20, 0, 0);
	cr_assert_eq(blx__loss_percent(&loss), 0);
	cr_assert_not(blx__loss_is_suspected(&loss));
}

Test(loss, a_link_is_failing_after_a_streak_whatever_it_has_carried_before)
{
	pass(20, 10000, 1, 0);
	pass(BLX__LOSS_STREAK_MIN - 1, 20, 5, 0);
	pass(1, 20, 5, 5);
	pass(BLX__LOSS_STREAK_MIN - 1, 20, 5, 0);
	cr_assert_not(blx__loss_is_failing(&loss));
	stats.is_stalled = true;
	pass(1, 0, 0, 0);
	cr_assert(blx__loss_is_failing(&loss));
	stats.is_stalled = false;
	pass(5, 20, 5, 0);
	cr_assert(blx__loss_is_failing(&loss));
	cr_assert_eq(blx__loss_percent(&loss), 0);
	pass(1, 20, 0, 0);
	cr_assert_not(blx__loss_is_failing(&loss));
}

Test(loss, a_small_share_is_no_fault)
{
	pass(60, 1000, 19, 0);
	cr_assert_eq(blx__loss_percent(&loss), 0);
	pass(60, 1000, 20, 0);
	cr_assert_eq(blx__loss_percent(&loss), 2);
}

Test(loss, retransmissions_for_a_busy_host_are_no_loss)
{
	pass(60, 20, 5, 5);
	cr_assert_not(blx__loss_is_suspected(&loss));
	for (unsigned i = 0; i < 30; i++) { /* the duplicate is reported in the next sample */
		pass(1, 20, 1, 0);
		cr_assert_eq(blx__loss_percent(&loss), 0);
		pass(1, 20, 0, 1);
	}
}

Test(loss, a_short_outage_is_no_loss)
{
	pass(10, 10, 0, 0);
	stats.is_stalled = true;
	pass(8, 5, 5, 0);
	stats.is_stalled = false;
	for (unsigned i = 0; i < WINDOW_S; i++) {
		pass(1, 10, 0, 0);
		cr_assert_eq(blx__loss_percent(&loss), 0);
	}
	cr_assert_eq(loss.retransmitted_total, 40);
}

Test(loss, stalls_that_end_their_connections_are_no_loss)
{
	for (unsigned i = 0; i < 20; i++) {
		pass(1, 10, 0, 0);
		stats.is_stalled = true;
		pass(5, 2, 2, 0);
		cr_assert_not(blx__loss_is_suspected(&loss));
		reconnect();
	}
}

Test(loss, the_estimate_outlives_connections)
{
	for (unsigned i = 0; i < 20; i++) {
		pass(2, 10, 3, 0);
		reconnect();
	}
	cr_assert_eq(blx__loss_percent(&loss), 30);
	blx__loss_sample(&loss, now_ns + 10 * BLX__NS_PER_S, NULL);
	cr_assert_eq(blx__loss_percent(&loss), 30);
	blx__loss_sample(&loss, now_ns + WINDOW_S * BLX__NS_PER_S, NULL);
	cr_assert_eq(blx__loss_percent(&loss), 0);
}

Test(loss, one_loss_is_suspected_until_a_hundred_packets_have_passed)
{
	pass(1, 2, 1, 0);
	pass(9, 10, 0, 0);
	cr_assert(blx__loss_is_suspected(&loss));
	pass(1, 10, 0, 0);
	cr_assert_not(blx__loss_is_suspected(&loss));
}

Test(loss, the_counters_may_wrap)
{
	stats.sent = stats.retransmitted = stats.duplicates = UINT32_MAX - 100;
	loss.counted = stats;
	pass(WINDOW_S, 100, 15, 10);
	cr_assert_eq(blx__loss_percent(&loss), 5);
}
