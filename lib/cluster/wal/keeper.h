/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The segment recycler. It prepares the next segment and recycles or removes segments that
 * are no longer needed. It works in steps of about a millisecond, between the batches, on
 * the thread that writes. So neither a commit nor a change of segment waits for a segment to
 * be made.
 *
 * A segment that is no longer needed becomes the next one. Its blocks were written before,
 * so overwriting them costs no work in the file system's own log. If there is none to
 * recycle, a new segment is made and filled with zeros for the same reason. Other segments
 * that are no longer needed are kept for later, and removed if the log exceeds its limit on
 * disk.
 *
 * The recycler always takes the oldest segment first and makes each step durable before the
 * next. After a crash at any point the numbers of the remaining segments therefore have no
 * gap.
 */
#ifndef BLX_WAL_KEEPER_H
#define BLX_WAL_KEEPER_H

#include "cluster/wal/segment.h"

enum blx__wal_step {
	BLX__WAL_STEP_NONE = 0,
	BLX__WAL_STEP_REMOVE,
	BLX__WAL_STEP_RECYCLE,
	BLX__WAL_STEP_MAKE,
	BLX__WAL_STEP_GROW,
	BLX__WAL_STEP_FILL
};

struct blx__wal_keeper {
	const struct blx__files *files; /* borrowed */
	const char *dir;                /* borrowed from the wal */
	size_t segment_size;            /* the usual size so far; see blx__wal_next_size() */
	size_t want;                    /* minimum size of the next segment */
	struct blx__wal_segment next;
	bool ready;
	uint64_t oldest; /* the oldest segment on disk */
	uint64_t needed; /* the oldest segment that must stay */
	uint64_t current;
	bool blocked;        /* no space: no segment is made until the log clears this */
	bool stuck;          /* not even space to recycle or remove a segment */
	bool excess;         /* the log exceeds its limit on disk */
	bool is_at_capacity; /* the free space is not for the log */
	uint64_t free_bytes; /* of the disk, if this step has measured it; otherwise 0 */
	bool making;         /* next is being made and has its temporary name */
	size_t fill_at;
	size_t fill_end;
	enum blx__wal_step step;
	struct blx__wal_mem zeros;
	uint64_t recycled;
	uint64_t syncs;
};

/* Loop thread, no step under way. Chooses the next step. Returns false if there is none. */
bool blx__wal_keeper_plan(struct blx__wal_keeper *keeper);

/* Runs the chosen step. Blocks. BLX_ENOSPC: the disk is full. Nothing is left half made, and
 * the recycler is blocked. */
int blx__wal_keeper_run(struct blx__wal_keeper *keeper, blx_error *error);

void blx__wal_keeper_finish(struct blx__wal_keeper *keeper);

#endif
