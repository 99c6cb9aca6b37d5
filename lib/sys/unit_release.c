/* SPDX-License-Identifier: Apache-2.0 */
/* Releases a unit: removes the files of its gate, and reloads if the manager still has them. */
#include "sys/guard/list.h"
#include "sys/unit_doing.h"

static void on_reloaded(struct blx__unit_reload *wait, const blx_error *error)
{
	if (error->code != 0) {
		blx__doing_fail(wait->data, error->code, "%s", error->message);
	} else {
		blx__doing_finish(wait->data);
	}
}

static void on_read(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__doing *doing = read->data;

	doing->reading = false;
	if (status == NULL) {
		blx__doing_fail(doing, BLX_ECONNECT, "the state of the unit cannot be read");
	} else if (read->facts.loaded.has_drop_in || read->facts.loaded.has_kill_drop_in) {
		doing->reload = (struct blx__unit_reload){.cb = on_reloaded, .data = doing};
		blx__unit_reload_ask(doing->manager, &doing->reload);
		blx__doing_yield(doing);
	} else {
		blx__doing_finish(doing);
	}
}

/* A user's manager that had no files may not exist at all, so it is not waited for. */
static void look(struct blx__doing *doing)
{
	if (blx__bus_get(doing->manager->bus) != NULL) {
		if (blx__doing_has_turn(doing)) {
			blx__doing_read(doing, on_read);
		}
	} else if (doing->has_removed || doing->manager->name[0] == '\0') {
		doing->is_parked = true;
	} else {
		blx__doing_finish(doing);
	}
}

static void on_removed(void *data, int result, const blx_error *error)
{
	struct blx__doing *doing = data;

	doing->gating = NULL;
	if (result < 0) {
		blx__doing_fail(doing, error->code, "%s", error->message);
		return;
	}
	doing->has_removed = result > 0;
	doing->step = STEP_LOOK;
	look(doing);
}

/* The removal begins inside the call, so a gated watch that begins later writes after it. */
void blx__doing_release(struct blx__doing *doing)
{
	blx_error error = BLX_ERROR_INIT;
	int result;

	if (doing->step == STEP_LOOK) {
		look(doing);
		return;
	}
	if (blx__unit_is_watched_gated(doing->manager, doing->call->unit)) {
		blx__doing_fail(doing, BLX_EBUSY,
			"it is the unit of an exclusive service: remove that service first");
		return;
	}
	blx__unit_fence_clear(doing->manager, doing->call->unit);
	result = blx__unit_gate_remove(
		doing->manager, doing->call->unit, on_removed, doing, &doing->gating, &error);
	if (doing->gating == NULL) {
		on_removed(doing, result, &error);
	}
}
