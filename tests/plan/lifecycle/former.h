/* SPDX-License-Identifier: Apache-2.0 */
/* The functions that the state machine replaces, for oracle.c. */
#ifndef BLX_TESTS_FORMER_H
#define BLX_TESTS_FORMER_H

/* The state of the host and of the unit. */
struct old_view {
	const struct blx__agent_wish *wish;
	const blx_unit_status *status; /* NULL: not known yet */
	bool inherited;                /* a removed service may have left the unit here */
	bool licensed;                 /* the host lease is valid */
	bool lacks_lease;              /* it is not, by a fault of this host */
	bool is_evicted;               /* an operator has declared this host dead */
	/* The host lease was confirmed in this run. The record is therefore current, and whatever
	 * starts units here knows which ones may run. */
	bool confirmed;
	/* No host lease was valid for a whole lease time, so that of a previous run has expired,
	 * too. */
	bool alone;
	bool is_unbound;  /* the unit runs on without a lease, by a start of this or an earlier run
			   */
	bool is_held;     /* the last hold has the unit, and has taken effect */
	bool stands_down; /* the cluster is not the primary: stop the unit, and report nothing */
	bool shuts_down;  /* the host does, so systemd stops the unit and refuses starts */
	bool may_shut_down; /* the status is newer than shuts_down */
	bool settled;       /* the unit's state has been stable for a moment */
	bool gate_is_due;   /* the gate is loaded and closed, and may still answer a start */
	bool ran;    /* the unit was started here or seen running, and its end was not reported */
	bool lapsed; /* the unit was stopped because the host lease had expired */
	bool ended_early;      /* it went down before the first lease of this run */
	bool proven;           /* the unit has run long enough to report it as running */
	bool calm;             /* the unit has run long enough to forget failures */
	bool may_try;          /* the wait after the last failure is over */
	bool may_stop;         /* likewise, before another stop */
	int calling;           /* enum blx_unit_verb in progress; 0: none */
	int64_t set_up;        /* the epoch for which this run has set up the unit; 0: none */
	int64_t restarted;     /* the latest restart request that this run has carried out */
	uint64_t copy_digest;  /* that the host has noted for the unit's start; 0: unknown */
	bool may_lack_address; /* the gate was closed since the last start, or that has failed */
	/* The cause of a crash since the last report, after which systemd restarts the unit by
	 * itself (Restart=). NULL: none. */
	const char *crash;
	bool said_restarts;      /* the last report of this run was one of such a crash */
	const blx_error *failed; /* result of the last failed start, not reported yet; NULL: none */
	bool lacks_data;     /* that start was refused for the data, so the unit has not failed */
	bool doubts_failure; /* a shutdown that is not known yet may have caused it */
	bool stop_failed;    /* the last stop did not stop the unit */
	bool untidy;         /* units that it needs may run, although it does not */
	bool owes_stop;      /* its driver has work after an end that was not its own stop */
	bool awaits_leader;  /* a restart needs a stop timeout that the leader must agree to */
	bool silent;         /* nothing was heard of the unit for some seconds */
	int readiness;       /* enum blx_readiness, by its check or its driver */
	const char *unready; /* why it is NotReady; NULL or empty: not known in this run */
	const char *unfit;   /* what the host lacks to start the unit; NULL: nothing is known */
	const char *paused;  /* the detail for a guest that is paused; NULL: it is not */
	bool is_dead;        /* by its check (decide/readiness.h) */
	bool is_death_reported;
	struct blx__reach reach;
	bool may_renew_cause; /* the record has had its cause for long enough */
};

/* Failures after which a copy without a usable unit file is stopped. An upgrade of its package may
 * take the file away for a moment. */
#define UNLOADABLE_FAILURES 3

static bool is_known(const blx_unit_status *status)
{
	return status != NULL && status->active != BLX_UNIT_LOST;
}

static bool is_up(const blx_unit_status *status)
{
	return status->active == BLX_UNIT_ACTIVE || status->active == BLX_UNIT_RELOADING;
}

static bool is_down(const blx_unit_status *status)
{
	return !status->job &&
	       (status->active == BLX_UNIT_INACTIVE || status->active == BLX_UNIT_HAS_FAILED);
}

/* Until its first lease, a member may have any earlier record, or one from before the service. */
static bool old_stay_keeps_unit(const struct old_view *view)
{
	return view->is_unbound && !view->stands_down &&
	       (!view->confirmed || blx__agent_wish_is_to_run(view->wish));
}

/* A VM needs its helper for a start, and its unit has Restart=. */
static bool old_stay_revives_unit(const struct old_view *view)
{
	const struct blx__agent_wish *wish = view->wish;

	return blx__agent_wish_is_to_run(wish) && wish->stays && !wish->is_suspended && !wish->vm &&
	       !view->licensed && view->is_unbound && view->is_held &&
	       view->set_up == wish->epoch && view->calling == 0 && is_down(view->status) &&
	       view->settled && view->may_try;
}

static void old_stay_suspend(const struct old_view *view, struct blx__agent_step *step)
{
	const struct blx__agent_wish *wish = view->wish;
	bool is_restart_due = wish->restart > wish->restarted && wish->restart > view->restarted;
	/* The start of a unit that runs only binds or unbinds it. */
	bool is_asked = is_restart_due ||
			(step->verb == BLX_UNIT_START &&
				(wish->seen == BLX_SERVICE_UNKNOWN || !is_down(view->status)));

	if (!wish->is_suspended) {
		return;
	}
	if (!is_asked) {
		step->verb = 0;
	}
	if (step->seen == BLX_SERVICE_STOPPED) {
		step->is_failure = false;
	}
}

/* set_up shows that the last start had what the wish asks for, and has succeeded. */
static int old_stay_waiver_of(const struct old_view *view)
{
	const struct blx__agent_wish *wish = view->wish;

	if (!blx__waiver_is_granted(wish->waiver) || !blx__agent_wish_is_to_run(wish) ||
		!view->licensed || view->calling != 0 || view->set_up != wish->epoch ||
		view->status == NULL || view->status->active == BLX_UNIT_LOST) {
		return wish->waiver;
	}
	if (wish->stays) {
		return view->is_unbound ? BLX_WAIVER_IN_EFFECT : BLX_WAIVER_GRANTED;
	}
	return view->is_unbound ? wish->waiver : BLX_WAIVER_NONE;
}
/* From version 254 on, systemd leaves a unit "activating" for ever if a dependency fails its
 * automatic restart. A separate gate is such a dependency. */
static bool has_lost_restart(const blx_unit_status *status)
{
	return !status->job && strcmp(status->sub, "auto-restart-queued") == 0;
}

/* ---- a service that should run -------------------------------------------------- */

static void tell(struct blx__agent_step *step, int seen, int reason, const char *detail)
{
	PRE(seen != BLX_SERVICE_UNKNOWN); /* that would report nothing */

	step->seen = seen;
	step->reason = reason;
	(void)snprintf(step->detail, sizeof step->detail, "%s", detail);
}

static const char *cause_of(const blx_unit_status *status)
{
	return status->cause[0] != '\0' ? status->cause : status->result;
}

/* A failure after a requested restart is its outcome, for which an operator may wait. */
static bool has_restarted(const struct old_view *view)
{
	return view->restarted >= view->wish->restart;
}

/* Returns whether the lease of an earlier run may have ended the unit. The guard has it stopped,
 * and then kills it. */
static bool may_have_lapsed_before(const struct old_view *view)
{
	const blx_unit_status *status = view->status;

	if (status->active != BLX_UNIT_HAS_FAILED) {
		return !view->ran || view->ended_early;
	}
	return (!view->ran || view->ended_early) && !view->wish->shared &&
	       (strcmp(status->result, "timeout") == 0 || strcmp(status->result, "signal") == 0);
}

/* Reports that the unit ran and has ended, although nobody here wanted that. */
static void tell_lost(const struct old_view *view, struct blx__agent_step *step)
{
	const blx_unit_status *status = view->status;
	char text[BLX__DETAIL_MAX];

	PRE(is_down(view->status));

	/* Neither is a failure of the unit. A failed unit would stay so until a reboot. */
	if (view->lapsed) {
		tell(step, BLX_SERVICE_STOPPED, BLX_REASON_UNIT_STOPPED,
			"was stopped because the lease of its host had expired");
		return;
	}
	if (may_have_lapsed_before(view)) {
		bool has_failed = status->active == BLX_UNIT_HAS_FAILED;

		(void)snprintf(text, sizeof text, "ended while its host or its member was down%s%s",
			has_failed ? ", perhaps with its lease: " : "",
			has_failed ? cause_of(status) : "");
		tell(step, BLX_SERVICE_STOPPED, BLX_REASON_UNIT_STOPPED, text);
		return;
	}
	if (status->active == BLX_UNIT_HAS_FAILED || strcmp(status->sub, BLX__SUB_PARTS) == 0) {
		(void)snprintf(text, sizeof text, "failed: %s", cause_of(status));
		tell(step, BLX_SERVICE_FAILED, BLX_REASON_UNIT_FAILED, text);
	} else if (status->load == BLX_UNIT_NOT_FOUND && view->unfit != NULL) {
		(void)snprintf(text, sizeof text, "ended, and its host %.230s", view->unfit);
		blx__text_cut_whole(text);
		tell(step, BLX_SERVICE_FAILED, BLX_REASON_UNIT_FAILED, text);
	} else if (status->load == BLX_UNIT_NOT_FOUND) {
		tell(step, BLX_SERVICE_FAILED, BLX_REASON_UNIT_FAILED,
			"ended, and systemd has unloaded it: no cause is known");
	} else if (status->ended) {
		(void)snprintf(text, sizeof text, "ended: %s", status->cause);
		tell(step, BLX_SERVICE_FAILED, BLX_REASON_UNIT_FAILED, text);
	} else {
		tell(step, BLX_SERVICE_STOPPED, BLX_REASON_UNIT_STOPPED,
			"was stopped, but not by the cluster");
	}
	step->is_failure = true;
	step->was_restarted = has_restarted(view);
}

/* Reports a failed start or restart. */
static void tell_failed(const struct old_view *view, struct blx__agent_step *step)
{
	tell(step, BLX_SERVICE_FAILED,
		view->lacks_data ? BLX_REASON_NO_DATA : BLX_REASON_START_FAILED,
		view->failed->message);
	step->is_failure = !view->lacks_data;
	step->was_restarted = true;
}

/* Reports a crash of a unit with Restart=. systemd restarts such a unit without any notice, and
 * that may go on for ever. */
static void tell_crash(const struct old_view *view, struct blx__agent_step *step)
{
	char text[BLX__DETAIL_MAX];

	(void)snprintf(text, sizeof text, "failed: %s%ssystemd starts it again (Restart=)",
		view->crash, view->crash[0] != '\0' ? "; " : "");
	tell(step, BLX_SERVICE_FAILED, BLX_REASON_UNIT_FAILED, text);
	step->is_failure = true;
	step->says_restarts = true;
	step->was_restarted = has_restarted(view);
}

/* Corrects the report of a crash after systemd has given the unit up, mostly at its start limit.
 * That failure is counted already. Its cause may be known only now, because each restart clears
 * it. */
static void note_given_up(const struct old_view *view, struct blx__agent_step *step)
{
	const blx_unit_status *status = view->status;

	PRE(status->active == BLX_UNIT_HAS_FAILED);

	step->is_note = true;
	step->reason = BLX_REASON_UNIT_FAILED;
	(void)snprintf(step->detail, sizeof step->detail,
		"failed: %.200s; systemd has given up restarting it", cause_of(status));
}

static int64_t larger(int64_t a, int64_t b)
{
	return a > b ? a : b;
}

static bool is_set_up(const struct old_view *view)
{
	return view->set_up == view->wish->epoch;
}

static bool is_to_be_restarted(const struct old_view *view)
{
	return is_set_up(view) &&
	       view->wish->restart > larger(view->wish->restarted, view->restarted);
}

/* A unit that already runs is started, too, because the start binds it to the guard and adds its
 * floating address. */
static bool is_to_be_started(const struct old_view *view)
{
	return !is_set_up(view) || view->may_lack_address || is_to_be_restarted(view);
}

/* An operator's restart does not wait for RestartSec=. A VM's driver restarts only a guest that
 * runs. */
static bool is_wait_to_be_ended(const struct old_view *view)
{
	return !view->wish->vm && view->may_try && blx__unit_awaits_restart(view->status) &&
	       view->wish->restart > larger(view->wish->restarted, view->restarted);
}

/* Limits the reports of crashes to the rate at which the host itself would restart the unit.
 * Leaves them out if the unit has run long enough since. */
static bool is_crash_to_be_told(const struct old_view *view)
{
	bool is_well = is_up(view->status) && view->wish->failures > 0 && view->proven;

	return view->crash != NULL && view->may_try && !is_well && !is_to_be_started(view) &&
	       !is_down(view->status);
}

/* A unit runs on when its file is removed, masked or broken, but systemd refuses the start that
 * binds it to the guard. Such a copy must not run for ever while its record says Failed. */
static bool is_to_be_given_up(const struct old_view *view)
{
	const struct blx__agent_wish *wish = view->wish;
	int load = view->status->load;
	bool is_unloadable =
		load == BLX_UNIT_NOT_FOUND || load == BLX_UNIT_MASKED || load == BLX_UNIT_BAD;

	return is_unloadable && !wish->transient && !wish->vm && !is_set_up(view) &&
	       wish->seen == BLX_SERVICE_FAILED && wish->failures >= UNLOADABLE_FAILURES &&
	       view->may_try && view->may_stop;
}

/* The report comes first. So a host without a quorum leaves the unit running, as it could not
 * start it again, and the leader may move the service instead. */
static void revive(const struct old_view *view, struct blx__agent_step *step)
{
	if (!view->is_death_reported) {
		tell(step, BLX_SERVICE_FAILED, BLX_REASON_CHECK_FAILED, view->unready);
		step->is_failure = true;
	} else if (view->may_try) {
		step->verb = BLX_UNIT_RESTART;
	}
}

/* A restart ends the state "activating", in which systemd tests no conditions. A VM's driver
 * restarts only a guest that runs, and old_stay_suspend() would take its start for a binding. */
static void repeat_restart(const struct old_view *view, struct blx__agent_step *step)
{
	const struct blx__agent_wish *wish = view->wish;

	if (view->may_try && view->confirmed && !(wish->vm && wish->is_suspended)) {
		step->verb = wish->vm ? BLX_UNIT_START : BLX_UNIT_RESTART;
	}
}

static void keep_up(const struct old_view *view, struct blx__agent_step *step)
{
	const struct blx__agent_wish *wish = view->wish;

	PRE(view->calling == 0);
	PRE(is_up(view->status));

	if (is_to_be_given_up(view)) {
		step->verb = view->stop_failed ? BLX_UNIT_KILL : BLX_UNIT_STOP;
	} else if (is_to_be_started(view)) {
		step->verb = !view->may_try             ? 0
			     : is_to_be_restarted(view) ? BLX_UNIT_RESTART
							: BLX_UNIT_START;
	} else if (view->is_dead && !wish->is_suspended) {
		revive(view, step);
	} else if (wish->restart > wish->restarted ||
		   (wish->seen != BLX_SERVICE_RUNNING && view->proven)) {
		tell(step, BLX_SERVICE_RUNNING, BLX_REASON_NONE, "");
		step->was_restarted = true;
	} else if (wish->seen == BLX_SERVICE_RUNNING && wish->failures > 0 && view->calm) {
		step->is_calm = true;
	}
}

/* A copy needs no lease, so its unit outlasts its record and the member of its host. A later copy
 * may get the same unit, and must not vouch for the process of another template. A unit without a
 * note counts as the right one: an earlier release or the boot has started it. */
static bool is_left_over(const struct old_view *view)
{
	return view->copy_digest != 0 && view->wish->copy_digest != 0 &&
	       view->copy_digest != view->wish->copy_digest && !is_down(view->status);
}

/* The service has come back to this host during the stop of its last run. For a shared one, systemd
 * may wait for ever. So the host sees that stop through, also if it remembers none. The stop of
 * the current run, as in a restart, keeps the time that its unit allows. */
static bool awaits_last_stop(const struct old_view *view)
{
	const struct blx__agent_wish *wish = view->wish;

	return view->status->active == BLX_UNIT_DEACTIVATING && !is_set_up(view) &&
	       (view->stop_failed || (wish->shared && wish->seen == BLX_SERVICE_UNKNOWN));
}

static void run(const struct old_view *view, struct blx__agent_step *step)
{
	const struct blx__agent_wish *wish = view->wish;

	PRE(wish->epoch > 0); /* without a token, this start would look like any other */

	if (view->calling != 0 || view->awaits_leader || view->doubts_failure) {
		return;
	}
	if (view->failed != NULL) {
		tell_failed(view, step);
	} else if (is_left_over(view) || awaits_last_stop(view)) {
		if (view->confirmed && view->may_stop) { /* or the record may be the older one */
			step->verb = view->stop_failed ? BLX_UNIT_KILL : BLX_UNIT_STOP;
		}
	} else if (is_crash_to_be_told(view)) {
		tell_crash(view, step);
	} else if (is_wait_to_be_ended(view)) {
		step->verb = BLX_UNIT_RESTART;
	} else if (has_lost_restart(view->status)) {
		repeat_restart(view, step);
	} else if (is_up(view->status)) {
		keep_up(view, step);
	} else if (is_down(view->status)) {
		if (wish->seen == BLX_SERVICE_RUNNING || view->ran) {
			if (view->settled) {
				tell_lost(view, step);
			}
		} else if (view->may_try && view->confirmed) {
			/* A shared service needs no valid lease. But before the first one, the
			 * record may be an old one, about a former member of this name. */
			step->verb = BLX_UNIT_START;
		} else if (view->said_restarts && view->settled &&
			   view->status->active == BLX_UNIT_HAS_FAILED) {
			note_given_up(view, step);
		}
	}
}

/* Starts nothing: the guest may be paused for good, and its disks must stay as they are. */
static void send_guest(const struct old_view *view, struct blx__agent_step *step)
{
	if (view->calling == 0 && is_down(view->status) && view->settled &&
		view->wish->seen == BLX_SERVICE_RUNNING) {
		tell_lost(view, step);
	}
}

/* ---- a service that should not run ---------------------------------------------- */

/* A shared service needs no lease. If the leader has taken it for the lack of one, this instance
 * may be the only one that answers. */
static bool awaits_replacement(const struct old_view *view)
{
	const struct blx__agent_wish *wish = view->wish;

	return view->lacks_lease && !view->stands_down && !view->inherited && wish->shared &&
	       !wish->owned && wish->wanted == BLX_SERVICE_RUNNING && !wish->is_ready && wish->left;
}

static bool must_stop(const struct old_view *view)
{
	const struct blx__agent_wish *wish = view->wish;
	bool sure = view->confirmed || view->alone || view->stands_down;

	if (old_stay_keeps_unit(view) || awaits_replacement(view)) {
		return false;
	}
	if (wish->owned) {
		/* An operator stopped the service, or the host lease has expired. */
		return wish->wanted == BLX_SERVICE_STOPPED ||
		       (wish->wanted == BLX_SERVICE_RUNNING && sure);
	}
	if (view->inherited) {
		return sure;
	}
	/* What this run has started is stopped also if the record no longer names this host. */
	return sure && (wish->epoch > 0 || wish->wants_gates) &&
	       (!wish->shared || wish->here || wish->left || view->set_up != 0);
}

/* The gate refuses a start by hand within a moment, or within seconds on a busy host. A stop would
 * make that start fail instead. */
static bool is_at_gate(const struct old_view *view)
{
	const blx_unit_status *status = view->status;

	return view->calling == 0 && (!view->settled || view->gate_is_due) && !view->wish->shared &&
	       !view->wish->here &&
	       (status->active == BLX_UNIT_INACTIVE || strcmp(status->sub, "condition") == 0);
}

/* Says which part holds up the stop. It goes with a further try, which limits its rate. */
static void note_stuck_part(const struct old_view *view, struct blx__agent_step *step)
{
	const struct blx__agent_wish *wish = view->wish;

	if (view->stop_failed && view->licensed && wish->here && !wish->said_lost &&
		strcmp(view->status->sub, BLX__SUB_PARTS) == 0) {
		(void)snprintf(
			step->detail, sizeof step->detail, "cannot stop: %s", view->status->cause);
		step->reason = BLX_REASON_STOP_FAILED;
		step->is_note = blx__agent_cause_sum(step->detail) != wish->cause_sum;
	}
}

static void rest(const struct old_view *view, struct blx__agent_step *step)
{
	const struct blx__agent_wish *wish = view->wish;
	bool told = wish->seen == BLX_SERVICE_STOPPED || wish->seen == BLX_SERVICE_FAILED;
	bool waits = view->calling == 0 || view->calling == BLX_UNIT_START ||
		     view->calling == BLX_UNIT_RESTART;

	PRE(is_known(view->status));

	if (!is_down(view->status)) {
		if (waits && view->may_stop && must_stop(view) && !is_at_gate(view)) {
			step->verb = view->stop_failed ? BLX_UNIT_KILL : BLX_UNIT_STOP;
			note_stuck_part(view, step);
		}
	} else if (view->calling == 0 && view->owes_stop && view->may_stop &&
		   !blx__agent_wish_is_to_run(wish)) {
		step->verb = BLX_UNIT_STOP;
	} else if (view->calling == 0 && view->licensed && wish->here && !told &&
		   !blx__agent_wish_is_to_run(wish)) {
		tell(step, BLX_SERVICE_STOPPED, BLX_REASON_NONE, "");
	} else if (view->calling == 0 && view->confirmed && wish->left && !wish->owned &&
		   !view->stands_down) {
		step->has_left = true;
	} else if (view->calling == 0 && view->untidy && view->may_stop && must_stop(view)) {
		step->verb = BLX_UNIT_STOP;
	}
}

/* ---- a unit in an unknown state ------------------------------------------------- */

/* Reports that the service manager does not answer, so that a waiting operator can read why. */
static void note_silence(const struct old_view *view, struct blx__agent_step *step)
{
	const struct blx__agent_wish *wish = view->wish;
	bool known = is_known(view->status);
	bool told = wish->seen == BLX_SERVICE_STOPPED || wish->seen == BLX_SERVICE_FAILED;
	bool waits;

	/* The record is already right, or another host reports this service. */
	if (wish->said_silent != known || !(wish->owned || wish->here)) {
		return;
	}
	waits = blx__agent_wish_is_to_run(wish) || (wish->here && !told);
	/* The leader would put its own reason back at once, and both would write without end. */
	step->is_note = known || (view->silent && waits && !wish->said_lost);
	step->reason = known ? BLX_REASON_NONE : BLX_REASON_MANAGER_SILENT;
	(void)snprintf(step->detail, sizeof step->detail, "%s", known ? "" : BLX__AGENT_SILENT);
}

/* ---- readiness ------------------------------------------------------------------ */

static bool has_new_cause(const struct old_view *view)
{
	const char *cause = view->paused != NULL ? view->paused : view->unready;

	return view->may_renew_cause && cause != NULL && cause[0] != '\0' &&
	       (view->paused != NULL || view->readiness == BLX_READINESS_NOT_READY) &&
	       blx__agent_cause_sum(cause) != view->wish->cause_sum;
}

/* Adds the readiness to a report of Running, or reports a change of it or of its cause. */
static void note_readiness(const struct old_view *view, struct blx__agent_step *step)
{
	const struct blx__agent_wish *wish = view->wish;
	bool is_paused = view->paused != NULL;
	bool is_unready = !is_paused && view->readiness == BLX_READINESS_NOT_READY;
	int readiness = is_paused ? BLX_READINESS_NOT_READY : view->readiness;

	if (step->seen == BLX_SERVICE_UNKNOWN) {
		step->is_readiness =
			wish->seen == BLX_SERVICE_RUNNING && !step->is_note && !step->is_calm &&
			(readiness != wish->readiness || is_unready != wish->said_unready ||
				is_paused != wish->said_paused || has_new_cause(view) ||
				!blx__reach_is_same(view->reach, wish->reach));
	}
	if (step->seen == BLX_SERVICE_RUNNING || step->is_readiness) {
		step->reach = view->reach;
	}
	if (is_paused && (step->seen == BLX_SERVICE_RUNNING || step->is_readiness)) {
		step->readiness = readiness;
		step->reason = BLX_REASON_GUEST_PAUSED;
		(void)snprintf(step->detail, sizeof step->detail, "%s", view->paused);
	} else if (step->seen == BLX_SERVICE_RUNNING || step->is_readiness) {
		bool has_cause = view->unready != NULL && view->unready[0] != '\0';

		step->readiness = view->readiness;
		step->reason = is_unready ? BLX_REASON_CHECK_FAILED : BLX_REASON_NONE;
		(void)snprintf(step->detail, sizeof step->detail, "%s",
			!is_unready ? "" : (has_cause ? view->unready : "it is not ready"));
	}
}

/* The record says Running until the unit is down, which a slow stop or a busy part may delay for
 * long. A restart that is due shows in the record already. */
static bool is_interrupted(const struct old_view *view)
{
	const struct blx__agent_wish *wish = view->wish;

	return !is_up(view->status) && !wish->vm && wish->job_state == BLX__JOB_NONE &&
	       wish->restart <= wish->restarted && (view->settled || wish->said_unready);
}

static void note_interruption(const struct old_view *view, struct blx__agent_step *step)
{
	const blx_unit_status *status = view->status;
	bool has_cause = strcmp(status->sub, BLX__SUB_PARTS) == 0 && status->cause[0] != '\0';
	char text[BLX__DETAIL_MAX];
	struct old_view unready = *view;

	(void)snprintf(text, sizeof text, "its unit is %s%s%.200s",
		status->active == BLX_UNIT_DEACTIVATING ? "stopping" : "not active",
		has_cause ? ": " : "", has_cause ? status->cause : "");
	blx__text_cut_whole(text);
	unready.readiness = BLX_READINESS_NOT_READY;
	unready.unready = text;
	note_readiness(&unready, step);
}

/* An evicted host loses its lease, but still writes. If the eviction ends before the failover, a
 * record that says only Running would read as ready. */
static bool is_stopped_by_eviction(const struct old_view *view)
{
	const struct blx__agent_wish *wish = view->wish;

	return view->is_evicted && blx__agent_wish_is_to_run(wish) && is_interrupted(view) &&
	       !wish->stays && !wish->said_lost;
}

static void old_plan_agent(const struct old_view *view, struct blx__agent_step *ret_step)
{
	const struct blx__agent_wish *wish = view->wish;

	if (view->stands_down) { /* so it neither starts nor reports anything below */
		PRE(!wish->owned && !wish->here && !wish->receiving);
	}

	*ret_step = (struct blx__agent_step){.verb = 0};
	if (wish->owned && wish->epoch == 0) {
		return; /* the service was adopted and gets its token in a moment */
	}
	if (view->shuts_down && blx__agent_wish_is_to_run(wish)) {
		return; /* the leader takes the service in a moment */
	}
	if (!is_known(view->status)) {
		note_silence(view, ret_step);
		return;
	}
	if (wish->receiving && view->licensed) {
		return; /* the driver starts the unit, whose guest stays paused */
	}
	if (old_stay_revives_unit(view)) {
		ret_step->verb = BLX_UNIT_START; /* no other host can have it */
		return;
	}
	if (!blx__agent_wish_is_to_run(wish) || !(wish->shared || view->licensed)) {
		rest(view, ret_step);
	} else if (wish->sending) {
		send_guest(view, ret_step);
	} else {
		run(view, ret_step);
		old_stay_suspend(view, ret_step);
	}
	if (ret_step->verb == BLX_UNIT_START || ret_step->verb == BLX_UNIT_RESTART) {
		POST(blx__agent_wish_is_to_run(wish));
		POST(wish->shared || view->licensed); /* never two copies */
	}
	if (ret_step->verb != 0) { /* one step at a time */
		POST(ret_step->seen == BLX_SERVICE_UNKNOWN);
	}
	if (ret_step->seen == BLX_SERVICE_UNKNOWN && !ret_step->is_calm) {
		note_silence(view, ret_step);
	}
	if (blx__agent_wish_is_to_run(wish) && (wish->shared || view->licensed)) {
		(is_interrupted(view) ? note_interruption : note_readiness)(view, ret_step);
	} else if (is_stopped_by_eviction(view)) {
		note_interruption(view, ret_step);
	}
}
/* The guard kills a unit twice its stop timeout after the lease. The news may take this long. */
#define KILL_SLACK_MS 1000

#define SHUT_DOWN     "its host has shut down"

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
static void judge_down(const struct old_view *view, struct blx__run_memory *memory)
{
	const blx_unit_status *status = view->status;
	bool has_run = memory->has_seen_process || view->set_up == view->wish->epoch;
	bool is_canceled = view->failed != NULL && view->failed->code == BLX_ECANCELED;
	/* The unit may also be failed from an earlier run. */
	bool has_failed = status->active == BLX_UNIT_HAS_FAILED &&
			  (has_run || view->wish->seen == BLX_SERVICE_RUNNING ||
				  (view->failed != NULL && view->failed->code == BLX_EFAILED));

	if (memory->has_lapsed || view->shuts_down) {
		conclude(memory, BLX__JOB_LOST,
			view->shuts_down
				? SHUT_DOWN
				: "it was stopped because the lease of its host had expired");
	} else if (has_failed) {
		memory->exit_status = exit_status_of(status);
		memory->may_be_of_shutdown = true;
		conclude(memory, BLX__JOB_FAILED,
			status->cause[0] != '\0' ? status->cause : "it failed");
	} else if (!view->settled || view->doubts_failure || view->may_shut_down) {
		return;
	} else if (!is_inconclusive(view->failed) && !is_canceled) {
		conclude(memory, BLX__JOB_FAILED, view->failed->message);
	} else if (memory->is_stop_sent) {
		conclude(memory, BLX__JOB_LOST,
			"its member has stopped it, because the host could not hold its lease");
	} else if (is_canceled || (has_run && view->wish->transient)) {
		conclude(memory, BLX__JOB_LOST, "it was stopped, but not by the cluster");
	} else if (has_run && memory->may_be_stopped) {
		conclude(memory, BLX__JOB_LOST,
			"the guard may have stopped it: its host was suspended, or the guard had "
			"not "
			"got the lease");
	} else if (has_run && (memory->is_vouched || view->wish->is_workload)) {
		conclude(memory, was_terminated(status) ? BLX__JOB_FAILED : BLX__JOB_SUCCEEDED,
			was_terminated(status) ? status->cause : "");
	} else {
		conclude(memory, BLX__JOB_LOST,
			"its outcome is unknown: its host, its member or the service manager was "
			"down");
	}
}

static void observe(const struct old_view *view, struct blx__run_memory *memory)
{
	const blx_unit_status *status = view->status;

	if (memory->claims > 0) { /* it is not started yet */
		if (view->failed != NULL) {
			conclude(memory, BLX__JOB_FAILED, view->failed->message);
		}
	} else if (has_exited(status)) {
		conclude(memory, status->cause[0] != '\0' ? BLX__JOB_FAILED : BLX__JOB_SUCCEEDED,
			status->cause);
	} else if (is_down(status) && view->calling == 0 && (view->confirmed || view->alone)) {
		judge_down(view, memory);
	} else if (has_process(status) && view->licensed) {
		memory->has_seen_process = true;
		memory->is_vouched = memory->is_vouched || memory->is_stop_overdue;
	}
}

/* The signal of a shutdown fails a oneshot unit, and the host may learn of the shutdown a moment
 * later. Returns whether the report of the failure must wait for that. */
static bool awaits_shutdown(const struct old_view *view, struct blx__run_memory *memory)
{
	if (memory->may_be_of_shutdown && view->shuts_down) {
		memory->exit_status = 0;
		conclude(memory, BLX__JOB_LOST, SHUT_DOWN);
	}
	memory->may_be_of_shutdown = memory->may_be_of_shutdown && !view->shuts_down &&
				     view->may_shut_down && is_known(view->status) &&
				     is_down(view->status);
	return memory->may_be_of_shutdown;
}

/* ---- steps ---------------------------------------------------------------------- */

static void note(struct blx__agent_step *step, int job_state, int reason, const char *detail)
{
	step->is_note = true;
	step->job_state = job_state;
	step->reason = reason;
	(void)snprintf(step->detail, sizeof step->detail, "%.255s", detail);
}

/* Returns why this host cannot start the unit; NULL: it can. */
static const char *fault_of(const struct old_view *view)
{
	int load = view->status->load;

	if (view->failed != NULL) {
		return view->failed->message;
	}
	if (load == BLX_UNIT_NOT_FOUND) {
		return view->wish->transient ? NULL : "the unit is not installed";
	}
	return load == BLX_UNIT_MASKED ? "the unit is masked"
	       : load == BLX_UNIT_BAD  ? "the file of the unit is invalid"
				       : NULL;
}

/* A host that cannot start the unit leaves the run unclaimed, so that it can move. */
static void claim(const struct old_view *view, const struct blx__run_memory *memory,
	struct blx__agent_step *step)
{
	const char *fault = fault_of(view);

	if (fault != NULL && view->wish->seen != BLX_SERVICE_FAILED) {
		step->seen = BLX_SERVICE_FAILED;
		step->reason = BLX_REASON_START_FAILED;
		(void)snprintf(step->detail, sizeof step->detail, "%.255s", fault);
	} else if (fault != NULL || view->calling != 0) {
		return;
	} else if (!is_down(view->status) && view->may_stop) { /* it would pass for this run */
		step->verb = view->stop_failed ? BLX_UNIT_KILL : BLX_UNIT_STOP;
	} else if (is_down(view->status) && view->may_try && !memory->is_guard_in_doubt) {
		note(step, BLX__JOB_CLAIMED, BLX_REASON_NONE, "");
	}
}

static void run_job(const struct old_view *view, bool is_reporting, struct blx__run_memory *memory,
	struct blx__agent_step *step)
{
	if (memory->claims > 0) {
		if (!is_reporting && view->calling == 0 && view->may_try) {
			step->verb = BLX_UNIT_START;
		}
	} else if (has_process(view->status) &&
		   (view->wish->seen != BLX_SERVICE_RUNNING || view->wish->said_silent)) {
		step->seen = BLX_SERVICE_RUNNING;
	}
}

static void old_run_note_lease(struct blx__run_memory *memory, const struct blx__agent_wish *wish,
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

static void old_run_note_guard(struct blx__run_memory *memory, const struct blx__agent_wish *wish,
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

static bool old_plan_run(const struct old_view *view, bool is_reporting,
	struct blx__run_memory *memory, struct blx__agent_step *ret_step)
{
	const struct blx__agent_wish *wish = view->wish;
	bool is_claimed = wish->job_state == BLX__JOB_CLAIMED;
	bool is_to_run = blx__agent_wish_is_to_run(wish) && is_known(view->status);

	PRE(wish->job_state != BLX__JOB_NONE);
	PRE(memory->epoch == wish->epoch);

	*ret_step = (struct blx__agent_step){.verb = 0};
	if (is_to_run && is_claimed && memory->outcome == 0) {
		observe(view, memory);
	}
	if (is_claimed && memory->outcome != 0 && wish->here && view->licensed) {
		if (awaits_shutdown(view, memory)) {
			return true;
		}
		note(ret_step, memory->outcome,
			memory->outcome == BLX__JOB_SUCCEEDED ? BLX_REASON_NONE
			: memory->outcome == BLX__JOB_FAILED  ? BLX_REASON_UNIT_FAILED
							      : BLX_REASON_UNIT_STOPPED,
			memory->detail);
		ret_step->job_exit = memory->exit_status;
		return true;
	}
	if (!is_to_run || !(view->licensed || wish->shared) || view->shuts_down) {
		return false;
	}
	if (wish->job_state == BLX__JOB_PENDING && view->licensed) {
		claim(view, memory, ret_step);
	} else if (is_claimed && view->licensed) {
		run_job(view, is_reporting, memory, ret_step);
	}
	return true;
}
/* A workload that rests is planned as if it were to stop, but its report says why. */
static void plan_rest(const struct old_view *seen, struct blx__agent_step *ret_step)
{
	struct old_view view = *seen;
	struct blx__agent_wish wish = *seen->wish;

	wish.wanted = BLX_SERVICE_STOPPED;
	view.wish = &wish;
	old_plan_agent(&view, ret_step);
	if (ret_step->seen == BLX_SERVICE_STOPPED) {
		ret_step->reason = BLX_REASON_UNIT_STOPPED;
		(void)snprintf(ret_step->detail, sizeof ret_step->detail,
			"was stopped to save its state, before the cluster lost its majority");
	}
}

/* A restart with another stop timeout waits for the leader, which acts only after a migration. The
 * migration must not wait for that restart. */
static void plan(const struct old_view *seen, struct blx__agent_step *ret_step)
{
	struct old_view view = *seen;
	struct blx__agent_wish wish = *seen->wish;
	bool waits = wish.has_new_stop_timeout && wish.restart > wish.restarted;

	view.wish = &wish;
	view.paused = view.paused != NULL && true ? view.paused : NULL;
	view.awaits_leader = waits && !wish.migrating;
	wish.restart = waits ? wish.restarted : wish.restart;
	old_plan_agent(&view, ret_step);
	ret_step->was_restarted = ret_step->was_restarted && !waits;
	ret_step->is_readiness = ret_step->is_readiness && true;
}

#endif
