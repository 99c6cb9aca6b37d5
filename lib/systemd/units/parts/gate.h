/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Brings the files of parts/list.h into effect, as units/unit_gater.h does for the unit's own gate.
 * A part that is no longer wanted keeps its gate until it is down.
 */
#ifndef BLX_SYS_PARTS_GATE_H
#define BLX_SYS_PARTS_GATE_H

#include "systemd/units/parts/scan.h"
#include "systemd/units/unit_gater.h"

#define BLX__PARTS_IGNORED                                                                         \
	"systemd does not apply the gates of its parts; see \"systemctl cat\" for a drop-in that " \
	"overrides them"

struct blx__parts_gate;

struct blx__parts_change {
	struct blx__parts_gate *gate;
	struct blx__unit_gating *gating; /* set while another thread writes */
};

struct blx__parts_gate {
	/* Set by the owner. The other fields begin as zero. */
	struct blx__unit_manager *manager;
	const char *unit; /* borrowed */
	uint32_t stop_timeout_ms;
	/* A wait has ended. error->code 0: read the unit and its parts again. May be NULL for a
	 * removal. */
	void (*cb)(struct blx__parts_gate *gate, const blx_error *error);
	void *data;

	bool is_pending; /* by the last step: some part may start without its gate */
	blx_error error; /* of the last changes of files */

	struct blx__parts_change changes[2 * BLX__PARTS_LIST_MAX + 2];
	size_t changes_count;
	size_t writing; /* changes in flight */
	bool is_reload_due;
	bool has_reloaded; /* since the last change */
	struct blx__unit_reload reload;
};

/* Takes a scan with wanted parts, and what a read just before it has shown of the unit. Without
 * binds, the unit's own drop-in stays as it is: systemd stops a unit that gets bound to a part that
 * is down. Never returns BLX__GATER_READ. After BLX__GATER_FAILED, gate->error has the cause. */
enum blx__unit_gater_next blx__parts_gate_step(struct blx__parts_gate *gate,
	const struct blx__parts_scan *scan, const struct blx__unit_read *of_unit, bool binds);

/* Begins to remove all files. That ends before a later change of the unit's own gate does. */
void blx__parts_gate_remove(struct blx__parts_gate *gate);

/* Ends all waits without cb. */
void blx__parts_gate_drop(struct blx__parts_gate *gate);

/* Returns whether systemd cannot stop the parts in their order, and writes the remedy. */
bool blx__parts_lack_order(
	const struct blx__parts_scan *scan, char ret_text[BLX__UNFENCEABLE_SIZE]);

#endif
