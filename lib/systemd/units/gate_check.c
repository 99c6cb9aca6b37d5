/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/gate_check.h"

#include "store/record/table/names.h"
#include "systemd/units/data_gate.h"
#include "systemd/units/guard/note.h"
#include "systemd/units/hold.h"
#include "systemd/units/once.h"

#include <stdlib.h>

int blx__gate_check(const char *run_dir, const char *manager, const char *unit, uint64_t *ret_epoch,
	blx_error *error)
{
	uint64_t epoch;
	int rv = blx__unit_name_check(unit, error);

	if (rv != 0) {
		return rv;
	}
	run_dir = run_dir != NULL ? run_dir : BLX_RUN_DIR;
	manager = manager != NULL ? manager : "";
	if (!blx__hold_has(run_dir, manager, unit, &epoch) ||
		(manager[0] == '\0' && blx__note_is_closed(run_dir, unit))) {
		return blx__error_set(error, BLX_EPERM,
			"%s: the cluster does not allow it to run on this host now; see \"blixard "
			"svc status\"",
			unit);
	}
	rv = manager[0] == '\0' ? blx__data_gate_check(run_dir, unit, error) : 0;
	if (rv == 0 && !blx__once_take((struct blx__once){run_dir, manager, unit}, epoch,
			       getenv("INVOCATION_ID"))) {
		return blx__error_set(error, BLX_EEXIST,
			"%s: this run of the job was started before; for another run, use "
			"\"blixard job run\"",
			unit);
	}
	if (rv == 0 && ret_epoch != NULL) {
		*ret_epoch = epoch;
	}
	return rv;
}
