/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An operation on a unit while it is under way. It runs in steps, of which each is a query and its
 * answer:
 *
 *	guard   for exclusive units: the guard's unit must run
 *	clear   clears what earlier starts have left
 *	files   brings the gate into effect
 *	ask     asks for a job, and waits for it if there is one
 *	look    after a start: checks whether the unit runs
 *
 * A release has steps of its own, in unit_release.c.
 */
#ifndef BLX_SYS_UNIT_DOING_H
#define BLX_SYS_UNIT_DOING_H

#include "sys/unit_gater.h"

enum step { STEP_GUARD, STEP_CLEAR, STEP_FILES, STEP_ASK, STEP_LOOK, STEP_END };

struct blx__doing {
	struct blx__list link;
	struct blx__unit_manager *manager;
	struct blx__unit_call *call; /* borrowed */
	enum step step;
	char user[BLX__USER_NAME_SIZE];
	sd_bus_slot *slot;
	char *job;    /* owned; path of the job that is waited for */
	bool skipped; /* systemd skipped the job */
	struct blx__unit_read read;
	bool reading;
	struct blx__unit_clear clear;
	bool clearing;
	bool is_parked; /* waits for its turn, or for the connection */
	struct blx__unit_gater gater;
	struct blx__unit_gating *gating; /* of a release: set while files are being removed */
	struct blx__unit_reload reload;  /* of a release */
	bool has_removed;                /* of a release: there were files */
	struct blx__timer timer;
	blx_error error;
};

/* ---- unit_call.c ---- */

/* Ends the operation. Its done() is called later. */
void blx__doing_finish(struct blx__doing *doing);
__attribute__((format(printf, 3, 4))) void blx__doing_fail(
	struct blx__doing *doing, int code, const char *format, ...);
/* Ends it with an error of the bus. from may be NULL. */
void blx__doing_fail_by(struct blx__doing *doing, const sd_bus_error *from, int errnum);

/* Reads the unit, and calls cb. The data of the read is doing. */
void blx__doing_read(struct blx__doing *doing,
	void (*cb)(struct blx__unit_read *read, const blx_unit_status *status));
/* Returns whether the operation may send queries. Otherwise blx__doing_step() is called later. */
bool blx__doing_has_turn(struct blx__doing *doing);
/* The operation has no query in flight for a while, so another one may go on. */
void blx__doing_yield(struct blx__doing *doing);

/* ---- unit_release.c ---- */

void blx__doing_release(struct blx__doing *doing);

/* ---- unit_steps.c ---- */

/* Takes the step that is due. */
void blx__doing_step(struct blx__doing *doing);
/* The step is done: takes the next one. */
void blx__doing_next(struct blx__doing *doing);

/* ---- unit_outcome.c ---- */

/* The job that the operation waits for has ended, with this result of systemd's. */
void blx__doing_job_ended(struct blx__doing *doing, const char *result);
/* The last step: after a start, checks whether the unit runs. */
void blx__doing_look(struct blx__doing *doing);

#endif
