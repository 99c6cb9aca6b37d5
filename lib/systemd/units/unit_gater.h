/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Brings the gate of one unit into effect, for a watch or for a start. Its owner reads the unit,
 * and passes each result to blx__unit_gater_step().
 *
 * systemd reads drop-ins whenever it loads a unit, and it unloads an inactive unit that nothing
 * refers to. Most units therefore have their gate at the next read, without a reload. Only the
 * properties that systemd reports count as proof of that.
 */
#ifndef BLX_SYS_UNIT_GATER_H
#define BLX_SYS_UNIT_GATER_H

#include "systemd/units/unit_impl.h"

#define BLX__GATE_IGNORED                                                                          \
	"systemd does not apply " BLX__DROP_IN                                                     \
	"; see \"systemctl cat\" for a drop-in that overrides it"

struct blx__unit_gater {
	/* Set by the owner. The other fields begin as zero. */
	struct blx__unit_manager *manager;
	const char *unit; /* borrowed */
	uint32_t stop_timeout_ms;
	bool is_command; /* the unit is to be transient */
	/* A wait has ended. error->code 0: read the unit again. */
	void (*cb)(struct blx__unit_gater *gater, const blx_error *error);
	void *data;

	/* Results of the last step. */
	bool is_pending;  /* as in struct blx__unit_watch */
	bool is_volatile; /* likewise */

	struct blx__unit_gate_form form; /* of the files */
	bool is_written;                 /* the files have that form */
	bool is_doubted;                 /* or had it before a change by another program */
	bool has_changed;                /* writing has changed a file */
	bool is_reload_due;              /* a file has changed whose effect no property shows */
	bool has_reloaded;               /* since then */
	bool is_settled;                 /* the last step was the last one for that state */
	struct blx__unit_gating *gating; /* set while another thread writes */
	struct blx__unit_reload reload;
};

enum blx__unit_gater_next {
	BLX__GATER_DONE,    /* nothing more can be done; is_pending has the result */
	BLX__GATER_READ,    /* read the unit again */
	BLX__GATER_WRITES,  /* cb follows soon */
	BLX__GATER_RELOADS, /* cb follows after a reload */
	BLX__GATER_FAILED   /* the files cannot be written; the next step tries again */
};

/* The read must have begun after the last step that returned BLX__GATER_READ, and after the last
 * cb. */
enum blx__unit_gater_next blx__unit_gater_step(struct blx__unit_gater *gater,
	const blx_unit_status *status, const struct blx__unit_facts *facts, blx_error *error);

/* Files of the unit have changed. The next step checks them again. */
void blx__unit_gater_recheck(struct blx__unit_gater *gater);

/* Ends a wait without cb. The next step checks the files again. */
void blx__unit_gater_reset(struct blx__unit_gater *gater);

#endif
