/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/lifecycle.h"
#include "store/record/table/fields.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

#define S   INT64_C(1000000000)

#define NOW ((uint64_t)(1000 * S))

static struct blx__agent_wish wish;
static struct blx__lifecycle state;
static struct blx__agent_view view;
static blx_unit_status status;
static struct blx__agent_step step;

/* An exclusive service of this host's that is wanted, with a lease; its unit as told. */
static void given(int active)
{
	wish = (struct blx__agent_wish){.owned = true,
		.here = true,
		.wanted = BLX_SERVICE_RUNNING,
		.epoch = 3,
		.stop_ms = 500};
	status =
		(blx_unit_status){.size = sizeof status, .load = BLX_UNIT_LOADED, .active = active};
	state = (struct blx__lifecycle){.up_ns = NOW - 60 * S,
		.stopping_ns = NOW,
		.set_up = active == BLX_UNIT_ACTIVE ? 3 : 0};
	view = (struct blx__agent_view){
		.wish = &wish, .status = &status, .lease = BLX__HOST_LEASE_VALID};
}

static void when_decided(void)
{
	struct blx__lifecycle_event event = {
		.kind = BLX__ON_POLL, .now_ns = NOW, .wish = &wish, .view = &view};

	state.unit.active = status.active;
	blx__lifecycle_step(&state, &event, &step);
}

static void then(int verb, int seen)
{
	cr_assert_eq(step.verb, verb);
	cr_assert_eq(step.seen, seen);
}

Test(agent, one_that_should_run_is_started)
{
	given(BLX_UNIT_INACTIVE);
	when_decided();
	then(BLX_UNIT_START, 0);
}

Test(agent, without_a_lease_nothing_exclusive_is_started)
{
	given(BLX_UNIT_INACTIVE);
	view.lease = BLX__HOST_LEASE_EXPIRED;
	when_decided();
	then(0, 0);
	wish.shared = true;
	when_decided();
	then(BLX_UNIT_START, 0);
}

Test(agent, before_the_first_lease_a_shared_one_is_neither_started_nor_stopped)
{
	given(BLX_UNIT_INACTIVE);
	wish.shared = true;
	view.lease = BLX__HOST_LEASE_ABSENT;
	when_decided();
	then(0, 0);
	status.active = BLX_UNIT_ACTIVE;
	wish.seen = BLX_SERVICE_RUNNING;
	state.set_up = 3;
	when_decided();
	then(0, 0);
}

Test(agent, what_runs_when_the_lease_is_over_is_stopped)
{
	given(BLX_UNIT_ACTIVE);
	view.lease = BLX__HOST_LEASE_EXPIRED;
	when_decided();
	then(BLX_UNIT_STOP, 0);
}

Test(agent, a_run_that_never_had_a_lease_leaves_it_to_the_guard_until_one_would_be_over)
{
	given(BLX_UNIT_ACTIVE);
	view.lease = BLX__HOST_LEASE_AWAITED;
	when_decided();
	then(0, 0);
	view.lease = BLX__HOST_LEASE_ABSENT;
	when_decided();
	then(BLX_UNIT_STOP, 0);
}

Test(agent, one_that_runs_is_bound_first_and_then_told)
{
	given(BLX_UNIT_ACTIVE);
	state.set_up = 2;
	when_decided();
	then(BLX_UNIT_START, 0);
	state.set_up = 3;
	when_decided();
	then(0, BLX_SERVICE_RUNNING);
	wish.seen = BLX_SERVICE_RUNNING;
	when_decided();
	then(0, 0);
}

Test(agent, one_that_runs_without_a_usable_file_is_stopped_after_three_failures)
{
	static const int loads[] = {BLX_UNIT_NOT_FOUND, BLX_UNIT_MASKED, BLX_UNIT_BAD};
	size_t i;

	for (i = 0; i < sizeof loads / sizeof loads[0]; i++) {
		given(BLX_UNIT_ACTIVE);
		state.set_up = 0;
		wish.seen = BLX_SERVICE_FAILED;
		wish.failures = 3;
		when_decided();
		then(BLX_UNIT_START, 0); /* it has a file */
		status.load = loads[i];
		when_decided();
		then(BLX_UNIT_STOP, 0);
		state.stop_failed = true;
		when_decided();
		then(BLX_UNIT_KILL, 0);
		state.retry_ns = NOW + S;
		when_decided();
		then(0, 0);
		state.retry_ns = 0;
		wish.failures = 2;
		when_decided();
		then(BLX_UNIT_START, 0);
		wish.failures = 3;
		state.set_up = 3; /* it was bound before it lost its file */
		when_decided();
		then(0, BLX_SERVICE_RUNNING);
	}
}

Test(agent, a_restart_is_done_once_and_told)
{
	given(BLX_UNIT_ACTIVE);
	wish.seen = BLX_SERVICE_RUNNING;
	wish.restart = 2;
	wish.restarted = 1;
	when_decided();
	then(BLX_UNIT_RESTART, 0);
	state.restarted = 2;
	when_decided();
	then(0, BLX_SERVICE_RUNNING);
	cr_assert(step.was_restarted);
}

Test(agent, one_that_went_down_is_told_before_it_is_started_again)
{
	given(BLX_UNIT_HAS_FAILED);
	state.ran = true;
	wish.seen = BLX_SERVICE_RUNNING;
	state.changed_ns = NOW;
	when_decided();
	then(0, 0);
	state.changed_ns = 0;
	when_decided();
	then(0, BLX_SERVICE_FAILED);
	cr_assert(step.is_failure);
	status.active = BLX_UNIT_INACTIVE;
	when_decided();
	then(0, BLX_SERVICE_STOPPED);
	cr_assert_str_eq(step.detail, "was stopped, but not by the cluster");
}

Test(agent, one_that_is_down_after_a_reboot_has_not_failed)
{
	given(BLX_UNIT_INACTIVE);
	wish.seen = BLX_SERVICE_RUNNING;
	status.ended = 1;
	when_decided();
	then(0, BLX_SERVICE_STOPPED);
	cr_assert(!step.is_failure);
	cr_assert_str_eq(step.detail, "ended while its host or its member was down");
}

Test(agent, what_a_start_came_to_is_told)
{
	given(BLX_UNIT_INACTIVE);
	state.failed.code = BLX_EMASKED;
	strcpy(state.failed.message, "start web.service: it is masked");
	when_decided();
	then(0, BLX_SERVICE_FAILED);
	cr_assert_str_eq(step.detail, state.failed.message);
}

Test(agent, a_start_that_a_shutdown_has_canceled_is_no_failure)
{
	given(BLX_UNIT_INACTIVE);
	state.failed.code = BLX_ECANCELED;
	state.failed_ns = NOW;
	when_decided();
	then(0, 0);
	state.failed_ns = 0;
	view.shuts_down = true;
	when_decided();
	then(0, 0);
	view.shuts_down = false;
	when_decided();
	then(0, BLX_SERVICE_FAILED);
}

Test(agent, an_evicted_host_reports_that_its_unit_is_not_ready)
{
	given(BLX_UNIT_INACTIVE);
	wish.seen = BLX_SERVICE_RUNNING;
	view.lease = BLX__HOST_LEASE_EXPIRED;
	when_decided();
	cr_assert_not(step.is_readiness);
	view.is_evicted = true;
	when_decided();
	then(0, 0);
	cr_assert(step.is_readiness);
	cr_assert_eq(step.readiness, BLX_READINESS_NOT_READY);
}

Test(agent, it_is_not_tried_again_too_soon)
{
	given(BLX_UNIT_INACTIVE);
	state.retry_ns = NOW + S;
	when_decided();
	then(0, 0);
}

Test(agent, what_was_taken_is_stopped_and_that_is_told)
{
	given(BLX_UNIT_ACTIVE);
	wish.owned = false;
	when_decided();
	then(BLX_UNIT_STOP, 0);
	status.active = BLX_UNIT_DEACTIVATING;
	state.stop.verb = BLX_UNIT_STOP;
	when_decided();
	then(0, 0);
	status.active = BLX_UNIT_INACTIVE;
	when_decided();
	then(0, 0); /* the call is under way still */
	state.stop.verb = 0;
	when_decided();
	then(0, BLX_SERVICE_STOPPED);
}

Test(agent, that_it_has_stopped_is_told_under_a_lease_only)
{
	given(BLX_UNIT_INACTIVE);
	wish.owned = false;
	view.lease =
		BLX__HOST_LEASE_EXPIRED; /* then the gate may not know yet that it is not to run */
	when_decided();
	then(0, 0);
}

Test(agent, one_that_waits_to_be_restarted_by_systemd_has_not_stopped)
{
	given(BLX_UNIT_ACTIVATING);
	wish.owned = false;
	when_decided();
	then(BLX_UNIT_STOP, 0);
	status.active = BLX_UNIT_INACTIVE;
	status.job = 1;
	when_decided();
	then(BLX_UNIT_STOP, 0);
}

Test(agent, a_start_by_hand_is_left_to_a_closed_gate_but_not_beyond_it)
{
	given(BLX_UNIT_ACTIVATING);
	wish.owned = false;
	wish.here = false;
	(void)strcpy(status.sub, "condition");
	when_decided();
	then(BLX_UNIT_STOP, 0);
	view.gate = BLX__GATE_IS_CLOSED;
	state.changed_ns = NOW - S;
	when_decided();
	then(0, 0);
	(void)strcpy(status.sub, "start-pre");
	when_decided();
	then(BLX_UNIT_STOP, 0);
}

Test(agent, a_stop_that_did_not_do_it_becomes_a_kill)
{
	given(BLX_UNIT_ACTIVE);
	wish.wanted = BLX_SERVICE_STOPPED;
	state.stop_failed = true;
	when_decided();
	then(BLX_UNIT_KILL, 0);
}

Test(agent, an_overdue_stop_becomes_a_kill_although_the_service_is_back)
{
	given(BLX_UNIT_DEACTIVATING);
	when_decided();
	then(0, 0);
	state.stop_failed = true;
	when_decided();
	then(BLX_UNIT_KILL, 0);
	state.set_up = wish.epoch; /* so another stop has begun since */
	when_decided();
	then(0, 0);
}

Test(agent, a_shared_service_joins_the_stop_of_its_last_run_but_not_of_this_one)
{
	given(BLX_UNIT_DEACTIVATING);
	wish.shared = true;
	when_decided();
	then(BLX_UNIT_STOP, 0);
	wish.seen = BLX_SERVICE_RUNNING;
	when_decided();
	then(0, 0);
}

Test(agent, a_shared_unit_gets_minutes_for_a_restart_and_no_limit_for_a_stop_by_others)
{
	given(BLX_UNIT_DEACTIVATING);
	wish.shared = true;
	wish.seen = BLX_SERVICE_RUNNING;
	state.stopping_ns = NOW - 900 * S;
	when_decided();
	then(0, 0);
	state.start.verb = BLX_UNIT_RESTART;
	state.stopping_ns = NOW - 179 * S;
	when_decided();
	then(0, 0);
	state.stopping_ns = NOW - 180 * S;
	when_decided();
	then(BLX_UNIT_KILL, 0);
}

Test(agent, a_restart_boots_a_vm_that_waits_for_systemd)
{
	given(BLX_UNIT_ACTIVATING);
	(void)strcpy(status.sub, "auto-restart");
	wish.vm = true;
	wish.restart = 1;
	when_decided();
	then(BLX_UNIT_START, 0);
}

Test(agent, a_start_under_way_gives_way_to_a_stop)
{
	given(BLX_UNIT_ACTIVATING);
	wish.owned = false;
	state.start.verb = BLX_UNIT_START;
	when_decided();
	then(BLX_UNIT_STOP, 0);
}

Test(agent, a_copy_that_is_nobodys_is_stopped)
{
	given(BLX_UNIT_ACTIVE);
	wish.owned = false;
	wish.here = false;
	when_decided();
	then(BLX_UNIT_STOP, 0);
	wish.epoch = 0; /* the cluster never ran it */
	when_decided();
	then(0, 0);
}

Test(agent, a_shared_one_that_went_elsewhere_is_stopped_and_that_is_told)
{
	given(BLX_UNIT_ACTIVE);
	wish.owned = wish.here = false;
	wish.shared = true;
	when_decided();
	then(BLX_UNIT_STOP, 0); /* this run has started it */
	state.set_up = 0;
	when_decided();
	then(0, 0); /* somebody else has */
	wish.left = true;
	when_decided();
	then(BLX_UNIT_STOP, 0);
	cr_assert_not(step.has_left);
	status.active = BLX_UNIT_INACTIVE;
	when_decided();
	then(0, 0);
	cr_assert(step.has_left);
	view.lease = BLX__HOST_LEASE_AWAITED;
	when_decided();
	cr_assert_not(step.has_left, "it may be of long ago that it went");
}

Test(agent, of_a_manager_that_is_lost_nothing_is_known)
{
	given(BLX_UNIT_LOST);
	wish.owned = false;
	when_decided();
	then(0, 0);
}

Test(agent, a_manager_that_is_silent_for_long_is_told_of_once_and_until_it_answers)
{
	struct blx__service service;

	given(BLX_UNIT_LOST);
	when_decided();
	cr_assert(!step.is_note);
	view.silent = true;
	when_decided();
	cr_assert(step.is_note);
	then(0, 0);
	memset(&service, 0, sizeof service);
	service.seen = BLX_SERVICE_RUNNING;
	blx__agent_report(&step, S, &service);
	cr_assert_str_eq(service.detail, "its service manager does not answer");
	cr_assert_eq(service.reason, BLX_REASON_MANAGER_SILENT);
	cr_assert_eq(service.seen, BLX_SERVICE_RUNNING);
	wish.said_silent = true;
	when_decided();
	cr_assert(!step.is_note);
	status.active = BLX_UNIT_ACTIVE;
	view.silent = false;
	wish.owned = wish.here = false; /* it is not for others to take that back */
	when_decided();
	cr_assert(!step.is_note);
	wish.owned = wish.here = true;
	when_decided();
	cr_assert(step.is_note);
	blx__agent_report(&step, S, &service);
	cr_assert_str_eq(service.detail, "");
	cr_assert_eq(service.reason, BLX_REASON_NONE);
}

Test(agent, a_unit_that_has_ended_during_a_silence_is_not_ready_for_a_moment)
{
	given(BLX_UNIT_INACTIVE);
	wish.seen = BLX_SERVICE_RUNNING;
	wish.is_ready = wish.said_silent = true;
	state.changed_ns = NOW;
	when_decided();
	then(0, 0);
	cr_assert(!step.is_note && !step.is_readiness);
}

Test(agent, a_vm_is_not_ready_while_systemd_waits_to_boot_it_again)
{
	given(BLX_UNIT_ACTIVATING);
	(void)strcpy(status.sub, "auto-restart");
	wish.vm = true;
	wish.seen = BLX_SERVICE_RUNNING;
	state.set_up = 3;
	when_decided();
	cr_assert(step.is_readiness);
	cr_assert_eq(step.readiness, BLX_READINESS_NOT_READY);
}

/* The gate of a VM opens only during a start, which a restarted member has yet to make. */
Test(agent, what_lingers_behind_a_closed_gate_is_stopped_before_a_start)
{
	given(BLX_UNIT_DEACTIVATING);
	wish.vm = true;
	wish.seen = BLX_SERVICE_FAILED;
	view.gate = BLX__GATE_IS_OPEN;
	when_decided();
	then(0, 0);
	view.gate = BLX__GATE_IS_CLOSED;
	when_decided();
	then(BLX_UNIT_STOP, 0);
}

Test(agent, a_start_that_waits_for_a_late_stop_says_so_until_that_ends)
{
	given(BLX_UNIT_DEACTIVATING);
	status.job = true;
	state.stopping_ns = NOW - S / 2;
	when_decided();
	cr_assert(!step.is_note);
	state.stopping_ns = NOW - S;
	when_decided();
	cr_assert(step.is_note);
	cr_assert_eq(step.reason, BLX_REASON_STOP_FAILED);
	blx__agent_wish_decode_said(&wish, step.reason, step.detail);
	state.stopping_ns = NOW; /* a further kill */
	when_decided();
	cr_assert(!step.is_note);
	status.active = BLX_UNIT_ACTIVATING;
	when_decided();
	cr_assert(step.is_note);
	cr_assert_eq(step.reason, BLX_REASON_NONE);
}

Test(agent, a_unit_whose_restart_lacks_its_program_is_supervised_until_that_is_refused)
{
	static const blx_error not_found = {.code = BLX_EDEPENDENCY, .message = "not found"};

	given(BLX_UNIT_ACTIVE);
	wish.seen = BLX_SERVICE_RUNNING;
	wish.restart = 1;
	view.lacks_program = true;
	view.health = BLX__CHECK_GAVE_UP;
	view.unready = "sick";
	when_decided();
	cr_assert_neq(step.row->goals & 1U << BLX__GOAL_FETCH, 0);
	then(0, BLX_SERVICE_FAILED);
	cr_assert_not(step.was_restarted);
	view.program_error = &not_found;
	when_decided();
	cr_assert_eq(step.action, BLX__DO_REFUSE);
	then(0, 0);
}

static void given_record(const char *fields)
{
	static struct blx__service service;
	char text[512];
	int len = snprintf(text, sizeof text,
		"{\"wanted\":\"Running\",\"owner\":\"a\",\"seen_node\":\"a\",\"epoch\":3,%s}",
		fields);

	cr_assert_eq(blx__record_decode(
			     blx__record_of(BLX_RECORD_SERVICE), text, (size_t)len, &service, NULL),
		0);
	cr_assert_null(service.extra);
	blx__agent_wish_of(&service, (struct blx__host_id){.name = "a"}, &wish);
}

/* The details are spelled out here, because stored records have them. */
Test(agent, a_restarted_member_understands_the_details_of_release_0_4)
{
	given(BLX_UNIT_INACTIVE);
	view.is_upgrading = true;
	given_record("\"seen\":\"Stopped\",\"reason\":\"UnitStopped\",\"detail\":\"was stopped for "
		     "a package upgrade, and starts when that has finished\"");
	when_decided();
	then(0, 0);
	view.is_upgrading = false;
	when_decided();
	then(BLX_UNIT_START, 0);

	given(BLX_UNIT_ACTIVATING);
	given_record("\"reason\":\"StopFailed\",\"detail\":\"cannot start, because its last run "
		     "has not stopped in time\"");
	when_decided();
	cr_assert(step.is_note);
	cr_assert_eq(step.reason, BLX_REASON_NONE);
}

/* The member has noted the restart during RestartSec=, and was restarted before its call. */
Test(agent, a_process_of_restart_sec_does_not_pass_for_a_new_definition)
{
	for (unsigned i = 0; i < 4; i++) {
		given(BLX_UNIT_ACTIVE);
		wish.seen = BLX_SERVICE_RUNNING;
		wish.restart = 1;
		wish.restart_digest = view.restart_digest = 7;
		wish.is_outdated = i / 2;
		status.main_pid = 100;
		status.restarts = i % 2;
		when_decided();
		cr_assert_eq(step.finds_restart_done, i < 3, "%u", i);
		cr_assert_eq(step.verb, i < 3 ? 0 : BLX_UNIT_RESTART, "%u", i);
	}
}

/* Another version may say it in other words. */
Test(agent, that_a_manager_is_silent_is_read_from_the_reason_and_not_from_the_text)
{
	struct blx__service service;

	memset(&service, 0, sizeof service);
	(void)strcpy(service.detail, BLX__AGENT_SILENT);
	blx__agent_wish_of(&service, (struct blx__host_id){"A", 1}, &wish);
	cr_assert(!wish.said_silent);
	service.reason = BLX_REASON_MANAGER_SILENT;
	(void)strcpy(service.detail, "in other words");
	blx__agent_wish_of(&service, (struct blx__host_id){"A", 1}, &wish);
	cr_assert(wish.said_silent);
}

Test(agent, a_record_about_another_member_of_its_name_asks_nothing_of_a_host)
{
	static struct blx__service service = {.owner = "A",
		.seen_node = "A",
		.left_count = 1,
		.left = {"B"},
		.receiver = "C",
		.node_members_count = 3,
		.node_members = {{"A", 1}, {"B", 2}, {"C", 3}}};

	for (size_t i = 0; i < service.node_members_count; i++) {
		struct blx__host_id host = {service.node_members[i].node, (int64_t)i + 1};

		blx__agent_wish_of(&service, host, &wish);
		cr_assert(i == 0 ? wish.owned && wish.here : i == 1 ? wish.left : wish.receiving);
		host.member = 9;
		blx__agent_wish_of(&service, host, &wish);
		cr_assert(!wish.owned && !wish.here && !wish.left && !wish.receiving);
	}
}

/* Whether that can be written down or not. */
Test(agent, what_has_to_stop_is_stopped_first)
{
	given(BLX_UNIT_ACTIVE);
	wish.said_silent = true;
	view.lease = BLX__HOST_LEASE_EXPIRED;
	when_decided();
	then(BLX_UNIT_STOP, 0);
	cr_assert(step.is_note);
}

Test(agent, half_of_the_failures_are_forgotten_with_each_while_that_it_runs)
{
	struct blx__service service;

	memset(&service, 0, sizeof service);
	step = (struct blx__agent_step){.seen = BLX_SERVICE_FAILED, .is_failure = true};
	blx__agent_report(&step, 1000 * S, &service);
	blx__agent_report(&step, 1001 * S, &service);
	blx__agent_report(&step, 9999 * S, &service);
	cr_assert_eq(service.failures, 3);
	given(BLX_UNIT_ACTIVE);
	wish.seen = BLX_SERVICE_RUNNING;
	wish.failures = 3;
	when_decided();
	cr_assert(!step.is_calm);
	state.up_ns = 0;
	when_decided();
	then(0, 0);
	cr_assert(step.is_calm);
	service.seen = BLX_SERVICE_RUNNING;
	blx__agent_report(&step, 10000 * S, &service);
	cr_assert_eq(service.failures, 1);
	cr_assert_eq(service.seen, BLX_SERVICE_RUNNING);
}

Test(agent, a_crash_before_it_was_told_to_run_is_a_failure_too)
{
	given(BLX_UNIT_HAS_FAILED);
	wish.seen = BLX_SERVICE_FAILED;
	state.ran = true;
	(void)strcpy(status.cause, "signal: SEGV");
	when_decided();
	then(0, BLX_SERVICE_FAILED);
	cr_assert(step.is_failure);
	cr_assert_str_eq(step.detail, "failed: signal: SEGV");
	state.ran = false;
	when_decided();
	then(BLX_UNIT_START, 0);
}

Test(agent, a_kill_while_the_member_was_down_may_be_that_of_the_guard)
{
	given(BLX_UNIT_HAS_FAILED);
	wish.seen = BLX_SERVICE_RUNNING;
	(void)strcpy(status.result, "signal");
	when_decided();
	then(0, BLX_SERVICE_STOPPED);
	cr_assert(!step.is_failure && strstr(step.detail, "lease") != NULL);
	state.ran = true;
	when_decided();
	cr_assert(step.is_failure);
	state.end = BLX__END_BEFORE_LEASE;
	when_decided();
	cr_assert(!step.is_failure);
	(void)strcpy(status.result, "exit-code");
	when_decided();
	cr_assert(step.is_failure);
}

Test(agent, the_report_of_a_crash_is_corrected_when_systemd_gives_up)
{
	given(BLX_UNIT_HAS_FAILED);
	wish.seen = BLX_SERVICE_FAILED;
	state.said_restarts = true;
	state.retry_ns = NOW + S;
	(void)strcpy(status.cause, "exit-code: exit status 1");
	when_decided();
	then(0, 0);
	cr_assert(step.is_note && !step.is_failure && !step.says_restarts);
	cr_assert_str_eq(step.detail,
		"failed: exit-code: exit status 1; systemd has given up restarting it");
	state.retry_ns = 0;
	when_decided();
	then(BLX_UNIT_START, 0);
}

Test(agent, one_that_ended_by_itself_or_was_unloaded_has_failed)
{
	given(BLX_UNIT_INACTIVE);
	state.ran = true;
	wish.seen = BLX_SERVICE_RUNNING;
	status.ended = 1;
	(void)strcpy(status.cause, "exit status 0");
	when_decided();
	then(0, BLX_SERVICE_FAILED);
	cr_assert_str_eq(step.detail, "ended: exit status 0");
	status.ended = 0;
	status.load = BLX_UNIT_NOT_FOUND;
	when_decided();
	then(0, BLX_SERVICE_FAILED);
	view.unfit = "does not have the user that runs the program: web";
	when_decided();
	then(0, BLX_SERVICE_FAILED);
	cr_assert_str_eq(step.detail,
		"ended, and its host does not have the user that runs the program: web");
}

Test(agent, one_that_failed_before_is_told_to_run_when_it_has_been_up_for_a_while)
{
	given(BLX_UNIT_ACTIVE);
	wish.failures = 3;
	wish.seen = BLX_SERVICE_FAILED;
	state.up_ns = NOW;
	when_decided();
	then(0, 0);
	cr_assert_eq(blx__agent_proof_ns(&wish), (uint64_t)(4 * S));
	wish.failures = 100;
	cr_assert_eq(blx__agent_proof_ns(&wish), (uint64_t)(30 * S));
	wish.migrating = true; /* somebody waits for it */
	cr_assert_eq(blx__agent_proof_ns(&wish), 0);
	wish.failures = 0;
	wish.migrating = false;
	cr_assert_eq(blx__agent_proof_ns(&wish), 0);
}

Test(agent, the_state_stays_while_it_is_moved)
{
	struct blx__service service;

	memset(&service, 0, sizeof service);
	service.state = BLX_SERVICE_MIGRATING;
	service.timestamp = 5;
	step = (struct blx__agent_step){.seen = BLX_SERVICE_STOPPED};
	blx__agent_report(&step, 7, &service);
	cr_assert_eq(service.state, BLX_SERVICE_MIGRATING);
	cr_assert_eq(service.timestamp, 5);
	cr_assert_eq(service.seen, BLX_SERVICE_STOPPED);
	service.state = BLX_SERVICE_RUNNING;
	blx__agent_report(&step, 8, &service);
	cr_assert_eq(service.state, BLX_SERVICE_STOPPED);
	cr_assert_eq(service.timestamp, 8);
}

Test(agent, the_wait_doubles_up_to_two_minutes)
{
	cr_assert_eq(blx__agent_backoff_ns(0), (uint64_t)(1 * S));
	cr_assert_eq(blx__agent_backoff_ns(1), (uint64_t)(1 * S));
	cr_assert_eq(blx__agent_backoff_ns(4), (uint64_t)(8 * S));
	cr_assert_eq(blx__agent_backoff_ns(100), (uint64_t)(120 * S));
}

Test(agent, a_unit_that_takes_long_to_stop_is_not_ready)
{
	given(BLX_UNIT_DEACTIVATING);
	wish.seen = BLX_SERVICE_RUNNING;
	state.changed_ns = NOW;
	when_decided();
	cr_assert_not(step.is_readiness, "a quick stop needs only the report of its end");
	state.changed_ns = 0;
	strcpy(status.sub, "parts");
	strcpy(status.cause, "srv.mount is busy");
	when_decided();
	then(0, 0);
	cr_assert(step.is_readiness);
	cr_assert_eq(step.readiness, BLX_READINESS_NOT_READY);
	cr_assert_str_eq(step.detail, "its unit is stopping: srv.mount is busy");

	wish.restart = 1;
	when_decided();
	cr_assert_not(step.is_readiness, "the record says that it restarts");
}

Test(agent, a_guest_that_ends_while_it_is_copied_is_not_ready)
{
	given(BLX_UNIT_DEACTIVATING);
	wish.seen = BLX_SERVICE_RUNNING;
	wish.vm = wish.migrating = true;
	state.set_up = 3;
	when_decided();
	cr_assert_not(step.is_readiness, "the record says that it migrates");

	wish.sending = true;
	when_decided();
	then(0, 0);
	cr_assert(step.is_readiness);
	cr_assert_eq(step.readiness, BLX_READINESS_NOT_READY);
}

Test(agent, a_unit_that_is_restarted_by_hand_is_ready_only_when_it_is_up)
{
	given(BLX_UNIT_ACTIVATING);
	wish.seen = BLX_SERVICE_RUNNING;
	state.set_up = 3;
	when_decided();
	cr_assert(step.is_readiness);
	cr_assert_str_eq(step.detail, "its unit is not active");

	wish.readiness = BLX_READINESS_NOT_READY;
	wish.said_unready = true;
	state.changed_ns = NOW;
	when_decided();
	cr_assert_not(step.is_readiness, "a further change does not make it ready");
	status.active = BLX_UNIT_ACTIVE;
	when_decided();
	cr_assert(step.is_readiness);
	cr_assert_eq(step.readiness, BLX_READINESS_UNKNOWN);
	cr_assert_eq(step.reason, BLX_REASON_NONE);
}
