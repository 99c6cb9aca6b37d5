/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/agent_impl.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/log_event.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "workload/host/run/agent_data.h"
#include "workload/host/run/shutdown_delay.h"
#include "workload/leader/decide/hand.h"
#include "workload/host/decide/stay_host.h"
#include "store/kv/path.h"
#include "store/record/rule/invariants.h"
#include "store/record/table/added.h"
#include "store/record/table/fields.h"
#include "store/record/table/replace.h"
#include "store/record/table/words.h"
#include "systemd/units/parts.h"

#include <stdio.h>
#include <string.h>

#define CAUSE_DOUBLINGS_MAX 10

/* For units that never answer. systemd gives up much earlier, by the settings of the unit. */
#define START_TIMEOUT_MS 600000
/* Added to the time that a unit may take to stop. */
#define STOP_SLACK_MS 5000

/* A unit that restarts by itself looks stopped for a moment. Wait this long before believing
 * it. */
#define SETTLE_NS (300 * BLX__NS_PER_MS)

/* A closed gate gets this long to refuse a start, before the start is ended by a stop. */
#define GATE_NS (5 * BLX__NS_PER_S)

/* systemd cancels and refuses starts before the watch of its shutdown tells why. The report of such
 * a failure waits this long, which is no longer than the pause before the next start. */
#define DOUBT_NS BLX__NS_PER_S

/* A bus may be silent for this long before it is reported. */
#define SILENT_NS (3 * BLX__NS_PER_S)

/* Pause before a write is repeated after it failed. */
#define WRITE_AGAIN_NS (100 * BLX__NS_PER_MS)

/* Conflicts in a row after which the agent waits that long, too. */
#define CONFLICTS_MAX 8

/* Pause before a stop without effect, or a call that the bus did not accept, is repeated. */
#define AGAIN_NS (500 * BLX__NS_PER_MS)

/* The same for a part that has refused to stop twice, as a busy mount does. */
#define BUSY_NS (2 * BLX__NS_PER_S)

/* ---- calls ---------------------------------------------------------------------- */

static void call_free(struct blx__agent_call *call)
{
	if (call->service != NULL) {
		blx__free(call->service->extra);
		blx__free(call->service);
		call->service = NULL;
	}
	blx__free((void *)call->argv);
	call->argv = NULL;
	blx__free(call->inputs);
	call->inputs = NULL;
}

static void call_end(struct blx__agent_call *call)
{
	struct blx__agent *agent = call->entry->agent;

	INVARIANT(call->busy && agent->under_way > 0);
	blx__histogram_add(
		call == &call->entry->start ? &agent->measures.starts : &agent->measures.stops,
		agent->ops->mono_ns(agent->data) - call->began_ns);
	call->busy = false;
	agent->under_way--;
	call_free(call);
	/* Ask for the current status instead of relying on the previous one. */
	blx__agent_forget(call->entry);
	agent->ops->wake(agent->data);
}

/* Returns whether the record still asks for this start. */
static bool is_wanted(const struct blx__agent_call *call)
{
	return blx__agent_wish_is_to_run(&call->entry->wish) &&
	       call->epoch == call->entry->wish.epoch;
}

/* Returns whether the job was canceled from outside: another job replaced it. */
static bool was_taken(const struct blx__agent_call *call)
{
	return !call->entry->stop.busy && !call->entry->agent->ending &&
	       blx__agent_covers(call->entry);
}

static bool may_be_stopped_by_guard(const struct blx__agent_entry *entry)
{
	return entry->agent->ops->mono_ns(entry->agent->data) < entry->lapse_until_ns;
}

/* The gate refuses a start without a lease, and the guard ends one that is in flight. A job's run
 * is not started again, so it needs the error. */
static bool has_lacked_lease(const struct blx__agent_call *call)
{
	const struct blx__agent_entry *entry = call->entry;

	return call->setup.exclusive && !call->setup.stays &&
	       entry->wish.job_state == BLX__JOB_NONE &&
	       (may_be_stopped_by_guard(entry) || !blx__agent_is_licensed(entry->agent));
}

static void on_started(struct blx__unit_call *unit, const blx_error *error)
{
	struct blx__agent_call *call = unit->data;
	struct blx__agent_entry *entry = call->entry;
	struct blx__agent *agent = entry->agent;

	INVARIANT(call == &entry->start);

	agent->measures.denied += error->code == BLX_ESKIPPED;
	entry->may_lack_address = entry->may_lack_address || error->code != 0;
	if (!call->was_up || (error->code == 0 && unit->verb == BLX_UNIT_RESTART)) {
		entry->started_with = blx__service_command_digest(call->service);
		entry->inputs.started = call->sources_digest;
		entry->inputs.is_known = true;
	}
	/* A program that has failed is the unit's, too. The next watch finds out if it is missing.
	 */
	if ((error->code == 0 || error->code == BLX_EFAILED) &&
		(!call->was_up || unit->verb == BLX_UNIT_RESTART)) {
		(void)snprintf(entry->program, sizeof entry->program, "%.*s", BLX__PROGRAM_LEN_MAX,
			call->service->command);
	}
	if (error->code == 0) {
		agent->measures.started++;
		agent->measures.migrated += call->service->migration[0] != '\0';
		entry->set_up = call->setup.stays == entry->wish.stays ? call->epoch : 0;
		entry->restarted = call->restart;
		entry->failed.code = 0;
		entry->crashed = false;
		entry->is_pending = false;
		entry->ran = true; /* it may have ended already */
	} else if (is_wanted(call) && (error->code != BLX_ECANCELED || was_taken(call))) {
		blx__log_event(BLX__LOGGED(UNIT_ERROR, agent->node, .service = entry->service,
				       .code = error->code),
			"%s: %s: %s", agent->node, entry->service, error->message);
		/* Without the bus the state of the unit is unknown, which is not a failure of
		 * the unit. Nor is a lost lease. But no start follows a refusal of the data, so
		 * only this error can report it. */
		if (error->code == BLX_ECONNECT ||
			(has_lacked_lease(call) && error->code != BLX__DATA_REFUSED)) {
			entry->retry_ns = agent->ops->mono_ns(agent->data) + AGAIN_NS;
		} else {
			entry->retry_ns = agent->ops->mono_ns(agent->data) +
					  blx__agent_backoff_ns(entry->wish.failures + 1);
			entry->failed = *error;
			entry->failed_ns = agent->ops->mono_ns(agent->data);
			/* The old process may run on. Its uptime must not hide the failure. */
			entry->up_ns = agent->ops->mono_ns(agent->data);
		}
	}
	call_end(call);
}

static void on_stopped(struct blx__unit_call *unit, const blx_error *error)
{
	struct blx__agent_call *call = unit->data;
	struct blx__agent_entry *entry = call->entry;
	struct blx__agent *agent = entry->agent;
	bool has_failed_again = entry->stop_failed && error->code == BLX_EFAILED;

	INVARIANT(call == &entry->stop);

	entry->stop_failed = error->code != 0 && error->code != BLX_ECONNECT;
	entry->is_tidy = error->code == 0 && unit->verb == BLX_UNIT_STOP && !call->is_racing;
	/* The service may have come back to this host meanwhile. This end is no failure then. */
	entry->ran = entry->ran && (error->code != 0 || entry->wish.seen == BLX_SERVICE_RUNNING);
	entry->stop_again_ns =
		agent->ops->mono_ns(agent->data) +
		(has_failed_again && blx__unit_parts_any(&entry->watch.parts) ? BUSY_NS : AGAIN_NS);
	if (error->code != 0 && error->code != BLX_ECANCELED) {
		blx__log_event(BLX__LOGGED(UNIT_ERROR, agent->node, .service = entry->service,
				       .code = error->code),
			"%s: %s: %s", agent->node, entry->service, error->message);
	}
	call_end(call);
}

/* A start of a unit that is up only binds it again, as after a restart of the member. */
static const char *action_of(const struct blx__agent_call *call)
{
	switch (call->unit.verb) {
	case BLX_UNIT_START:
		return call->was_up ? "continues" : "starts";
	case BLX_UNIT_STOP:
		return "stops";
	case BLX_UNIT_KILL:
		return "kills";
	default:
		return "restarts";
	}
}

static void call_begin(
	struct blx__agent_entry *entry, struct blx__agent_call *call, int verb, uint32_t timeout_ms)
{
	struct blx__agent *agent = entry->agent;

	PRE(!agent->ending);
	PRE(entry->refused.code == 0); /* this host does not touch such a unit */

	call->entry = entry;
	call->began_ns = agent->ops->mono_ns(agent->data);
	call->busy = true;
	call->unit.verb = verb;
	call->unit.manager = entry->manager;
	call->unit.unit = entry->unit;
	call->unit.timeout_ms = timeout_ms;
	call->unit.data = call;
	agent->under_way++;
	blx__log_event(BLX__LOGGED(UNIT_JOB, agent->node, .service = entry->service), "%s: %s %s",
		agent->node, action_of(call),
		entry->wish.is_workload ? entry->service : entry->unit);
}

/* A start that continues a process keeps its note. The record may be an old one until the first
 * lease, and its digest would then mark the current copy as a leftover. */
static uint64_t digest_to_note(const struct blx__agent_entry *entry, int verb)
{
	bool continues = verb == BLX_UNIT_START && blx__agent_is_up(&entry->status);

	return continues && entry->wish.shared ? entry->watch.copy_digest : entry->wish.copy_digest;
}

static void start(struct blx__agent_entry *entry, const struct blx__tree *tree, int verb)
{
	struct blx__agent_call *call = &entry->start;
	struct blx__service *service = blx__agent_read(entry, tree);

	PRE(!call->busy);
	PRE(!entry->stray); /* such a unit is only stopped */

	if (service == NULL) {
		return; /* the record has changed */
	}
	if (!service->shared) {
		/* Or nothing would stop the unit when the lease expires. */
		PRE(entry->agent->held);
	}
	*call = (struct blx__agent_call){.service = service,
		.epoch = service->epoch,
		.restart = service->restart,
		.was_up = blx__agent_is_up(&entry->status)};
	if (verb == BLX_UNIT_START && call->was_up) {
		call->restart = service->restarted; /* this start restarts nothing */
	}
	call->argv = blx__words_argv(service->command, service->command_count);
	call->setup = (struct blx__unit_setup){.service = entry->service,
		.node = entry->agent->node,
		.epoch = (uint64_t)service->epoch,
		.argv = service->command_count > 0 ? call->argv : NULL,
		.stays = entry->wish.stays,
		.stop_timeout_ms = (uint32_t)entry->wish.stop_ms,
		.watchdog_ms = (uint32_t)service->check.watchdog,
		.shutdown_delay_ms = blx__shutdown_delay_ms(service, tree, entry->wish.stop_ms),
		.copy_digest = digest_to_note(entry, verb),
		.address =
			service->address[0] != '\0' && !service->shared ? service->address : NULL,
		.exclusive = !service->shared,
		.parts = blx__unit_parts_of(service),
		.remains = blx__service_is_job(service)};
	if (call->argv == NULL || !blx__agent_inputs_prepare(call, tree)) {
		call_free(call);
		return; /* the next look tries again */
	}
	call->unit.setup = &call->setup;
	call->unit.done = on_started;
	entry->lapsed = entry->ended_early = false;
	entry->stop_failed = entry->stop_failed && call->was_up; /* a new run gets a clean stop */
	entry->has_address = call->setup.address != NULL;
	entry->may_lack_address = false;
	entry->revivals = entry->wish.stays && !blx__agent_covers(entry) ? entry->revivals + 1 : 0;
	if (entry->revivals > 0) { /* no report counts these failures */
		entry->retry_ns = entry->agent->ops->mono_ns(entry->agent->data) +
				  blx__agent_backoff_ns(entry->revivals);
	}
	entry->run.claims = 0; /* a run is started once */
	call_begin(entry, call, verb, START_TIMEOUT_MS);
	entry->driver->start(call, tree);
}

static void stop(struct blx__agent_entry *entry, int verb)
{
	struct blx__agent_call *call = &entry->stop;

	PRE(!call->busy);
	PRE(entry->wish.stop_ms > 0);

	*call = (struct blx__agent_call){.is_racing = entry->start.busy || entry->move != NULL};
	call->unit.done = on_stopped;
	if (entry->wish.job_state == BLX__JOB_CLAIMED && entry->run.claims == 0) {
		entry->run.is_stop_sent = true;
	}
	entry->agent->measures.kills += verb == BLX_UNIT_KILL;
	call_begin(entry, call, verb, (uint32_t)(2 * entry->wish.stop_ms + STOP_SLACK_MS));
	(verb == BLX_UNIT_KILL ? entry->driver->kill : entry->driver->stop)(call);
}

/* ---- reports -------------------------------------------------------------------- */

bool blx__agent_may_write(const struct blx__agent *agent)
{
	return agent->ops->mono_ns(agent->data) >= agent->write_again_ns;
}

static bool has_host_reports(const struct blx__tree *tree)
{
	return blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_HOST_REPORTS;
}

/* Returns whether the record is wrong about the command that runs. */
static bool is_command_unreported(
	const struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	const struct blx__agent_wish *wish = &entry->wish;

	return wish->owned && entry->started_with != 0 &&
	       entry->started_with !=
		       (wish->started_with != 0 ? wish->started_with : wish->command) &&
	       has_host_reports(tree);
}

/* True if the host has refused the start. BLX_EDEPENDENCY: a secret, a file or another unit was
 * missing. After a refused restart the old process runs on, and must not hide the failure. */
static bool has_not_run(const struct blx__agent_entry *entry)
{
	if (entry->set_up == entry->wish.epoch && blx__agent_is_up(&entry->status)) {
		return false;
	}
	return entry->failed.code == BLX_EPERM || entry->failed.code == BLX_EDEPENDENCY ||
	       entry->refused.code == BLX_EPERM;
}

static bool has_report(const struct blx__agent_step *step)
{
	return step->seen != BLX_SERVICE_UNKNOWN || step->is_note || step->is_calm ||
	       step->has_left || step->is_readiness;
}

/* Returns the record for a report. NULL: it has changed, or out of memory. */
static struct blx__service *read_for_report(
	const struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	const struct blx__record *record = blx__record_of(BLX_RECORD_SERVICE);
	struct blx__service *service = blx__agent_read(entry, tree);
	struct blx__key key;

	if (service == NULL || has_host_reports(tree)) {
		return service;
	}
	if (blx__key_child(record->what, record->dir, entry->service, &key, NULL) != 0 ||
		blx__added_keep(record, blx__tree_get(tree, key.bytes, key.len), service) != 0) {
		blx__free(service->extra);
		blx__free(service);
		return NULL;
	}
	return service;
}

static void report(struct blx__agent_entry *entry, const struct blx__tree *tree,
	const struct blx__agent_step *step, int waiver)
{
	struct blx__agent *agent = entry->agent;
	const struct blx__record *record = blx__record_of(BLX_RECORD_SERVICE);
	struct blx__service *service = read_for_report(entry, tree);
	BLX__CLEANUP_FREE struct blx__service *before = NULL;
	struct blx__key key;
	struct blx__txn txn;

	PRE(entry->report == 0);

	if (service == NULL) {
		return; /* the record has changed */
	}
	before = blx__memdup(service, sizeof *service);
	if (before == NULL) {
		blx__free(service->extra);
		blx__free(service);
		return;
	}
	if (step->has_left) {
		(void)blx__service_forget_left(service, agent->node);
	} else if (has_report(step)) {
		blx__agent_report(step, agent->ops->time_ns(agent->data), service);
	}
	service->waiver = waiver;
	if (is_command_unreported(entry, tree)) {
		service->started_with = entry->started_with;
	}
	blx__agent_inputs_report(entry, tree, service);
	blx__agent_data_report(entry, service);
	blx__agent_fence_report(entry, service);
	blx__service_assert_step(before, service);
	blx__txn_init(&txn);
	if (blx__key_child(record->what, record->dir, entry->service, &key, NULL) == 0 &&
		blx__record_replace(&txn, record, service, key.bytes, key.len, entry->revision) ==
			0 &&
		agent->ops->submit(&txn, agent->number + 1, agent->data)) {
		entry->report = ++agent->number;
		entry->reported = step->seen;
		entry->reports_claim = step->job_state == BLX__JOB_CLAIMED;
		entry->run.claims += entry->reports_claim;
		entry->says_restarts = has_report(step) && !step->is_readiness
					       ? step->says_restarts
					       : entry->said_restarts;
		agent->under_way++;
		entry->has_old_refusal =
			entry->has_old_refusal && step->seen == BLX_SERVICE_UNKNOWN;
		if (step->is_failure) {
			entry->was_refused = has_not_run(entry);
			entry->retry_ns = agent->ops->mono_ns(agent->data) +
					  blx__agent_backoff_ns(service->failures);
		}
		if (step->is_calm) {
			entry->up_ns = agent->ops->mono_ns(agent->data);
		}
	}
	blx__txn_finish(&txn);
	blx__free(service->extra);
	blx__free(service);
}

void blx__agent_ended(struct blx__agent *agent, uint64_t number, int code)
{
	struct blx__agent_entry *entry;

	PRE(number != 0);
	PRE(number <= agent->number);
	INVARIANT(agent->under_way > 0);
	agent->under_way--;
	agent->answering = agent->answering == number ? 0 : agent->answering;
	agent->report.number = agent->report.number == number ? 0 : agent->report.number;
	blx__agent_foreach_awake (entry, agent) {
		INVARIANT(entry->report <= agent->number);
		if (entry->report == number) {
			entry->report = 0;
			entry->run.claims -= code == BLX_ECONFLICT && entry->reports_claim &&
					     entry->run.claims > 0;
			if (code == 0) {
				entry->said_restarts = entry->says_restarts;
				blx__fence_limit_written(&entry->fence);
			}
			if (code == 0 && entry->reported == BLX_SERVICE_FAILED) {
				agent->measures.failures++;
				entry->failed.code = 0;
				entry->crashed = false;
			}
			if (code == 0 && (entry->reported == BLX_SERVICE_FAILED ||
						 entry->reported == BLX_SERVICE_STOPPED)) {
				entry->ran = blx__agent_is_answered(entry) &&
					     blx__agent_is_up(&entry->status);
			}
			break;
		}
	}
	/* After a conflict the agent decides again from the new record, unless its replica lags and
	 * has none. Other errors may occur at once and repeatedly, too. The next write then waits.
	 */
	agent->conflicts = code == BLX_ECONFLICT ? agent->conflicts + 1 : 0;
	if (code != 0 && (code != BLX_ECONFLICT || agent->conflicts > CONFLICTS_MAX)) {
		agent->write_again_ns = agent->ops->mono_ns(agent->data) + WRITE_AGAIN_NS;
	}
	agent->ops->wake(agent->data);
}

/* ---- the next step of an entry --------------------------------------------------- */

static const blx_unit_status inactive = {.size = sizeof inactive, .active = BLX_UNIT_INACTIVE};

/* Adjusts the view for a unit that this host refuses to touch. A unit with an invalid name,
 * or one that belongs to another service, counts as down. Any other unit counts as down only
 * if it is; otherwise another host would start a second instance. */
static void view_refused(const struct blx__agent_entry *entry, struct blx__agent_view *view)
{
	const struct blx__agent_wish *wish = &entry->wish;
	bool awaits_answer = wish->seen != BLX_SERVICE_FAILED || wish->restart > wish->restarted ||
			     entry->has_old_refusal;
	bool is_down;

	if (entry->refused.code == BLX_EINVAL || entry->refused.code == BLX_ECONFLICT) {
		view->status = &inactive;
	}
	is_down = view->status != NULL && (view->status->active == BLX_UNIT_INACTIVE ||
						  view->status->active == BLX_UNIT_HAS_FAILED);
	view->failed = is_down && awaits_answer ? &entry->refused : NULL;
	view->ran = false;
	view->crash = NULL;
	view->said_restarts = false;
	view->may_try = false;
	view->may_stop = false;
}

static bool doubts_failure(const struct blx__agent_entry *entry, uint64_t now)
{
	int code = entry->failed.code;

	return (code == BLX_ECANCELED || code == BLX_ECONFLICT || code == BLX_EBUSY) &&
	       now - entry->failed_ns < DOUBT_NS;
}

static void view_of(struct blx__agent_entry *entry, struct blx__agent_view *view)
{
	const struct blx__agent *agent = entry->agent;
	uint64_t now = agent->ops->mono_ns(agent->data);
	bool had = agent->lease_until_ns != 0;

	*view = (struct blx__agent_view){.wish = &entry->wish,
		.status = entry->known ? &entry->status : NULL,
		.inherited = entry->inherited,
		.licensed = blx__agent_covers(entry),
		.lacks_lease = agent->lacks_lease,
		.is_evicted = agent->is_evicted,
		.confirmed = had,
		.alone = !had && agent->lease_ns != 0 && now - agent->begun_ns > agent->lease_ns,
		.stands_down = agent->stands_down,
		.is_unbound = entry->watching && entry->watch.stays,
		.is_held = agent->held && entry->is_held,
		.shuts_down = agent->shuts_down,
		.may_shut_down = entry->may_shut_down,
		.settled = now - entry->changed_ns >= SETTLE_NS,
		.gate_is_due = entry->watch.gated && !entry->watch.is_gate_pending &&
			       !entry->may_be_held && now - entry->changed_ns < GATE_NS,
		.ran = entry->ran,
		.proven = (entry->was_refused && !entry->crashed) ||
			  now - entry->up_ns >= blx__agent_proof_ns(&entry->wish),
		.calm = now - entry->up_ns >= BLX__AGENT_CALM_NS,
		.may_try = now >= entry->retry_ns,
		.may_stop = now >= entry->stop_again_ns,
		.calling = entry->stop.busy    ? entry->stop.unit.verb
			   : entry->start.busy ? entry->start.unit.verb
					       : 0,
		.set_up = entry->set_up,
		.copy_digest = entry->watch.copy_digest,
		.may_lack_address = entry->has_address && entry->may_lack_address,
		.restarted = entry->restarted,
		.crash = entry->crashed ? entry->crash : NULL,
		.said_restarts = entry->said_restarts,
		.failed = entry->failed.code != 0 ? &entry->failed : NULL,
		.doubts_failure = doubts_failure(entry, now),
		.stop_failed = entry->stop_failed,
		.untidy = !entry->driver->is_tidy(entry),
		.silent = !blx__agent_is_answered(entry) && now - entry->silent_ns >= SILENT_NS};
	entry->driver->observe(entry, view);
	if (entry->has_no_manager && !blx__agent_is_answered(entry)) {
		view->status = &inactive;
	}
	if (entry->refused.code != 0) {
		view_refused(entry, view);
	}
}

/* A workload that rests is planned as if it were to stop, but its report says why. */
static void plan_rest(const struct blx__agent_view *seen, struct blx__agent_step *ret_step)
{
	struct blx__agent_view view = *seen;
	struct blx__agent_wish wish = *seen->wish;

	wish.wanted = BLX_SERVICE_STOPPED;
	view.wish = &wish;
	blx__plan_agent(&view, ret_step);
	if (ret_step->seen == BLX_SERVICE_STOPPED) {
		ret_step->reason = BLX_REASON_UNIT_STOPPED;
		(void)snprintf(ret_step->detail, sizeof ret_step->detail,
			"was stopped to save its state, before the cluster lost its majority");
	}
}

/* A restart with another stop timeout waits for the leader, which acts only after a migration. The
 * migration must not wait for that restart. */
static void plan(const struct blx__agent_view *seen, const struct blx__tree *tree,
	struct blx__agent_step *ret_step)
{
	struct blx__agent_view view = *seen;
	struct blx__agent_wish wish = *seen->wish;
	bool waits = wish.has_new_stop_timeout && wish.restart > wish.restarted &&
		     has_host_reports(tree);

	view.wish = &wish;
	view.paused = view.paused != NULL && has_host_reports(tree) ? view.paused : NULL;
	view.awaits_leader = waits && !wish.migrating;
	wish.restart = waits ? wish.restarted : wish.restart;
	blx__plan_agent(&view, ret_step);
	ret_step->was_restarted = ret_step->was_restarted && !waits;
	ret_step->is_readiness = ret_step->is_readiness && has_host_reports(tree);
}

/* False: the entry is like any other for now. */
static bool plan_job(struct blx__agent_entry *entry, const struct blx__agent_view *view,
	const struct blx__tree *tree, struct blx__agent_step *ret_step)
{
	const struct blx__agent *agent = entry->agent;
	uint64_t now;

	if (entry->wish.job_state == BLX__JOB_NONE || !has_host_reports(tree)) {
		return false;
	}
	now = agent->ops->mono_ns(agent->data);
	blx__run_note_lease(&entry->run, &entry->wish, now, agent->lease_until_ns);
	blx__run_note_guard(&entry->run, &entry->wish, now + agent->ops->suspended_ns(agent->data),
		blx__guard_time_until_ns(&agent->guard_time));
	if (!blx__plan_run(view, entry->report != 0, &entry->run, ret_step)) {
		return false;
	}
	/* A run waits for other services before its claim, so that it can still move. */
	if (ret_step->job_state == BLX__JOB_CLAIMED) {
		struct blx__agent_step ordered = {.verb = BLX_UNIT_START};

		blx__agent_keep_order(entry, tree, &ordered);
		if (ordered.verb == 0) {
			*ret_step = ordered;
		}
	}
	return true;
}

/* A host that lags can get a service again, with another unit, before it is done with the former
 * one. The state of that unit is not the service's, so nothing is reported. */
static void stop_former_unit(struct blx__agent_entry *entry, const struct blx__agent_view *view)
{
	if (view->confirmed && view->may_stop && !entry->stop.busy &&
		blx__agent_is_answered(entry) && !blx__agent_is_down(entry)) {
		stop(entry, view->stop_failed ? BLX_UNIT_KILL : BLX_UNIT_STOP);
	}
}

/* A cause may differ at each probe, so the pause between two reports of it doubles. */
static bool may_renew_cause(struct blx__agent_entry *entry)
{
	uint64_t now_ns;

	if (entry->wish.readiness != BLX_READINESS_NOT_READY) {
		entry->causes = 0;
		return false;
	}
	now_ns = entry->agent->ops->mono_ns(entry->agent->data);
	if (entry->causes == 0 || entry->cause_sum != entry->wish.cause_sum) {
		entry->cause_sum = entry->wish.cause_sum;
		entry->cause_ns = now_ns;
		entry->causes += entry->causes < CAUSE_DOUBLINGS_MAX;
	}
	return now_ns - entry->cause_ns >= (uint64_t)BLX__NS_PER_S << entry->causes;
}

/* A lost lease is no failure of the unit, however the unit has ended. */
static void note_lapse(struct blx__agent_entry *entry, struct blx__agent_view *view)
{
	if (entry->ran && !entry->wish.shared && !view->is_unbound &&
		!blx__agent_is_up(&entry->status)) {
		entry->lapsed = entry->lapsed || may_be_stopped_by_guard(entry) ||
				((view->confirmed || view->alone) && !view->licensed);
		entry->ended_early = entry->ended_early || !view->confirmed;
	} else if (blx__agent_is_up(&entry->status) && view->licensed &&
		   !may_be_stopped_by_guard(entry)) {
		entry->lapsed = entry->ended_early = false; /* systemd has started it again */
	}
	entry->crashed = entry->crashed && !entry->lapsed;
	view->crash = entry->crashed ? view->crash : NULL;
	view->lapsed = entry->lapsed;
	view->ended_early = entry->ended_early;
}

void blx__agent_step(struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	struct blx__agent_view view;
	struct blx__agent_step step;
	char unfit[BLX__DETAIL_MAX];
	int waiver;

	if ((entry->revision == 0 && !entry->stray) || entry->is_doubted) {
		return;
	}
	if (!blx__agent_wish_is_to_run(&entry->wish) && entry->known &&
		(entry->status.active == BLX_UNIT_INACTIVE ||
			entry->status.active == BLX_UNIT_HAS_FAILED)) {
		entry->ran = false; /* it stopped as intended */
		entry->set_up = 0;
		entry->started_with = 0;
		entry->inputs.is_known = false;
	}
	view_of(entry, &view);
	if (entry->has_former_unit && blx__agent_wish_is_to_run(&entry->wish)) {
		stop_former_unit(entry, &view);
		return;
	}
	if (blx__agent_observe_carrier(entry, &view)) {
		blx__agent_check_end(entry); /* or it restarts a service that is not at fault */
	} else {
		blx__agent_check_observe(entry, tree, &view);
	}
	view.unfit = blx__agent_is_unfit(entry, unfit) ? unfit : NULL;
	view.may_renew_cause = may_renew_cause(entry);
	note_lapse(entry, &view);
	if (entry->agent->rests && entry->wish.may_rest &&
		blx__agent_wish_is_to_run(&entry->wish)) {
		plan_rest(&view, &step);
	} else if (!plan_job(entry, &view, tree, &step)) {
		plan(&view, tree, &step);
		blx__agent_keep_order(entry, tree, &step);
	}
	waiver = blx__stay_waiver_of(&view);
	if (step.verb == BLX_UNIT_START || step.verb == BLX_UNIT_RESTART) {
		start(entry, tree, step.verb);
	} else if (step.verb != 0) {
		stop(entry, step.verb);
	}
	if ((has_report(&step) || waiver != entry->wish.waiver ||
		    (view.confirmed && (is_command_unreported(entry, tree) ||
					       blx__agent_data_is_unreported(entry) ||
					       blx__agent_fence_is_unreported(entry) ||
					       blx__agent_inputs_are_unreported(entry, tree)))) &&
		entry->report == 0 && blx__agent_may_write(entry->agent)) {
		report(entry, tree, &step, waiver);
	}
}
