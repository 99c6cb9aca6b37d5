/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/parts/watch.h"

#include "core/base/mem.h"
#include "systemd/units/hold.h"
#include "systemd/units/parts.h"
#include "systemd/units/parts/volume.h"
#include "systemd/units/start_permit.h"

#include <stdio.h>
#include <string.h>

int blx__parts_watch_create(struct blx__unit_manager *manager, const struct blx__unit_watch *watch,
	struct blx__parts_watch **ret_parts)
{
	struct blx__parts_list index;
	struct blx__parts_watch *parts;

	*ret_parts = NULL;
	if (!blx__parts_are_possible(manager) ||
		(!blx__unit_parts_any(&watch->parts) &&
			!blx__parts_index_read(manager, watch->unit, &index))) {
		return 0;
	}
	parts = *ret_parts = blx__calloc(1, sizeof *parts);
	if (parts == NULL) {
		return BLX_ENOMEM;
	}
	parts->scan.manager = parts->gate.manager = manager;
	parts->scan.unit = parts->gate.unit = watch->unit;
	parts->scan.wanted = &watch->parts;
	parts->gate.stop_timeout_ms = watch->stop_timeout_ms;
	parts->gate.is_pending = true;
	return 0;
}

void blx__parts_watch_drop(struct blx__parts_watch *parts)
{
	if (parts != NULL) {
		blx__parts_scan_drop(&parts->scan);
		blx__parts_gate_drop(&parts->gate);
	}
}

void blx__parts_watch_destroy(struct blx__parts_watch *parts)
{
	blx__parts_watch_drop(parts);
	blx__free(parts);
}

/* Returns the part that has taken the unit down, or NULL. The stop of a part is queued until all
 * later parts are down, so that part may still be active. */
static const struct blx__part *cause_of_stop(const struct blx__parts_scan *scan)
{
	const struct blx__part *down = blx__parts_first_down(scan);

	for (const struct blx__part *part = scan->parts; down != NULL && part < down; part++) {
		if (part->has_job) {
			return part;
		}
	}
	return down;
}

void blx__parts_watch_note(struct blx__parts_watch *parts)
{
	const struct blx__part *up = blx__parts_last_up(&parts->scan, 0);
	const struct blx__part *down = cause_of_stop(&parts->scan);

	parts->up[0] = parts->down[0] = parts->unfenceable[0] = '\0';
	(void)blx__parts_are_lacking(&parts->scan, parts->lack);
	if (!blx__parts_lack_order(&parts->scan, parts->unfenceable)) {
		(void)blx__parts_have_active_volume(&parts->scan, "", parts->unfenceable);
	}
	if (up != NULL) {
		blx__part_explain_up(up, parts->up, sizeof parts->up);
	}
	if (down != NULL) {
		(void)snprintf(parts->down, sizeof parts->down, "its part %.60s %s%s%.40s",
			down->name,
			down->active == BLX_UNIT_HAS_FAILED ? "has failed" : "has stopped",
			down->cause[0] != '\0' ? ": " : "", down->cause);
	}
}

/* Fills all bytes, because a status is compared as memory. */
static void status_explain(blx_unit_status *status, const char *cause)
{
	memset(status->sub, 0, sizeof status->sub);
	memset(status->cause, 0, sizeof status->cause);
	memcpy(status->sub, BLX__SUB_PARTS, sizeof BLX__SUB_PARTS);
	(void)snprintf(status->cause, sizeof status->cause, "%s", cause);
}

/* The permit of the parts exists from their start until a stop or the end of the guard. */
void blx__parts_watch_amend(const struct blx__parts_watch *parts, blx_unit_status *status)
{
	const char *run_dir = parts->scan.manager->owner->run_dir;
	const char *unit = parts->scan.unit;
	uint64_t epoch;

	if (!blx__hold_has(run_dir, "", unit, &epoch)) {
		if (parts->up[0] != '\0') {
			status->active = BLX_UNIT_DEACTIVATING;
			status_explain(status, parts->up);
		}
	} else if (parts->down[0] != '\0' && blx__permit_exists(run_dir, BLX__PERMIT_PARTS, unit)) {
		status_explain(status, parts->down);
	}
}

bool blx__parts_watch_has_file(const struct blx__parts_watch *parts, const char *name)
{
	for (size_t i = 0; i < parts->scan.list.count; i++) {
		if (blx__unit_has_file(parts->scan.list.names[i], name)) {
			return true;
		}
	}
	return false;
}
