/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides the time to fence of a running unit (store/record/service/fence_time.h), which may change
 * at any moment. The hold gives the guard a limit, and the record has the owner's promise. So this
 * must hold, whenever a write of the record takes effect:
 *
 *	limit of the guard <= promise in the record
 *
 * A shorter time therefore goes to the guard first. It is promised only while the lease is still
 * valid, because a countdown may have run with the longer one. A longer time is written first. The
 * guard gets it only when that very write has succeeded: the record alone does not show whether a
 * shorter promise is still in flight, maybe of an earlier process. All writes depend on the record
 * as it was read, so the later one has voided it.
 *
 * Pure; all zero is the initial state. Times are the T of fence_time.h, in ms.
 */
#ifndef BLX_HOST_FENCE_LIMIT_H
#define BLX_HOST_FENCE_LIMIT_H

#include <stdbool.h>
#include <stdint.h>

struct blx__fence_limit {
	bool is_known;      /* the table has told what an earlier process has left */
	int64_t floor_ms;   /* as in struct blx__unit_watch */
	int64_t ceiling_ms; /* no promise that may take effect is shorter; 0: the guard has no limit
			     */
	int64_t held_ms;    /* in the last hold; 0: none */
	int64_t written_ms; /* in the last write */
};

struct blx__fence_view {
	int64_t stop_ms;
	int64_t promised_ms; /* in the record; stop_ms: nothing */
	int64_t timeout_ms;  /* the whole 2 T that the service is to have; 0: its stop timeout */
	bool is_up;          /* this run has bound the unit, and the record says that it runs */
	bool is_covered;     /* the last hold has the unit, has taken effect, and is valid */
};

/* Takes the results of a watch. */
void blx__fence_limit_note(struct blx__fence_limit *limit, int64_t floor_ms, int64_t found_ms);

/* Returns fence_ms for the next hold. Until is_known, that hold must keep a shorter limit. It still
 * needs one, because it opens the gate, and a reboot has lost the limit. */
int64_t blx__fence_limit_to_hold(
	const struct blx__fence_limit *limit, const struct blx__fence_view *view);

/* Returns the promise for the next write of the record. */
int64_t blx__fence_limit_to_record(
	const struct blx__fence_limit *limit, const struct blx__fence_view *view);

/* Returns whether the record must be written for that alone. */
bool blx__fence_limit_is_unreported(
	const struct blx__fence_limit *limit, const struct blx__fence_view *view);

/* Returns whether the guard keeps a running unit from the time that it is to have. */
bool blx__fence_limit_is_unmet(
	const struct blx__fence_limit *limit, const struct blx__fence_view *view);

/* Call when a write with that promise is submitted, and when it has succeeded. */
void blx__fence_limit_submitted(struct blx__fence_limit *limit, int64_t promise_ms);
void blx__fence_limit_written(struct blx__fence_limit *limit);

#endif
