/* SPDX-License-Identifier: Apache-2.0 */
/* The state of a watch on a unit, for the files unit_watch*.c. */
#ifndef BLX_SYS_UNIT_WATCHED_H
#define BLX_SYS_UNIT_WATCHED_H

#include "systemd/units/parts/watch.h"
#include "systemd/units/unit_audit.h"
#include "systemd/units/unit_gater.h"
#include "systemd/units/unit_lacks.h"

/* Pause after a change of a file, in which further changes may follow. */
#define BLX__WATCH_SETTLE_MS 200

/* A watch, with the state that it last reported. */
struct blx__watched {
	struct blx__list link;
	struct blx__list turn; /* in manager->unread */
	struct blx__unit_manager *manager;
	struct blx__unit_watch *watch; /* borrowed */
	char *path;                    /* owned; of the unit's D-Bus object */
	struct blx__unit_read read;
	bool reading; /* also while may is asked; counted in manager->reading */
	bool again;   /* the unit changed while it was being read */
	bool told;
	blx_unit_status status;     /* as last reported */
	struct blx__timer lost;     /* delays the report that the manager is lost */
	struct blx__timer retry;    /* reads again after a failure */
	struct blx__timer deferral; /* ends is_deferred */
	bool is_deferred;           /* a signal causes no read, because a start is in flight */
	bool has_missed;            /* such a signal */
	struct blx__unit_gater gater;
	struct blx__unit_audit audit; /* while it reads other units, so does the watch */
	int dir_id;                   /* of its drop-ins, for notices; -1: none */
	bool keeps_gate; /* it is not gated, but restores the gate that a start has written */
	bool is_ungated; /* a shared start or a release has removed the gate */
	struct blx__timer touched; /* checks the files again */
	struct blx__timer check;   /* checks the host's list again */
	bool is_refused;           /* nothing more is reported */
	bool was_forbidden;        /* of a probe: the list has not allowed the unit at some time */
	bool is_allowed;           /* of a probe */
	bool has_new_refusal;      /* of a probe: the watch's lack_text is not reported yet */
	bool stays;                /* by the last read */
	bool has_leftovers;        /* the unit is down, and processes of it may run */
	unsigned kills;            /* of these */
	bool has_warned;           /* that the unit is not gated */
	char run_user[BLX__RUN_USER_SIZE]; /* by the last read, like the next */
	uint32_t run_uid;
	uint32_t check_sum; /* of the failed check that was logged last: units/unit_check.h */
	struct blx__unit_run_facts run; /* units/unit_upgrades.h, like the next */
	uint32_t run_pid;               /* the main process that run.replaced is about */
	sd_bus_slot *job_slot;          /* of the query for the type of its job; NULL: none */
	struct blx__unit_lacks lacks;
	struct blx__parts_watch
		*parts; /* owned; NULL: none. While they are read, so is the watch */
	struct blx__unit_may may;
	bool asks; /* whether this process may manage the unit is not known yet */
};

/* ---- unit_watch.c ---- */

void blx__watched_read_again(struct blx__watched *watched);
void blx__watched_read_later(struct blx__watched *watched);

/* ---- unit_watch_report.c ---- */

/* Takes the user from the read that has given the status. */
void blx__watched_note_user(struct blx__watched *watched, const blx_unit_status *status);
/* Adds what lingers of the unit to its status, and reports that if anything has changed. */
void blx__watched_tell(struct blx__watched *watched, const blx_unit_status *of_unit);
/* Takes a PropertiesChanged of any object. */
void blx__watched_tell_kill(struct blx__watched *watched, sd_bus_message *signal);
void blx__watched_on_lost(struct blx__timer *timer);

/* ---- unit_watch_gate.c ---- */

bool blx__watched_has_gate(struct blx__watched *watched);
/* Returns false if the status is not to be reported, because another read follows at once. */
bool blx__watched_gate(struct blx__watched *watched, const blx_unit_status *status);
void blx__watched_gate_parts(struct blx__watched *watched);
void blx__watched_on_gater(struct blx__unit_gater *gater, const blx_error *error);
void blx__watched_on_parts_gate(struct blx__parts_gate *gate, const blx_error *error);

#endif
