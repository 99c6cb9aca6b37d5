/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/decide/agent.h"

#include "core/base/assert.h"
#include "core/base/crc32c.h"
#include "core/base/time.h"
#include "store/record/service/fence_time.h"
#include "workload/leader/decide/hand.h"
#include "workload/host/decide/start_order.h"
#include "workload/host/decide/stay_host.h"
#include "store/record/deployment/copy.h"
#include "store/record/service/driver_name.h"
#include "store/record/service/health_check.h"
#include "store/record/table/names.h"
#include "store/record/service/on_node.h"
#include "store/record/service/ports.h"
#include "store/record/service/ready.h"
#include "store/record/rule/rule.h"
#include "store/record/service/unit_lack.h"
#include "store/record/service/unit_report.h"
#include "store/record/service/waiver.h"

#include <stdio.h>
#include <string.h>

/* Failures after which a copy without a usable unit file is stopped. An upgrade of its package may
 * take the file away for a moment. */
#define UNLOADABLE_FAILURES 3

/* Until its first owner, a service has the timeout that this owner will get. Gates with another
 * one would have to be written and loaded again. */
static int64_t stop_ms_of(const struct blx__service *service)
{
	bool is_new = service->stop_agreed == 0 && service->epoch == 0 && service->owner[0] == '\0';

	return is_new && service->stop_timeout > 0 ? service->stop_timeout
						   : blx__stop_agreed_ms(service);
}

/* The record may have cut off the end of a long cause. */
static uint32_t sum_of_cause(const char *cause)
{
	return blx__crc32c(0, cause, strnlen(cause, BLX__DETAIL_MAX - sizeof(uint64_t)));
}

static bool has_companions(const struct blx__service *service)
{
	bool has = service->colocation[0] != '\0';

	for (size_t i = 0; i < service->constraints_count; i++) {
		has = has || service->constraints[i].kind == BLX__CONSTRAINT_TOGETHER_WITH;
	}
	return has;
}

void blx__agent_wish_of(const struct blx__service *service, struct blx__host_id host,
	struct blx__agent_wish *ret_wish)
{
	*ret_wish = (struct blx__agent_wish){
		.owned = blx__service_means(service, service->owner, host),
		.here = blx__service_means(service, service->seen_node, host),
		.left = blx__service_has_left(service, host.name) &&
			blx__service_means(service, host.name, host),
		.shared = service->shared != 0,
		.is_ready = blx__service_is_ready(service),
		.wants_gates = service->wanted == BLX_SERVICE_RUNNING && service->epoch == 0 &&
			       service->owner[0] == '\0' && blx__service_needs_gates(service),
		.transient = service->command_count > 0,
		.wanted = service->wanted,
		.seen = service->seen,
		.epoch = service->epoch,
		.lease_epoch = service->lease_epoch,
		.has_ended = blx__service_has_ended(service),
		.restart = service->restart,
		.restarted = service->restarted,
		.command = blx__service_command_digest(service),
		.started_with = service->started_with,
		.has_new_stop_timeout = blx__service_has_new_stop_timeout(service),
		.failures = service->failures,
		.failed_at = service->failed_at,
		.has_failures_max = service->failures_max > 0,
		.migrating = service->migration[0] != '\0',
		.vm = service->vm != 0,
		.job_state = service->job_state,
		.is_copy = blx__service_is_copy(service),
		.copy_digest = blx__service_is_copy(service) && service->shared
				       ? (uint64_t)service->copy_digest
				       : 0,
		.is_workload = blx__manager_driver(service->manager) != NULL,
		.receiver_epoch = service->receiver_epoch,
		.stop_ms = stop_ms_of(service),
		.fence_ms = blx__service_half_fence_ms(service),
		.fence_timeout = service->fence_timeout,
		.takes_fence_default = blx__service_takes_fence_default(service),
		.check_digest = blx__check_digest(service),
		.ports_digest = blx__ports_digest(service),
		.reach = {service->loopback_only != 0, blx__service_unreachable(service)},
		.has_after = service->after_count > 0,
		.has_companions = has_companions(service),
		.awaits = blx__awaits_digest(service->reason, service->detail),
		.readiness = service->readiness,
		.said_unready = service->reason == BLX_REASON_CHECK_FAILED,
		.cause_sum = sum_of_cause(service->detail),
		.said_paused = service->reason == BLX_REASON_GUEST_PAUSED,
		.said_lost = service->reason == BLX_REASON_NODE_SILENT,
		.said_silent = service->reason == BLX_REASON_MANAGER_SILENT};
	memcpy(ret_wish->migration, service->migration, sizeof ret_wish->migration);
	ret_wish->sending = ret_wish->owned && service->receiver[0] != '\0';
	ret_wish->receiving =
		!ret_wish->owned && blx__service_means(service, service->receiver, host);
	ret_wish->waiver = service->waiver;
	ret_wish->is_suspended = ret_wish->owned && blx__service_is_suspended(service);
	ret_wish->may_rest = ret_wish->is_workload && service->job_state == BLX__JOB_NONE &&
			     !blx__waiver_awaits_host(service);
	ret_wish->stays = ret_wish->here && blx__waiver_is_granted(service->waiver) &&
			  blx__waiver_is_asked(service);
	POST(ret_wish->stop_ms > 0);
}

void blx__agent_wish_stand_down(struct blx__agent_wish *wish)
{
	if (wish->owned && wish->epoch == 0) {
		wish->epoch = 1; /* it was adopted, so it runs without a token */
	}
	wish->left = wish->left || wish->owned || wish->here || wish->receiving;
	wish->owned = false;
	wish->here = false;
	wish->sending = false;
	wish->receiving = false;
	wish->migrating = false;
	memset(wish->migration, 0, sizeof wish->migration);
}

bool blx__agent_wish_is_to_run(const struct blx__agent_wish *wish)
{
	return wish->owned && wish->epoch > 0 && wish->wanted == BLX_SERVICE_RUNNING;
}

/* ---- the state of the unit ------------------------------------------------------ */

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

bool blx__unit_awaits_restart(const blx_unit_status *status)
{
	return !status->job && strcmp(status->sub, "auto-restart") == 0;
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
static bool has_restarted(const struct blx__agent_view *view)
{
	return view->restarted >= view->wish->restart;
}

/* Returns whether the lease of an earlier run may have ended the unit. The guard has it stopped,
 * and then kills it. */
static bool may_have_lapsed_before(const struct blx__agent_view *view)
{
	const blx_unit_status *status = view->status;

	if (status->active != BLX_UNIT_HAS_FAILED) {
		return !view->ran || view->ended_early;
	}
	return (!view->ran || view->ended_early) && !view->wish->shared &&
	       (strcmp(status->result, "timeout") == 0 || strcmp(status->result, "signal") == 0);
}

/* Reports that the unit ran and has ended, although nobody here wanted that. */
static void tell_lost(const struct blx__agent_view *view, struct blx__agent_step *step)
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
static void tell_failed(const struct blx__agent_view *view, struct blx__agent_step *step)
{
	tell(step, BLX_SERVICE_FAILED,
		view->lacks_data ? BLX_REASON_NO_DATA : BLX_REASON_START_FAILED,
		view->failed->message);
	step->is_failure = !view->lacks_data;
	step->was_restarted = true;
}

/* Reports a crash of a unit with Restart=. systemd restarts such a unit without any notice, and
 * that may go on for ever. */
static void tell_crash(const struct blx__agent_view *view, struct blx__agent_step *step)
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
static void note_given_up(const struct blx__agent_view *view, struct blx__agent_step *step)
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

static bool is_set_up(const struct blx__agent_view *view)
{
	return view->set_up == view->wish->epoch;
}

static bool is_to_be_restarted(const struct blx__agent_view *view)
{
	return is_set_up(view) &&
	       view->wish->restart > larger(view->wish->restarted, view->restarted);
}

/* A unit that already runs is started, too, because the start binds it to the guard and adds its
 * floating address. */
static bool is_to_be_started(const struct blx__agent_view *view)
{
	return !is_set_up(view) || view->may_lack_address || is_to_be_restarted(view);
}

/* An operator's restart does not wait for RestartSec=. A VM's driver restarts only a guest that
 * runs. */
static bool is_wait_to_be_ended(const struct blx__agent_view *view)
{
	return !view->wish->vm && view->may_try && blx__unit_awaits_restart(view->status) &&
	       view->wish->restart > larger(view->wish->restarted, view->restarted);
}

/* Limits the reports of crashes to the rate at which the host itself would restart the unit.
 * Leaves them out if the unit has run long enough since. */
static bool is_crash_to_be_told(const struct blx__agent_view *view)
{
	bool is_well = is_up(view->status) && view->wish->failures > 0 && view->proven;

	return view->crash != NULL && view->may_try && !is_well && !is_to_be_started(view) &&
	       !is_down(view->status);
}

/* A unit runs on when its file is removed, masked or broken, but systemd refuses the start that
 * binds it to the guard. Such a copy must not run for ever while its record says Failed. */
static bool is_to_be_given_up(const struct blx__agent_view *view)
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
static void revive(const struct blx__agent_view *view, struct blx__agent_step *step)
{
	if (!view->is_death_reported) {
		tell(step, BLX_SERVICE_FAILED, BLX_REASON_CHECK_FAILED, view->unready);
		step->is_failure = true;
	} else if (view->may_try) {
		step->verb = BLX_UNIT_RESTART;
	}
}

/* A restart ends the state "activating", in which systemd tests no conditions. A VM's driver
 * restarts only a guest that runs, and blx__stay_suspend() would take its start for a binding. */
static void repeat_restart(const struct blx__agent_view *view, struct blx__agent_step *step)
{
	const struct blx__agent_wish *wish = view->wish;

	if (view->may_try && view->confirmed && !(wish->vm && wish->is_suspended)) {
		step->verb = wish->vm ? BLX_UNIT_START : BLX_UNIT_RESTART;
	}
}

static void keep_up(const struct blx__agent_view *view, struct blx__agent_step *step)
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
static bool is_left_over(const struct blx__agent_view *view)
{
	return view->copy_digest != 0 && view->wish->copy_digest != 0 &&
	       view->copy_digest != view->wish->copy_digest && !is_down(view->status);
}

/* The service has come back to this host during the stop of its last run. For a shared one, systemd
 * may wait for ever. So the host sees that stop through, also if it remembers none. The stop of
 * the current run, as in a restart, keeps the time that its unit allows. */
static bool awaits_last_stop(const struct blx__agent_view *view)
{
	const struct blx__agent_wish *wish = view->wish;

	return view->status->active == BLX_UNIT_DEACTIVATING && !is_set_up(view) &&
	       (view->stop_failed || (wish->shared && wish->seen == BLX_SERVICE_UNKNOWN));
}

static void run(const struct blx__agent_view *view, struct blx__agent_step *step)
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
static void send_guest(const struct blx__agent_view *view, struct blx__agent_step *step)
{
	if (view->calling == 0 && is_down(view->status) && view->settled &&
		view->wish->seen == BLX_SERVICE_RUNNING) {
		tell_lost(view, step);
	}
}

/* ---- a service that should not run ---------------------------------------------- */

/* A shared service needs no lease. If the leader has taken it for the lack of one, this instance
 * may be the only one that answers. */
static bool awaits_replacement(const struct blx__agent_view *view)
{
	const struct blx__agent_wish *wish = view->wish;

	return view->lacks_lease && !view->stands_down && !view->inherited && wish->shared &&
	       !wish->owned && wish->wanted == BLX_SERVICE_RUNNING && !wish->is_ready && wish->left;
}

static bool must_stop(const struct blx__agent_view *view)
{
	const struct blx__agent_wish *wish = view->wish;
	bool sure = view->confirmed || view->alone || view->stands_down;

	if (blx__stay_keeps_unit(view) || awaits_replacement(view)) {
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
static bool is_at_gate(const struct blx__agent_view *view)
{
	const blx_unit_status *status = view->status;

	return view->calling == 0 && (!view->settled || view->gate_is_due) && !view->wish->shared &&
	       !view->wish->here &&
	       (status->active == BLX_UNIT_INACTIVE || strcmp(status->sub, "condition") == 0);
}

/* Says which part holds up the stop. It goes with a further try, which limits its rate. */
static void note_stuck_part(const struct blx__agent_view *view, struct blx__agent_step *step)
{
	const struct blx__agent_wish *wish = view->wish;

	if (view->stop_failed && view->licensed && wish->here && !wish->said_lost &&
		strcmp(view->status->sub, BLX__SUB_PARTS) == 0) {
		(void)snprintf(
			step->detail, sizeof step->detail, "cannot stop: %s", view->status->cause);
		step->reason = BLX_REASON_STOP_FAILED;
		step->is_note = sum_of_cause(step->detail) != wish->cause_sum;
	}
}

static void rest(const struct blx__agent_view *view, struct blx__agent_step *step)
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
static void note_silence(const struct blx__agent_view *view, struct blx__agent_step *step)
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

static bool has_new_cause(const struct blx__agent_view *view)
{
	const char *cause = view->paused != NULL ? view->paused : view->unready;

	return view->may_renew_cause && cause != NULL && cause[0] != '\0' &&
	       (view->paused != NULL || view->readiness == BLX_READINESS_NOT_READY) &&
	       sum_of_cause(cause) != view->wish->cause_sum;
}

/* Adds the readiness to a report of Running, or reports a change of it or of its cause. */
static void note_readiness(const struct blx__agent_view *view, struct blx__agent_step *step)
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
static bool is_interrupted(const struct blx__agent_view *view)
{
	const struct blx__agent_wish *wish = view->wish;

	return !is_up(view->status) && !wish->vm && wish->job_state == BLX__JOB_NONE &&
	       wish->restart <= wish->restarted && (view->settled || wish->said_unready);
}

static void note_interruption(const struct blx__agent_view *view, struct blx__agent_step *step)
{
	const blx_unit_status *status = view->status;
	bool has_cause = strcmp(status->sub, BLX__SUB_PARTS) == 0 && status->cause[0] != '\0';
	char text[BLX__DETAIL_MAX];
	struct blx__agent_view unready = *view;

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
static bool is_stopped_by_eviction(const struct blx__agent_view *view)
{
	const struct blx__agent_wish *wish = view->wish;

	return view->is_evicted && blx__agent_wish_is_to_run(wish) && is_interrupted(view) &&
	       !wish->stays && !wish->said_lost;
}

void blx__plan_agent(const struct blx__agent_view *view, struct blx__agent_step *ret_step)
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
	if (blx__stay_revives_unit(view)) {
		ret_step->verb = BLX_UNIT_START; /* no other host can have it */
		return;
	}
	if (!blx__agent_wish_is_to_run(wish) || !(wish->shared || view->licensed)) {
		rest(view, ret_step);
	} else if (wish->sending) {
		send_guest(view, ret_step);
	} else {
		run(view, ret_step);
		blx__stay_suspend(view, ret_step);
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
