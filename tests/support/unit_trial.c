/* SPDX-License-Identifier: Apache-2.0 */
/* Takes the steps of the table through the driver, as the agent of a host would. */
#include "unit_table.h"

#include <stdio.h>
#include <string.h>

#define POLL_MS     20
#define SETTLE_MS   100   /* for which an expected state must last */
#define PATIENCE_MS 30000 /* without a change, after which a state is a difference */
#define BLANK_MS    5000  /* the same for a step without an expectation */
#define CALL_MS     600000
#define BRIEF_MS    1000
#define LEASE_NS    (600 * BLX__NS_PER_S)

static bool is(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

static bool is_done(const struct unit_row *row)
{
	return row->at == row->count;
}

static void differ(struct unit_row *row, const char *observed)
{
	const struct unit_step *step = &row->steps[row->at];

	(void)printf("%s:%u: %s, for the unit of line %u and systemd %u\n"
		     "\texpected %s\n\tobserved %s\n",
		row->trial->path, step->line, step->event, row->line, row->trial->version,
		step->expected, observed);
	row->trial->differences++;
}

/* ---- the driver ----------------------------------------------------------------- */

static void on_changed(struct blx__unit_watch *watch, const blx_unit_status *status)
{
	((struct unit_row *)watch->data)->status = *status;
}

static void on_answer(struct blx__unit_call *call, const blx_error *error)
{
	struct unit_row *row = call->data;

	row->answers[call - row->calls] =
		error->code == 0 ? "0" : blx_err_name(error->code) + strlen("BLX_");
}

/* Returns false if the event is no call. */
static bool call_begin(struct unit_row *row, const char *event)
{
	struct blx__unit_call *call = &row->calls[row->at];
	bool is_brief = is(event, "brief-stop");
	int verb = is(event, "start")              ? BLX_UNIT_START
		   : is(event, "restart")          ? BLX_UNIT_RESTART
		   : is(event, "stop") || is_brief ? BLX_UNIT_STOP
		   : is(event, "kill")             ? BLX_UNIT_KILL
						   : 0;

	if (verb == 0) {
		return false;
	}
	*call = (struct blx__unit_call){.verb = verb,
		.manager = "",
		.unit = row->unit,
		.setup = verb == BLX_UNIT_START || verb == BLX_UNIT_RESTART ? &row->setup : NULL,
		.timeout_ms = is_brief ? BRIEF_MS : CALL_MS,
		.done = on_answer,
		.data = row};
	row->trial->units->ops->call(row->trial->units, call);
	return true;
}

/* A hold that has failed shows in the states of the units. */
static void on_held(void *data, const blx_error *error)
{
	((struct unit_trial *)data)->is_holding = false;
}

static void hold_write(struct unit_trial *trial)
{
	struct blx__hold hold = {
		.until_ns = blx__mono_ns(trial->env) + (trial->has_lease ? LEASE_NS : 0),
		.units = trial->held,
		.done = on_held,
		.data = trial};
	blx_error error = BLX_ERROR_INIT;
	int rv;

	for (size_t i = 0; i < trial->count; i++) {
		if (trial->rows[i].is_held) {
			trial->held[hold.count++] = (struct blx__hold_unit){
				.manager = "", .unit = trial->rows[i].unit, .epoch = 1};
		}
	}
	rv = trial->units->ops->hold(trial->units, &hold, &error);
	if (rv < 0) {
		(void)printf("%s\n", error.message);
	}
	trial->is_holding = rv == BLX__HOLD_LATER;
	trial->is_hold_due = false;
}

/* ---- steps ---------------------------------------------------------------------- */

/* Returns whether the observation has changed. */
static bool observe(struct unit_row *row)
{
	const blx_unit_status *status = &row->status;
	bool says_result = is(status->result, "success") ||
			   strncmp(status->cause, status->result, strlen(status->result)) == 0;
	char text[UNIT_TEXT_SIZE];
	char answers[96] = "";
	char run[32] = "";
	char restarts[32] = "";

	for (unsigned i = 0; i < row->count; i++) {
		size_t len = strlen(answers);

		if (row->answers[i] != NULL) {
			(void)snprintf(answers + len, sizeof answers - len, "%s=%s ",
				row->steps[i].event, row->answers[i]);
		}
	}
	if (status->main_pid != 0) {
		(void)snprintf(run, sizeof run, " run=%u", row->trial->count_runs(row));
	}
	if (status->restarts != 0) {
		(void)snprintf(restarts, sizeof restarts, " restarts=%u", status->restarts);
	}
	(void)snprintf(text, sizeof text, "%s%s/%s%s%s%s%s%s%s%s%s%s", answers,
		blx_unit_active_text(status->active), status->sub, status->job ? " job" : "",
		status->load == BLX_UNIT_NOT_FOUND ? " not-found" : "", run, restarts,
		says_result ? "" : " result=", says_result ? "" : status->result,
		status->ended ? " ended" : "", status->cause[0] != '\0' ? ": " : "", status->cause);
	if (is(text, row->observed)) {
		return false;
	}
	memcpy(row->observed, text, sizeof text);
	return true;
}

static bool awaits_lease_end(const struct unit_row *row)
{
	return !is_done(row) && is(row->steps[row->at].event, "lease-ends") &&
	       row->trial->has_lease;
}

static void step_begin(struct unit_row *row, uint64_t now_ms)
{
	const char *event = row->steps[row->at].event;

	row->began_ms = row->changed_ms = now_ms;
	if (is(event, "hold") || is(event, "unhold")) {
		row->is_held = is(event, "hold");
		row->trial->is_hold_due = true;
	} else if (!is(event, "lease-ends") && !call_begin(row, event) &&
		   !row->trial->act(row, event)) {
		differ(row, "an unknown event");
		row->at = row->count;
	}
}

/* After a difference, the later steps of the row would say nothing new. */
static void step_judge(struct unit_row *row, uint64_t now_ms)
{
	const char *expected = row->steps[row->at].expected;
	bool is_equal;

	if (observe(row)) {
		row->changed_ms = now_ms;
	}
	is_equal = is(row->observed, expected);
	if (now_ms - row->changed_ms < (is_equal           ? SETTLE_MS
					       : *expected ? PATIENCE_MS
							   : BLANK_MS)) {
		return;
	}
	if (!is_equal) {
		differ(row, row->observed);
	}
	row->trial->steps++;
	row->at = is_equal || *expected == '\0' ? row->at + 1 : row->count;
	row->began_ms = 0;
	memset(row->answers, 0, sizeof row->answers);
}

/* ---- the trial ------------------------------------------------------------------ */

/* No row begins before all gates are loaded, because a reload of systemd resets its start limits.
 */
static bool has_begun(struct unit_trial *trial, uint64_t now_ms)
{
	for (size_t i = 0; !trial->has_begun && i < trial->count; i++) {
		const struct unit_row *row = &trial->rows[i];

		if (!is_done(row) && now_ms - trial->began_ms < PATIENCE_MS &&
			(row->status.active == BLX_UNIT_LOST || row->watch.is_gate_pending)) {
			return false;
		}
	}
	trial->has_begun = true;
	return true;
}

static void rows_poll(struct unit_trial *trial, uint64_t now_ms)
{
	size_t done = 0;
	size_t waiting = 0;

	for (size_t i = 0; i < trial->count; i++) {
		struct unit_row *row = &trial->rows[i];

		if (is_done(row)) {
			done++;
		} else if (awaits_lease_end(row)) {
			waiting++;
		} else if (row->began_ms == 0) {
			step_begin(row, now_ms);
		} else {
			step_judge(row, now_ms);
		}
	}
	trial->is_over = done == trial->count;
	if (waiting > 0 && done + waiting == trial->count) {
		trial->has_lease = false;
		trial->is_hold_due = true;
	}
}

static void on_poll(struct blx__timer *timer)
{
	struct unit_trial *trial = timer->data;
	uint64_t now_ms = blx__mono_ms(trial->env);

	if (!trial->is_holding && trial->is_hold_due) {
		hold_write(trial);
	} else if (!trial->is_holding && has_begun(trial, now_ms)) {
		rows_poll(trial, now_ms);
	}
	if (!trial->is_over) {
		(void)blx__timer_start_ms(trial->env, timer, POLL_MS);
	}
}

static void row_begin(struct unit_row *row)
{
	const struct unit_kind *kind = &row->kind;
	struct blx__units *units = row->trial->units;
	blx_error error = BLX_ERROR_INIT;

	row->is_held = kind->is_exclusive;
	row->setup = (struct blx__unit_setup){.service = row->unit,
		.node = "n1",
		.epoch = 1,
		.argv = kind->is_command ? row->argv : NULL,
		.stop_timeout_ms = kind->stop_ms,
		.exclusive = kind->is_exclusive,
		.remains = kind->is_job};
	row->watch = (struct blx__unit_watch){.manager = "",
		.unit = row->unit,
		.program = kind->is_command ? row->argv[0] : NULL,
		.gated = kind->is_exclusive,
		.exclusive = kind->is_exclusive,
		.stop_timeout_ms = kind->stop_ms,
		.changed = on_changed,
		.data = row};
	if (units->ops->watch(units, &row->watch, &error) != 0) {
		differ(row, error.message);
		row->at = row->count;
	}
}

void unit_trial_begin(struct unit_trial *trial)
{
	for (size_t i = 0; i < trial->count; i++) {
		struct unit_row *row = &trial->rows[i];

		row->trial = trial;
		if (row->kind.version != 0 && row->kind.version != trial->version) {
			row->at = row->count;
		} else {
			row_begin(row);
		}
	}
	trial->began_ms = blx__mono_ms(trial->env);
	trial->has_lease = trial->is_hold_due = true;
	blx__timer_init(&trial->poll, on_poll, trial);
	(void)blx__timer_start_ms(trial->env, &trial->poll, POLL_MS);
}
