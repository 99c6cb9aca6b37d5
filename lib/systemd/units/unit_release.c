/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Removes the gate of a unit, and reloads if the manager still has it. That is a release, and also
 * precedes the start of a shared unit, which may have been exclusive before.
 */
#include "systemd/units/guard/list.h"
#include "systemd/units/stay.h"
#include "systemd/units/unit_doing.h"
#include "systemd/units/unit_gate_files.h"
#include "systemd/units/unit_inputs.h"
#include "systemd/units/unit_prepare_stop.h"

static void go_on(struct blx__doing *doing)
{
	if (doing->call->verb == BLX__UNIT_RELEASE) {
		blx__doing_finish(doing);
	} else {
		blx__doing_next(doing);
	}
}

static void on_reloaded(struct blx__unit_reload *wait, const blx_error *error)
{
	if (error->code != 0) {
		blx__doing_fail(wait->data, error->code, "%s", error->message);
	} else {
		go_on(wait->data);
	}
}

void blx__doing_reload(struct blx__doing *doing)
{
	doing->reload = (struct blx__unit_reload){.cb = on_reloaded, .data = doing};
	blx__unit_reload_ask(doing->manager, &doing->reload);
	blx__doing_yield(doing);
}

static void on_read(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__doing *doing = read->data;
	const struct blx__unit_loaded *loaded = &read->facts.loaded;

	doing->reading = false;
	if (status == NULL) {
		blx__doing_fail(doing, BLX_ECONNECT, "the state of the unit cannot be read");
	} else if (loaded->has_drop_in || loaded->has_kill_drop_in ||
		   (loaded->inputs_sum != 0 && doing->call->verb == BLX__UNIT_RELEASE) ||
		   (doing->removal & BLX__GATE_RELOAD) != 0) {
		blx__doing_reload(doing);
	} else {
		go_on(doing);
	}
}

/* A user's manager that had no files may not exist at all, so it is not waited for. */
static void look(struct blx__doing *doing)
{
	if (blx__bus_get(doing->manager->bus) != NULL) {
		if (blx__doing_has_turn(doing)) {
			blx__doing_read(doing, on_read);
		}
	} else if (doing->removal != 0 || doing->manager->name[0] == '\0') {
		doing->is_parked = true;
	} else {
		go_on(doing);
	}
}

static void on_removed(void *data, int result, const blx_error *error)
{
	struct blx__doing *doing = data;
	blx_error why = *error;

	doing->gating = NULL;
	result = result < 0 ? result
			    : blx__gate_results(result, blx__doing_parts_removal(doing, &why));
	if (result < 0) {
		blx__doing_fail(doing, why.code, "%s", why.message);
		return;
	}
	doing->is_removed = true;
	doing->removal = result;
	look(doing);
}

/* Updates the files below the run directory. */
static int note(const struct blx__doing *doing, blx_error *error)
{
	struct blx__unit_manager *manager = doing->manager;
	const char *unit = doing->call->unit;
	int rv = 0;

	if (doing->call->verb != BLX__UNIT_RELEASE) {
		rv = blx__unit_shared_set(manager, unit, doing->call->setup->copy_digest, error);
	} else if (blx__unit_is_watched_gated(manager, unit)) {
		rv = blx__error_set(error, BLX_EBUSY,
			"it is the unit of an exclusive service: remove that service first");
	} else {
		blx__unit_shared_clear(manager, unit);
		blx__unit_inputs_remove(manager, unit);
		(void)blx__unit_raised_timeout_clear(manager, unit);
		rv = blx__unit_inputs_drop_in(manager, unit, NULL, "", &(uint32_t){0}, error);
	}
	rv = rv != 0 ? rv : blx__stay_set(manager->owner->run_dir, manager->name, unit, 0, error);
	if (rv != 0) {
		return rv;
	}
	blx__unit_watches_ungate(manager, unit);
	blx__unit_fence_clear(manager, unit);
	return blx__unit_token_remove(manager, unit, error);
}

/* The removal begins inside the call, so a gated watch that begins later writes after it. */
void blx__doing_release(struct blx__doing *doing)
{
	blx_error error = BLX_ERROR_INIT;
	int result;

	if (doing->is_removed) {
		look(doing);
		return;
	}
	result = note(doing, &error);
	if (result == 0 && !blx__doing_release_parts(doing)) {
		return;
	}
	if (result == 0) {
		result = blx__unit_gate_remove(doing->manager, doing->call->unit, on_removed, doing,
			&doing->gating, &error);
	}
	if (doing->gating == NULL) {
		on_removed(doing, result, &error);
	}
}
