/* SPDX-License-Identifier: Apache-2.0 */
/* What each event does to the state. */
#include "workload/host/decide/lifecycle_poll.h"

#include "core/base/assert.h"
#include "core/base/time.h"
#include "workload/host/decide/data_steps.h"
#include "workload/host/decide/stay_host.h"

#include <string.h>

/* Pause before a stop without effect, or a call that the bus did not accept, is repeated. */
#define AGAIN_NS (500 * BLX__NS_PER_MS)

/* The same for a part that has refused to stop twice, as a busy mount does. */
#define BUSY_NS (2 * BLX__NS_PER_S)

/* The same for a start that has not brought the address back. */
#define RESTORE_NS (2 * BLX__NS_PER_S)

/* After a lease has expired, a stop by the guard begins within this time. */
#define LAPSE_NS (2 * BLX__NS_PER_S)

/* The status with which a run begins arrives within this time of the answer to its start. */
#define JUST_STARTED_NS (5 * BLX__NS_PER_S)

/* How long an upgrade may take to replace a program, after the host has last seen a sign of it. */
#define EARLY_NS (600 * BLX__NS_PER_S)

/* Linux's PID_MAX_LIMIT. Each invocation is greater. */
#define PID_MAX             (1 << 22)

#define CAUSE_DOUBLINGS_MAX 10

static bool was_up(const struct blx__lifecycle *state)
{
	return state->unit.active == BLX_UNIT_ACTIVE || state->unit.active == BLX_UNIT_RELOADING;
}

static void doubt_address(struct blx__lifecycle *state)
{
	if (state->address == BLX__ADDRESS_ADDED) {
		state->address = BLX__ADDRESS_IN_DOUBT;
	}
}

/* ---- the record and the unit ----------------------------------------------------- */

static void count_causes(struct blx__lifecycle *state, const struct blx__lifecycle_event *event)
{
	if (event->wish->readiness != BLX_READINESS_NOT_READY) {
		state->causes = 0;
	} else if (state->causes == 0 ||
		   !blx__agent_is_same_detail(event->record.before->detail, event->wish->detail)) {
		state->cause_ns = event->now_ns;
		state->causes += state->causes < CAUSE_DOUBLINGS_MAX;
	}
}

static void on_record(struct blx__lifecycle *state, const struct blx__lifecycle_event *event)
{
	const struct blx__agent_wish *before = event->record.before;
	const struct blx__agent_wish *wish = event->wish;

	if (wish->epoch != before->epoch) {
		state->failed.code = 0; /* of a start that was taken back before its report */
		state->end = state->end == BLX__END_UPGRADE ? BLX__END_OWN : state->end;
	}
	/* A start wakes a guest that stays here. It also binds or unbinds a unit that runs. */
	if ((before->sending && !wish->sending) || before->stays != wish->stays) {
		state->set_up = 0;
	}
	if (event->record.is_first) { /* continue the back-off of an earlier process */
		state->retry_ns = event->now_ns + blx__agent_left_ns(wish, event->record.time_ns);
	} else if (wish->epoch != before->epoch || wish->restart > before->restart ||
		   wish->command != before->command) {
		/* A new assignment, an operator's restart or a new definition does not wait. */
		state->retry_ns = 0;
	}
	count_causes(state, event);
}

/* Detects restarts by systemd (Restart=), including one that is still pending. An explicit
 * start resets systemd's counter to 0, and its answer may come after the crash. So the counter
 * alone does not show the first pending restart. */
static void count_runs(struct blx__lifecycle *state, const blx_unit_status *status)
{
	bool waits = blx__unit_awaits_restart(status);
	int64_t runs = 1 + (int64_t)status->restarts + waits;

	if (state->unit.runs > 0 &&
		(runs > state->unit.runs || (waits && !state->unit.awaits_restart))) {
		state->crashed = true;
		memcpy(state->crash, status->cause, sizeof state->crash);
	}
	state->unit.runs = runs;
	state->unit.awaits_restart = waits;
}

static void on_status(struct blx__lifecycle *state, const blx_unit_status *status, uint64_t now_ns)
{
	state->changed_ns = now_ns;
	if (blx__unit_is_up(status) &&
		(!was_up(state) || status->main_pid != state->unit.main_pid ||
			status->restarts != state->unit.restarts)) {
		state->up_ns = now_ns;
	}
	if (status->active == BLX_UNIT_DEACTIVATING &&
		state->unit.active != BLX_UNIT_DEACTIVATING) {
		state->stopping_ns = now_ns;
	}
	if (status->active != BLX_UNIT_LOST) {
		count_runs(state, status);
		if (state->start.verb != 0 && !blx__unit_is_up(status)) {
			state->started_ns =
				now_ns; /* a start that was to bind it begins a run now */
		}
	}
	state->ran = state->ran || blx__unit_is_up(status);
	state->is_tidy = state->is_tidy && blx__unit_is_down(status);
	state->unit.active = status->active;
	state->unit.main_pid = status->main_pid;
	state->unit.restarts = status->restarts;
}

/* ---- calls ----------------------------------------------------------------------- */

static void on_start_sent(struct blx__lifecycle *state, const struct blx__lifecycle_event *event)
{
	const struct blx__agent_wish *wish = event->wish;
	bool only_binds = event->sent.verb == BLX_UNIT_START && was_up(state);

	PRE(state->start.verb == 0 && state->stop.verb == 0);
	PRE(blx__agent_wish_is_to_run(wish));

	state->start.verb = event->sent.verb;
	state->start.epoch = wish->epoch;
	state->start.restart =
		only_binds || event->sent.is_former ? wish->restarted : wish->restart;
	state->start.stays = wish->stays;
	state->noted_restart = only_binds ? state->noted_restart : 0;
	state->end = BLX__END_OWN;
	state->started_ns = only_binds ? 0 : event->now_ns;
	if (!only_binds) {
		state->early_until_ns = state->was_stopped ? event->now_ns + EARLY_NS : 0;
	}
	state->stop_failed = state->stop_failed && was_up(state); /* a new run gets a clean stop */
	state->address = event->sent.has_address ? BLX__ADDRESS_ADDED : BLX__ADDRESS_NONE;
	state->revivals = wish->stays && !event->sent.is_covered ? state->revivals + 1 : 0;
	if (state->revivals > 0) { /* no report counts these failures */
		state->retry_ns = event->now_ns + blx__agent_backoff_ns(state->revivals);
	}
	state->job.claims = 0; /* a run is started once */
}

/* The gate refuses a start without a lease, and the guard ends one that is in flight. A job's run
 * is not started again, so it needs the error. No start follows a refusal of the data either. */
static bool has_lacked_lease(
	const struct blx__lifecycle *state, const struct blx__lifecycle_event *event)
{
	return !event->wish->shared && !state->start.stays &&
	       event->wish->job_state == BLX__JOB_NONE &&
	       event->done.error->code != BLX__DATA_REFUSED &&
	       (event->now_ns < state->lapse_until_ns || !event->done.has_lease);
}

/* Returns false if nobody waits for the start any more, or if this host has canceled it. */
static bool is_error_relevant(
	const struct blx__lifecycle *state, const struct blx__lifecycle_event *event)
{
	return blx__agent_wish_is_to_run(event->wish) && state->start.epoch == event->wish->epoch &&
	       (event->done.error->code != BLX_ECANCELED ||
		       (state->stop.verb == 0 && event->done.is_covered));
}

static void on_start_done(struct blx__lifecycle *state, const struct blx__lifecycle_event *event,
	struct blx__agent_step *effects)
{
	const blx_error *error = event->done.error;

	PRE(state->start.verb != 0);

	if (error->code == 0) {
		state->set_up = state->start.stays == event->wish->stays ? state->start.epoch : 0;
		state->restarted = state->start.restart;
		state->failed.code = 0;
		state->crashed = false;
		state->unit.awaits_restart = false;
		state->ran = true; /* it may have ended already */
		state->started_ns = state->started_ns != 0 ? event->now_ns : 0;
	} else {
		doubt_address(state);
		effects->logs_error = is_error_relevant(state, event);
	}
	/* Neither a lost bus nor a lost lease is a failure of the unit. */
	if (effects->logs_error &&
		(error->code == BLX_ECONNECT || has_lacked_lease(state, event))) {
		state->retry_ns = event->now_ns + AGAIN_NS;
	} else if (effects->logs_error) {
		state->retry_ns = event->now_ns + blx__agent_backoff_ns(event->wish->failures + 1);
		state->failed = *error;
		state->failed_ns = event->now_ns;
		state->up_ns = event->now_ns; /* the uptime of an old process must not hide that */
	}
	state->restore_ns = state->address != BLX__ADDRESS_NONE ? event->now_ns + RESTORE_NS : 0;
	state->start.verb = 0;
}

static void on_stop_sent(struct blx__lifecycle *state, const struct blx__lifecycle_event *event)
{
	PRE(state->stop.verb == 0);

	state->stop.verb = event->sent.verb;
	state->stop.is_racing = state->start.verb != 0 || event->sent.is_receiving;
	state->stopping_ns = event->now_ns;
	if (event->wish->job_state == BLX__JOB_CLAIMED && state->job.claims == 0) {
		state->job.is_stop_sent = true;
	}
}

static void on_stop_done(struct blx__lifecycle *state, const struct blx__lifecycle_event *event,
	struct blx__agent_step *effects)
{
	int code = event->done.error->code;
	bool is_part_busy = state->stop_failed && code == BLX_EFAILED && event->done.has_parts;

	PRE(state->stop.verb != 0);

	state->stop_failed = code != 0 && code != BLX_ECONNECT;
	state->is_tidy = code == 0 && state->stop.verb == BLX_UNIT_STOP && !state->stop.is_racing;
	/* The service may have come back to this host meanwhile. This end is no failure then. */
	state->ran = state->ran && (code != 0 || event->wish->seen == BLX_SERVICE_RUNNING);
	state->stop_again_ns = event->now_ns + (is_part_busy ? BUSY_NS : AGAIN_NS);
	state->stop.verb = 0;
	effects->logs_error = code != 0 && code != BLX_ECANCELED;
}

/* ---- reports --------------------------------------------------------------------- */

/* BLX_EDEPENDENCY: a secret, a file or another unit was missing. After a refused restart the old
 * process runs on, and must not hide the failure. */
static bool is_refusal(const struct blx__lifecycle *state, const struct blx__lifecycle_event *event)
{
	return !(state->set_up == event->wish->epoch && was_up(state)) &&
	       (state->failed.code == BLX_EPERM || state->failed.code == BLX_EDEPENDENCY ||
		       event->report.refusal == BLX_EPERM);
}

static void on_report_sent(struct blx__lifecycle *state, const struct blx__lifecycle_event *event)
{
	const struct blx__agent_step *step = event->report.step;

	state->noted_restart =
		step->restart_digest != 0 ? step->restart_digest : state->noted_restart;
	state->report.seen = step->seen;
	state->report.job_state = step->job_state;
	state->report.says_restarts = blx__agent_step_reports(step) && !step->is_readiness
					      ? step->says_restarts
					      : state->said_restarts;
	state->job.claims += step->job_state == BLX__JOB_CLAIMED;
	state->has_old_refusal = state->has_old_refusal && step->seen == BLX_SERVICE_UNKNOWN;
	if (step->is_failure) {
		state->was_refused = is_refusal(state, event);
		state->retry_ns = event->now_ns + blx__agent_backoff_ns(event->report.failures);
	} else if (state->revivals > 0 && step->seen == BLX_SERVICE_STOPPED) {
		state->retry_ns = 0; /* the record would not show why the service waits */
	}
	if (step->is_calm) {
		state->up_ns = event->now_ns;
	}
}

/* After another error than a conflict, the report may have been applied. */
static void on_report_done(struct blx__lifecycle *state, const struct blx__lifecycle_event *event)
{
	int code = event->done.error->code;
	int seen = state->report.seen;

	if (code == BLX_ECONFLICT && state->report.job_state == BLX__JOB_CLAIMED &&
		state->job.claims > 0) {
		state->job.claims--;
	}
	if (code != 0) {
		return;
	}
	state->said_restarts = state->report.says_restarts;
	if (seen == BLX_SERVICE_FAILED) {
		state->failed.code = 0;
		state->crashed = false;
	}
	if (seen == BLX_SERVICE_FAILED || seen == BLX_SERVICE_STOPPED) {
		state->ran = event->done.is_up;
	}
}

/* ---- a poll ---------------------------------------------------------------------- */

/* A lost lease is no failure of the unit, however the unit has ended. It does not explain an end
 * that an upgrade has caused before, and the next start must still wait for that upgrade. */
static void note_end(struct blx__lifecycle *state, const struct blx__lifecycle_event *event)
{
	const struct blx__agent_view *view = event->view;
	bool may_be_fenced = event->now_ns < state->lapse_until_ns;

	if (blx__agent_has_stopped(event->wish, view->status)) {
		state->ran = false;
		state->set_up = 0;
	}
	if (state->ran && !event->wish->shared && !view->is_unbound && !was_up(state) &&
		state->end != BLX__END_UPGRADE) {
		if (may_be_fenced || (view->lease != BLX__HOST_LEASE_VALID &&
					     view->lease != BLX__HOST_LEASE_AWAITED)) {
			state->end = BLX__END_LEASE_LOST;
		} else if (view->lease == BLX__HOST_LEASE_AWAITED && state->end == BLX__END_OWN) {
			state->end = BLX__END_BEFORE_LEASE;
		}
	} else if (was_up(state) && view->lease == BLX__HOST_LEASE_VALID && !may_be_fenced) {
		state->end = BLX__END_OWN; /* systemd has started it again */
	}
	state->crashed = state->crashed && state->end != BLX__END_LEASE_LOST;
}

/* systemd unloads a disabled unit after a clean end, and with it the evidence of a stop. A unit
 * that systemd or the kernel has ended has not "ended", but no stop gives it one of these results.
 */
static bool has_crashed(const blx_unit_status *status)
{
	static const char *const results[] = {"oom-kill", "watchdog", "start-limit-hit"};
	bool has = status->ended;

	for (size_t i = 0; !has && i < sizeof results / sizeof results[0]; i++) {
		has = strcmp(status->result, results[i]) == 0;
	}
	return has && status->active == BLX_UNIT_HAS_FAILED;
}

/* An upgrade cannot stop a transient unit, because no package owns it. A restarted member has
 * forgotten why the unit stopped, so it reads the cause from the record. */
static bool has_upgrade_stopped(const struct blx__lifecycle *state,
	const struct blx__agent_wish *wish, bool is_just_stopped)
{
	if (state->end != BLX__END_OWN || wish->is_suspended || wish->transient) {
		return false;
	}
	return state->ran
		       ? is_just_stopped
		       : state->set_up == 0 && state->start.verb == 0 && state->failed.code == 0 &&
				 wish->seen == BLX_SERVICE_STOPPED && wish->said_upgrading;
}

/* A package may stop a unit, replace its program, and start it. A start of the host in between runs
 * the old program. So the host waits for a package manager that it knows. Otherwise it notes that
 * its start may have come early. */
static void note_upgrade(struct blx__lifecycle *state, const struct blx__lifecycle_event *event)
{
	const struct blx__agent_view *view = event->view;
	const struct blx__agent_wish *wish = event->wish;
	bool is_just_started =
		state->started_ns != 0 &&
		(state->start.verb != 0 || event->now_ns - state->started_ns < JUST_STARTED_NS);

	if (view->is_upgrading && (is_just_started || event->now_ns < state->early_until_ns)) {
		state->early_until_ns = event->now_ns + EARLY_NS;
	}
	if (view->status == NULL || view->status->active == BLX_UNIT_LOST) {
		return;
	}
	if (!blx__agent_wish_is_to_run(wish) || wish->job_state != BLX__JOB_NONE ||
		blx__unit_is_up(view->status)) {
		state->was_stopped = false;
		state->end = state->end == BLX__END_UPGRADE ? BLX__END_OWN : state->end;
	} else if (blx__unit_is_down(view->status)) {
		bool is_just_stopped = !has_crashed(view->status) &&
				       state->end != BLX__END_LEASE_LOST &&
				       (state->ran || wish->seen == BLX_SERVICE_RUNNING);

		state->was_stopped = state->was_stopped || is_just_stopped;
		if (view->is_upgrading && has_upgrade_stopped(state, wish, is_just_stopped)) {
			state->end = BLX__END_UPGRADE;
			state->upgrade_ns = event->now_ns;
		}
	}
}

/* A program that the host cannot get fails a start once for each cause and each request. The end of
 * the last run is reported first. */
static bool is_program_error_due(const struct blx__poll *poll)
{
	const struct blx__agent_wish *wish = poll->wish;
	const blx_error *error = poll->view->program_error;
	bool is_requested = wish->restart > wish->restarted || wish->seen == BLX_SERVICE_UNKNOWN;

	if (error == NULL || poll->status == NULL || !blx__agent_wish_is_to_run(wish) ||
		!blx__unit_is_down(poll->status) || poll->state->ran ||
		wish->seen == BLX_SERVICE_RUNNING ||
		(wish->job_state == BLX__JOB_CLAIMED && poll->state->job.claims == 0)) {
		return false;
	}
	return is_requested ||
	       (!wish->is_suspended && !blx__agent_is_same_detail(wish->detail, error->message));
}

/* A unit with an invalid name, or one that belongs to another service, counts as down. Any other
 * refused unit counts as down only if it is, or another host would start a second instance. */
static void take_status(struct blx__poll *poll)
{
	static const blx_unit_status inactive = {
		.size = sizeof inactive, .active = BLX_UNIT_INACTIVE};
	const struct blx__agent_wish *wish = poll->wish;
	const blx_unit_status *status = poll->view->status;
	const blx_error *refusal = poll->view->refusal;
	bool awaits_answer = wish->seen != BLX_SERVICE_FAILED || wish->restart > wish->restarted ||
			     poll->state->has_old_refusal;

	if (refusal != NULL && (refusal->code == BLX_EINVAL || refusal->code == BLX_ECONFLICT)) {
		status = &inactive;
	}
	poll->status = status != NULL && status->active != BLX_UNIT_LOST ? status : NULL;
	if (refusal == NULL) {
		poll->failed = poll->state->failed.code != 0 ? &poll->state->failed : NULL;
		if (poll->failed == NULL && is_program_error_due(poll)) {
			poll->failed = poll->view->program_error;
		}
	} else if (awaits_answer && blx__unit_is_inactive(status)) {
		poll->failed = refusal;
	}
}

/* A unit without a main process, such as one of Type=oneshot, has only its invocation. */
static uint32_t run_id_of(const struct blx__poll *poll)
{
	return poll->status->main_pid != 0 ? poll->status->main_pid : poll->view->invocation;
}

/* A run whose main process has ended is still the same run. */
static bool is_other_run(const struct blx__poll *poll)
{
	int64_t noted = poll->wish->restart_pid;
	uint32_t id = run_id_of(poll);

	return id != 0 && id != noted && (noted == 0 || (id > PID_MAX) == (noted > PID_MAX));
}

/* Another process than the noted one proves the restart, unless this member knows that it has not
 * sent the call. A process that systemd has started by Restart= may have the old definition, so it
 * proves only a restart that brings no new one. */
static bool is_restart_done(const struct blx__poll *poll)
{
	int64_t digest = poll->view->restart_digest;

	return digest != 0 && digest == poll->wish->restart_digest &&
	       digest != poll->state->noted_restart && blx__poll_is_restart_due(poll) &&
	       !blx__poll_is_calling(poll) && poll->failed == NULL && poll->status != NULL &&
	       blx__unit_is_up(poll->status) && is_other_run(poll) &&
	       (poll->status->restarts == 0 || !poll->wish->is_outdated);
}

/* A unit that is up fulfils a retry. Its earlier crashes are not the outcome of that request. */
static void note_retry(struct blx__lifecycle *state, const struct blx__poll *poll)
{
	const struct blx__agent_wish *wish = poll->wish;
	const blx_unit_status *status = poll->view->status;

	if (blx__poll_is_retry(poll) && blx__poll_is_restart_due(poll) &&
		blx__agent_wish_is_to_run(wish) && !blx__poll_is_calling(poll) && status != NULL &&
		blx__unit_is_up(status)) {
		state->restarted = wish->restart;
		state->crashed = false;
	}
}

/* A unit that is down has no process to supervise, so its start waits for the program instead,
 * unless the former definition can start. */
static enum blx__restart_wait restart_wait_of(const struct blx__poll *poll)
{
	const struct blx__agent_view *view = poll->view;
	bool waits = view->has_former ||
		     ((view->lacks_program || view->is_barred) && !blx__unit_is_down(poll->status));

	if (view->defers_restart) {
		return BLX__RESTART_WAITS_FOR_LEADER;
	}
	return waits && blx__poll_is_restart_due(poll) ? BLX__RESTART_WAITS_FOR_PROGRAM
						       : BLX__RESTART_WAITS_NOT;
}

static enum blx__condition first_awaited(
	const struct blx__poll *poll, const struct blx__transition *row)
{
	uint32_t unmet = row->conditions & ~poll->conditions;

	return unmet != 0 ? (enum blx__condition)__builtin_ctz(unmet) : BLX__IF_COUNT;
}

/* These hold whatever the table says. */
static void check_effects(const struct blx__poll *poll, const struct blx__agent_step *effects)
{
	if (effects->verb == BLX_UNIT_START || effects->verb == BLX_UNIT_RESTART) {
		POST(blx__poll_is_to_run(poll) && !blx__poll_is_calling(poll));
		POST(!poll->view->lacks_program || effects->action == BLX__DO_BIND);
		/* Never two instances. */
		POST(poll->wish->shared || poll->view->lease == BLX__HOST_LEASE_VALID ||
			(poll->wish->stays && poll->view->is_unbound));
	}
	if (effects->verb != 0) {
		POST(effects->seen == BLX_SERVICE_UNKNOWN); /* one step at a time */
		POST(poll->view->refusal == NULL && poll->state->stop.verb == 0);
	}
	if (effects->action == BLX__DO_REPORT_STOPPED) { /* another host may then start it */
		POST(poll->view->lease == BLX__HOST_LEASE_VALID && !blx__poll_is_calling(poll));
		POST(blx__unit_is_down(poll->status));
	}
}

static void on_poll(struct blx__lifecycle *state, const struct blx__lifecycle_event *event,
	struct blx__agent_step *effects)
{
	const struct blx__agent_view *view = event->view;
	struct blx__poll poll = {
		.state = state, .view = view, .wish = event->wish, .now_ns = event->now_ns};
	const struct blx__transition *row;

	PRE(view->wish == event->wish);

	note_retry(state, &poll);
	note_end(state, event);
	note_upgrade(state, event);
	take_status(&poll);
	poll.restart_wait = restart_wait_of(&poll);
	if (is_restart_done(&poll)) {
		state->restarted = poll.wish->restart;
		effects->finds_restart_done = true;
	}
	poll.conditions = blx__poll_conditions(&poll);
	if (poll.wish->job_state != BLX__JOB_NONE) {
		poll.conditions |= blx__run_observe(&poll, &state->job);
	}
	poll.situation = blx__poll_situation(&poll);
	state->phase = poll.situation.phase;
	row = blx__transition_of(&poll.situation);
	INVARIANT(row->action != BLX__DO_IMPOSSIBLE);
	effects->row = row;
	effects->awaited = first_awaited(&poll, row);
	blx__poll_effects(
		&poll, effects->awaited == BLX__IF_COUNT ? row->action : BLX__DO_WAIT, effects);
	/* A note is written once. A second one would erase the proof of a call that was sent. */
	if (effects->awaited == BLX__IF_NOTED &&
		view->restart_digest != poll.wish->restart_digest) {
		INVARIANT(poll.status != NULL); /* no such row covers an unknown phase */
		effects->restart_digest = view->restart_digest;
		effects->restart_pid = run_id_of(&poll);
	}
	effects->waiver = blx__stay_waiver_of(&poll);
	check_effects(&poll, effects);
}

/* ---- the step -------------------------------------------------------------------- */

static void on_notice(struct blx__lifecycle *state, const struct blx__lifecycle_event *event)
{
	switch (event->kind) {
	case BLX__ON_GATE_CLOSED:
		doubt_address(state);
		break;
	case BLX__ON_LEASE_EXPIRED:
		if (!event->wish->shared && (state->ran || state->start.verb != 0)) {
			state->lapse_until_ns = event->now_ns + LAPSE_NS;
		}
		break;
	case BLX__ON_ADDRESS_GONE:
		if (state->start.verb == 0 && event->now_ns >= state->restore_ns) {
			doubt_address(state);
		}
		break;
	case BLX__ON_CAUSE_GONE:
		state->retry_ns = 0;
		break;
	case BLX__ON_REFUSAL_STALE:
		state->has_old_refusal = true;
		break;
	case BLX__ON_SETUP_STALE:
		state->set_up = 0;
		break;
	case BLX__ON_UNIT_REPLACED:
		state->unit.runs = 0;
		state->ran = false;
		state->crashed = false;
		break;
	case BLX__ON_DRIVER_STARTS:
		state->is_tidy = false;
		break;
	case BLX__ON_DRIVER_SETTLES:
		state->crashed = false;
		break;
	default:
		IMPOSSIBLE("an event with data");
	}
}

void blx__lifecycle_step(struct blx__lifecycle *state, const struct blx__lifecycle_event *event,
	struct blx__agent_step *ret_effects)
{
	*ret_effects = (struct blx__agent_step){.action = BLX__DO_WAIT, .awaited = BLX__IF_COUNT};
	switch (event->kind) {
	case BLX__ON_POLL:
		on_poll(state, event, ret_effects);
		break;
	case BLX__ON_RECORD:
		on_record(state, event);
		break;
	case BLX__ON_STATUS:
		on_status(state, event->status, event->now_ns);
		break;
	case BLX__ON_START_SENT:
		on_start_sent(state, event);
		break;
	case BLX__ON_START_DONE:
		on_start_done(state, event, ret_effects);
		break;
	case BLX__ON_STOP_SENT:
		on_stop_sent(state, event);
		break;
	case BLX__ON_STOP_DONE:
		on_stop_done(state, event, ret_effects);
		break;
	case BLX__ON_REPORT_SENT:
		on_report_sent(state, event);
		break;
	case BLX__ON_REPORT_DONE:
		on_report_done(state, event);
		break;
	default:
		on_notice(state, event);
	}
}
