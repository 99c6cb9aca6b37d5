/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/fence_limit.h"
#include "support/test.h"

#define STOP 5000

static struct blx__fence_limit limit;
static struct blx__fence_view view = {
	.stop_ms = STOP, .promised_ms = STOP, .is_up = true, .is_covered = true};

static int64_t hold(void)
{
	limit.held_ms = blx__fence_limit_to_hold(&limit, &view);
	return limit.held_ms;
}

static int64_t submit(void)
{
	int64_t ms = blx__fence_limit_to_record(&limit, &view);

	cr_assert(blx__fence_limit_is_unreported(&limit, &view));
	blx__fence_limit_submitted(&limit, ms);
	return ms;
}

static void succeed(void)
{
	blx__fence_limit_written(&limit);
	view.promised_ms = limit.written_ms;
}

Test(fence_limit, without_a_timeout_nothing_is_held_or_written)
{
	blx__fence_limit_note(&limit, 10, 0);
	cr_assert_eq(hold(), 0);
	cr_assert_not(blx__fence_limit_is_unreported(&limit, &view));
}

Test(fence_limit, a_shorter_time_is_held_first_and_a_longer_one_is_written_first)
{
	blx__fence_limit_note(&limit, 10, 0);
	view.timeout_ms = 200;
	cr_assert_not(blx__fence_limit_is_unreported(&limit, &view));
	cr_assert_eq(hold(), 100);
	view.is_covered = false;
	cr_assert_not(blx__fence_limit_is_unreported(&limit, &view), "a countdown may have run");
	view.is_covered = true;
	cr_assert_eq(submit(), 100);
	succeed();
	cr_assert_not(blx__fence_limit_is_unreported(&limit, &view));

	view.timeout_ms = 0;
	cr_assert_eq(hold(), 100);
	cr_assert_eq(submit(), STOP);
	cr_assert_eq(hold(), 100);
	succeed();
	cr_assert_eq(hold(), STOP);
	cr_assert_not(blx__fence_limit_is_unreported(&limit, &view));
}

Test(fence_limit, a_promise_without_an_answer_is_voided_by_another_write)
{
	blx__fence_limit_note(&limit, 10, 0);
	view.timeout_ms = 200;
	(void)hold();
	(void)submit();
	view.timeout_ms = 0;
	cr_assert_eq(hold(), 100);
	cr_assert_eq(submit(), STOP);
	succeed();
	cr_assert_eq(hold(), STOP);
}

Test(fence_limit, so_is_one_of_an_earlier_process)
{
	cr_assert_eq(hold(), 0, "the limit is not known yet");
	blx__fence_limit_note(&limit, 10, 100);
	cr_assert_eq(hold(), 100);
	cr_assert_eq(submit(), STOP);
	succeed();
	cr_assert_eq(hold(), STOP);
}

Test(fence_limit, a_start_after_a_reboot_gets_the_promised_time)
{
	view.promised_ms = 100;
	view.is_up = false;
	blx__fence_limit_note(&limit, 0, 0);
	cr_assert_eq(hold(), 100);
}

/* The hold opens the gate, so systemd may start an enabled unit before the agent sees it. */
Test(fence_limit, so_does_one_before_systemd_has_answered)
{
	view.promised_ms = 100;
	view.is_up = false;
	cr_assert_eq(hold(), 100);
	blx__fence_limit_note(&limit, 10, 40);
	cr_assert_eq(hold(), 40, "a promise of an earlier process may be in flight");
}

Test(fence_limit, the_guard_and_the_stop_timeout_bound_the_time)
{
	view.timeout_ms = 200;
	blx__fence_limit_note(&limit, 0, 0);
	cr_assert_eq(hold(), 0, "an old guard");
	view.timeout_ms = 60000;
	blx__fence_limit_note(&limit, 10, 0);
	cr_assert_eq(hold(), 0);
	view.timeout_ms = 200;
	blx__fence_limit_note(&limit, 1000, 0);
	cr_assert_eq(hold(), 1000, "a watchdog");
}

Test(fence_limit, an_old_guard_or_a_watchdog_leaves_a_timeout_unmet)
{
	blx__fence_limit_note(&limit, 0, 0);
	cr_assert_not(blx__fence_limit_is_unmet(&limit, &view), "nothing is asked for");
	view.timeout_ms = 200;
	cr_assert(blx__fence_limit_is_unmet(&limit, &view));
	view.is_up = false;
	cr_assert_not(blx__fence_limit_is_unmet(&limit, &view), "the next guard may be a new one");
	view.is_up = true;

	blx__fence_limit_note(&limit, 2000, 0);
	cr_assert(blx__fence_limit_is_unmet(&limit, &view));
	view.timeout_ms = 4000;
	cr_assert_not(blx__fence_limit_is_unmet(&limit, &view));

	blx__fence_limit_note(&limit, 10, 0);
	view.timeout_ms = 21;
	cr_assert_not(blx__fence_limit_is_unmet(&limit, &view));
}
