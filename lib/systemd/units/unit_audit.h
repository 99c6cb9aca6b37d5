/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Follows whether the unit of a watch can be fenced: by its command line
 * (service/command_escape.h), by what it pulls in (units/unit_pulled.h), and by where its processes
 * are (units/unit_processes.h), and by what remains of it (units/unit_remains.h). It only reports,
 * and never changes the unit.
 */
#ifndef BLX_SYS_UNIT_AUDIT_H
#define BLX_SYS_UNIT_AUDIT_H

#include "systemd/units/unit_pulled.h"
#include "systemd/units/unit_remains.h"

struct blx__unit_audit;
typedef void blx__unit_audit_cb(struct blx__unit_audit *audit);

struct blx__unit_audit {
	const struct blx__unit_manager *manager; /* borrowed, like env and unit */
	struct blx__env *env;
	const char *unit;
	blx__unit_audit_cb *searched; /* the search that blx__unit_audit_begin() began has ended */
	blx__unit_audit_cb *due;      /* read the unit again */
	void *data;
	const struct blx__parts_list *parts; /* the owner lends these two, if the unit has parts */
	const char *of_parts;                /* a finding about them; empty: none */
	bool is_doubted; /* the owner sets it when files of units may have changed */

	struct blx__pulled *search; /* owned; NULL: none is in flight */
	uint64_t search_due_ms;     /* earliest time of the next one */
	char pulled[BLX__UNFENCEABLE_SIZE];
	const char *escape; /* of the command line */
	uint32_t main_pid;  /* 0 unless the unit is active */
	bool has_escaped;
	struct blx__unit_remains remains;
	bool is_ending; /* something of the unit may remain */
	struct blx__timer timer;
	uint64_t poll_due_ms; /* of the timer; 0: it does not run */
	uint32_t pause_ms;    /* between two polls; grows while a run shows nothing */
};

void blx__unit_audit_init(struct blx__unit_audit *audit, const struct blx__unit_manager *manager,
	const char *unit, blx__unit_audit_cb *searched, blx__unit_audit_cb *due, void *data);

/* Takes a successful read. Returns whether a search has begun, which reads other units. */
bool blx__unit_audit_begin(struct blx__unit_audit *audit, const struct blx__unit_read *read);

/* Updates the string of the watch. Returns whether it has changed. */
bool blx__unit_audit_tell(
	const struct blx__unit_audit *audit, char unfenceable[BLX__UNFENCEABLE_SIZE]);

/* Ends the search and the polls, until the next read. */
void blx__unit_audit_drop(struct blx__unit_audit *audit);

#endif
