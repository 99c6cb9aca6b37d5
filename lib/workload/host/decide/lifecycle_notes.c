/* SPDX-License-Identifier: Apache-2.0 */
/* What a host writes beside a service's state: reasons for those who wait, and the readiness. */
#include "workload/host/decide/lifecycle_poll.h"

#include "core/base/time.h"
#include "store/record/service/unit_lack.h"
#include "store/record/table/names.h"

#include <stdio.h>
#include <string.h>

/* ---- reasons --------------------------------------------------------------------- */

/* Corrects the report of a crash after systemd has given the unit up, mostly at its start limit.
 * That failure is counted already. Its cause may be known only now, because each restart clears
 * it. */
static void note_given_up(const struct blx__poll *poll, struct blx__agent_step *step)
{
	enum blx__goal goal = poll->situation.goal;

	if ((goal == BLX__GOAL_RUN || goal == BLX__GOAL_RESTART || goal == BLX__GOAL_MAINTAIN) &&
		poll->situation.phase == BLX__UNIT_IS_DOWN && poll->failed == NULL &&
		step->action == BLX__DO_WAIT && poll->state->said_restarts &&
		poll->view->refusal == NULL && blx__poll_holds(poll, BLX__IF_SETTLED) &&
		poll->status->active == BLX_UNIT_HAS_FAILED) {
		step->is_note = true;
		step->reason = BLX_REASON_UNIT_FAILED;
		(void)snprintf(step->detail, sizeof step->detail,
			"failed: %.200s; systemd has given up restarting it",
			blx__unit_cause_of(poll->status));
	}
}

/* Says which part holds up the stop. It goes with a further try, which limits its rate. */
static void note_stuck_part(const struct blx__poll *poll, struct blx__agent_step *step)
{
	const struct blx__agent_wish *wish = poll->wish;

	if (step->verb == BLX_UNIT_KILL && poll->view->lease == BLX__HOST_LEASE_VALID &&
		wish->here && strcmp(poll->status->sub, BLX__SUB_PARTS) == 0) {
		(void)snprintf(
			step->detail, sizeof step->detail, "cannot stop: %s", poll->status->cause);
		step->reason = BLX_REASON_STOP_FAILED;
		step->is_note = !blx__agent_is_same_detail(step->detail, wish->detail);
	}
}

/* A start waits for the end of the last run. Once that exceeds its timeouts, the service is no
 * longer merely starting. */
static void note_late_stop(const struct blx__poll *poll, struct blx__agent_step *step)
{
	const struct blx__agent_wish *wish = poll->wish;
	uint64_t limit_ns = 2 * (uint64_t)blx__agent_planned_stop_ms(wish) * BLX__NS_PER_MS;
	bool is_noted = wish->said_late_stop;
	bool is_late = poll->status->active == BLX_UNIT_DEACTIVATING &&
		       (is_noted || poll->state->stop_failed ||
			       poll->now_ns - poll->state->stopping_ns >= limit_ns);

	if (wish->seen == BLX_SERVICE_UNKNOWN && step->seen == BLX_SERVICE_UNKNOWN &&
		!wish->migrating && is_late != is_noted) {
		step->is_note = true;
		step->reason = is_late ? BLX_REASON_STOP_FAILED : BLX_REASON_NONE;
		(void)snprintf(step->detail, sizeof step->detail, "%s",
			is_late ? BLX__AGENT_LATE_STOP : "");
	}
}

static void note_dependency(const struct blx__poll *poll, struct blx__agent_step *step)
{
	const struct blx__agent_wish *wish = poll->wish;

	if (poll->view->dependency == NULL) {
		return;
	}
	step->reason = BLX_REASON_DEPENDENCY_PENDING;
	step->is_starting = poll->view->is_dependency_coming;
	blx__dependency_explain(poll->view->dependency, poll->view->dependency_state, step->detail,
		sizeof step->detail);
	/* A drain takes a service that is down at once, and would wait for one that is Starting. */
	if (wish->seen == BLX_SERVICE_UNKNOWN) {
		step->seen = BLX_SERVICE_STOPPED;
	} else {
		step->is_note = !wish->said_awaits_dependency ||
				step->is_starting != wish->said_starting ||
				!blx__agent_is_same_detail(step->detail, wish->detail);
	}
}

/* The claim of a job's run replaces the reason anyway. */
static void note_dependencies_ready(const struct blx__poll *poll, struct blx__agent_step *step)
{
	if (poll->wish->said_awaits_dependency && poll->wish->job_state == BLX__JOB_NONE &&
		(step->verb == BLX_UNIT_START || step->awaited == BLX__IF_NUMBERED)) {
		step->is_note = true; /* with no reason */
	}
}

/* A maintenance has ended the wait of a restart for another service. */
static void note_ended_wait(const struct blx__poll *poll, struct blx__agent_step *step)
{
	if (poll->situation.goal == BLX__GOAL_MAINTAIN && poll->wish->said_awaits_dependency &&
		!blx__agent_step_reports(step)) {
		step->is_note = true; /* with no reason */
	}
}

/* Reports that the service manager does not answer, so that a waiting operator can read why. */
static void note_silence(const struct blx__poll *poll, struct blx__agent_step *step)
{
	const struct blx__agent_wish *wish = poll->wish;
	bool known = poll->status != NULL;
	bool has_ended = wish->seen == BLX_SERVICE_STOPPED || wish->seen == BLX_SERVICE_FAILED;
	bool waits;

	/* The record is already right, or another host reports this service. */
	if (wish->said_silent != known || !(wish->owned || wish->here)) {
		return;
	}
	waits = blx__poll_is_to_run(poll) || (wish->here && !has_ended);
	step->is_note = known || (poll->view->silent && waits);
	step->reason = known ? BLX_REASON_NONE : BLX_REASON_MANAGER_SILENT;
	(void)snprintf(step->detail, sizeof step->detail, "%s", known ? "" : BLX__AGENT_SILENT);
}

/* ---- readiness ------------------------------------------------------------------- */

/* A cause may differ at each probe, so the pause between two reports of it doubles. */
static bool is_new_cause(const struct blx__poll *poll, const char *cause)
{
	const struct blx__lifecycle *state = poll->state;

	return state->causes > 0 &&
	       poll->now_ns - state->cause_ns >= (uint64_t)BLX__NS_PER_S << state->causes &&
	       cause != NULL && cause[0] != '\0' &&
	       !blx__agent_is_same_detail(cause, poll->wish->detail);
}

/* Adds the readiness to a report of Running, or reports a change of it or of its cause. */
static void note_readiness(const struct blx__poll *poll, int readiness, const char *unready,
	bool is_in_grace, struct blx__agent_step *step)
{
	const struct blx__agent_wish *wish = poll->wish;
	const char *paused = poll->view->paused;
	bool is_unready = paused == NULL && readiness == BLX_READINESS_NOT_READY;
	bool is_starting = is_unready && is_in_grace;
	const char *cause = is_unready ? unready : paused;

	readiness = paused != NULL ? BLX_READINESS_NOT_READY : readiness;
	if (step->seen == BLX_SERVICE_UNKNOWN) {
		step->is_readiness =
			wish->seen == BLX_SERVICE_RUNNING && !step->is_note && !step->is_calm &&
			(readiness != wish->readiness || is_unready != wish->said_unready ||
				(is_unready && is_starting != wish->said_starting) ||
				(paused != NULL) != wish->said_paused ||
				is_new_cause(poll, cause) ||
				!blx__reach_is_same(poll->view->reach, wish->reach));
	}
	if (step->seen != BLX_SERVICE_RUNNING && !step->is_readiness) {
		return;
	}
	if (is_unready && (cause == NULL || cause[0] == '\0')) {
		cause = "it is not ready";
	}
	step->reach = poll->view->reach;
	step->readiness = readiness;
	step->is_starting = is_starting;
	step->reason = paused != NULL ? BLX_REASON_GUEST_PAUSED
		       : is_unready   ? BLX_REASON_CHECK_FAILED
				      : BLX_REASON_NONE;
	(void)snprintf(step->detail, sizeof step->detail, "%s", cause != NULL ? cause : "");
}

/* The record says Running until the unit is down, which a slow stop or a busy part may delay for
 * long. A restart that is due shows in the record already, and so does the migration of a VM,
 * except while its guest is copied. */
static bool is_interrupted(const struct blx__poll *poll)
{
	const struct blx__agent_wish *wish = poll->wish;

	return !blx__unit_is_up(poll->status) && !(wish->vm && wish->migrating && !wish->sending) &&
	       wish->job_state == BLX__JOB_NONE && !blx__poll_is_restart_open(poll) &&
	       (blx__poll_holds(poll, BLX__IF_SETTLED) || wish->said_unready);
}

static void note_interruption(const struct blx__poll *poll, struct blx__agent_step *step)
{
	const blx_unit_status *status = poll->status;
	bool has_cause = strcmp(status->sub, BLX__SUB_PARTS) == 0 && status->cause[0] != '\0';
	char text[BLX__DETAIL_MAX];

	(void)snprintf(text, sizeof text, "its unit is %s%s%.200s",
		status->active == BLX_UNIT_DEACTIVATING ? "stopping" : "not active",
		has_cause ? ": " : "", has_cause ? status->cause : "");
	blx__text_cut_whole(text);
	note_readiness(poll, BLX_READINESS_NOT_READY, text, false, step);
}

/* An evicted host loses its lease, but still writes. If the eviction ends before the failover, a
 * record that says only Running would read as ready. */
static bool is_stopped_by_eviction(const struct blx__poll *poll)
{
	const struct blx__agent_wish *wish = poll->wish;

	return poll->view->is_evicted && blx__poll_is_to_run(poll) && is_interrupted(poll) &&
	       !wish->stays;
}

/* The unit has ended during a silence. The report of that replaces the note of the silence. */
static bool would_pass_for_ready(const struct blx__poll *poll)
{
	return poll->wish->is_ready && !blx__unit_is_up(poll->status);
}

/* ---- all notes ------------------------------------------------------------------- */

void blx__poll_add_notes(const struct blx__poll *poll, struct blx__agent_step *effects)
{
	enum blx__goal goal = poll->situation.goal;
	enum blx__permission permission = poll->situation.permission;
	bool may_run = permission == BLX__PERMISSION_FULL || permission == BLX__PERMISSION_KEEP;
	bool runs = may_run && blx__poll_is_to_run(poll);

	if (goal == BLX__GOAL_PAUSE || goal == BLX__GOAL_REPLACE || goal == BLX__GOAL_CONCLUDE) {
		return;
	}
	if (poll->status == NULL) {
		note_silence(poll, effects);
		return;
	}
	/* A restart is not noted while the record says that a job holds it back. */
	if (effects->awaited == BLX__IF_ORDERED ||
		(effects->awaited == BLX__IF_NOTED && poll->wish->said_awaits_job &&
			poll->view->awaits_dependency)) {
		note_dependency(poll, effects);
		return;
	}
	if ((runs && poll->wish->job_state != BLX__JOB_NONE) ||
		(may_run && goal == BLX__GOAL_RECEIVE)) {
		return;
	}
	(runs ? note_given_up : note_stuck_part)(poll, effects);
	if (effects->seen == BLX_SERVICE_UNKNOWN && !effects->is_calm &&
		!(runs && would_pass_for_ready(poll))) {
		note_silence(poll, effects);
	}
	if (runs && !effects->is_note) {
		note_late_stop(poll, effects);
		note_ended_wait(poll, effects);
	}
	if (runs ? is_interrupted(poll) : is_stopped_by_eviction(poll)) {
		note_interruption(poll, effects);
	} else if (runs) {
		note_readiness(poll, poll->view->readiness, poll->view->unready,
			poll->view->is_in_grace, effects);
	}
	note_dependencies_ready(poll, effects);
}
