/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Removes what the cluster's starts have left of a unit that is down (BLX__UNIT_TIDY). The files by
 * which the unit is found go last, so that the next member repeats an operation that was cut off.
 */
#include "core/os/fd.h"
#include "store/record/table/names.h"
#include "systemd/units/guard/limit.h"
#include "systemd/units/guard/list.h"
#include "systemd/units/hold.h"
#include "systemd/units/parts/list.h"
#include "systemd/units/unit_doing.h"
#include "systemd/units/unit_inputs.h"
#include "systemd/units/unit_note.h"

#include <dirent.h>
#include <fcntl.h>

/* Fails the operation if the gate would let the unit start, which needs its files. */
static bool tidy_may_go_on(struct blx__doing *doing)
{
	const struct blx__unit_manager *manager = doing->manager;
	const char *unit = doing->call->unit;
	uint64_t epoch;

	if (blx__hold_has(manager->owner->run_dir, manager->name, unit, &epoch) ||
		blx__unit_address_lingers(manager, unit) || blx__unit_has_note(manager, unit)) {
		blx__doing_fail(doing, BLX_EBUSY, "it may still run here");
		return false;
	}
	return true;
}

static void tidy_finish(struct blx__doing *doing)
{
	const struct blx__unit_manager *manager = doing->manager;
	const char *unit = doing->call->unit;

	if (!blx__unit_is_watched_gated(manager, unit)) {
		blx__unit_fence_clear(manager, unit);
	}
	blx__unit_limit_clear(manager, unit);
	blx__unit_note_forget(manager, unit);
	blx__unit_shared_clear(manager, unit);
	(void)blx__unit_token_remove(manager, unit, &doing->error);
	blx__doing_finish(doing);
}

/* An error means that the manager has unloaded the unit, or does not let this user reset it. */
static int on_reset(sd_bus_message *m, void *data, sd_bus_error *error)
{
	if (tidy_may_go_on(data)) {
		tidy_finish(data);
	}
	return 0;
}

static void on_read(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__doing *doing = read->data;
	int rv;

	doing->reading = false;
	if (status == NULL) {
		blx__doing_fail(doing, BLX_ECONNECT, "the state of the unit cannot be read");
		return;
	}
	if (status->job ||
		(status->active != BLX_UNIT_INACTIVE && status->active != BLX_UNIT_HAS_FAILED)) {
		blx__doing_fail(doing, BLX_EBUSY, "it is not down");
		return;
	}
	if (!tidy_may_go_on(doing)) {
		return;
	}
	blx__unit_inputs_remove(doing->manager, doing->call->unit);
	if (status->active != BLX_UNIT_HAS_FAILED) {
		tidy_finish(doing);
		return;
	}
	rv = sd_bus_call_method_async(read->bus, &doing->slot, BLX__SD_DEST, BLX__SD_PATH,
		BLX__SD_MANAGER, "ResetFailedUnit", on_reset, doing, "s", doing->call->unit);
	if (rv < 0) {
		blx__doing_fail_by(doing, NULL, -rv);
	}
}

void blx__doing_tidy(struct blx__doing *doing)
{
	blx__doing_read(doing, on_read);
}

void blx__unit_fence_sweep(struct blx__unit_bus *bus)
{
	char path[BLX__INPUTS_PATH_SIZE];
	const char *manager = bus->manager != NULL ? bus->manager : "system";
	DIR *dir = blx__fence_list_dir(bus->run_dir, manager, path, sizeof path)
			   ? blx__fd_opendir(AT_FDCWD, path, O_NOFOLLOW)
			   : NULL;
	const struct dirent *at;

	if (dir == NULL) {
		return;
	}
	while ((at = readdir(dir)) != NULL) {
		if (blx__unit_name_ok(at->d_name) && !blx__unit_is_found(bus, "", at->d_name) &&
			!blx__unit_gate_exists(bus, "", at->d_name) &&
			!blx__part_is_gated(bus, at->d_name)) {
			blx__fence_list_clear(path, at->d_name);
			blx__limit_clear(path, at->d_name);
		}
	}
	(void)closedir(dir);
}
