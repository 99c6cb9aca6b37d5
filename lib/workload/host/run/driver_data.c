/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The driver of services with data (docs/design/data.md).
 *
 *	start: PREPARE, check and stamp, commit of the stamp, START
 *	stop:  HALT, sync and stamp, STOP
 *
 * Each step is idempotent, so a new member begins either sequence again.
 */
#include "workload/host/run/agent_data.h"

#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/time.h"

#include <stdio.h>
#include <string.h>

#define CHECK_TIMEOUT_MS 30000
#define CLOSE_MIN_MS     5000

/* The record explains a check that takes longer. */
#define QUIET_NS (3 * BLX__NS_PER_S)

static void call_table(struct blx__agent_data *data, struct blx__unit_call *call)
{
	struct blx__units *units = data->entry->agent->units;

	units->ops->call(units, call);
}

/* ---- a stop ---------------------------------------------------------------------- */

static bool may_close(const struct blx__agent_data *data)
{
	const struct blx__agent_entry *entry = data->entry;

	return entry->revision != 0 && blx__agent_covers(entry) && !entry->agent->ending &&
	       (entry->report == 0 || entry->state.report.seen == BLX_SERVICE_UNKNOWN ||
		       entry->state.report.seen == BLX_SERVICE_RUNNING) &&
	       blx__data_may_close(&data->wish, data->was_up, entry->agent->lease_epoch);
}

static void stop_fail(struct blx__agent_data *data, const blx_error *error)
{
	struct blx__unit_call *call = &data->entry->stop.unit;

	data->stop_phase = BLX__DATA_IDLE;
	call->done(call, error);
}

static void stop_parts(struct blx__agent_data *data)
{
	static const blx_error ended = {.size = sizeof ended, .code = BLX_ECANCELED};

	if (data->entry->agent->ending) {
		stop_fail(data, &ended);
		return;
	}
	data->stop_phase = BLX__DATA_IDLE;
	call_table(data, &data->entry->stop.unit);
}

/* Without this stamp the stop counts like a crash, which loses nothing. */
static void on_closed(struct blx__agent_data *data)
{
	if (data->call.result.stamp.id == 0) {
		blx__log(BLX__LOG_WARN, "agent", "%s: %s stops without a new stamp: %s",
			data->entry->agent->node, data->entry->service, data->call.result.why);
	}
	blx__agent_data_keep_stamp(data, false);
	stop_parts(data);
}

static void on_halted(struct blx__unit_call *call, const blx_error *error)
{
	struct blx__agent_data *data = call->data;
	int64_t stop_ms = data->entry->wish.stop_ms;

	INVARIANT(data->stop_phase == BLX__DATA_HALTING);

	if (error->code != 0) {
		stop_fail(data, error);
	} else if (may_close(data)) {
		data->stop_phase = BLX__DATA_CLOSING;
		blx__agent_data_ask(data, BLX__DATA_CLOSE, false,
			(uint32_t)(stop_ms > CLOSE_MIN_MS ? stop_ms : CLOSE_MIN_MS), on_closed);
	} else {
		stop_parts(data);
	}
}

static void stop_begin(struct blx__agent_data *data)
{
	const struct blx__unit_call *call = &data->entry->stop.unit;

	if (call->verb == BLX_UNIT_KILL || !may_close(data) ||
		(data->is_overtaken && !data->was_up)) {
		stop_parts(data);
		return;
	}
	data->stop_phase = BLX__DATA_HALTING;
	data->halt = (struct blx__unit_call){.verb = BLX__UNIT_HALT,
		.manager = call->manager,
		.unit = call->unit,
		.timeout_ms = call->timeout_ms,
		.done = on_halted,
		.data = data};
	call_table(data, &data->halt);
}

/* ---- a start that is given up ---------------------------------------------------- */

static void start_fail(struct blx__agent_data *data, const blx_error *error)
{
	struct blx__unit_call *call = &data->entry->start.unit;

	PRE(error->code != 0);

	data->start_phase = BLX__DATA_IDLE;
	data->says_wait = false;
	call->done(call, error);
}

/* Forgets the check. Its stamp may stay ahead of the record, which passes. */
static void start_forget(struct blx__agent_data *data, int code, const char *why)
{
	blx__agent_data_hang_up(data);
	data->written.stamp.id = data->written.is_for_start ? 0 : data->written.stamp.id;
	data->outcome = (blx_error)BLX_ERROR_INIT;
	(void)blx__error_set(&data->outcome, code, "%s", why);
}

static void on_undone(struct blx__unit_call *call, const blx_error *error)
{
	struct blx__agent_data *data = call->data;

	INVARIANT(data->start_phase == BLX__DATA_UNDOING);

	data->refused_ns = blx__agent_data_now(data);
	start_fail(data, &data->outcome);
	if (data->is_overtaken) {
		stop_parts(data);
	}
}

/* Takes the parts down, and the unit if it runs, before the start ends with its outcome. */
static void start_undo(struct blx__agent_data *data)
{
	const struct blx__agent_entry *entry = data->entry;

	PRE(!data->is_overtaken);

	data->is_open = false;
	data->start_phase = BLX__DATA_UNDOING;
	data->step = (struct blx__unit_call){.verb = BLX_UNIT_STOP,
		.manager = entry->manager,
		.unit = entry->unit,
		.timeout_ms = (uint32_t)blx__agent_stop_limit_ms(&entry->wish),
		.done = on_undone,
		.data = data};
	call_table(data, &data->step);
}

/* A unit that runs is stopped only for a directory that is known to be wrong. */
static void start_refuse(struct blx__agent_data *data, int refusal, const char *why)
{
	data->refusal = refusal;
	data->refusals++;
	data->refused_ns = blx__agent_data_now(data);
	(void)snprintf(data->why, sizeof data->why, "%s", why);
	start_forget(data, BLX__DATA_REFUSED, data->why);
	if (refusal == BLX__DATA_UNCHECKED && data->entry->start.was_up) {
		start_fail(data, &data->outcome);
	} else {
		start_undo(data);
	}
}

/* Returns false, and gives the start up, if the record or the lease no longer covers it. Neither is
 * a failure of the service. */
static bool start_goes_on(struct blx__agent_data *data)
{
	const struct blx__agent_entry *entry = data->entry;
	const struct blx__agent_call *call = &entry->start;

	if (entry->agent->ending || data->is_overtaken) {
		start_forget(data, BLX_ECANCELED, "the start was canceled");
		start_fail(data, &data->outcome);
		return false;
	}
	if (blx__agent_wish_is_to_run(&entry->wish) && entry->wish.epoch == call->epoch &&
		blx__data_is_same(&data->wish.data, &call->service->data) &&
		(data->plan == BLX__DATA_START_VERIFY || blx__agent_covers(entry))) {
		return true;
	}
	start_forget(data, BLX_ECONNECT, "the host lease or the service's record has changed");
	if (call->was_up) { /* the agent stops it if it must */
		start_fail(data, &data->outcome);
	} else {
		start_undo(data);
	}
	return false;
}

/* ---- a start --------------------------------------------------------------------- */

static void start_unit(struct blx__agent_data *data)
{
	data->start_phase = BLX__DATA_IDLE;
	data->says_wait = false;
	data->refusal = BLX__DATA_PASSES;
	data->refusals = 0;
	data->is_open = true;
	data->unstamped[0] = '\0';
	if (data->plan != BLX__DATA_START_BIND) {
		data->owes_stamp = data->plan == BLX__DATA_START_VERIFY;
		data->stamp_again_ns = 0;
		data->survey.ended_ns = 0;
	}
	call_table(data, &data->entry->start.unit);
}

static void start_check(struct blx__agent_data *data);

static void on_checked(struct blx__agent_data *data)
{
	const struct blx__data_result *result = &data->call.result;

	INVARIANT(data->start_phase == BLX__DATA_CHECKING);

	if (!start_goes_on(data)) {
		return;
	}
	if (!blx__data_wish_asks_same(&data->asked, &data->wish) || !data->wish.is_allowed) {
		start_check(data);
	} else if (result->refusal != BLX__DATA_PASSES) {
		start_refuse(data, result->refusal, result->why);
	} else if (data->plan == BLX__DATA_START_VERIFY) {
		start_unit(data);
	} else {
		INVARIANT(result->stamp.id != 0);
		blx__agent_data_keep_stamp(data, true);
		data->start_phase = BLX__DATA_COMMITTING;
	}
}

static void start_check(struct blx__agent_data *data)
{
	char why[BLX__DETAIL_MAX];

	if (!data->wish.is_allowed) {
		(void)snprintf(why, sizeof why,
			"%.63s has no current copy of the data; see \"blixard svc data %.63s\"",
			data->entry->agent->node, data->entry->service);
		start_refuse(data, BLX__DATA_NOT_LISTED, why);
		return;
	}
	data->start_phase = BLX__DATA_CHECKING;
	data->written.stamp.id = 0; /* the next one is above it */
	blx__agent_data_ask(data,
		data->plan == BLX__DATA_START_VERIFY ? BLX__DATA_SURVEY : BLX__DATA_STAMP, true,
		CHECK_TIMEOUT_MS, on_checked);
}

static void on_prepared(struct blx__unit_call *call, const blx_error *error)
{
	struct blx__agent_data *data = call->data;

	INVARIANT(data->start_phase == BLX__DATA_PREPARING);

	if (error->code == 0) {
		if (start_goes_on(data)) {
			start_check(data);
		}
	} else if (data->is_overtaken || data->entry->agent->ending ||
		   error->code == BLX_ECONNECT) {
		start_fail(data, error);
	} else { /* the parts before the failed one are up */
		data->outcome = *error;
		start_undo(data);
	}
}

static void start(struct blx__agent_call *call, const struct blx__tree *tree)
{
	static const blx_error no_memory = {
		.size = sizeof no_memory, .code = BLX_ENOMEM, .message = "out of memory"};
	struct blx__agent_entry *entry = call->entry;
	struct blx__agent_data *data;

	blx__agent_data_take(entry, call->service, entry->created);
	data = entry->data;
	if (data == NULL) {
		call->unit.done(&call->unit, &no_memory);
		return;
	}
	PRE(data->start_phase == BLX__DATA_IDLE && data->stop_phase == BLX__DATA_IDLE);
	blx__agent_data_hang_up(data);
	data->is_overtaken = false;
	data->is_undeclared = false;
	data->has_said_wait = false;
	data->plan = blx__data_plan_start(&data->wish,
		call->was_up && call->unit.verb == BLX_UNIT_START, blx__agent_covers(entry));
	if (data->plan == BLX__DATA_START_BIND) {
		start_unit(data);
	} else if (data->plan == BLX__DATA_START_REFUSE || call->was_up) {
		start_check(data);
	} else {
		data->start_phase = BLX__DATA_PREPARING;
		data->step = call->unit;
		data->step.verb = BLX__UNIT_PREPARE;
		data->step.done = on_prepared;
		data->step.data = data;
		call_table(data, &data->step);
	}
}

/* The unit starts only when this host's replica has the stamp, so the quorum has it too. */
static void start_resume(struct blx__agent_data *data)
{
	if (!start_goes_on(data)) {
		return;
	}
	if (data->start_phase == BLX__DATA_CHECKING) {
		data->says_wait = !data->has_said_wait &&
				  blx__agent_data_now(data) - data->asked_ns >= QUIET_NS;
		return;
	}
	switch (blx__data_fate_of(&data->written, &data->wish)) {
	case BLX__STAMP_IS_RECORDED:
		data->written.stamp.id = 0;
		start_unit(data);
		break;
	case BLX__STAMP_IS_VOID:
		start_check(data);
		break;
	case BLX__STAMP_IS_DUE:
		break;
	}
}

/* ---- the driver ------------------------------------------------------------------ */

static bool start_waits_here(const struct blx__agent_data *data)
{
	return data->start_phase == BLX__DATA_CHECKING || data->start_phase == BLX__DATA_COMMITTING;
}

/* The table cancels a PREPARE or a START by itself, but takes one stop at a time. */
static void stop(struct blx__agent_call *call)
{
	struct blx__agent_entry *entry = call->entry;
	struct blx__agent_data *data = entry->data;

	if (data == NULL) {
		blx__driver_unit.stop(call);
		return;
	}
	PRE(data->stop_phase == BLX__DATA_IDLE);
	data->is_open = false;
	data->was_up = entry->state.ran || blx__unit_is_up(&entry->status);
	data->is_overtaken = data->start_phase != BLX__DATA_IDLE;
	if (start_waits_here(data)) {
		(void)start_goes_on(data);
	}
	blx__agent_data_hang_up(data);
	if (data->start_phase != BLX__DATA_UNDOING) {
		stop_begin(data);
	}
}

/* Only a start gives a unit its parts, its second permit and its note, so a unit that runs gets
 * another one. A host that would fail it leaves the unit alone, and reports what it lacks. */
static void bind_declared(struct blx__agent_data *data)
{
	struct blx__agent_entry *entry = data->entry;
	char why[BLX__DETAIL_MAX];

	if (data->is_undeclared && blx__agent_is_answered(entry) && entry->refused.code == 0 &&
		!blx__agent_is_unfit(entry, why)) {
		data->is_undeclared = false;
		blx__agent_notify(entry, BLX__ON_SETUP_STALE);
	}
}

static void resume(struct blx__agent_entry *entry)
{
	struct blx__agent_data *data = entry->data;

	if (data == NULL) {
		return;
	}
	if (start_waits_here(data)) {
		start_resume(data);
	} else if (data->stop_phase == BLX__DATA_CLOSING && !may_close(data)) {
		blx__agent_data_hang_up(data);
		stop_parts(data);
	} else if (!entry->start.busy && !entry->stop.busy) {
		if (data->written.stamp.id != 0 &&
			blx__data_fate_of(&data->written, &data->wish) != BLX__STAMP_IS_DUE) {
			data->written.stamp.id = 0;
		}
		bind_declared(data);
		blx__data_survey_resume(data);
	}
}

static void observe(struct blx__agent_entry *entry, struct blx__agent_view *view)
{
	view->has_data = true;
	view->bars_start = blx__agent_lacks_data(entry);
	/* At a shutdown systemd stops the unit, and the last stamp is still to be written. */
	if (entry->data != NULL && entry->data->is_open && may_close(entry->data)) {
		view->residue = BLX__RESIDUE_DATA;
	}
}

static bool migrate(struct blx__agent_entry *entry, const struct blx__tree *tree, const char *id,
	struct blx__migration *migration)
{
	char why[BLX__DETAIL_MAX];

	return migration->state == BLX_MIGRATION_PREPARING &&
	       migration->answer_reason == BLX_REASON_NONE &&
	       blx__agent_is_node(entry->agent, migration->to) &&
	       blx__driver_answer(migration, blx__data_survey_can_run(entry, tree, why), why);
}

/* The hold may have the unit at once: only a START lets it pass its gate. */
static bool always(const struct blx__agent_entry *entry)
{
	return true;
}

static void end(struct blx__agent_entry *entry)
{
	struct blx__agent_data *data = entry->data;

	if (data == NULL) {
		return;
	}
	blx__agent_data_hang_up(data);
	if (start_waits_here(data)) {
		start_forget(data, BLX_ECANCELED, "the start was canceled");
		start_fail(data, &data->outcome);
	}
	if (data->stop_phase == BLX__DATA_CLOSING) {
		stop_parts(data);
	}
}

const struct blx__driver blx__driver_data = {.start = start,
	.stop = stop,
	.kill = stop,
	.observe = observe,
	.can_run = blx__data_survey_can_run,
	.migrate = migrate,
	.is_prepared = always,
	.is_tidy = always,
	.resume = resume,
	.end = end};
