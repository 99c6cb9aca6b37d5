/* SPDX-License-Identifier: Apache-2.0 */
/* The call or the report for each action of lifecycle_table.h. */
#include "workload/host/decide/lifecycle_poll.h"

#include "core/base/assert.h"
#include "store/record/service/unit_lack.h"
#include "store/record/table/names.h"
#include "workload/host/decide/data_steps.h"

#include <stdio.h>
#include <string.h>

static void report(struct blx__agent_step *step, int seen, int reason, const char *detail)
{
	PRE(seen != BLX_SERVICE_UNKNOWN); /* that would report nothing */

	step->seen = seen;
	step->reason = reason;
	(void)snprintf(step->detail, sizeof step->detail, "%.255s", detail);
}

/* A failure after a requested restart is its outcome, for which an operator may wait. */
static void count_failure(const struct blx__poll *poll, struct blx__agent_step *step)
{
	step->is_failure = step->seen != BLX_SERVICE_STOPPED || !poll->wish->is_suspended;
	step->was_restarted = poll->state->restarted >= poll->wish->restart;
}

/* Returns whether the lease of an earlier process may have ended the unit. The guard has it
 * stopped, and then kills it. */
static bool may_have_lapsed_before(const struct blx__poll *poll)
{
	const blx_unit_status *status = poll->status;

	if (blx__poll_has_run(poll) && poll->state->end != BLX__END_BEFORE_LEASE) {
		return false;
	}
	return status->active != BLX_UNIT_HAS_FAILED ||
	       (!poll->wish->shared && (strcmp(status->result, "timeout") == 0 ||
					       strcmp(status->result, "signal") == 0));
}

/* Reports that the unit ran and has ended, although nobody here wanted that. */
static void report_end(const struct blx__poll *poll, struct blx__agent_step *step)
{
	const blx_unit_status *status = poll->status;
	bool has_failed = status->active == BLX_UNIT_HAS_FAILED;
	char text[BLX__DETAIL_MAX];

	PRE(blx__unit_is_down(status));

	if (poll->state->end == BLX__END_UPGRADE) {
		report(step, BLX_SERVICE_STOPPED, BLX_REASON_UNIT_STOPPED, BLX__AGENT_UPGRADING);
		return;
	}
	/* Neither is a failure of the unit. A failed unit would stay so until a reboot. */
	if (poll->state->end == BLX__END_LEASE_LOST) {
		report(step, BLX_SERVICE_STOPPED, BLX_REASON_UNIT_STOPPED,
			"was stopped because the lease of its host had expired");
		return;
	}
	if (may_have_lapsed_before(poll)) {
		(void)snprintf(text, sizeof text, "ended while its host or its member was down%s%s",
			has_failed ? ", perhaps with its lease: " : "",
			has_failed ? blx__unit_cause_of(status) : "");
		report(step, BLX_SERVICE_STOPPED, BLX_REASON_UNIT_STOPPED, text);
		step->shows_lapse = !poll->wish->shared;
		return;
	}
	if (has_failed || strcmp(status->sub, BLX__SUB_PARTS) == 0) {
		(void)snprintf(text, sizeof text, "failed: %s", blx__unit_cause_of(status));
		report(step, BLX_SERVICE_FAILED, BLX_REASON_UNIT_FAILED, text);
	} else if (status->load == BLX_UNIT_NOT_FOUND && poll->view->unfit != NULL) {
		(void)snprintf(text, sizeof text, "ended, and its host %.230s", poll->view->unfit);
		blx__text_cut_whole(text);
		report(step, BLX_SERVICE_FAILED, BLX_REASON_UNIT_FAILED, text);
	} else if (status->load == BLX_UNIT_NOT_FOUND) {
		report(step, BLX_SERVICE_FAILED, BLX_REASON_UNIT_FAILED,
			"ended, and systemd has unloaded it: no cause is known");
	} else if (status->ended) {
		(void)snprintf(text, sizeof text, "ended: %s", status->cause);
		report(step, BLX_SERVICE_FAILED, BLX_REASON_UNIT_FAILED, text);
	} else {
		report(step, BLX_SERVICE_STOPPED, BLX_REASON_UNIT_STOPPED,
			"was stopped, but not by the cluster");
	}
	count_failure(poll, step);
}

/* A start that lacks its data or its program is no failure of the unit. */
static void report_error(const struct blx__poll *poll, struct blx__agent_step *step)
{
	bool lacks_data = poll->view->has_data && poll->failed->code == BLX__DATA_REFUSED;
	const char *cause = poll->failed->message;
	char text[BLX__DETAIL_MAX];

	/* Without its user the gate cannot run, and an unloaded unit does not say why. */
	if (poll->failed->code == BLX_ESKIPPED && poll->view->unfit != NULL) {
		(void)snprintf(
			text, sizeof text, "did not start, and its host %.220s", poll->view->unfit);
		blx__text_cut_whole(text);
		cause = text;
	}
	report(step, BLX_SERVICE_FAILED, lacks_data ? BLX_REASON_NO_DATA : BLX_REASON_START_FAILED,
		cause);
	step->is_failure = !lacks_data && poll->failed != poll->view->program_error;
	step->was_restarted = true;
}

static void report_crash(const struct blx__poll *poll, struct blx__agent_step *step)
{
	const char *cause = poll->state->crash;
	char text[BLX__DETAIL_MAX];

	(void)snprintf(text, sizeof text, "failed: %s%ssystemd starts it again (Restart=)", cause,
		cause[0] != '\0' ? "; " : "");
	report(step, BLX_SERVICE_FAILED, BLX_REASON_UNIT_FAILED, text);
	count_failure(poll, step);
	step->says_restarts = true;
}

static void report_stopped(const struct blx__poll *poll, struct blx__agent_step *step)
{
	if (poll->view->rests) {
		report(step, BLX_SERVICE_STOPPED, BLX_REASON_UNIT_STOPPED,
			"was stopped to save its state, before the cluster lost its majority");
	} else {
		report(step, BLX_SERVICE_STOPPED, BLX_REASON_NONE, "");
	}
}

static void report_outcome(const struct blx__run_memory *job, struct blx__agent_step *step)
{
	PRE(job->outcome != 0);

	step->is_note = true;
	step->job_state = job->outcome;
	step->job_exit = job->exit_status;
	step->reason = job->outcome == BLX__JOB_SUCCEEDED ? BLX_REASON_NONE
		       : job->outcome == BLX__JOB_FAILED  ? BLX_REASON_UNIT_FAILED
							  : BLX_REASON_UNIT_STOPPED;
	memcpy(step->detail, job->detail, sizeof step->detail);
}

/* Returns the enum blx_unit_verb; 0: the action is no call. */
static int verb_of(const struct blx__poll *poll, enum blx__action action)
{
	switch (action) {
	case BLX__DO_START:
	case BLX__DO_BIND:
		return BLX_UNIT_START;
	case BLX__DO_RESTART: /* a VM's driver restarts only a guest that runs */
		return poll->wish->vm && !blx__unit_is_up(poll->status) ? BLX_UNIT_START
									: BLX_UNIT_RESTART;
	case BLX__DO_KILL:
		return BLX_UNIT_KILL;
	case BLX__DO_STOP: /* a kill would leave the units around one that is down */
		return poll->state->stop_failed && !blx__unit_is_down(poll->status) ? BLX_UNIT_KILL
										    : BLX_UNIT_STOP;
	default:
		return 0;
	}
}

void blx__poll_effects(
	const struct blx__poll *poll, enum blx__action action, struct blx__agent_step *effects)
{
	effects->action = action;
	effects->verb = verb_of(poll, action);
	switch (action) {
	case BLX__DO_REPORT_RUNNING:
		report(effects, BLX_SERVICE_RUNNING, BLX_REASON_NONE, "");
		effects->was_restarted = poll->wish->job_state == BLX__JOB_NONE;
		break;
	case BLX__DO_REPORT_STOPPED:
		report_stopped(poll, effects);
		break;
	case BLX__DO_REPORT_END:
		report_end(poll, effects);
		break;
	case BLX__DO_REPORT_ERROR:
		report_error(poll, effects);
		break;
	case BLX__DO_REPORT_CRASH:
		report_crash(poll, effects);
		break;
	case BLX__DO_REPORT_CHECK:
		report(effects, BLX_SERVICE_FAILED, BLX_REASON_CHECK_FAILED, poll->view->unready);
		count_failure(poll, effects);
		break;
	case BLX__DO_REPORT_LEFT:
		effects->has_left = true;
		break;
	case BLX__DO_FORGIVE:
		effects->is_calm = true;
		break;
	case BLX__DO_CLAIM:
		effects->is_note = true;
		effects->job_state = BLX__JOB_CLAIMED;
		break;
	case BLX__DO_DECLINE:
		report(effects, BLX_SERVICE_FAILED, BLX_REASON_START_FAILED,
			blx__run_obstacle(poll));
		break;
	case BLX__DO_REPORT_OUTCOME:
		report_outcome(&poll->state->job, effects);
		break;
	default:
		break;
	}
	effects->was_restarted =
		effects->was_restarted && poll->restart_wait == BLX__RESTART_WAITS_NOT;
	blx__poll_add_notes(poll, effects);
}
