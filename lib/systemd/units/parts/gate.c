/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/parts/gate.h"

#include "core/base/assert.h"
#include "systemd/units/data_gate.h"
#include "systemd/units/guard/limit.h"
#include "systemd/units/guard/list.h"
#include "systemd/units/parts.h"

#include <stdio.h>
#include <string.h>

/* ---- changes of files ----------------------------------------------------------- */

static void note_result(struct blx__parts_gate *gate, int result, const blx_error *error)
{
	if (result < 0 && gate->error.code == 0) {
		gate->error = *error;
	} else if (result > 0 && (result & (BLX__GATE_CHANGED | BLX__GATE_RELOAD)) != 0) {
		gate->is_reload_due = true;
		gate->has_reloaded = false;
	}
}

static void on_changed(void *data, int result, const blx_error *error)
{
	struct blx__parts_change *change = data;
	struct blx__parts_gate *gate = change->gate;

	change->gating = NULL;
	note_result(gate, result, error);
	if (--gate->writing == 0 && gate->cb != NULL) {
		gate->cb(gate, &gate->error);
	}
}

/* Takes text. NULL: removes the file. The changes are made in the order of these calls. */
static void file_change(
	struct blx__parts_gate *gate, const char *unit, const char *name, struct blx__buf *text)
{
	struct blx__parts_change *change = &gate->changes[gate->changes_count++];
	blx_error error = BLX_ERROR_INIT;
	int result;

	INVARIANT(gate->changes_count <= sizeof gate->changes / sizeof gate->changes[0]);

	*change = (struct blx__parts_change){.gate = gate};
	result = blx__unit_gate_put(
		gate->manager, unit, name, text, on_changed, change, &change->gating, &error);
	if (change->gating != NULL) {
		gate->writing++;
	} else {
		note_result(gate, result, &error);
	}
}

static void part_ungate(struct blx__parts_gate *gate, const char *part, bool is_foreign)
{
	char name[BLX__PART_DROP_IN_SIZE];

	blx__part_drop_in_name(gate->unit, name);
	file_change(gate, part, name, NULL);
	if (!is_foreign) {
		blx__unit_fence_clear(gate->manager, part);
	}
}

/* Such an order would be a cycle at each shutdown, which systemd breaks at will. */
static bool cannot_follow(const struct blx__part *part, const struct blx__part *earlier)
{
	return part->loaded.is_early && !earlier->loaded.is_early;
}

/* A part has the limit of its unit. */
static int part_list(const struct blx__parts_gate *gate, const char *part, blx_error *error)
{
	return blx__unit_fence_set(gate->manager, part,
		blx__unit_limit_cut(gate->manager, gate->unit, gate->stop_timeout_ms), error);
}

static void part_gate(struct blx__parts_gate *gate, const struct blx__parts_scan *scan, size_t at)
{
	const struct blx__part *part = &scan->parts[at];
	bool stays = blx__unit_stays(gate->manager, gate->unit);
	struct blx__parts_list earlier = scan->list;
	struct blx__parts_list after = {.count = 0};
	char name[BLX__PART_DROP_IN_SIZE];
	blx_error error = BLX_ERROR_INIT;
	struct blx__buf text;

	earlier.count = at;
	for (size_t i = 0; i < at; i++) {
		if (!cannot_follow(part, &scan->parts[i])) {
			blx__parts_list_add(&after, scan->parts[i].name);
		}
	}
	blx__buf_init(&text);
	blx__part_gate_text(
		gate->manager->owner->run_dir, gate->unit, &earlier, &after, stays, &text);
	blx__part_drop_in_name(gate->unit, name);
	file_change(gate, part->name, name, &text);
	if (stays) {
		blx__unit_fence_clear(gate->manager, part->name);
	} else {
		note_result(gate, part_list(gate, part->name, &error), &error);
	}
}

static void unit_declare(struct blx__parts_gate *gate, bool has_data)
{
	blx_error error = BLX_ERROR_INIT;

	note_result(gate,
		blx__data_gate_declare(gate->manager->owner->run_dir, gate->unit, has_data, &error),
		&error);
}

static void unit_bind(struct blx__parts_gate *gate, const struct blx__parts_scan *scan)
{
	bool has_data = scan->wanted->data_kind != BLX__DATA_NONE;
	struct blx__buf text;

	unit_declare(gate, has_data);
	blx__buf_init(&text);
	blx__parts_binding_text(
		gate->manager->owner->run_dir, gate->unit, &scan->list, has_data, &text);
	file_change(gate, gate->unit, BLX__PARTS_DROP_IN, &text);
}

static void changes_begin(struct blx__parts_gate *gate)
{
	PRE(gate->writing == 0);

	gate->changes_count = 0;
	gate->error = (blx_error)BLX_ERROR_INIT;
}

static void unit_unbind(struct blx__parts_gate *gate)
{
	unit_declare(gate, false);
	file_change(gate, gate->unit, BLX__PARTS_DROP_IN, NULL);
	file_change(gate, gate->unit, BLX__PARTS_INDEX, NULL);
}

/* After each single change, the index names all parts that have a gate. */
static void files_update(
	struct blx__parts_gate *gate, const struct blx__parts_scan *scan, bool binds)
{
	struct blx__buf text;

	changes_begin(gate);
	for (size_t i = scan->list.count; i < scan->count; i++) {
		part_ungate(gate, scan->parts[i].name, blx__part_is_foreign(&scan->parts[i]));
	}
	if (!blx__unit_parts_any(scan->wanted)) {
		unit_unbind(gate);
		return;
	}
	blx__buf_init(&text);
	blx__parts_index_text(&scan->list, &text);
	file_change(gate, gate->unit, BLX__PARTS_INDEX, &text);
	for (size_t i = 0; i < scan->list.count; i++) {
		if (!blx__part_is_foreign(&scan->parts[i])) {
			part_gate(gate, scan, i);
		}
	}
	if (binds) {
		unit_bind(gate, scan);
	}
}

void blx__parts_gate_remove(struct blx__parts_gate *gate)
{
	struct blx__parts_list index;

	changes_begin(gate);
	if (blx__parts_index_read(gate->manager, gate->unit, &index)) {
		for (size_t i = 0; i < index.count; i++) {
			part_ungate(gate, index.names[i],
				blx__unit_gate_exists(gate->manager->owner, "", index.names[i]));
		}
		unit_unbind(gate);
	}
}

/* ---- what systemd has loaded ---------------------------------------------------- */

/* A unit that is not loaded cannot start before systemd has loaded it, with its drop-ins. A
 * transient one has the binding among its own properties. */
static bool is_in_effect(const struct blx__parts_scan *scan, const struct blx__unit_read *of_unit,
	bool binds, bool *ret_may_be_stale)
{
	const struct blx__unit_loaded *loaded = &of_unit->facts.loaded;
	bool stays = blx__unit_stays(scan->manager, scan->unit);
	bool has_data = scan->wanted->data_kind != BLX__DATA_NONE;
	bool is = true;

	*ret_may_be_stale = false;
	if (binds && of_unit->status.load == BLX_UNIT_LOADED && !loaded->is_transient) {
		is = loaded->has_parts_drop_in == blx__unit_parts_any(scan->wanted) &&
		     loaded->needs_data_permit == has_data;
		*ret_may_be_stale = loaded->needs_reload;
	}
	for (size_t i = 0; i < scan->list.count; i++) {
		const struct blx__part *part = &scan->parts[i];

		if (part->load == BLX_UNIT_LOADED && !blx__part_is_foreign(part)) {
			is = is && part->loaded.needs_parts_permit &&
			     part->loaded.follows_guard != stays;
			*ret_may_be_stale = *ret_may_be_stale || part->loaded.needs_reload;
		}
	}
	return is;
}

static void on_reloaded(struct blx__unit_reload *wait, const blx_error *error)
{
	struct blx__parts_gate *gate = wait->data;

	if (error->code == 0) {
		gate->has_reloaded = true;
		gate->is_reload_due = false;
	}
	gate->cb(gate, error);
}

/* No property shows the order, so each change costs a reload. */
enum blx__unit_gater_next blx__parts_gate_step(struct blx__parts_gate *gate,
	const struct blx__parts_scan *scan, const struct blx__unit_read *of_unit, bool binds)
{
	bool may_be_stale;
	bool is_loaded;

	PRE(scan->wanted != NULL);

	gate->is_pending = true;
	if (gate->writing > 0) {
		return BLX__GATER_WRITES;
	}
	if (blx__parts_last_up(scan, scan->list.count) != NULL) {
		return BLX__GATER_DONE;
	}
	files_update(gate, scan, binds);
	if (gate->writing > 0) {
		blx__unit_reload_drop(&gate->reload); /* a reload in flight may miss this write */
		return BLX__GATER_WRITES;
	}
	if (gate->error.code != 0) {
		return BLX__GATER_FAILED;
	}
	is_loaded = is_in_effect(scan, of_unit, binds, &may_be_stale);
	if (gate->has_reloaded || (is_loaded && !may_be_stale && !gate->is_reload_due)) {
		gate->is_pending = !is_loaded;
		return BLX__GATER_DONE;
	}
	if (!gate->reload.is_waiting) {
		gate->reload = (struct blx__unit_reload){.cb = on_reloaded, .data = gate};
		blx__unit_reload_ask(gate->manager, &gate->reload);
	}
	return BLX__GATER_RELOADS;
}

void blx__parts_gate_drop(struct blx__parts_gate *gate)
{
	for (size_t i = 0; i < gate->changes_count; i++) {
		blx__unit_gate_drop(gate->changes[i].gating);
	}
	gate->changes_count = 0;
	gate->writing = 0;
	blx__unit_reload_drop(&gate->reload);
}

bool blx__parts_lack_order(const struct blx__parts_scan *scan, char ret_text[BLX__UNFENCEABLE_SIZE])
{
	for (size_t at = 0; at < scan->list.count; at++) {
		for (size_t i = 0; i < at; i++) {
			if (scan->parts[i].load == BLX_UNIT_LOADED &&
				cannot_follow(&scan->parts[at], &scan->parts[i])) {
				(void)snprintf(ret_text, BLX__UNFENCEABLE_SIZE,
					"a fence may stop %.60s before %.60s, which is ordered "
					"before "
					"local-fs.target; add nofail to the options of that mount",
					scan->parts[i].name, scan->parts[at].name);
				return true;
			}
		}
	}
	return false;
}
