/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/run.h"

#include "core/base/assert.h"
#include "core/base/time.h"
#include "workload/host/decide/lifecycle_poll.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The guard kills a unit twice its stop timeout after the lease. The news may take this long. */
#define KILL_SLACK_MS 1000

#define SHUT_DOWN     "its host has shut down"

/* ---- the state of the unit ------------------------------------------------------ */

/* True if the process has ended by itself, and the unit remains (RemainAfterExit=). */
static bool has_exited(const blx_unit_status *status)
{
	return status->active == BLX_UNIT_ACTIVE && !status->job &&
	       strcmp(status->sub, "exited") == 0;
}

/* A unit of Type=oneshot is activating while its process runs. */
static bool has_process(const blx_unit_status *status)
{
	return status->active == BLX_UNIT_ACTIVATING
		       ? strcmp(status->sub, "condition") != 0
		       : status->active == BLX_UNIT_ACTIVE || status->active == BLX_UNIT_RELOADING;
}

/* Reads the form that blx_unit_status documents for its cause, because blixard-agentd does not pass
 * the numbers on. NULL: the cause has another prefix. */
static const char *cause_after(const blx_unit_status *status, const char *prefix)
{
	size_t len = strlen(prefix);

	return memcmp(status->cause, prefix, len) == 0 ? status->cause + len : NULL;
}

/* 0: there is no exit status. */
static int64_t exit_status_of(const blx_unit_status *status)
{
	const char *text = cause_after(status, "exit-code: exit status ");
	long number = text != NULL ? strtol(text, NULL, 10) : 0;

	return number > 0 && number <= 255 ? number : 0;
}

/* True if a signal that systemd counts as no failure has ended the process. */
static bool was_terminated(const blx_unit_status *status)
{
	return cause_after(status, "signal ") != NULL;
}

/* ---- the outcome ---------------------------------------------------------------- */

static void conclude(struct blx__run_memory *memory, int outcome, const char *detail)
{
	memory->outcome = outcome;
	memory->claims = 0;
	(void)snprintf(memory->detail, sizeof memory->detail, "%.255s", detail);
}

/* After these errors, only the status of the unit tells what has become of the start. */
static bool is_inconclusive(const blx_error *error)
{
	return error == NULL || error->code == BLX_ETIMEOUT || error->code == BLX_EPROTO;
}

/* systemd forgets a unit that has ended without a failure, and it counts SIGTERM as no failure. The
 * unit of a command remains after its exit, so one that is gone was stopped. An installed unit has
 * succeeded if nothing is known to have stopped or killed it, by news that is not older than its
 * end. */
static void judge_down(const struct blx__poll *poll, struct blx__run_memory *memory)
{
	const blx_unit_status *status = poll->status;
	bool has_run = memory->has_seen_process || blx__poll_is_set_up(poll);
	bool is_canceled = poll->failed != NULL && poll->failed->code == BLX_ECANCELED;
	/* The unit may also be failed from an earlier run. */
	bool has_failed = status->active == BLX_UNIT_HAS_FAILED &&
			  (has_run || poll->wish->seen == BLX_SERVICE_RUNNING ||
				  (poll->failed != NULL && poll->failed->code == BLX_EFAILED));

	if (memory->has_lapsed || poll->view->shuts_down) {
		conclude(memory, BLX__JOB_LOST,
			poll->view->shuts_down
				? SHUT_DOWN
				: "it was stopped because the lease of its host had expired");
	} else if (has_failed) {
		memory->exit_status = exit_status_of(status);
		memory->may_be_of_shutdown = true;
		conclude(memory, BLX__JOB_FAILED,
			status->cause[0] != '\0' ? status->cause : "it failed");
	} else if (!blx__poll_holds(poll, BLX__IF_SETTLED) ||
		   !blx__poll_holds(poll, BLX__IF_CERTAIN) || poll->view->may_shut_down) {
		return;
	} else if (!is_inconclusive(poll->failed) && !is_canceled) {
		conclude(memory, BLX__JOB_FAILED, poll->failed->message);
	} else if (memory->is_stop_sent) {
		conclude(memory, BLX__JOB_LOST,
			"its member has stopped it, because the host could not hold its lease");
	} else if (is_canceled || (has_run && poll->wish->transient)) {
		conclude(memory, BLX__JOB_LOST, "it was stopped, but not by the cluster");
	} else if (has_run && memory->may_be_stopped) {
		conclude(memory, BLX__JOB_LOST,
			"the guard may have stopped it: its host was suspended, or the guard had "
			"not "
			"got the lease");
	} else if (has_run && (memory->is_vouched || poll->wish->is_workload)) {
		conclude(memory, was_terminated(status) ? BLX__JOB_FAILED : BLX__JOB_SUCCEEDED,
			was_terminated(status) ? status->cause : "");
	} else {
		conclude(memory, BLX__JOB_LOST,
			"its outcome is unknown: its host, its member or the service manager was "
			"down");
	}
}

static void observe(const struct blx__poll *poll, struct blx__run_memory *memory)
{
	const blx_unit_status *status = poll->status;

	if (memory->claims > 0) { /* it is not started yet */
		if (poll->failed != NULL) {
			conclude(memory, BLX__JOB_FAILED, poll->failed->message);
		}
	} else if (has_exited(status)) {
		conclude(memory, status->cause[0] != '\0' ? BLX__JOB_FAILED : BLX__JOB_SUCCEEDED,
			status->cause);
	} else if (blx__unit_is_down(status) && !blx__poll_is_calling(poll) &&
		   poll->view->lease != BLX__HOST_LEASE_AWAITED) {
		judge_down(poll, memory);
	} else if (has_process(status) && poll->view->lease == BLX__HOST_LEASE_VALID) {
		memory->has_seen_process = true;
		memory->is_vouched = memory->is_vouched || memory->is_stop_overdue;
	}
}

/* The signal of a shutdown fails a oneshot unit, and the host may learn of the shutdown a moment
 * later. Returns whether the report of the failure must wait for that. */
static bool awaits_shutdown(const struct blx__poll *poll, struct blx__run_memory *memory)
{
	if (memory->may_be_of_shutdown && poll->view->shuts_down) {
		memory->exit_status = 0;
		conclude(memory, BLX__JOB_LOST, SHUT_DOWN);
	}
	memory->may_be_of_shutdown = memory->may_be_of_shutdown && !poll->view->shuts_down &&
				     poll->view->may_shut_down && blx__unit_is_down(poll->status);
	return memory->may_be_of_shutdown;
}

/* ---- a poll --------------------------------------------------------------------- */

const char *blx__run_obstacle(const struct blx__poll *poll)
{
	int load = poll->status->load;

	if (poll->failed != NULL) {
		return poll->failed->message;
	}
	if (load == BLX_UNIT_NOT_FOUND) {
		return poll->wish->transient ? NULL : "the unit is not installed";
	}
	return load == BLX_UNIT_MASKED ? "the unit is masked"
	       : load == BLX_UNIT_BAD  ? "the file of the unit is invalid"
				       : NULL;
}

static void note_lease(struct blx__run_memory *memory, const struct blx__agent_wish *wish,
	uint64_t now_ns, uint64_t until_ns)
{
	if (memory->epoch != wish->epoch) {
		*memory = (struct blx__run_memory){.epoch = wish->epoch};
	}
	/* A paused process may get a new lease before its next decision. */
	memory->has_lapsed = wish->job_state == BLX__JOB_CLAIMED && memory->claims == 0 &&
			     (memory->has_lapsed || (memory->lease_until_ns != 0 &&
							    now_ns >= memory->lease_until_ns));
	memory->lease_until_ns = until_ns;
}

/* Both times count suspensions. */
static void note_guard(struct blx__run_memory *memory, const struct blx__agent_wish *wish,
	uint64_t now_ns, uint64_t until_ns)
{
	PRE(memory->epoch == wish->epoch);

	if (wish->transient || wish->is_workload) {
		return; /* a command's unit shows that it was stopped, and a workload has no guard
			 */
	}
	memory->is_guard_in_doubt = now_ns >= until_ns;
	memory->may_be_stopped =
		wish->job_state == BLX__JOB_CLAIMED && memory->claims == 0 &&
		(memory->may_be_stopped ||
			(memory->guard_until_ns != 0 && now_ns >= memory->guard_until_ns));
	memory->guard_until_ns = until_ns;
	if (memory->first_held_ns == 0 && !memory->is_guard_in_doubt) {
		memory->first_held_ns = now_ns;
	}
	memory->is_stop_overdue =
		memory->first_held_ns != 0 &&
		now_ns >= memory->first_held_ns +
				  (uint64_t)((2 * wish->stop_ms + KILL_SLACK_MS) * BLX__NS_PER_MS);
	memory->is_vouched = memory->is_vouched || memory->claims > 0;
}

uint32_t blx__run_observe(const struct blx__poll *poll, struct blx__run_memory *memory)
{
	const struct blx__agent_view *view = poll->view;
	const struct blx__agent_wish *wish = poll->wish;
	bool is_claimed = wish->job_state == BLX__JOB_CLAIMED;
	bool is_final = true;
	bool has_new_process = poll->status != NULL && has_process(poll->status) &&
			       (wish->seen != BLX_SERVICE_RUNNING || wish->said_silent);

	PRE(wish->job_state != BLX__JOB_NONE);

	note_lease(memory, wish, poll->now_ns, view->times.lease_until_ns);
	note_guard(
		memory, wish, poll->now_ns + view->times.suspended_ns, view->times.guard_until_ns);
	if (is_claimed && memory->outcome == 0 && blx__poll_is_to_run(poll) &&
		poll->status != NULL && !view->has_former_unit) {
		observe(poll, memory);
	}
	if (is_claimed && memory->outcome != 0 && wish->here &&
		view->lease == BLX__HOST_LEASE_VALID) {
		is_final = !awaits_shutdown(poll, memory);
	}
	return (uint32_t)!memory->is_guard_in_doubt << BLX__IF_GUARDED |
	       (uint32_t)has_new_process << BLX__IF_PROCESS | (uint32_t)is_final << BLX__IF_FINAL;
}
