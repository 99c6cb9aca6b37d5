/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The reader's side of a watch: a lane for each group that it reads, and the events fetched ahead
 * of the reader. A lane has a position, and at most one request for more. watch.c opens and closes
 * the watch, watch_open.c gets its position and the state that it may begin with, watch_fetch.c
 * requests the events, watch_lanes.c follows moves of slots, watch_read.c hands the events out.
 * While the buffer is full no request is sent, and the member keeps no state
 * of the watch.
 *
 * The library's loop thread handles the answers. The events are read by the reader's thread,
 * or in callbacks on the loop thread. The lock protects what they share.
 */
#ifndef BLX_API_WATCH_IMPL_H
#define BLX_API_WATCH_IMPL_H

#include "client/handle/client.h"
#include "core/base/list.h"
#include "store/watch/position.h"
#include "store/watch/stream_wire.h"

#include <blixard/watch.h>
#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx__lane {
	blx_watch *watch; /* borrowed; NULL: the lane is not in use */
	uint8_t group;
	uint8_t start;           /* enum blx__watch_start */
	struct blx__watch_at at; /* the next position to request */
	uint64_t rules;          /* as in struct blx__watch_spec */
	bool asking;             /* a request is under way */
	bool must_pause;         /* before the next one */
	int failure;             /* the code of the last one */
	bool is_quiet;           /* it has had no event since the last progress was reported */
	uint64_t reached;        /* the revision for that report */
	uint64_t due_ns;         /* for that report: when the wait of the request ends */

	/* Slots arrive at the next revision. The lane waits until the one of their source is past
	 * this revision. Borrowed; NULL: it does not wait. */
	const struct blx__lane *source;
	uint64_t source_revision;
};

/* A position of the reader. */
struct blx__mark {
	uint8_t kind; /* enum blx__position_kind */
	uint8_t group;
	uint64_t revision; /* the next one of that group */
	uint64_t least;
	uint64_t rules;
	const uint64_t *revisions; /* borrowed; of the other groups of a wide watch */
	size_t count;
};

/* The events of one answer. */
struct blx__batch {
	struct blx__list link;
	size_t len;
	size_t at;
	uint32_t left;         /* events not read yet */
	struct blx__mark mark; /* before these */
	uint8_t *bytes;        /* after the revisions */
	uint64_t revisions[];  /* of the mark */
};

/* The present values of a watch with BLX_WATCH_INITIAL. */
struct blx__initial;

/* "SESSION-NUMBER" */
#define BLX__WATCH_REQUEST_SIZE 40

struct blx_watch {
	pthread_mutex_t lock;
	pthread_cond_t changed; /* used with lock */
	/* value of blx__forks() at opening. In a child, the lock may be held forever by a
	 * thread that does not exist there. */
	unsigned forks;
	unsigned refs;               /* held by the reader and by each request under way */
	blx_client *client;          /* borrowed; NULL: must not be used any more */
	struct blx__watch_spec spec; /* text is owned; the lanes have the positions */
	bool want_progress;
	size_t buffer_bytes;

	char *pattern; /* owned; as the program wrote it. NULL without BLX_WATCH_INITIAL */
	uint32_t timeout_ms;
	bool resumes;    /* BLX_WATCH_RESUME */
	bool is_sharded; /* the replica in this process has said so at the open */
	blx_op *opening; /* owned; not NULL: the lanes wait for its position */
	unsigned failed_loads;
	unsigned generation; /* of the lanes; answers for earlier ones are ignored */

	uint8_t kind; /* enum blx__position_kind; 0: it has no position */
	struct blx__lane only;
	struct blx__lane *lanes; /* only, or for a wide watch one for each group, owned */
	unsigned lanes_count;
	bool has_groups; /* an answer has said which groups exist */

	bool is_loading;              /* it serves the load of another watch */
	struct blx__initial *initial; /* owned; reported before all else. NULL: nothing is left */

	struct blx__list batches; /* each has at least one event */
	size_t batched;           /* total bytes of the batches */
	uint64_t progress;        /* revision to report after the batches; 0: none */
	/* revision of a BLX_EVENT_COMPACTED to report after that; 0: none */
	uint64_t compacted;
	uint8_t group; /* of these two revisions */
	/* the end of the watch, after everything else; code 0: still open */
	blx_error end;

	bool has_told_end; /* to on_event */
	bool was_stalled;  /* for blx__watch_take_stall() */
	bool wants_turnover;
	bool was_overtaken; /* for blx__watch_take_turnover() */
	blx_error last;     /* error of the latest request; code 0: none */

	blx_watch_cb on_event; /* NULL: the reader calls blx_watch_next() */
	void *data;
	bool closed;      /* blx_watch_free() was called */
	bool calling;     /* on_event runs */
	pthread_t caller; /* the thread on which it runs */

	int fd;                     /* -1: never requested */
	struct blx__key root;       /* of the client */
	struct blx__batch *reading; /* owned; the last event points into it */
	char path[BLX__PATH_TEXT_SIZE];
	char cause[BLX__PATH_TEXT_SIZE];
	char subject[BLX__SUBJECT_TEXT_SIZE];
	char origin[BLX__SUBJECT_ORIGIN_SIZE];
	char request[BLX__WATCH_REQUEST_SIZE];
	char operation[BLX__WATCH_OPERATION_SIZE];
	char refusal[BLX_ERROR_MESSAGE_SIZE];
};

/* Sets the position of a new watch, if the options or the replica in this process tell it.
 * BLX__EMOVED, without a message: that needs requests. */
int blx__watch_start(blx_watch *watch, const blx_watch_opts *opts, blx_error *error);

/* Waits for the position of a new watch, and for its present values. */
int blx__watch_open_wait(blx_watch *watch, blx_error *error);

/* Opens the watch that reports the changes during a load. Its on_event is in opts. */
int blx__watch_open_loading(blx_client *client, const char *text, const blx_watch_opts *opts,
	const struct blx__position *position, blx_watch **ret_watch, blx_error *error);

void blx__initial_destroy(struct blx__initial *initial);

/* Makes the lanes of a new watch. BLX_ENOMEM. */
int blx__watch_set_position(blx_watch *watch, const struct blx__position *position);

/* Returns whether the code says that the replica which was asked does not exist any more. */
static inline bool blx__watch_has_lost_replica(int code)
{
	return code == BLX__EMOVED || code == BLX_ENOTLEADER;
}

/* The functions below are called with the lock held. */

/* Like blx__watch_open_wait(), but returns at once. An error, now or later, ends the watch. */
int blx__watch_open_start(blx_watch *watch, uint32_t after_ms);

/* Forgets the position, for a watch that resumes. */
void blx__watch_drop_lanes(blx_watch *watch);

/* Returns the position after the events that the reader has taken. */
void blx__watch_get_position(const blx_watch *watch, struct blx__position *position);

/* After an answer: asks for more, wakes the reader, and then releases a reference and the lock. */
void blx__watch_proceed(blx_watch *watch);

/* Requests more events if there is space for them and no request is under way. If the request
 * cannot be sent, the watch ends, and the function returns the reason. */
int blx__watch_ask(blx_watch *watch);

/* The member has said that the watch needs other groups. */
void blx__watch_learn_groups(blx_watch *watch);

/* Follows the tail of an answer, after the lane has taken its position. May end the watch, or
 * replace the lane. */
void blx__lane_turn(struct blx__lane *lane, const struct blx__watch_tail *tail);

/* Returns the position of all lanes, for a batch of this one. revisions has room for
 * blx__mark_count(). */
size_t blx__mark_count(const blx_watch *watch);
struct blx__mark blx__mark_of(const struct blx__lane *lane, uint64_t *revisions);

/* Takes the next present value, or after the last one BLX_EVENT_SYNCED. */
void blx__initial_take(blx_watch *watch, blx_event *event);

/* Ends the watch after the events that are there. */
void blx__watch_end(blx_watch *watch, int code, const char *why);

/* Sets the descriptor to whether there is something to read. */
void blx__watch_fd_update(blx_watch *watch);

/* Calls on_event for everything that there is to read. Loop thread. Releases the lock during
 * each call. */
void blx__watch_deliver(blx_watch *watch);

/* Releases a reference and the lock. The last reference frees the watch. */
void blx__watch_unref_unlock(blx_watch *watch);

#endif
