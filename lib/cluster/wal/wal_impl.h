/* SPDX-License-Identifier: Apache-2.0 */
/* The internals of the log, shared by wal.c (while the loop runs), open.c (before) and
 * space.c. */
#ifndef BLX_WAL_WAL_IMPL_H
#define BLX_WAL_WAL_IMPL_H

#include "cluster/wal/extents.h"
#include "cluster/wal/keeper.h"
#include "cluster/wal/loaded.h"
#include "cluster/wal/mark.h"
#include "cluster/wal/places.h"
#include "cluster/wal/wal.h"
#include "cluster/wal/writer.h"

/* Maximum size of a batch, unless a single request is larger. It bounds the memory of a
 * write and the time that the requests behind it wait. */
#define BLX__WAL_BATCH_MAX ((size_t)4 * 1024 * 1024)

/* The size of the first segment of a log, if the disk has much space. */
#define BLX__WAL_FIRST_SIZE ((size_t)128 * 1024)

/* How far the mark may lag while writes go on. */
#define BLX__WAL_MARK_MS 1000

struct blx__wal_job {
	uint64_t since_ns; /* when it was submitted */
	uint64_t took_ns;  /* on the disk thread, without the wait for other jobs of the log */
	struct blx__work work;
	bool busy;
	int code;
	blx_error error;
};

struct blx__wal {
	struct blx__env *env; /* borrowed */
	char *dir;            /* owned */
	void (*on_fatal)(void *data, const blx_error *error);
	void *data;

	struct blx__wal_writer writer; /* belongs to the disk thread while the batch is busy */
	struct blx__wal_batch batch;
	struct blx__wal_job batch_job;
	struct blx__wal_segment batch_next; /* the batch's next segment, until the batch takes it */
	struct blx__wal_keeper keeper; /* the segment recycler; belongs to the disk thread while
					* its job is busy, but ready and next stay with the loop
					* during a REMOVE step */
	struct blx__wal_job keep_job;
	/* Passed to the recycler when it is idle. */
	uint64_t current;
	uint64_t needed;
	size_t want;
	uint64_t oldest; /* the oldest segment, as the recycler last reported */
	/* space.c */
	void (*on_space)(void *data, const blx_error *error);
	size_t segment_max; /* the size to which keeper.segment_size grows */
	uint64_t limit;
	uint64_t slack;
	uint64_t capacity; /* only if has_capacity */
	bool has_capacity;
	struct blx__wal_extents extents; /* of the segments up to the current one */
	uint64_t live_before;            /* size of the needed segments before the current one */
	uint64_t used;                   /* of the current segment, with the batch under way */
	uint64_t checkpoint;             /* bytes with which a new segment begins */
	uint64_t reserved;               /* size of the next segment on disk; 0: none */
	size_t pending_size;             /* of the pending requests, each in a batch of its own */
	uint64_t free_bytes;             /* of the disk, as last known */
	bool blocked;                    /* the recycler found the disk full, and waits */
	bool stuck;                      /* the disk is too full even for recycling */
	size_t too_large;                /* size of the segment that could not be made */
	bool full;                       /* blocked, and no next segment has the usual size */
	bool full_told;
	bool is_starved; /* the first request has waited for space, and is not written yet */
	blx_error full_error;
	struct blx__timer space_timer;
	bool space_armed;

	struct blx__wal_mark mark; /* belongs to the disk thread while its job is busy */
	struct blx__wal_commit commits[BLX__GROUPS_MAX]; /* for the last mark */
	struct blx__wal_job mark_job;
	struct blx__timer mark_timer;
	bool mark_armed;
	uint64_t mark_lsn;      /* to be written, being written, or written last */
	uint64_t confirmed_lsn; /* the last record that is durable */

	struct blx__list pending;       /* of struct blx__wal_op */
	struct blx__post advance_post;  /* starts their batch at the end of the loop's turn */
	uint64_t *tails;                /* owned; the index of each group's next entry after all
					 * requests so far */
	struct blx__wal_loaded *loaded; /* owned; one for each group */
	struct blx__wal_places *places; /* owned; one for each group, as of the last batch */
	uint64_t loaded_max;
	uint8_t lazy_type;

	int code;  /* every later request ends with this code; 0: requests are accepted */
	bool dead; /* nothing is written any more */
	blx_error fatal;
	bool fatal_due;           /* on_fatal must still be called */
	struct blx__list refused; /* of struct blx__wal_req */
	struct blx__post refused_post;

	bool is_draining;
	bool closing;
	struct blx__wal_job close_job;
	void (*close_cb)(void *data);
	void *close_data;

	struct blx__wal_stats stats;
	struct blx__histogram syncs;
	uint64_t ran_ns;       /* when the last job ended; belongs to the disk thread */
	uint64_t done_ns;      /* when the loop learned of that */
	uint64_t last_sync_ns; /* of a batch or the mark */
};

void blx__wal_destroy(struct blx__wal *wal);
void blx__wal_posts_init(struct blx__wal *wal);

/* Updates the recycler, which must be idle. Returns whether it has a step to run. */
bool blx__wal_keep_plan(struct blx__wal *wal);

/* Makes the next segment the current one, for the batch. BLX_ENOMEM. */
int blx__wal_change(struct blx__wal *wal);

/* Returns whether an op of this size has a place, in the current segment or in the next one
 * if that is ready. *ret_change: it goes to the next one. If it has no place, asks for a
 * next segment that is large enough. No batch may be under way. */
bool blx__wal_place(struct blx__wal *wal, size_t size, bool *ret_change);

/* ---- space.c: the log's disk space, and who may use it ---- */

/* Returns the size that the next segment should have, unless an entry needs a larger one. */
size_t blx__wal_next_size(const struct blx__wal *wal);

/* Accounts for a batch before it is written. */
void blx__wal_space_take(struct blx__wal *wal, size_t size, bool change);

/* Accounts for a finished step of the recycler. */
void blx__wal_space_kept(struct blx__wal *wal, int code, const blx_error *error);

/* Lets the recycler, which must be idle, try a full disk again. */
void blx__wal_space_retry(struct blx__wal *wal);

/* Recounts after a change of the needed segments or of the segments on disk. */
void blx__wal_space_count(struct blx__wal *wal);

/* Calls on_space if the disk has become full or has space again. Not inside a call. */
void blx__wal_space_tell(struct blx__wal *wal);

/* Starts every job that can start. In wal.c. */
void blx__wal_advance(struct blx__wal *wal);

/* Notes where the batch has put its entries, if it succeeded. It fails if memory is lacking. */
void blx__wal_note_places(struct blx__wal *wal);

/* Accounts for a batch that succeeded. */
void blx__wal_account(struct blx__wal *wal);

/* Moves the end of the group's log to where the op will leave it. */
void blx__wal_tail_move(struct blx__wal *wal, const struct blx__wal_op *op);

#endif
