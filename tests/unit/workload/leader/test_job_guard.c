/* SPDX-License-Identifier: Apache-2.0 */
/* The outcome of an installed unit's run, when the guard may have stopped it. */
#include "workload/host/decide/guard_time.h"
#include "workload/host/decide/lifecycle.h"

#include "core/base/time.h"
#include "support/test.h"

#define S     ((uint64_t)BLX__NS_PER_S)
#define LEASE (10 * S)

static struct {
	uint64_t now_ns;
	uint64_t suspended_ns;
	uint64_t lease_until_ns;
	struct blx__guard_time guard;
	struct blx__agent_wish wish;
	struct blx__lifecycle state;
} host;

/* Returns the state that the host reports for the run; 0: none. */
static int decide(int active)
{
	blx_unit_status status = {.load = BLX_UNIT_LOADED, .active = active};
	struct blx__agent_view view = {.wish = &host.wish,
		.status = &status,
		.lease = BLX__HOST_LEASE_VALID,
		.times = {.lease_until_ns = host.lease_until_ns,
			.guard_until_ns = blx__guard_time_until_ns(&host.guard),
			.suspended_ns = host.suspended_ns}};
	struct blx__lifecycle_event event = {
		.kind = BLX__ON_POLL, .now_ns = host.now_ns, .wish = &host.wish, .view = &view};
	struct blx__agent_step step;

	blx__lifecycle_step(&host.state, &event, &step);
	return step.job_state;
}

static void renew(void)
{
	host.now_ns += LEASE / 4;
	host.lease_until_ns = host.now_ns + LEASE;
}

static void hold(void)
{
	blx__guard_time_note(&host.guard, host.lease_until_ns, host.now_ns, host.suspended_ns);
}

static void run_for(int renewals)
{
	for (int i = 0; i < renewals; i++) {
		renew();
		hold();
		cr_assert_eq(decide(BLX_UNIT_ACTIVE), 0);
	}
}

static void begin(void)
{
	host.wish = (struct blx__agent_wish){.owned = true,
		.here = true,
		.wanted = BLX_SERVICE_RUNNING,
		.epoch = 1,
		.job_state = BLX__JOB_CLAIMED};
}

TestSuite(job_guard, .init = begin);

Test(job_guard, short_suspensions_do_not_add_up)
{
	for (int i = 0; i < 5; i++) {
		run_for(6);
		host.suspended_ns += 4 * S;
	}
	cr_assert_eq(decide(BLX_UNIT_INACTIVE), BLX__JOB_SUCCEEDED);
}

Test(job_guard, a_suspension_beyond_the_lease_loses_the_run)
{
	run_for(1);
	host.suspended_ns = LEASE;
	cr_assert_eq(decide(BLX_UNIT_INACTIVE), BLX__JOB_LOST);
}

Test(job_guard, later_leases_do_not_save_the_run)
{
	run_for(1);
	host.suspended_ns = LEASE;
	run_for(8);
	cr_assert_eq(decide(BLX_UNIT_INACTIVE), BLX__JOB_LOST);
}

Test(job_guard, the_next_leases_are_shorter_by_a_suspension)
{
	run_for(1);
	host.suspended_ns = 4 * S;
	run_for(3);
	host.now_ns += 7 * S;
	cr_assert_eq(decide(BLX_UNIT_INACTIVE), BLX__JOB_LOST);
}

Test(job_guard, a_lease_that_the_guard_has_not_got_does_not_count)
{
	run_for(1);
	for (int i = 0; i < 4; i++) {
		renew();
		cr_assert_eq(decide(BLX_UNIT_ACTIVE), 0);
	}
	cr_assert_eq(decide(BLX_UNIT_INACTIVE), BLX__JOB_LOST);
}

Test(job_guard, a_run_that_ends_right_after_a_restart_of_the_member_is_lost)
{
	run_for(1);
	cr_assert_eq(decide(BLX_UNIT_INACTIVE), BLX__JOB_LOST);
}

Test(job_guard, a_failure_stays_a_failure)
{
	run_for(1);
	host.suspended_ns = LEASE;
	cr_assert_eq(decide(BLX_UNIT_HAS_FAILED), BLX__JOB_FAILED);
}

Test(job_guard, a_new_member_of_a_suspended_host_waits_with_its_claim)
{
	host.wish.job_state = BLX__JOB_PENDING;
	host.suspended_ns = 3600 * S;
	for (int i = 0; i < 4; i++) {
		renew();
		hold();
		hold(); /* the same lease counts once */
		cr_assert_eq(decide(BLX_UNIT_INACTIVE), 0);
	}
	renew();
	hold();
	cr_assert_eq(decide(BLX_UNIT_INACTIVE), BLX__JOB_CLAIMED);
}

Test(job_guard, a_command_does_not_wait)
{
	host.wish.job_state = BLX__JOB_PENDING;
	host.wish.transient = true;
	host.suspended_ns = 3600 * S;
	renew();
	hold();
	cr_assert_eq(decide(BLX_UNIT_INACTIVE), BLX__JOB_CLAIMED);
}
