/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/unit_gater.h"

#include "core/base/assert.h"
#include "systemd/units/unit_prepare_stop.h"

#include <string.h>

/* ---- what systemd has loaded ---------------------------------------------------- */

/* A transient unit of the cluster has the gate among its own properties. */
static bool needs_no_file(const struct blx__unit_gater *gater, const blx_unit_status *status,
	const struct blx__unit_loaded *loaded, bool stays)
{
	return gater->is_command && (status->load == BLX_UNIT_NOT_FOUND ||
					    (loaded->is_transient && (loaded->is_bound || stays) &&
						    loaded->gate_sum != 0));
}

/* Such a unit cannot start before systemd has loaded it again, with its drop-ins. */
static bool is_unusable(const blx_unit_status *status)
{
	return status->load == BLX_UNIT_NOT_FOUND || status->load == BLX_UNIT_MASKED ||
	       status->load == BLX_UNIT_BAD;
}

/* The command is as good a gate as blixard-gate, and a drop-in of release 0.3 names the command. */
static bool is_gate(const struct blx__unit_bus *bus, uint32_t sum)
{
	return sum == blx__unit_gate_sum(bus->gate_command, bus->run_dir) ||
	       sum == blx__unit_gate_sum(bus->guard_command, bus->run_dir);
}

static bool is_in_effect(const struct blx__unit_gater *gater, const struct blx__unit_facts *facts)
{
	return facts->loaded.is_bound != gater->form.stays && facts->loaded.needs_permit &&
	       (facts->walled ? facts->loaded.requires_gate
			      : is_gate(gater->manager->owner, facts->loaded.gate_sum));
}

/* systemd takes a timeout of 0 for none. The drop-in for a raised timeout overrides the gate's. */
static bool has_timeout(const struct blx__unit_gater *gater, uint64_t loaded_us)
{
	uint64_t stop_us = (uint64_t)gater->stop_timeout_ms * 1000;

	return loaded_us == (stop_us != 0 ? stop_us : UINT64_MAX) ||
	       (loaded_us != 0 && loaded_us == 1000 * (uint64_t)blx__unit_raised_timeout_ms(
							      gater->manager, gater->unit));
}

/* A gater ends with its member, and the next one finds the files right. So only the properties can
 * show it that a reload is still due. */
static bool has_settings(const struct blx__unit_gater *gater, const struct blx__unit_facts *facts)
{
	const struct blx__unit_bus *bus = gater->manager->owner;
	bool has_program =
		facts->walled ||
		facts->loaded.gate_sum == blx__unit_gate_sum(bus->gate_command, bus->run_dir);
	/* No property shows the Restart= that comes back when a job's unit becomes a service's. */
	bool has_restart = gater->form.once ? !facts->restarts_itself
					    : !(gater->has_changed && facts->loaded.needs_reload);

	return has_program && has_restart && !facts->leaves &&
	       has_timeout(gater, facts->loaded.stop_us);
}

/* Otherwise systemd has read the files as they are, and a later drop-in overrides them.
 * NeedDaemonReload alone is no reason to reload: it is also set by changes of other files. */
static bool may_be_stale(const struct blx__unit_gater *gater, const struct blx__unit_loaded *loaded)
{
	return gater->has_changed || !loaded->has_drop_in || loaded->needs_reload;
}

/* ---- the files ------------------------------------------------------------------ */

/* A drop-in applies to a transient unit too, so one that exists must have the current timeout. */
static struct blx__unit_gate_form form_of(const struct blx__unit_gater *gater,
	const blx_unit_status *status, const struct blx__unit_facts *facts)
{
	bool stays = blx__unit_stays(gater->manager, gater->unit);
	bool is_optional = needs_no_file(gater, status, &facts->loaded, stays);

	return (struct blx__unit_gate_form){.stop_timeout_ms = gater->stop_timeout_ms,
		.is_optional = is_optional,
		.stays = stays,
		.once = !is_optional &&
			blx__once_is_set(blx__unit_once(gater->manager, gater->unit)),
		.walled = !is_optional && facts->walled,
		.leaves = !is_optional && (facts->leaves || facts->loaded.has_kill_drop_in)};
}

static bool is_same(const struct blx__unit_gate_form *a, const struct blx__unit_gate_form *b)
{
	return a->stop_timeout_ms == b->stop_timeout_ms && a->is_optional == b->is_optional &&
	       a->walled == b->walled && a->leaves == b->leaves && a->stays == b->stays &&
	       a->once == b->once;
}

static void note_written(struct blx__unit_gater *gater, int result)
{
	gater->is_written = result >= 0;
	if (result < 0) {
		return;
	}
	gater->is_volatile = (result & BLX__GATE_VOLATILE) != 0;
	if ((result & BLX__GATE_CHANGED) != 0) {
		gater->has_changed = true;
		gater->has_reloaded = false;
	}
	gater->is_reload_due = gater->is_reload_due || (result & BLX__GATE_RELOAD) != 0;
}

static void on_written(void *data, int result, const blx_error *error)
{
	struct blx__unit_gater *gater = data;

	gater->gating = NULL;
	note_written(gater, result);
	gater->cb(gater, error);
}

static void on_reloaded(struct blx__unit_reload *wait, const blx_error *error)
{
	struct blx__unit_gater *gater = wait->data;

	if (error->code == 0) {
		gater->has_reloaded = true;
		gater->is_reload_due = false;
	}
	gater->cb(gater, error);
}

/* ---- steps ---------------------------------------------------------------------- */

/* is_fresh: the read began after the files were checked. Only such a read justifies a reload. */
static enum blx__unit_gater_next judge(struct blx__unit_gater *gater, const blx_unit_status *status,
	const struct blx__unit_facts *facts, bool is_fresh)
{
	bool is_exempt = gater->form.is_optional || is_unusable(status);

	PRE(gater->is_written);

	gater->is_pending = !is_exempt && !is_in_effect(gater, facts);
	if (is_exempt ||
		(!gater->is_pending && has_settings(gater, facts) && !gater->is_reload_due)) {
		blx__unit_reload_drop(&gater->reload);
		gater->has_changed = false;
		gater->has_reloaded = false;
		gater->is_settled = true;
		return BLX__GATER_DONE;
	}
	if (gater->is_settled) {
		gater->is_written = false; /* the files may have been removed */
	}
	if (!is_fresh || gater->is_settled) {
		return BLX__GATER_READ;
	}
	if (gater->reload.is_waiting) {
		return BLX__GATER_RELOADS;
	}
	if (gater->has_reloaded || !may_be_stale(gater, &facts->loaded)) {
		gater->is_settled = true;
		return BLX__GATER_DONE;
	}
	gater->reload = (struct blx__unit_reload){.cb = on_reloaded, .data = gater};
	blx__unit_reload_ask(gater->manager, &gater->reload);
	return BLX__GATER_RELOADS;
}

enum blx__unit_gater_next blx__unit_gater_step(struct blx__unit_gater *gater,
	const blx_unit_status *status, const struct blx__unit_facts *facts, blx_error *error)
{
	struct blx__unit_gate_form form = form_of(gater, status, facts);
	int result;

	gater->is_pending = true;
	if (gater->gating != NULL) {
		return BLX__GATER_WRITES;
	}
	if (status->id[0] != '\0' && strcmp(status->id, gater->unit) != 0) {
		return BLX__GATER_DONE; /* the drop-in of an alias would gate another unit */
	}
	if (gater->is_written && !gater->is_doubted && is_same(&form, &gater->form)) {
		return judge(gater, status, facts, true);
	}
	gater->is_doubted = false;
	gater->form = form;
	gater->is_settled = false;
	result = blx__unit_gate_write(
		gater->manager, gater->unit, &form, on_written, gater, &gater->gating, error);
	if (gater->gating != NULL) {
		blx__unit_reload_drop(&gater->reload); /* a reload in flight may miss this write */
		return BLX__GATER_WRITES;
	}
	note_written(gater, result);
	if (result < 0) {
		return BLX__GATER_FAILED;
	}
	return judge(gater, status, facts, false);
}

void blx__unit_gater_recheck(struct blx__unit_gater *gater)
{
	gater->is_doubted = true;
}

void blx__unit_gater_reset(struct blx__unit_gater *gater)
{
	blx__unit_gate_drop(gater->gating);
	gater->gating = NULL;
	blx__unit_reload_drop(&gater->reload);
	gater->is_written = false;
}
