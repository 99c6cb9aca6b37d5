/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When a host replaces the files of a unit that runs (docs/design/lifecycle.md). This state machine
 * stands beside that of the unit: it reads the unit's phase, and never changes it. Pure.
 *
 * The files follow from the unit's sources, which are its secrets and files as the store had them,
 * and from facts, which are the endpoints and ports that its templates name. A refresh makes the
 * files again from the sources that the unit has. A change makes them from those of the store.
 * After a failed change the unit keeps its sources, and refreshes go on.
 */
#ifndef BLX_HOST_DECIDE_RELOAD_H
#define BLX_HOST_DECIDE_RELOAD_H

#include "workload/host/decide/lifecycle_table.h"

#include <stdbool.h>
#include <stdint.h>

enum blx__reload_action { BLX__RELOAD_WAIT, BLX__RELOAD_REFRESH, BLX__RELOAD_CHANGE };

enum blx__reload_outcome {
	BLX__RELOAD_TAKEN,
	BLX__RELOAD_POSTPONED, /* that says nothing about the files */
	BLX__RELOAD_FAILED     /* the unit has its previous files */
};

/* The numbers are digests. */
struct blx__reload_view {
	uint64_t now_ns;
	enum blx__unit_phase phase;
	bool is_wanted;    /* the unit is to run on as it is, and is not in maintenance */
	bool is_too_early; /* the program is starting, so a reload could end it */
	bool is_current;   /* the replica is */
	uint64_t facts;    /* 0: they are not known, or the unit's sources are not */
	uint64_t change;   /* of other sources that the unit is to reload; 0: there are none */
};

/* Zeroed: it is not known which files the unit has. */
struct blx__reload {
	enum blx__reload_action sent; /* in flight */
	uint64_t sent_facts;
	uint64_t sent_change;
	uint64_t facts;         /* in the unit's files; 0: unknown */
	uint64_t failed_facts;  /* of the last refresh, if it has failed; else 0 */
	unsigned failures;      /* of refreshes, in a row */
	uint64_t failed_change; /* is not tried again; 0: none, or it is no longer asked for */

	/* Times of the monotonic clock. */
	uint64_t next_ns;  /* the earliest next action */
	uint64_t retry_ns; /* the earliest next refresh with failed_facts */
	uint64_t busy_ns;  /* since when the unit has been busy; 0: it has not */
};

enum blx__reload_action blx__reload_poll(
	struct blx__reload *state, const struct blx__reload_view *view);

/* Call when the action begins, and with its result. */
void blx__reload_begin(struct blx__reload *state, enum blx__reload_action action,
	const struct blx__reload_view *view);
enum blx__reload_outcome blx__reload_end(struct blx__reload *state, int code, uint64_t now_ns);

#endif
