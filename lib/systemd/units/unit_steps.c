/* SPDX-License-Identifier: Apache-2.0 */
/* The steps of an operation on a unit. Each one is a query and its answer. */
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "systemd/units/guard/limit.h"
#include "systemd/units/unit_account.h"
#include "systemd/units/unit_deferral.h"
#include "systemd/units/unit_doing.h"
#include "systemd/units/unit_inputs.h"
#include "systemd/units/unit_note.h"
#include "systemd/units/unit_prepare_stop.h"
#include "systemd/units/unit_update.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* ---- queries -------------------------------------------------------------------- */

/* An address and parts may outlast a unit that systemd has unloaded. */
static void on_error(struct blx__doing *doing, sd_bus_message *m)
{
	if (sd_bus_message_is_method_error(m, BLX__SD_DEST ".NoSuchUnit") &&
		(doing->call->verb == BLX__UNIT_HALT || blx__doing_stops_address(doing) ||
			(blx__doing_is_stop(doing) &&
				(blx__doing_has_parts(doing) ||
					blx__unit_has_note(doing->manager, doing->call->unit))))) {
		blx__doing_next(doing);
	} else {
		blx__doing_fail_by(doing, sd_bus_message_get_error(m), sd_bus_message_get_errno(m));
	}
}

int blx__doing_on_job(sd_bus_message *m, void *data, sd_bus_error *error)
{
	struct blx__doing *doing = data;
	const char *path;

	(void)error;
	if (sd_bus_message_is_method_error(m, NULL)) {
		on_error(doing, m);
	} else if (sd_bus_message_read(m, "o", &path) < 0) {
		blx__doing_fail(doing, BLX_EPROTO, "systemd did not return a job");
	} else if ((doing->job = blx__strdup(path)) == NULL) {
		blx__doing_fail(doing, BLX_ENOMEM, "out of memory");
	} else {
		blx__doing_yield(doing);
	}
	return 0;
}

static int on_nothing(sd_bus_message *m, void *data, sd_bus_error *error)
{
	struct blx__doing *doing = data;

	(void)error;
	if (sd_bus_message_is_method_error(m, NULL)) {
		on_error(doing, m);
	} else {
		blx__doing_next(doing);
	}
	return 0;
}

static void sent(struct blx__doing *doing, int rv)
{
	if (rv < 0) {
		blx__doing_fail_by(doing, NULL, -rv);
	}
}

void blx__doing_send(struct blx__doing *doing, sd_bus_message *m, sd_bus_message_handler_t cb)
{
	sd_bus *bus = blx__bus_get(doing->manager->bus);

	doing->slot = sd_bus_slot_unref(doing->slot);
	if (m == NULL) {
		blx__doing_fail(doing, BLX_ENOMEM, "out of memory");
		return;
	}
	sent(doing, sd_bus_call_async(bus, &doing->slot, m, cb, doing, 0));
	(void)sd_bus_message_unref(m);
}

void blx__doing_job(struct blx__doing *doing, const char *method)
{
	doing->slot = sd_bus_slot_unref(doing->slot);
	sent(doing, sd_bus_call_method_async(blx__bus_get(doing->manager->bus), &doing->slot,
			    BLX__SD_DEST, BLX__SD_PATH, BLX__SD_MANAGER, method, blx__doing_on_job,
			    doing, "ss", doing->call->unit, "replace"));
}

void blx__doing_ask_state(struct blx__doing *doing, const char *unit, sd_bus_message_handler_t cb)
{
	sd_bus *bus = blx__bus_get(doing->manager->bus);
	char *path = NULL;
	int rv = bus != NULL ? sd_bus_path_encode(BLX__SD_PATH "/unit", unit, &path) : -ENOTCONN;

	doing->slot = sd_bus_slot_unref(doing->slot);
	sent(doing, rv < 0 ? rv
			   : sd_bus_call_method_async(bus, &doing->slot, BLX__SD_DEST, path,
				     "org.freedesktop.DBus.Properties", "Get", cb, doing, "ss",
				     BLX__SD_UNIT, "ActiveState"));
	free(path); /* allocated by libsystemd */
}

bool blx__answer_is_active(sd_bus_message *m)
{
	const char *state = "";

	return !sd_bus_message_is_method_error(m, NULL) &&
	       sd_bus_message_read(m, "v", "s", &state) > 0 && strcmp(state, "active") == 0;
}

/* ---- the steps ------------------------------------------------------------------ */

/* The guard that existed has ended since, so the step is repeated to make another one. */
static int on_guard_again(sd_bus_message *m, void *data, sd_bus_error *error)
{
	if (sd_bus_message_is_method_error(m, BLX__SD_DEST ".NoSuchUnit")) {
		blx__doing_step(data);
		return 0;
	}
	return blx__doing_on_job(m, data, error);
}

/* A guard that is ending is started again, which happens after its end. One that runs gets no job,
 * because that job would wait for each bound unit that is stopping. */
static int on_guard_state(sd_bus_message *m, void *data, sd_bus_error *error)
{
	struct blx__doing *doing = data;
	sd_bus *bus = blx__bus_get(doing->manager->bus);

	(void)error;
	if (blx__answer_is_active(m)) {
		blx__doing_next(doing);
		return 0;
	}
	doing->slot = sd_bus_slot_unref(doing->slot);
	sent(doing, bus == NULL ? -ENOTCONN
				: sd_bus_call_method_async(bus, &doing->slot, BLX__SD_DEST,
					  BLX__SD_PATH, BLX__SD_MANAGER, "StartUnit",
					  on_guard_again, doing, "ss", BLX__GUARD_UNIT, "replace"));
	return 0;
}

/* The guard may exist, although it was not known to. */
static int on_guard(sd_bus_message *m, void *data, sd_bus_error *error)
{
	if (!sd_bus_message_is_method_error(m, BLX__SD_DEST ".UnitExists")) {
		return blx__doing_on_job(m, data, error);
	}
	blx__doing_ask_state(data, BLX__GUARD_UNIT, on_guard_state);
	return 0;
}

static int on_guard_found(sd_bus_message *m, void *data, sd_bus_error *error)
{
	struct blx__doing *doing = data;
	sd_bus *bus = blx__bus_get(doing->manager->bus);

	(void)error;
	if (blx__answer_is_active(m)) {
		blx__doing_next(doing);
	} else if (bus == NULL) {
		blx__doing_fail_by(doing, NULL, ENOTCONN);
	} else {
		blx__doing_send(doing, blx__unit_guard_message(doing->manager, bus), on_guard);
	}
	return 0;
}

/* A guard that has reported its floor usually still runs, and to ask for its state costs less than
 * a start that systemd refuses. */
static void guard_ensure(struct blx__doing *doing, sd_bus *bus)
{
	uint32_t floor_ms;

	(void)blx__unit_limit_get(doing->manager, doing->call->unit, &floor_ms);
	if (floor_ms != 0) {
		blx__doing_ask_state(doing, BLX__GUARD_UNIT, on_guard_found);
	} else {
		blx__doing_send(doing, blx__unit_guard_message(doing->manager, bus), on_guard);
	}
}

/* Refuses a unit that is only another name of this one, because two services must not share
 * a unit. */
static void on_cleared(struct blx__unit_clear *clear, const blx_unit_status *status)
{
	struct blx__doing *doing = clear->data;

	doing->clearing = false;
	if (status != NULL && status->id[0] != '\0' && strcmp(status->id, doing->call->unit) != 0) {
		blx__doing_fail(doing, BLX_EINVAL, "is another name of %.120s here: use that one",
			status->id);
		return;
	}
	doing->is_just_cleared = status != NULL;
	if (status != NULL && doing->call->verb == BLX_UNIT_START &&
		(status->active == BLX_UNIT_INACTIVE || status->active == BLX_UNIT_HAS_FAILED) &&
		blx__unit_raised_timeout_clear(doing->manager, doing->call->unit)) {
		doing->is_just_cleared = false; /* the read has the timeout of the last run */
	}
	blx__doing_next(doing);
	doing->is_just_cleared = false;
}

static void step_clear(struct blx__doing *doing)
{
	const struct blx__unit_call *call = doing->call;

	PRE(!doing->clearing);

	if (call->setup == NULL || call->setup->node == NULL) {
		blx__doing_next(doing);
		return;
	}
	doing->clear = (struct blx__unit_clear){.cb = on_cleared, .data = doing};
	doing->clearing = true;
	blx__unit_clear_begin(&doing->clear, blx__bus_get(doing->manager->bus), call->unit);
}

static bool is_transient(const struct blx__unit_call *call)
{
	return call->setup != NULL && call->setup->argv != NULL;
}

static void on_gater(struct blx__unit_gater *gater, const blx_error *error)
{
	if (error->code != 0) {
		blx__doing_fail(gater->data, error->code, "%s", error->message);
	} else {
		blx__doing_step(gater->data);
	}
}

/* Returns false if the operation has failed. */
static bool note_once(struct blx__doing *doing)
{
	const struct blx__unit_call *call = doing->call;
	struct blx__once once = blx__unit_once(doing->manager, call->unit);

	if (!call->setup->remains) {
		blx__once_clear(once);
	} else if (blx__once_set(once, call->setup->epoch, &doing->error) != 0) {
		blx__doing_finish(doing);
		return false;
	}
	return true;
}

/* A start needs the binding to the guard. No later drop-in can undo that. */
static void judge_gate(struct blx__doing *doing, const blx_unit_status *status,
	const struct blx__unit_facts *facts)
{
	memcpy(doing->directory, facts->directory, sizeof doing->directory);
	switch (blx__unit_gater_step(&doing->gater, status, facts, &doing->error)) {
	case BLX__GATER_READ:
		blx__doing_step(doing);
		break;
	case BLX__GATER_WRITES:
	case BLX__GATER_RELOADS:
		blx__doing_yield(doing);
		break;
	case BLX__GATER_FAILED:
		blx__doing_finish(doing);
		break;
	case BLX__GATER_DONE:
		if (doing->gater.is_pending && !facts->loaded.is_bound) {
			blx__doing_fail(doing, BLX_EINVAL, BLX__GATE_IGNORED);
		} else if (doing->call->setup->stays && facts->loaded.is_bound) {
			blx__doing_unbind(doing, &facts->loaded);
		} else {
			blx__doing_next(doing);
		}
		break;
	}
}

static void on_gate_read(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__doing *doing = read->data;

	doing->reading = false;
	if (status == NULL) {
		blx__doing_fail(doing, BLX_ECONNECT, "the state of the unit cannot be read");
	} else {
		judge_gate(doing, status, &read->facts);
	}
}

static void step_files(struct blx__doing *doing)
{
	const struct blx__unit_call *call = doing->call;

	if (call->setup != NULL && call->setup->node != NULL && !call->setup->exclusive) {
		blx__doing_release(doing);
		return;
	}
	if (call->setup == NULL || !call->setup->exclusive) {
		blx__doing_next(doing);
		return;
	}
	if (doing->gater.manager == NULL) {
		if (!blx__doing_note_stay(doing) || !note_once(doing)) {
			return;
		}
		doing->gater = (struct blx__unit_gater){.manager = doing->manager,
			.unit = call->unit,
			.stop_timeout_ms = call->setup->stop_timeout_ms,
			.is_command = is_transient(call),
			.cb = on_gater,
			.data = doing};
		blx__unit_watches_retime(doing->manager, call->unit, call->setup->stop_timeout_ms);
	}
	if (doing->is_just_cleared) {
		doing->is_just_cleared = false; /* the gater may ask for another read at once */
		judge_gate(doing, &doing->clear.status, &doing->clear.read.facts);
	} else {
		blx__doing_read(doing, on_gate_read);
	}
}

static int on_transient(sd_bus_message *m, void *data, sd_bus_error *error)
{
	struct blx__doing *doing = data;

	if (sd_bus_message_is_method_error(m, BLX__SD_DEST ".UnitExists") &&
		doing->call->setup->node != NULL) {
		blx__doing_exists(doing);
		return 0;
	}
	return blx__doing_on_job(m, data, error);
}

static void step_ask(struct blx__doing *doing)
{
	static const char *const methods[] = {[BLX_UNIT_START] = "StartUnit",
		[BLX_UNIT_STOP] = "StopUnit",
		[BLX_UNIT_RESTART] = "RestartUnit",
		[BLX_UNIT_RELOAD] = "ReloadUnit"};
	struct blx__unit_call *call = doing->call;
	sd_bus *bus = blx__bus_get(doing->manager->bus);

	if (blx__doing_only_binds(doing)) {
		blx__doing_next(doing);
		return;
	}
	if (doing->is_running && is_transient(call)) {
		blx__doing_next(doing); /* if it has ended since, a new unit would lack its files */
		return;
	}
	if (call->verb == BLX_UNIT_START && call->setup != NULL && call->setup->node != NULL) {
		blx__unit_watches_defer(doing->manager, call->unit,
			is_transient(call) && call->setup->watchdog_ms == 0 ? BLX__DEFER_EXEC_MS
									    : BLX__DEFER_OTHER_MS);
	}
	if ((call->verb == BLX_UNIT_START || call->verb == BLX_UNIT_RESTART) &&
		is_transient(call)) {
		struct blx__unit_setup setup = *call->setup;

		setup.argv = doing->files != NULL ? doing->files->argv : setup.argv;
		blx__doing_send(doing,
			blx__unit_transient_message(
				doing->manager, bus, call->unit, &setup, doing->user),
			on_transient);
		return;
	}
	doing->slot = sd_bus_slot_unref(doing->slot);
	if (call->verb == BLX_UNIT_RESET_FAILED) {
		sent(doing, sd_bus_call_method_async(bus, &doing->slot, BLX__SD_DEST, BLX__SD_PATH,
				    BLX__SD_MANAGER, "ResetFailedUnit", on_nothing, doing, "s",
				    call->unit));
	} else if (call->verb == BLX_UNIT_KILL) {
		sent(doing, sd_bus_call_method_async(bus, &doing->slot, BLX__SD_DEST, BLX__SD_PATH,
				    BLX__SD_MANAGER, "KillUnit", on_nothing, doing, "ssi",
				    call->unit, "all", SIGKILL));
	} else if (call->verb == BLX__UNIT_HALT) {
		blx__doing_job(doing, methods[BLX_UNIT_STOP]);
	} else {
		blx__doing_job(doing, methods[doing->restarts ? BLX_UNIT_RESTART : call->verb]);
	}
}

static void step_check(struct blx__doing *doing, sd_bus *bus)
{
	const struct blx__unit_setup *setup = doing->call->setup;
	struct blx__fence_agent_fds fds;
	const struct blx__fence_agent_fds *agent = setup->inputs != NULL ? &fds : NULL;
	blx_error error = BLX_ERROR_INIT;

	if (!blx__doing_check_strings(doing)) {
		return;
	}
	if (agent != NULL && blx__unit_fence_agent_open(setup, &fds, &error) != 0) {
		blx__doing_fail(doing, error.code, "%s", error.message);
		return;
	}
	blx__doing_drop_output(doing);
	doing->output_fd = agent != NULL ? agent->out : 0;
	if (agent == NULL) {
		blx__check_run_begin(&doing->check, doing->manager);
	}
	blx__doing_send(doing,
		blx__unit_check_message(doing->manager, bus, setup, doing->user, agent,
			doing->call->unit, &doing->check),
		blx__doing_on_job);
	if (agent != NULL) {
		(void)close(agent->in);
	}
}

static void step_guard(struct blx__doing *doing, sd_bus *bus)
{
	const struct blx__unit_setup *setup = doing->call->setup;

	if (setup == NULL) {
		blx__doing_next(doing);
	} else if (!setup->exclusive) {
		blx__unit_delay_offer(doing->manager, bus, setup);
		blx__doing_next(doing);
	} else if (doing->manager->owner->guard_command == NULL) {
		blx__doing_fail(doing, BLX_EINVAL,
			"exclusive, and cannot run without a guard; give the member the "
			"path of the blixard command");
	} else if (setup->stays) {
		blx__doing_next(doing);
	} else if (blx__doing_list(doing)) {
		guard_ensure(doing, bus);
	}
}

static bool has_step(int verb, enum step step)
{
	if (verb == BLX__UNIT_PREPARE) {
		return step == STEP_GUARD || step == STEP_FILES || step == STEP_NOTE ||
		       step == STEP_RAISE || step == STEP_ATTACH || step == STEP_END;
	}
	return verb != BLX__UNIT_HALT || step == STEP_ASK || step == STEP_END;
}

static void step_take(struct blx__doing *doing, sd_bus *bus)
{
	switch (doing->step) {
	case STEP_GUARD:
		step_guard(doing, bus);
		break;
	case STEP_DELIVER:
		blx__doing_deliver(doing);
		break;
	case STEP_LOAD:
		blx__doing_load(doing);
		break;
	case STEP_STOP:
		blx__doing_stop(doing);
		break;
	case STEP_CLEAR:
		step_clear(doing);
		break;
	case STEP_FORGET:
		blx__doing_forget(doing);
		break;
	case STEP_FILES:
		step_files(doing);
		break;
	case STEP_NOTE:
		blx__doing_note(doing);
		break;
	case STEP_RAISE:
		blx__doing_raise(doing);
		break;
	case STEP_ATTACH:
		blx__doing_attach(doing);
		break;
	case STEP_ADDRESS:
		blx__doing_add_address(doing);
		break;
	case STEP_ASK:
		step_ask(doing);
		break;
	case STEP_REMOVE:
		blx__doing_remove_address(doing);
		break;
	case STEP_LOWER:
		blx__doing_lower(doing);
		break;
	case STEP_LET_GO:
		blx__doing_let_go(doing);
		break;
	case STEP_LOOK:
		blx__doing_look(doing);
		break;
	case STEP_END:
		blx__doing_finish(doing);
		break;
	}
}

void blx__doing_step(struct blx__doing *doing)
{
	sd_bus *bus = blx__bus_get(doing->manager->bus);

	PRE(doing->job == NULL); /* the step before is over */

	if (doing->call->verb == BLX__UNIT_RELEASE) {
		blx__doing_release(doing);
		return;
	}
	if (bus == NULL) {
		blx__doing_fail(doing, BLX_ECONNECT, "the service manager cannot be reached");
		return;
	}
	if (!blx__doing_has_turn(doing)) {
		return;
	}
	if (doing->awaits_user) {
		blx__doing_find_user(doing);
		return;
	}
	if (doing->call->verb == BLX__UNIT_CHECK) {
		step_check(doing, bus);
		return;
	}
	if (doing->call->verb == BLX__UNIT_TIDY) {
		blx__doing_tidy(doing);
		return;
	}
	if (doing->call->verb == BLX__UNIT_UPDATE) {
		blx__doing_update(doing);
		return;
	}
	if (doing->call->verb == BLX__UNIT_PREPARE_STOP) {
		blx__doing_prepare_stop(doing);
		return;
	}
	while (!has_step(doing->call->verb, doing->step)) {
		doing->step++;
	}
	step_take(doing, bus);
}

void blx__doing_next(struct blx__doing *doing)
{
	PRE(doing->step < STEP_END);

	doing->step++;
	blx__doing_step(doing);
}
