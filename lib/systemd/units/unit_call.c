/* SPDX-License-Identifier: Apache-2.0 */
/* The life of an operation on a unit: it begins, and ends with one call of its done(). */
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "systemd/units/hold.h"
#include "systemd/units/unit_account.h"
#include "systemd/units/unit_deferral.h"
#include "systemd/units/unit_doing.h"
#include "systemd/units/unit_note.h"
#include "systemd/units/unit_privileges.h"
#include "systemd/units/unit_update.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static const char *verb_text(int verb)
{
	static const char *const texts[] = {
		"", "start", "stop", "restart", "reload", "reset", "kill"};

	return verb == BLX__UNIT_RELEASE        ? "release"
	       : verb == BLX__UNIT_CHECK        ? "check"
	       : verb == BLX__UNIT_PREPARE      ? "start"
	       : verb == BLX__UNIT_HALT         ? "stop"
	       : verb == BLX__UNIT_TIDY         ? "clean up"
	       : verb == BLX__UNIT_PREPARE_STOP ? "prepare the stop of"
	       : verb == BLX__UNIT_UPDATE       ? "update"
						: texts[verb];
}

/* ---- queries -------------------------------------------------------------------- */

void blx__doing_read(struct blx__doing *doing,
	void (*cb)(struct blx__unit_read *read, const blx_unit_status *status))
{
	PRE(!doing->reading);

	/* systemd unloads a unit whose ExecCondition= has skipped the start, and reports "done". */
	doing->read =
		(struct blx__unit_read){.cb = cb, .data = doing, .ends = doing->manager->ends};
	doing->reading = true;
	blx__unit_read_begin(&doing->read, blx__bus_get(doing->manager->bus), doing->call->unit);
}

static bool is_asking(const struct blx__doing *doing)
{
	bool awaits_daemon = doing->files != NULL && doing->files->is_awaiting && !doing->reading;

	return !awaits_daemon && !doing->is_parked && doing->job == NULL &&
	       !doing->gater.reload.is_waiting && !doing->reload.is_waiting;
}

static unsigned count_asking(const struct blx__unit_manager *manager)
{
	struct blx__list *at;
	unsigned count = 0;

	blx__list_foreach (at, &manager->calls) {
		count += is_asking(blx__container_of(at, struct blx__doing, link));
	}
	return count;
}

bool blx__doing_has_turn(struct blx__doing *doing)
{
	doing->is_parked = count_asking(doing->manager) > BLX__CALL_QUERIES_MAX;
	return !doing->is_parked;
}

void blx__doing_yield(struct blx__doing *doing)
{
	(void)blx__timer_start_ms(doing->manager->owner->env, &doing->manager->resume, 0);
}

void blx__unit_calls_resume(struct blx__timer *timer)
{
	struct blx__unit_manager *manager = timer->data;
	unsigned count = count_asking(manager);
	struct blx__list *at;
	struct blx__list *tmp;

	blx__list_foreach_safe (at, tmp, &manager->calls) {
		struct blx__doing *doing = blx__container_of(at, struct blx__doing, link);

		if (doing->is_parked && count++ < BLX__CALL_QUERIES_MAX) {
			doing->is_parked = false;
			blx__doing_step(doing);
		}
	}
}

/* ---- ending --------------------------------------------------------------------- */

/* A guard also refuses to start when the hold has expired, which is no fault of it. */
static bool has_guard_failed(const struct blx__doing *doing)
{
	const struct blx__unit_call *call = doing->call;
	int code = doing->error.code;
	uint64_t epoch;

	return doing->step == STEP_GUARD && !doing->awaits_user && call->setup != NULL &&
	       call->setup->exclusive &&
	       (code == BLX_EFAILED || code == BLX_EMASKED || code == BLX_EDEPENDENCY ||
		       code == BLX_ESKIPPED) &&
	       blx__hold_has(
		       doing->manager->owner->run_dir, doing->manager->name, call->unit, &epoch);
}

void blx__doing_finish(struct blx__doing *doing)
{
	struct blx__unit_bus *bus = doing->manager->owner;

	if (has_guard_failed(doing)) {
		blx__unit_guard_note_failure(doing->manager);
	}
	if (doing->step == STEP_ASK) {
		blx__unit_watches_resume(doing->manager, doing->call->unit, 0);
	}
	doing->slot = sd_bus_slot_unref(doing->slot);
	if (doing->reading) {
		blx__unit_read_drop(&doing->read);
		doing->reading = false;
	}
	if (doing->clearing) {
		blx__unit_clear_drop(&doing->clear);
		doing->clearing = false;
	}
	blx__unit_gate_drop(doing->gating);
	doing->gating = NULL;
	blx__unit_gater_reset(&doing->gater);
	blx__doing_drop_lookup(doing);
	blx__doing_drop_privileges(doing);
	blx__doing_parts_drop(doing);
	blx__doing_files_drop(doing);
	blx__doing_drop_output(doing);
	blx__check_run_drop(&doing->check);
	blx__unit_reload_drop(&doing->reload);
	blx__doing_yield(doing);
	blx__timer_stop(bus->env, &doing->timer);
	blx__timer_stop(bus->env, &doing->poll);
	blx__free(doing->job);
	doing->job = NULL;
	doing->step = STEP_END;
	blx__list_remove(&doing->link);
	blx__list_push_back(&bus->told, &doing->link); /* reported later, never inside the call */
	blx__env_post(bus->env, &bus->post);
	blx__unit_manager_rest(doing->manager);
}

void blx__unit_call_tell(struct blx__list *link)
{
	struct blx__doing *doing = blx__container_of(link, struct blx__doing, link);
	struct blx__unit_call *call = doing->call;
	blx_error error = doing->error;

	INVARIANT(call->impl == doing); /* done() is called once */

	blx__free(doing->parts);
	blx__free(doing);
	call->impl = NULL;
	call->done(call, &error);
}

__attribute__((format(printf, 3, 4))) void blx__doing_fail(
	struct blx__doing *doing, int code, const char *format, ...)
{
	char text[200];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	(void)blx__error_set(&doing->error, code, "%s %s: %s", verb_text(doing->call->verb),
		doing->call->unit, text);
	blx__doing_finish(doing);
}

static void on_deadline(struct blx__timer *timer)
{
	struct blx__doing *doing = timer->data;

	if (blx__doing_fail_by_note(doing)) {
		return;
	}
	blx__doing_fail(doing, BLX_ETIMEOUT, "not finished within %u ms; it may still complete",
		(unsigned)doing->call->timeout_ms);
}

static void on_poll(struct blx__timer *timer)
{
	blx__doing_step(timer->data);
}

void blx__doing_fail_by(struct blx__doing *doing, const sd_bus_error *from, int errnum)
{
	(void)blx__unit_error(
		verb_text(doing->call->verb), doing->call->unit, from, errnum, &doing->error);
	blx__doing_finish(doing);
}

void blx__unit_job_removed(struct blx__unit_manager *manager, const char *path, const char *result)
{
	struct blx__list *at;
	struct blx__list *tmp;

	blx__list_foreach_safe (at, tmp, &manager->calls) {
		struct blx__doing *doing = blx__container_of(at, struct blx__doing, link);

		if (doing->job != NULL && strcmp(doing->job, path) == 0) {
			blx__doing_job_ended(doing, result);
		}
	}
}

/* ---- beginning ------------------------------------------------------------------ */

/* These have units of their own. */
static bool runs_beside(const struct blx__unit_call *call)
{
	return call->verb == BLX__UNIT_CHECK || call->verb == BLX__UNIT_PREPARE_STOP;
}

static bool acts_on(const struct blx__unit_call *call, const char *unit)
{
	return !runs_beside(call) && strcmp(call->unit, unit) == 0;
}

static bool yields(const struct blx__unit_call *call)
{
	return call->verb == BLX__UNIT_TIDY || call->verb == BLX__UNIT_UPDATE;
}

/* Makes room for the call. A stop cancels a start, and any call cancels a cleanup or an update. In
 * all other cases a unit has one operation at a time. */
static bool makes_room(struct blx__unit_manager *manager, const struct blx__unit_call *call)
{
	bool stops = call->verb == BLX_UNIT_STOP || call->verb == BLX_UNIT_KILL ||
		     call->verb == BLX__UNIT_HALT;
	struct blx__list *at;
	struct blx__list *tmp;

	blx__list_foreach_safe (at, tmp, &manager->calls) {
		struct blx__doing *doing = blx__container_of(at, struct blx__doing, link);

		if (doing->call == call || !acts_on(doing->call, call->unit)) {
			continue;
		}
		if (yields(doing->call)) {
			blx__doing_fail(doing, BLX_ECANCELED, "canceled by another operation");
			continue;
		}
		if (!stops || !blx__doing_is_start(doing)) {
			return false;
		}
		blx__doing_fail(
			doing, BLX_ECANCELED, "canceled, because the unit is being stopped");
	}
	return true;
}

bool blx__unit_has_call(const struct blx__unit_manager *manager, const char *unit)
{
	struct blx__list *at;

	blx__list_foreach (at, &manager->calls) {
		const struct blx__unit_call *call =
			blx__container_of(at, struct blx__doing, link)->call;

		if (!yields(call) && acts_on(call, unit)) {
			return true;
		}
	}
	return false;
}

char *blx__unit_call_user(struct blx__unit_call *call)
{
	return ((struct blx__doing *)call->impl)->user;
}

void blx__unit_call_begin(struct blx__unit_manager *manager, struct blx__unit_call *call)
{
	struct blx__doing *doing = call->impl; /* set by blx__unit_call_make() */

	doing->manager = manager;
	blx__list_push_back(&manager->calls, &doing->link);
	blx__timer_init(&doing->timer, on_deadline, doing);
	blx__timer_init(&doing->poll, on_poll, doing);
	(void)blx__timer_start_ms(manager->owner->env, &doing->timer, call->timeout_ms);
	if (!runs_beside(call) && !makes_room(manager, call)) {
		blx__doing_fail(doing, BLX_EBUSY, "another operation on this unit is in progress");
		return;
	}
	if (!blx__doing_inherit_privileges(doing)) {
		return;
	}
	blx__doing_revoke_permits(doing);
	if (blx__doing_is_stop(doing)) {
		blx__unit_note_begin_stop(manager, call->unit);
	}
	blx__doing_step(doing);
}

struct blx__doing *blx__unit_call_make(struct blx__unit_call *call)
{
	struct blx__doing *doing;

	PRE(call->verb >= BLX_UNIT_START);
	PRE(call->verb <= BLX_UNIT_KILL || call->verb == BLX__UNIT_UPDATE ||
		call->verb == BLX__UNIT_PREPARE_STOP ||
		(call->verb >= BLX__UNIT_RELEASE && call->verb <= BLX__UNIT_HALT));
	PRE(call->verb != BLX__UNIT_PREPARE || (call->setup != NULL && call->setup->exclusive));
	PRE(call->done != NULL); /* it is called much later */

	doing = blx__calloc(1, sizeof *doing);
	if (doing != NULL) {
		blx__list_init(&doing->link);
		doing->call = call;
		doing->error = (blx_error)BLX_ERROR_INIT;
		call->impl = doing;
	}
	return doing;
}

void blx__unit_call_refuse(
	struct blx__unit_bus *bus, struct blx__doing *doing, int code, const char *text)
{
	if (code != 0) {
		(void)blx__error_set(&doing->error, code, "%s %s: %s", verb_text(doing->call->verb),
			doing->call->unit, text);
	}
	blx__list_push_back(&bus->told, &doing->link);
	blx__env_post(bus->env, &bus->post);
}

void blx__unit_calls_lost(struct blx__unit_manager *manager, int code)
{
	struct blx__list *at;
	struct blx__list *tmp;

	blx__list_foreach_safe (at, tmp, &manager->calls) {
		blx__doing_fail(blx__container_of(at, struct blx__doing, link), code,
			code == BLX_ECANCELED
				? "the handle is closed; the operation may still complete"
				: "the connection to the service manager was lost; the operation "
				  "may still complete");
	}
}
