/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps "raise" and "lower" of an operation. Each round reads the unit and its parts, and asks
 * for one job. A part gets one job in an operation, and its state afterwards is the result.
 */
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "systemd/units/data_gate.h"
#include "systemd/units/hold.h"
#include "systemd/units/parts.h"
#include "systemd/units/parts/gate.h"
#include "systemd/units/start_permit.h"
#include "systemd/units/unit_doing.h"

#include <stdio.h>
#include <string.h>

/* After a longer cause, the end of a message would cut off the command that shows the journal. */
#define SHORT_CAUSE_MAX 80

struct blx__doing_parts {
	struct blx__parts_scan scan;
	struct blx__parts_gate gate;
	struct blx__parts_list started;
	struct blx__parts_list stopped;
	bool has_stopped_unit;
	char result[16]; /* of the last job */
};

static bool is_down(const blx_unit_status *status)
{
	return !status->job &&
	       (status->active == BLX_UNIT_INACTIVE || status->active == BLX_UNIT_HAS_FAILED);
}

static const char *run_dir_of(const struct blx__doing *doing)
{
	return doing->manager->owner->run_dir;
}

/* ---- jobs ----------------------------------------------------------------------- */

void blx__doing_part_ended(struct blx__doing *doing, const char *result)
{
	(void)snprintf(doing->parts->result, sizeof doing->parts->result, "%s", result);
	blx__doing_step(doing);
}

/* systemd may have unloaded a unit since the read. */
static int on_job(sd_bus_message *m, void *data, sd_bus_error *error)
{
	if (sd_bus_message_is_method_error(m, BLX__SD_DEST ".NoSuchUnit")) {
		blx__doing_part_ended(data, "dependency");
		return 0;
	}
	return blx__doing_on_job(m, data, error);
}

static void job_ask(
	struct blx__doing *doing, const char *method, const char *unit, const char *mode)
{
	sd_bus_message *m = NULL;

	if (sd_bus_message_new_method_call(blx__bus_get(doing->manager->bus), &m, BLX__SD_DEST,
		    BLX__SD_PATH, BLX__SD_MANAGER, method) < 0 ||
		sd_bus_message_append(m, "ss", unit, mode) < 0) {
		m = sd_bus_message_unref(m);
	}
	blx__doing_send(doing, m, on_job);
}

/* At a shutdown the job of a mount may wait for local-fs.target, and so for the member, which waits
 * for the mount. The mode frees a job that exists from its order. */
static void part_stop(struct blx__doing *doing, const struct blx__part *part)
{
	struct blx__parts_list *stopped = &doing->parts->stopped;
	char text[200];

	if (part->is_stuck || blx__parts_list_has(stopped, part->name) ||
		stopped->count == BLX__PARTS_LIST_MAX) {
		blx__part_explain_up(part, text, sizeof text);
		blx__doing_fail(doing, BLX_EFAILED, "%s", text);
		return;
	}
	blx__parts_list_add(stopped, part->name);
	job_ask(doing, "StopUnit", part->name, part->has_job ? "ignore-dependencies" : "replace");
}

static void fail_start(struct blx__doing *doing, const struct blx__part *part)
{
	const char *result = doing->parts->result;
	int code = strcmp(result, "canceled") == 0 ? BLX_ECANCELED : BLX_EDEPENDENCY;

	if (part->active == BLX_UNIT_INACTIVE && strcmp(result, "done") == 0) {
		blx__doing_fail(doing, BLX_EDEPENDENCY,
			"its part %.60s is not active after its start: a condition does not hold, "
			"or "
			"it lacks RemainAfterExit=yes",
			part->name);
	} else if (strlen(part->cause) > SHORT_CAUSE_MAX) {
		blx__doing_fail(doing, code, "its part %.50s has not started: %.127s", part->name,
			part->cause);
	} else {
		blx__doing_fail(doing, code,
			"its part %.50s has not started (%.127s); see \"journalctl -u %.50s\"",
			part->name, part->cause[0] != '\0' ? part->cause : result, part->name);
	}
}

/* The reset clears the count for the start limit. The manager handles calls in order. */
static void part_start(struct blx__doing *doing, const struct blx__part *part)
{
	struct blx__parts_list *started = &doing->parts->started;

	if (blx__parts_list_has(started, part->name) || started->count == BLX__PARTS_LIST_MAX) {
		fail_start(doing, part);
		return;
	}
	blx__parts_list_add(started, part->name);
	if (!part->is_stuck) {
		(void)sd_bus_call_method_async(blx__bus_get(doing->manager->bus), NULL,
			BLX__SD_DEST, BLX__SD_PATH, BLX__SD_MANAGER, "ResetFailedUnit", NULL, NULL,
			"s", part->name);
	}
	job_ask(doing, "StartUnit", part->name, "replace");
}

/* ---- one round ------------------------------------------------------------------ */

/* The guard removes the permit when it ends. If that was just before, the hold has expired. */
static bool permit_grant(struct blx__doing *doing, enum blx__permit permit, const char *content)
{
	const char *unit = doing->call->unit;
	uint64_t epoch;

	if (blx__permit_grant(run_dir_of(doing), permit, unit, content, &doing->error) != 0) {
		blx__doing_finish(doing);
		return false;
	}
	if (!blx__hold_has(run_dir_of(doing), "", unit, &epoch)) {
		blx__permit_revoke(run_dir_of(doing), permit, unit);
		blx__doing_fail(doing, BLX_ESKIPPED, BLX__GATE_REFUSED);
		return false;
	}
	return true;
}

static bool data_permit_grant(struct blx__doing *doing)
{
	BLX__CLEANUP_FREE char *content = blx__data_gate_permit(doing->call->setup);

	if (content == NULL) {
		blx__doing_fail(doing, BLX_ENOMEM, "out of memory");
		return false;
	}
	return permit_grant(doing, BLX__PERMIT_DATA, content);
}

/* Returns whether the files are in effect. */
static bool round_gate(struct blx__doing *doing, bool binds)
{
	struct blx__parts_gate *gate = &doing->parts->gate;
	enum blx__unit_gater_next next =
		blx__parts_gate_step(gate, &doing->parts->scan, &doing->read, binds);

	if (next == BLX__GATER_FAILED) {
		blx__doing_fail(doing, gate->error.code, "%s", gate->error.message);
	} else if (next == BLX__GATER_DONE && gate->is_pending) {
		blx__doing_fail(doing, BLX_EINVAL, BLX__PARTS_IGNORED);
	} else {
		return next == BLX__GATER_DONE;
	}
	return false;
}

static void round_raise(struct blx__doing *doing)
{
	const struct blx__parts_scan *scan = &doing->parts->scan;
	const struct blx__part *former = blx__parts_last_up(scan, scan->list.count);
	const struct blx__part *down = blx__parts_first_down(scan);
	char lack[BLX__UNIT_LACK_TEXT_SIZE];

	if (blx__parts_are_lacking(scan, lack)) {
		blx__doing_fail(doing, BLX_EDEPENDENCY, "its part %s", lack);
		return;
	}
	if (former != NULL) {
		part_stop(doing, former);
		return;
	}
	if (!round_gate(doing, down == NULL || is_down(&doing->read.status)) ||
		!blx__doing_note_parts(doing) ||
		(scan->list.count > 0 && !permit_grant(doing, BLX__PERMIT_PARTS, ""))) {
		return;
	}
	if (down != NULL) {
		part_start(doing, down);
	} else if (scan->wanted->data_kind == BLX__DATA_NONE ||
		   doing->call->verb == BLX__UNIT_PREPARE ||
		   (doing->call->setup->only_binds && is_down(&doing->read.status)) ||
		   data_permit_grant(doing)) {
		blx__doing_next(doing);
	}
}

/* A kill has no job, and systemd may be about to start the unit again. */
static void round_lower(struct blx__doing *doing)
{
	const struct blx__part *up = blx__parts_last_up(&doing->parts->scan, 0);

	if (up == NULL) {
		blx__doing_next(doing);
	} else if (is_down(&doing->read.status)) {
		part_stop(doing, up);
	} else if (doing->parts->has_stopped_unit) {
		blx__doing_fail(doing, BLX_EBUSY, "it is not down, so its parts stay up");
	} else {
		doing->parts->has_stopped_unit = true;
		job_ask(doing, "StopUnit", doing->call->unit, "replace");
	}
}

static void on_scanned(struct blx__parts_scan *scan, bool is_read)
{
	struct blx__doing *doing = scan->data;

	if (!is_read) {
		blx__doing_fail(doing, BLX_ECONNECT, "the state of its part %.80s cannot be read",
			scan->next);
	} else if (doing->step == STEP_RAISE) {
		round_raise(doing);
	} else {
		round_lower(doing);
	}
}

static void on_unit_read(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__doing *doing = read->data;

	doing->reading = false;
	if (status == NULL) {
		blx__doing_fail(doing, BLX_ECONNECT, "the state of the unit cannot be read");
	} else if (!blx__parts_scan_begin(&doing->parts->scan)) {
		on_scanned(&doing->parts->scan, true);
	}
}

static void on_gate(struct blx__parts_gate *gate, const blx_error *error)
{
	if (error->code != 0) {
		blx__doing_fail(gate->data, error->code, "%s", error->message);
	} else {
		blx__doing_step(gate->data);
	}
}

/* ---- the steps ------------------------------------------------------------------ */

/* Returns false if the operation has failed. */
static bool parts_create(struct blx__doing *doing)
{
	const struct blx__unit_setup *setup = doing->call->setup;
	struct blx__doing_parts *parts = doing->parts;

	if (parts != NULL) {
		return true;
	}
	parts = doing->parts = blx__calloc(1, sizeof *parts);
	if (parts == NULL) {
		blx__doing_fail(doing, BLX_ENOMEM, "out of memory");
		return false;
	}
	parts->scan.manager = parts->gate.manager = doing->manager;
	parts->scan.unit = parts->gate.unit = doing->call->unit;
	parts->scan.data = parts->gate.data = doing;
	parts->scan.cb = on_scanned;
	if (doing->step == STEP_RAISE) {
		parts->scan.wanted = &setup->parts;
		parts->gate.stop_timeout_ms = setup->stop_timeout_ms;
		parts->gate.cb = on_gate;
	}
	return true;
}

bool blx__doing_has_parts(const struct blx__doing *doing)
{
	struct blx__parts_list index;

	return blx__parts_index_read(doing->manager, doing->call->unit, &index);
}

void blx__doing_raise(struct blx__doing *doing)
{
	const struct blx__unit_setup *setup = doing->call->setup;

	if (!blx__doing_is_start(doing) || setup == NULL || !setup->exclusive ||
		(doing->parts == NULL && !blx__unit_parts_any(&setup->parts) &&
			!blx__doing_has_parts(doing))) {
		blx__doing_next(doing);
	} else if (parts_create(doing)) {
		blx__doing_read(doing, on_unit_read);
	}
}

void blx__doing_lower(struct blx__doing *doing)
{
	if (!blx__doing_is_stop(doing) || !blx__doing_has_parts(doing)) {
		blx__doing_next(doing);
	} else if (parts_create(doing)) {
		blx__doing_read(doing, on_unit_read);
	}
}

void blx__doing_revoke_permits(const struct blx__doing *doing)
{
	int verb = doing->call->verb;

	if (!blx__parts_are_possible(doing->manager)) {
		return;
	}
	if (blx__doing_is_stop(doing) || verb == BLX__UNIT_HALT || verb == BLX__UNIT_PREPARE) {
		blx__permit_revoke(run_dir_of(doing), BLX__PERMIT_DATA, doing->call->unit);
	}
	if (blx__doing_is_stop(doing)) {
		blx__permit_revoke(run_dir_of(doing), BLX__PERMIT_PARTS, doing->call->unit);
	}
}

/* ---- a release ------------------------------------------------------------------ */

bool blx__doing_release_parts(struct blx__doing *doing)
{
	if (!blx__doing_has_parts(doing)) {
		return true;
	}
	if (!parts_create(doing)) {
		return false;
	}
	blx__parts_gate_remove(&doing->parts->gate);
	return true;
}

int blx__doing_parts_removal(const struct blx__doing *doing, blx_error *error)
{
	if (doing->parts == NULL) {
		return 0;
	}
	*error = doing->parts->gate.error;
	return error->code != 0 ? error->code : BLX__GATE_RELOAD;
}

/* ---- the end -------------------------------------------------------------------- */

void blx__doing_parts_drop(struct blx__doing *doing)
{
	if (doing->parts != NULL) {
		blx__parts_scan_drop(&doing->parts->scan);
		blx__parts_gate_drop(&doing->parts->gate);
	}
}
