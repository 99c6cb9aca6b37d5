/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/agent_impl.h"

#include "core/base/assert.h"
#include "core/base/crc32c.h"
#include "core/base/format.h"
#include "core/base/log_event.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "workload/host/run/agent_data.h"
#include "workload/host/run/agent_check.h"
#include "workload/host/run/agent_files.h"
#include "workload/host/run/agent_record.h"
#include "workload/host/run/agent_user.h"
#include "workload/host/run/agent_evidence.h"
#include "workload/host/run/agent_programs.h"
#include "workload/host/run/shutdown_delay.h"
#include "workload/leader/decide/hand.h"
#include "store/kv/path.h"
#include "store/record/rule/invariants.h"
#include "store/record/rule/writers.h"
#include "store/record/service/run_user.h"
#include "store/record/service/program.h"
#include "store/record/table/added.h"
#include "store/record/table/fields.h"
#include "store/record/table/replace.h"
#include "store/record/service/explanation.h"
#include "store/record/table/words.h"
#include "systemd/units/parts.h"

#include <stdio.h>
#include <string.h>

/* For units that never answer. systemd gives up much earlier, by the settings of the unit. */
#define START_TIMEOUT_MS 600000

/* A bus may be silent for this long before it is reported. */
#define SILENT_NS (3 * BLX__NS_PER_S)

/* Pause before a write is repeated after it failed. */
#define WRITE_AGAIN_NS (100 * BLX__NS_PER_MS)

/* Conflicts in a row after which the agent waits that long, too. */
#define CONFLICTS_MAX 8

/* ---- calls ---------------------------------------------------------------------- */

static void call_free(struct blx__agent_call *call)
{
	blx__agent_record_destroy(call->service);
	call->service = NULL;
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

/* Tells the state machine how the call has ended. */
static void send_result(
	struct blx__agent_entry *entry, enum blx__lifecycle_event_kind kind, const blx_error *error)
{
	struct blx__agent *agent = entry->agent;
	struct blx__lifecycle_event event = {.kind = kind,
		.done = {.error = error,
			.is_covered = !agent->ending && blx__agent_covers(entry),
			.has_lease = blx__agent_is_licensed(agent),
			.has_parts = blx__unit_parts_any(&entry->watch.parts)}};
	struct blx__agent_step effects;

	blx__agent_send(entry, &event, &effects);
	if (effects.logs_error) {
		blx__log_event(BLX__LOGGED(UNIT_ERROR, agent->node, .service = entry->service,
				       .code = error->code),
			"%s: %s: %s", agent->node, entry->service, error->message);
	}
}

static void on_started(struct blx__unit_call *unit, const blx_error *error)
{
	struct blx__agent_call *call = unit->data;
	struct blx__agent_entry *entry = call->entry;
	struct blx__agent *agent = entry->agent;

	INVARIANT(call == &entry->start);

	agent->measures.denied += error->code == BLX_ESKIPPED;
	if (!call->was_up || (error->code == 0 && unit->verb == BLX_UNIT_RESTART)) {
		entry->started_with = blx__service_command_digest(call->service);
		entry->inputs.started = call->sources_digest;
		entry->next_stop.run_ms = call->setup.stop_timeout_ms;
		blx__agent_delivery_start(entry, call->service->program.sha256);
		entry->inputs.is_known = true;
		blx__agent_files_started(entry);
	}
	/* A program that has failed is the unit's, too. The next watch finds out if it is missing.
	 */
	if ((error->code == 0 || error->code == BLX_EFAILED) &&
		(!call->was_up || unit->verb == BLX_UNIT_RESTART)) {
		blx__agent_user_watch(entry, call->service);
	}
	if (error->code == 0) {
		agent->measures.started++;
		agent->measures.migrated += call->service->migration[0] != '\0';
	}
	send_result(entry, BLX__ON_START_DONE, error);
	call_end(call);
}

static void on_stopped(struct blx__unit_call *unit, const blx_error *error)
{
	struct blx__agent_call *call = unit->data;

	INVARIANT(call == &call->entry->stop);

	send_result(call->entry, BLX__ON_STOP_DONE, error);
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
	bool continues = verb == BLX_UNIT_START && blx__unit_is_up(&entry->status);

	return continues && entry->wish.shared ? entry->watch.copy_digest : entry->wish.copy_digest;
}

static void start(struct blx__agent_entry *entry, const struct blx__tree *tree,
	const struct blx__agent_step *step)
{
	int verb = step->verb;
	struct blx__agent_call *call = &entry->start;
	struct blx__service *service = blx__agent_read(entry, tree);

	PRE(!call->busy);
	PRE(!entry->stray); /* such a unit is only stopped */

	if (service == NULL) {
		return; /* the record has changed */
	}
	if (!blx__agent_delivery_choose(entry, tree, service)) {
		blx__agent_record_destroy(service);
		return; /* the next poll tries again */
	}
	if (!service->shared) {
		/* Or nothing would stop the unit when the lease expires. */
		PRE(entry->agent->held);
	}
	*call = (struct blx__agent_call){.entry = entry,
		.unit.verb = verb,
		.service = service,
		.epoch = service->epoch,
		.was_up = blx__unit_is_up(&entry->status)};
	call->argv = blx__agent_argv(entry, service, tree);
	blx__service_run_user(entry->service, service, call->user);
	call->setup = (struct blx__unit_setup){.service = entry->service,
		.node = entry->agent->node,
		.epoch = (uint64_t)service->epoch,
		.argv = service->command_count > 0 ? call->argv : NULL,
		.user = call->user[0] != '\0' ? call->user : NULL,
		.program_sha256 =
			blx__service_has_program(service) ? service->program.sha256 : NULL,
		.stays = entry->wish.stays,
		.stop_timeout_ms = (uint32_t)entry->wish.stop_ms,
		.watchdog_ms = (uint32_t)service->check.watchdog,
		.shutdown_delay_ms = blx__shutdown_delay_ms(service, tree, entry->wish.stop_ms),
		.copy_digest = digest_to_note(entry, verb),
		.address =
			service->address[0] != '\0' && !service->shared ? service->address : NULL,
		.exclusive = !service->shared,
		.only_binds = step->action == BLX__DO_BIND &&
			      (entry->driver == &blx__driver_data ||
				      (!service->shared && blx__service_has_program(service))),
		.parts = blx__unit_parts_of(service),
		.remains = blx__service_is_job(service)};
	if (call->argv == NULL || !blx__agent_inputs_prepare(call, tree) ||
		!blx__agent_files_prepare(call, tree)) {
		call_free(call);
		return; /* the next look tries again */
	}
	call->unit.setup = &call->setup;
	call->unit.done = on_started;
	blx__agent_send(entry,
		&(struct blx__lifecycle_event){.kind = BLX__ON_START_SENT,
			.sent = {.verb = verb,
				.has_address = call->setup.address != NULL,
				.is_covered = blx__agent_covers(entry),
				.is_former = entry->delivery.uses_former}},
		NULL);
	call_begin(entry, call, verb,
		START_TIMEOUT_MS + (uint32_t)(verb == BLX_UNIT_RESTART
						      ? blx__agent_stop_limit_ms(&entry->wish)
						      : 0));
	entry->driver->start(call, tree);
}

static void stop(struct blx__agent_entry *entry, int verb)
{
	struct blx__agent_call *call = &entry->stop;

	PRE(!call->busy);
	PRE(entry->wish.stop_ms > 0);

	*call = (struct blx__agent_call){.unit.done = on_stopped};
	blx__agent_send(entry,
		&(struct blx__lifecycle_event){.kind = BLX__ON_STOP_SENT,
			.sent = {.verb = verb, .is_receiving = entry->move != NULL}},
		NULL);
	entry->agent->measures.kills += verb == BLX_UNIT_KILL;
	call_begin(entry, call, verb, (uint32_t)blx__agent_stop_limit_ms(&entry->wish));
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

/* Returns the record for a report. NULL: it has changed, or out of memory. */
static struct blx__service *read_for_report(
	const struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	const struct blx__record *record = blx__record_of(BLX_RECORD_SERVICE);
	struct blx__service *service = blx__agent_read(entry, tree);
	uint32_t version = (uint32_t)blx__setting_of(tree, BLX__SETTING_VERSION);
	struct blx__key key;

	if (service == NULL || version >= BLX__FORMAT) {
		return service;
	}
	if (blx__key_child(record->what, record->dir, entry->service, &key, NULL) != 0 ||
		blx__added_keep(
			record, blx__tree_get(tree, key.bytes, key.len), version, service) != 0) {
		blx__agent_record_destroy(service);
		return NULL;
	}
	return service;
}

/* Returns false if the record has no place for all that is new. */
static bool fit_to_version(const struct blx__agent_entry *entry, const struct blx__tree *tree,
	const struct blx__service *before, struct blx__service *after)
{
	return blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_WRITERS ||
	       blx__explanations_strip_v5(before, after) || blx__agent_fence_is_unreported(entry);
}

static void report(struct blx__agent_entry *entry, const struct blx__tree *tree,
	const struct blx__agent_step *step)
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
		blx__agent_record_destroy(service);
		return;
	}
	if (step->has_left) {
		(void)blx__service_forget_left(service, agent->node);
	} else if (blx__agent_step_reports(step)) {
		blx__agent_report(step, agent->ops->time_ns(agent->data), service);
	}
	service->waiver = step->waiver;
	if (step->restart_digest != 0) {
		service->restart_digest = step->restart_digest;
		service->restart_pid = step->restart_pid;
	}
	if (is_command_unreported(entry, tree)) {
		service->started_with = entry->started_with;
	}
	blx__agent_assign_report(entry, service);
	blx__agent_inputs_report(entry, tree, service);
	blx__agent_files_report(entry, service);
	blx__agent_data_report(entry, service);
	blx__agent_fence_report(entry, service);
	blx__agent_user_report(entry, tree, service);
	blx__agent_delivery_report(entry, tree, step, service);
	blx__agent_order_report(entry, step, service);
	blx__agent_outcome_report(entry, tree, step, service);
	blx__service_assert_step(before, service);
	POST(blx__host_foreign_field(before, service) == NULL);
	blx__txn_init(&txn);
	if (fit_to_version(entry, tree, before, service) &&
		blx__key_child(record->what, record->dir, entry->service, &key, NULL) == 0 &&
		blx__record_replace(&txn, record, service, key.bytes, key.len, entry->revision) ==
			0 &&
		agent->ops->submit(&txn, agent->number + 1, agent->data)) {
		entry->report = ++agent->number;
		agent->under_way++;
		blx__agent_evidence_sent(entry, service);
		blx__agent_send(entry,
			&(struct blx__lifecycle_event){.kind = BLX__ON_REPORT_SENT,
				.report = {.step = step,
					.failures = service->failures,
					.refusal = entry->refused.code}},
			NULL);
	}
	blx__txn_finish(&txn);
	blx__agent_record_destroy(service);
}

static void report_end(struct blx__agent_entry *entry, int code)
{
	const blx_error result = {.code = code};

	entry->report = 0;
	blx__agent_evidence_ended(entry, code);
	if (code == 0) {
		blx__fence_limit_written(&entry->fence);
		entry->agent->measures.failures += entry->state.report.seen == BLX_SERVICE_FAILED;
	}
	blx__agent_send(entry,
		&(struct blx__lifecycle_event){.kind = BLX__ON_REPORT_DONE,
			.done = {.error = &result,
				.is_up = entry->known && blx__unit_is_up(&entry->status)}},
		NULL);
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
		blx__agent_order_ended(entry, number, code);
		if (entry->report == number) {
			report_end(entry, code);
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

static enum blx__host_lease lease_of(const struct blx__agent_entry *entry, uint64_t now)
{
	const struct blx__agent *agent = entry->agent;

	if (agent->stands_down) {
		return BLX__HOST_LEASE_STANDBY;
	}
	if (agent->lease_until_ns != 0) {
		return blx__agent_covers(entry) ? BLX__HOST_LEASE_VALID : BLX__HOST_LEASE_EXPIRED;
	}
	return agent->lease_ns != 0 && now - agent->begun_ns > agent->lease_ns
		       ? BLX__HOST_LEASE_ABSENT
		       : BLX__HOST_LEASE_AWAITED;
}

static enum blx__gate_view gate_of(const struct blx__agent_entry *entry)
{
	if (entry->agent->held && entry->is_held) {
		return BLX__GATE_IS_OPEN;
	}
	return entry->watch.gated && !entry->watch.is_gate_pending && !entry->may_be_held
		       ? BLX__GATE_IS_CLOSED
		       : BLX__GATE_IS_UNSURE;
}

/* A restart that has begun with another command, or on another host, is a different restart. */
static int64_t restart_digest_of(const struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	const struct blx__agent_wish *wish = &entry->wish;
	int64_t facts[] = {wish->epoch, wish->restart, wish->command, 0};

	if (!wish->owned || wish->restart <= wish->restarted ||
		blx__setting_of(tree, BLX__SETTING_VERSION) < BLX__FORMAT_OUTCOMES) {
		return 0;
	}
	facts[3] = blx__agent_inputs_digest(entry, tree);
	return 1 + (int64_t)blx__crc32c(0, facts, sizeof facts);
}

/* The unit's manager does not run, so no status will come. Unless the host's list forbids the unit,
 * a start waits for that manager; a stop need not, if the start is still untried. */
static bool has_never_begun(const struct blx__agent_entry *entry)
{
	const struct blx__agent_wish *wish = &entry->wish;
	bool is_untried = wish->here && !wish->owned && wish->seen == BLX_SERVICE_UNKNOWN &&
			  entry->state.start.verb == 0 && entry->state.start.epoch != wish->epoch;

	return (entry->refused.code == BLX_EPERM || is_untried) &&
	       wish->seen != BLX_SERVICE_RUNNING && entry->state.set_up == 0 &&
	       blx__agent_lacks_manager(entry);
}

static void view_of(
	struct blx__agent_entry *entry, const struct blx__tree *tree, struct blx__agent_view *view)
{
	static const blx_unit_status inactive = {
		.size = sizeof inactive, .active = BLX_UNIT_INACTIVE};
	const struct blx__agent *agent = entry->agent;
	const struct blx__agent_wish *wish = &entry->wish;
	uint64_t now = agent->ops->mono_ns(agent->data);

	*view = (struct blx__agent_view){.wish = wish,
		.lease = lease_of(entry, now),
		.lacks_lease = agent->lacks_lease,
		.is_evicted = agent->is_evicted,
		.shuts_down = agent->shuts_down,
		.may_shut_down = entry->may_shut_down,
		.rests = agent->rests && wish->may_rest && blx__agent_wish_is_to_run(wish),
		.defers_restart = wish->has_new_stop_timeout && wish->restart > wish->restarted &&
				  has_host_reports(tree),
		.restart_digest = restart_digest_of(entry, tree),
		.is_reporting = entry->report != 0,
		.takes_waiver = wish->asks_waiver &&
				blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_WRITERS,
		.status = entry->known ? &entry->status : NULL,
		.refusal = entry->refused.code != 0 ? &entry->refused : NULL,
		.gate = gate_of(entry),
		.silent = !blx__agent_is_answered(entry) && now - entry->silent_ns >= SILENT_NS,
		.inherited = entry->inherited,
		.has_former_unit = entry->has_former_unit,
		.is_unbound = entry->watching && entry->watch.stays,
		.copy_digest = entry->watch.copy_digest,
		.invocation = entry->watch.run.invocation,
		.is_upgrading = entry->watch.run.is_upgrading,
		.is_replaced = entry->watch.run.replaced[0] != '\0',
		.awaits_dependents = entry->next_stop.awaits_dependents,
		.awaits_timeout = entry->next_stop.awaits_timeout,
		.residue = entry->driver->is_tidy(entry) ? BLX__RESIDUE_NONE : BLX__RESIDUE_UNITS};
	if (!blx__agent_is_answered(entry) && (entry->has_no_manager || has_never_begun(entry))) {
		view->status = &inactive;
	}
	if (wish->job_state != BLX__JOB_NONE) {
		view->times.lease_until_ns = agent->lease_until_ns;
		view->times.guard_until_ns = blx__guard_time_until_ns(&agent->guard_time);
		view->times.suspended_ns = agent->ops->suspended_ns(agent->data);
	}
	entry->driver->observe(entry, view);
	blx__agent_order_observe_jobs(entry, tree, view);
	blx__agent_delivery_observe(entry, tree, view);
	blx__agent_order_observe(entry, tree, view);
	blx__agent_assign_observe(entry, view);
}

static void observe_readiness(
	struct blx__agent_entry *entry, const struct blx__tree *tree, struct blx__agent_view *view)
{
	if (blx__agent_observe_carrier(entry, view) ||
		blx__agent_observe_address(entry, tree, view)) {
		blx__agent_check_end(entry); /* or it restarts a service that is not at fault */
	} else {
		blx__agent_check_observe(entry, tree, view);
	}
	view->paused = view->paused != NULL && has_host_reports(tree) ? view->paused : NULL;
}

/* Afterwards the leader could not tell a lapse of the previous process from a new one. */
static bool is_in_first_lease(const struct blx__agent *agent)
{
	return agent->first_until_ns == 0 ||
	       agent->ops->mono_ns(agent->data) < agent->first_until_ns;
}

static void poll_machine(struct blx__agent_entry *entry, const struct blx__tree *tree,
	const struct blx__agent_view *view, struct blx__agent_step *ret_step)
{
	blx__agent_send(entry, &(struct blx__lifecycle_event){.kind = BLX__ON_POLL, .view = view},
		ret_step);
	if (ret_step->shows_lapse && is_in_first_lease(entry->agent)) {
		entry->agent->has_found_lapse = true;
	}
	if (ret_step->finds_restart_done) {
		entry->started_with = entry->wish.command;
		entry->next_stop.run_ms = entry->wish.stop_ms;
		blx__agent_delivery_start(entry, entry->delivery.defined);
		entry->inputs.started = blx__agent_inputs_digest(entry, tree);
		entry->inputs.is_known = true;
	}
}

static bool is_report_due(const struct blx__agent_entry *entry, const struct blx__tree *tree,
	const struct blx__agent_step *step)
{
	return blx__agent_step_reports(step) || step->restart_digest != 0 ||
	       step->action == BLX__DO_REFUSE || step->waiver != entry->wish.waiver ||
	       (entry->agent->lease_until_ns != 0 &&
		       (is_command_unreported(entry, tree) ||
			       blx__agent_assign_is_unreported(entry) ||
			       blx__agent_data_is_unreported(entry) ||
			       blx__agent_files_are_unreported(entry) ||
			       blx__agent_delivery_is_unreported(entry, tree) ||
			       blx__agent_order_is_unreported(entry) ||
			       blx__agent_fence_is_unreported(entry) ||
			       blx__agent_user_is_unreported(entry, tree) ||
			       blx__agent_outcome_is_due(entry, tree) ||
			       blx__agent_inputs_are_unreported(entry, tree)));
}

void blx__agent_step(struct blx__agent_entry *entry, const struct blx__tree *tree)
{
	/* A host that lags can get a service again, with another unit, before it is done with the
	 * former one. The state of that unit is not the service's, so nothing is reported. */
	bool is_former = entry->has_former_unit && blx__agent_wish_is_to_run(&entry->wish);
	struct blx__agent_view view;
	struct blx__agent_step step;
	char unfit[BLX__DETAIL_MAX];
	bool is_due;

	if ((entry->revision == 0 && !entry->stray) || entry->is_doubted) {
		return;
	}
	view_of(entry, tree, &view);
	if (blx__agent_has_stopped(&entry->wish, view.status)) {
		entry->started_with = 0;
		entry->inputs.is_known = false;
	}
	if (!is_former) {
		observe_readiness(entry, tree, &view);
		view.unfit = blx__agent_is_unfit(entry, unfit) ? unfit : NULL;
	}
	poll_machine(entry, tree, &view, &step);
	/* Another program may take a port at any time, so the check counts only in this step. */
	if (step.awaited == BLX__IF_NUMBERED &&
		blx__agent_assign_numbers(entry, tree, step.row->action)) {
		view.lacks_numbers = false;
		poll_machine(entry, tree, &view, &step);
	}
	step.is_readiness = step.is_readiness && has_host_reports(tree);
	if (step.verb == BLX_UNIT_START || step.verb == BLX_UNIT_RESTART) {
		start(entry, tree, &step);
	} else if (step.verb != 0) {
		stop(entry, step.verb);
	}
	blx__agent_files_poll(entry, tree, blx__agent_check_is_starting(entry));
	is_due = !is_former && is_report_due(entry, tree, &step);
	blx__agent_evidence_poll(entry, &step, is_due);
	if (is_due && entry->report == 0 && blx__agent_may_write(entry->agent)) {
		report(entry, tree, &step);
	}
}
