/* SPDX-License-Identifier: Apache-2.0 */
/* Determines the result of an operation on a unit, from the result of its job and the state of the
 * unit. */
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "systemd/units/hold.h"
#include "systemd/units/unit_account.h"
#include "systemd/units/unit_deferral.h"
#include "systemd/units/unit_doing.h"
#include "systemd/units/unit_inputs.h"
#include "systemd/units/unit_update.h"

#include <string.h>
#include <unistd.h>

/* Returns whether the gate would let the unit start. */
static bool is_held(const struct blx__doing *doing)
{
	const struct blx__unit_manager *manager = doing->manager;
	const struct blx__unit_setup *setup = doing->call->setup;
	uint64_t epoch;

	return setup == NULL || !setup->exclusive ||
	       blx__hold_has(manager->owner->run_dir, manager->name, doing->call->unit, &epoch);
}

/* Reports why systemd skipped the start. The unit's state has the reason, unless systemd has
 * unloaded the unit. Then the file of the gate tells whether the gate refused. If it did not, a
 * condition of the unit did not hold. A recalled end does not say which command has refused. */
static void fail_skipped(struct blx__doing *doing, const struct blx__unit_facts *facts)
{
	char text[160];

	if (facts != NULL && (!facts->is_recalled || is_held(doing)) &&
		blx__unit_refusal(facts, text, sizeof text)) {
		blx__doing_fail(doing, BLX_ESKIPPED, "%s", text);
	} else if (!is_held(doing)) {
		blx__doing_fail(doing, BLX_ESKIPPED, BLX__GATE_REFUSED);
	} else {
		blx__doing_fail(doing, BLX_ESKIPPED, "a condition of the unit does not hold%s%s",
			facts != NULL && facts->has_condition[0] != '\0' ? ": " : "",
			facts != NULL ? facts->has_condition : "");
	}
}

/* The job failed or was skipped. The state of the unit has the cause. */
static void on_post_mortem(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__doing *doing = read->data;
	const char *cause = status == NULL ? "" : status->cause;

	doing->reading = false;
	if (doing->skipped) {
		fail_skipped(doing, status != NULL ? &read->facts : NULL);
	} else {
		blx__doing_fail(
			doing, BLX_EFAILED, "it failed%s%s", cause[0] != '\0' ? ": " : "", cause);
	}
}

void blx__doing_drop_output(struct blx__doing *doing)
{
	if (doing->output_fd != 0) {
		(void)close(doing->output_fd);
		doing->output_fd = 0;
	}
}

/* Other results, such as "canceled" at a shutdown, say nothing about the program. */
static void end_check(struct blx__doing *doing, const char *result)
{
	bool has_failed = strcmp(result, "failed") == 0;
	bool is_done = strcmp(result, "done") == 0;
	char cause[BLX__CHECK_CAUSE_SIZE];
	blx_error error = BLX_ERROR_INIT;

	if (doing->output_fd != 0 && (is_done || has_failed) &&
		blx__unit_fence_agent_judge(
			doing->call->setup, doing->output_fd, has_failed, &error) != 0) {
		blx__doing_fail(doing, error.code, "%s", error.message);
	} else if (is_done) {
		blx__doing_finish(doing);
	} else if (has_failed && doing->check.manager != NULL) {
		blx__check_run_explain(&doing->check, doing->call, cause);
		blx__doing_fail(doing, BLX_EFAILED, "%s", cause);
	} else {
		blx__doing_fail(doing, has_failed ? BLX_EFAILED : BLX_ECANCELED,
			"its job has ended as \"%.40s\"", result);
	}
}

void blx__doing_job_ended(struct blx__doing *doing, const char *result)
{
	static const struct {
		const char *result;
		int code;
		const char *text;
	} results[] = {
		{"canceled", BLX_ECANCELED, "another job took its place"},
		{"timeout", BLX_ETIMEOUT, "timeout: its job was given up by systemd"},
		{"failed", BLX_EFAILED, "it failed"},
		{"dependency", BLX_EDEPENDENCY, "dependency: a unit that it needs failed"},
		{"skipped", BLX_ESKIPPED, "skipped by systemd"},
		{"invalid", BLX_EINVAL, "this cannot be done to it in its state"},
		{"assert", BLX_ESKIPPED, "assert: an assertion of the unit does not hold"},
		{"unsupported", BLX_EINVAL, "not supported"},
		{"collected", BLX_ECANCELED, "its unit is gone"},
		{"frozen", BLX_ECONFLICT, "it is frozen; see \"systemctl thaw\""},
		{"once", BLX_ECONFLICT, "it starts only once"},
	};
	size_t i;

	PRE(doing->job != NULL);

	blx__free(doing->job);
	doing->job = NULL;
	if (doing->step == STEP_ASK) {
		blx__unit_watches_resume(doing->manager, doing->call->unit, BLX__DEFER_DONE_MS);
	}
	if (doing->awaits_user) {
		blx__doing_user_made(doing);
		return;
	}
	if (doing->step == STEP_ADDRESS || doing->step == STEP_REMOVE) {
		blx__doing_keeper_ended(doing, result);
		return;
	}
	if (doing->step == STEP_RAISE || doing->step == STEP_LOWER) {
		blx__doing_part_ended(doing, result);
		return;
	}
	if (doing->call->verb == BLX__UNIT_UPDATE) {
		blx__doing_update_ended(doing, result);
		return;
	}
	if (doing->call->verb == BLX__UNIT_CHECK) {
		end_check(doing, result);
		return;
	}
	if (strcmp(result, "done") == 0) {
		blx__doing_next(doing);
		return;
	}
	/* In earlier steps the job is the guard's, and the unit knows nothing of it. */
	if (doing->step == STEP_ASK && strcmp(result, "dependency") == 0 && !is_held(doing)) {
		blx__doing_fail(doing, BLX_ESKIPPED, BLX__GATE_REFUSED);
		return;
	}
	doing->skipped = strcmp(result, "skipped") == 0;
	if (doing->step == STEP_ASK && (strcmp(result, "failed") == 0 || doing->skipped)) {
		blx__doing_read(doing, on_post_mortem);
		return;
	}
	for (i = 0; i < sizeof results / sizeof results[0]; i++) {
		if (strcmp(results[i].result, result) == 0) {
			blx__doing_fail(doing, results[i].code, "%s", results[i].text);
			return;
		}
	}
	blx__doing_fail(doing, BLX_EPROTO,
		"systemd ended the job with an unknown result: \"%.40s\"", result);
}

/* The job is done, but the unit is not active. Returns whether systemd skipped the start;
 * otherwise the unit has ended already. systemd also reports a job as done if a condition
 * did not hold. */
static bool was_skipped(const struct blx__doing *doing, const struct blx__unit_facts *facts)
{
	char text[160];

	return facts->was_tried ? blx__unit_refusal(facts, text, sizeof text)
				: facts->has_condition[0] != '\0' || !is_held(doing);
}

static void on_looked(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__doing *doing = read->data;

	doing->reading = false;
	if (status == NULL) {
		blx__doing_fail(
			doing, BLX_EPROTO, "done, but the state of the unit cannot be read");
	} else if (status->active == BLX_UNIT_HAS_FAILED) {
		blx__doing_fail(doing, BLX_EFAILED, "it failed: %s", status->cause);
	} else if (status->active == BLX_UNIT_INACTIVE &&
		   (status->load != BLX_UNIT_NOT_FOUND || read->facts.is_recalled) &&
		   was_skipped(doing, &read->facts)) {
		fail_skipped(doing, &read->facts);
	} else {
		blx__doing_finish(doing);
	}
}

/* Only a unit that does not run needs an explanation. */
static int on_state(sd_bus_message *m, void *data, sd_bus_error *error)
{
	struct blx__doing *doing = data;

	(void)error;
	if (blx__answer_is_active(m)) {
		blx__doing_finish(doing);
	} else if (blx__bus_get(doing->manager->bus) == NULL) {
		blx__doing_fail(doing, BLX_ECONNECT, "the state of the unit cannot be read");
	} else {
		blx__doing_read(doing, on_looked);
	}
	return 0;
}

void blx__doing_look(struct blx__doing *doing)
{
	int verb = doing->call->verb;

	if (verb == BLX_UNIT_STOP && !doing->manager->owner->holds_nothing) {
		blx__unit_shared_clear(doing->manager, doing->call->unit);
		blx__unit_inputs_remove(doing->manager, doing->call->unit);
	}
	if ((verb != BLX_UNIT_START && verb != BLX_UNIT_RESTART) || blx__doing_only_binds(doing)) {
		blx__doing_finish(doing);
		return;
	}
	blx__doing_ask_state(doing, doing->call->unit, on_state);
}
