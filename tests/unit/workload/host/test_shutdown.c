/* SPDX-License-Identifier: Apache-2.0 */
/* The end of a job's installed unit, which a shutdown may have stopped; and the member's stop. */
#include "workload/host/run/shutdown.h"

#include "core/base/format.h"
#include "fleet.h"
#include "workload/host/run/agent_impl.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

static struct fleet_host host = {.name = "A", .member = 1};
static struct blx__shutdown handover;

static struct {
	struct blx__unit_watch *unit;
	struct blx__unit_watch *target;
	struct blx__unit_watch *member;
	unsigned target_watches;
	struct blx__unit_call *call;
	int hold_code;
} fake;

static void fake_call(struct blx__units *units, struct blx__unit_call *call)
{
	fake.call = call;
}

static int fake_watch(struct blx__units *units, struct blx__unit_watch *watch, blx_error *error)
{
	if (strcmp(watch->unit, "shutdown.target") == 0) {
		fake.target = watch;
		fake.target_watches++;
	} else if (strcmp(watch->unit, BLX__MEMBER_UNIT) == 0) {
		fake.member = watch;
	} else if (strcmp(watch->unit, "sum.service") == 0) {
		fake.unit = watch;
	}
	return 0;
}

static void fake_unwatch(struct blx__units *units, struct blx__unit_watch *watch)
{
}

static int fake_hold(struct blx__units *units, const struct blx__hold *hold, blx_error *error)
{
	error->code = fake.hold_code;
	return fake.hold_code;
}

static const struct blx__units_ops fake_ops = {.call = fake_call,
	.found = fleet_found,
	.watch = fake_watch,
	.unwatch = fake_unwatch,
	.hold = fake_hold};

static void tell(struct blx__unit_watch *watch, int active, bool has_job)
{
	blx_unit_status status = {
		.size = sizeof status, .load = BLX_UNIT_LOADED, .active = active, .job = has_job};

	watch->changed(watch, &status);
}

/* Lets a second pass, and returns the state of the run. */
static int step(void)
{
	for (int i = 0; i < 4; i++) {
		fleet.now_ns += FLEET_S / 4;
		blx__shutdown_watch(&handover);
		fleet_host_step(&host);
	}
	return ((struct blx__agent_entry *)fake.unit->data)->wish.job_state;
}

/* target: the first status of shutdown.target. */
static void run(const char *manager, int target)
{
	blx_error none = BLX_ERROR_INIT;
	char text[256];

	fleet_init(10 * FLEET_S);
	fleet_host_init(&host, &fake_ops);
	blx__shutdown_init(&handover, &host.agent);
	(void)snprintf(text, sizeof text, "%u", (unsigned)blx__format());
	feed_put(&fleet.feed, "/:config/version", text);
	(void)snprintf(text, sizeof text,
		"{\"state\":\"Starting\",\"node\":\"A\",\"owner\":\"A\",\"seen_node\":\"A\","
		"\"wanted\":\"Running\",\"epoch\":7,\"job_state\":\"Pending\",\"manager\":\"%s\"}",
		manager);
	feed_put(&fleet.feed, "/:services/sum", text);
	(void)step();
	tell(fake.target, target, false);
	tell(fake.unit, BLX_UNIT_INACTIVE, false);
	cr_assert_eq(step(), BLX__JOB_CLAIMED);
	cr_assert_not_null(fake.call);
	fake.call->done(fake.call, &none);
	tell(fake.unit, BLX_UNIT_ACTIVE, false);
	(void)step();
}

static void run_and_end(const char *manager, int target)
{
	run(manager, target);
	tell(fake.unit, BLX_UNIT_INACTIVE, false);
}

static void end(void)
{
	blx__agent_end(&host.agent);
	fleet_host_finish(&host);
	fleet_finish();
}

TestSuite(end_of_run, .fini = end);

Test(end_of_run, it_is_lost_if_the_shutdown_is_told_later)
{
	run_and_end("", BLX_UNIT_INACTIVE);
	cr_assert_eq(step(), BLX__JOB_CLAIMED);
	tell(fake.target, BLX_UNIT_INACTIVE, true);
	cr_assert_eq(step(), BLX__JOB_LOST);
}

/* The signal of a shutdown fails a unit of the type oneshot. */
Test(end_of_run, it_is_lost_if_the_shutdown_is_told_after_its_failure)
{
	run("", BLX_UNIT_INACTIVE);
	tell(fake.unit, BLX_UNIT_HAS_FAILED, false);
	cr_assert_eq(step(), BLX__JOB_CLAIMED);
	tell(fake.target, BLX_UNIT_INACTIVE, true);
	cr_assert_eq(step(), BLX__JOB_LOST);
}

Test(end_of_run, it_has_failed_although_the_unit_is_reset_before_the_target_is_read)
{
	run("", BLX_UNIT_INACTIVE);
	tell(fake.unit, BLX_UNIT_HAS_FAILED, false);
	(void)step();
	tell(fake.unit, BLX_UNIT_INACTIVE, false);
	tell(fake.target, BLX_UNIT_INACTIVE, false);
	cr_assert_eq(step(), BLX__JOB_CLAIMED);
	tell(fake.target, BLX_UNIT_INACTIVE, false);
	cr_assert_eq(step(), BLX__JOB_FAILED);
}

Test(end_of_run, it_has_failed_if_the_status_is_forgotten_before_the_target_is_read)
{
	run("", BLX_UNIT_INACTIVE);
	tell(fake.unit, BLX_UNIT_HAS_FAILED, false);
	cr_assert_eq(step(), BLX__JOB_CLAIMED);
	((struct blx__agent_entry *)fake.unit->data)->known = false;
	cr_assert_eq(step(), BLX__JOB_FAILED);
}

Test(end_of_run, it_succeeds_after_one_new_read_of_the_target)
{
	run_and_end("", BLX_UNIT_INACTIVE);
	tell(fake.target, BLX_UNIT_INACTIVE, false); /* that read may have begun before the end */
	cr_assert_eq(step(), BLX__JOB_CLAIMED);
	cr_assert_eq(fake.target_watches, 2);
	tell(fake.target, BLX_UNIT_INACTIVE, false);
	cr_assert_eq(step(), BLX__JOB_SUCCEEDED);
}

Test(end_of_run, a_lost_bus_proves_nothing)
{
	run_and_end("user", BLX_UNIT_INACTIVE);
	(void)step();
	tell(fake.target, BLX_UNIT_LOST, false);
	cr_assert_eq(step(), BLX__JOB_CLAIMED);
	tell(fake.target, BLX_UNIT_INACTIVE, true);
	cr_assert_eq(step(), BLX__JOB_LOST);
}

Test(end_of_run, a_member_that_reaches_only_its_users_manager_does_not_wait)
{
	run_and_end("user", BLX_UNIT_LOST);
	cr_assert_eq(step(), BLX__JOB_SUCCEEDED);
}

/* The lease and the guard's time last throughout. */
Test(end_of_run, it_is_lost_if_the_member_has_stopped_it_for_a_failed_hold)
{
	blx_error none = BLX_ERROR_INIT;

	run("", BLX_UNIT_INACTIVE);
	fake.hold_code = BLX_EIO;
	(void)step();
	cr_assert_eq(fake.call->verb, BLX_UNIT_STOP);
	fake.hold_code = 0;
	fake.call->done(fake.call, &none);
	tell(fake.unit, BLX_UNIT_INACTIVE, false);
	(void)step();
	tell(fake.target, BLX_UNIT_INACTIVE, false);
	cr_assert_eq(step(), BLX__JOB_LOST);
}

TestSuite(stop_of_member, .fini = end);

/* Lets the member's loop run for that long. Returns whether its stop still waits. */
static bool waits_after(unsigned seconds)
{
	const struct blx__shutdown_view view = {
		.can_announce = true, .has_leader = true, .election_ns = FLEET_S};
	bool waits = blx__shutdown_delays_stop(&handover, fleet.now_ns);

	for (unsigned i = 0; waits && i < seconds; i++) {
		(void)step();
		blx__shutdown_step(&handover, &view);
		waits = blx__shutdown_delays_stop(&handover, fleet.now_ns);
	}
	return waits;
}

Test(stop_of_member, it_waits_for_a_slow_manager_and_then_hands_over)
{
	run("", BLX_UNIT_INACTIVE);
	cr_assert(waits_after(10));
	tell(fake.target, BLX_UNIT_INACTIVE, true);
	cr_assert(waits_after(6));
	cr_assert(host.agent.shuts_down);
}

Test(stop_of_member, it_goes_on_as_soon_as_the_manager_denies_a_shutdown)
{
	run("", BLX_UNIT_INACTIVE);
	cr_assert(waits_after(1));
	tell(fake.target, BLX_UNIT_INACTIVE, false);
	cr_assert_not(waits_after(1));
}

Test(stop_of_member, it_gives_up_on_a_manager_that_hangs)
{
	run("", BLX_UNIT_INACTIVE);
	cr_assert_not(waits_after(15));
}

Test(stop_of_member, it_waits_for_a_slow_read_of_a_unit_but_not_for_a_lost_one)
{
	const struct blx__shutdown_view view = {
		.can_announce = true, .has_leader = true, .announced_at = 1};

	run("", BLX_UNIT_INACTIVE);
	tell(fake.target, BLX_UNIT_INACTIVE, true);
	blx__agent_forget(fake.unit->data);
	cr_assert(waits_after(10));
	blx__shutdown_step(&handover, &view);
	cr_assert(blx__shutdown_delays_stop(&handover, fleet.now_ns));
	tell(fake.unit, BLX_UNIT_LOST, false);
	blx__shutdown_step(&handover, &view);
	cr_assert_not(blx__shutdown_delays_stop(&handover, fleet.now_ns));
}

Test(stop_of_member, it_waits_for_a_slow_loop_but_not_for_one_that_hangs)
{
	run("", BLX_UNIT_INACTIVE);
	tell(fake.target, BLX_UNIT_INACTIVE, true);
	cr_assert(waits_after(1));
	cr_assert(blx__shutdown_delays_stop(&handover, fleet.now_ns + 10 * FLEET_S));
	cr_assert_not(blx__shutdown_delays_stop(&handover, fleet.now_ns + 15 * FLEET_S));
}

/* The fake never answers a stop, so the unit is still there after its 20 s. */
Test(stop_of_member, it_gives_up_on_a_unit_that_does_not_stop)
{
	run("", BLX_UNIT_INACTIVE);
	tell(fake.target, BLX_UNIT_INACTIVE, true);
	cr_assert(waits_after(19));
	cr_assert_not(waits_after(3));
}

Test(stop_of_member, it_keeps_the_lease_for_five_minutes_if_its_end_could_reset_the_host)
{
	run("", BLX_UNIT_INACTIVE);
	fake.unit->parts.data_kind = BLX__DATA_DRBD;
	tell(fake.target, BLX_UNIT_INACTIVE, true);
	cr_assert(waits_after(315));
	cr_assert_not(waits_after(7));
}

/* The agent makes no pass, so it reports nothing. */
static bool waits_without_report_after(unsigned seconds)
{
	const struct blx__shutdown_view view = {.can_announce = true, .has_leader = true};

	fleet.now_ns += seconds * FLEET_S;
	host.agent.lease_until_ns = fleet.now_ns + FLEET_S;
	blx__shutdown_step(&handover, &view);
	return blx__shutdown_delays_stop(&handover, fleet.now_ns);
}

Test(stop_of_member, a_slow_release_leaves_time_for_its_report)
{
	run("", BLX_UNIT_INACTIVE);
	fake.unit->parts.data_kind = BLX__DATA_DRBD;
	tell(fake.target, BLX_UNIT_INACTIVE, true);
	cr_assert(waits_after(100));
	tell(fake.unit, BLX_UNIT_INACTIVE, false);
	cr_assert(waits_without_report_after(9));
	cr_assert_not(waits_without_report_after(2));
}

Test(stop_of_member, a_stop_just_before_the_limit_leaves_time_for_its_report)
{
	run("", BLX_UNIT_INACTIVE);
	tell(fake.target, BLX_UNIT_INACTIVE, true);
	cr_assert(waits_after(19));
	tell(fake.unit, BLX_UNIT_INACTIVE, false);
	cr_assert(waits_without_report_after(9));
	cr_assert_not(waits_without_report_after(2));
}

static void stop_with_job(const char *sub)
{
	blx_unit_status status = {.size = sizeof status, .active = BLX_UNIT_DEACTIVATING, .job = 1};

	run("", BLX_UNIT_INACTIVE);
	host.agent.lease_ns = FLEET_S;
	cr_assert(waits_after(1));
	tell(fake.target, BLX_UNIT_INACTIVE, false);
	(void)snprintf(status.sub, sizeof status.sub, "%s", sub);
	fake.member->changed(fake.member, &status);
}

Test(stop_of_member, a_restart_asks_for_a_longer_lease)
{
	stop_with_job(BLX__SUB_RESTARTS);
	cr_assert(blx__shutdown_awaits_restart(&handover));
	cr_assert_not(waits_after(4));
}

Test(stop_of_member, another_stop_keeps_the_short_lease)
{
	stop_with_job("stop-sigterm");
	cr_assert_not(blx__shutdown_awaits_restart(&handover));
	cr_assert_not(waits_after(1));
}
