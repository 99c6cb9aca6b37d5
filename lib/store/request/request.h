/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A request that waits for its answer, and the desk that accepts requests from callers in
 * this process, from clients on the socket and from other members. All three take the same
 * path. The handle of a remote member has a desk as well: it sends the requests on.
 *
 * The asker owns the request's memory. The loop thread submits requests with
 * blx__request_submit(), other threads with blx__request_offer(). The desk calls done
 * exactly once, on the loop thread, never inside the call. After that it does not touch the
 * request again.
 *
 *            +--------------> WAITING (no leader known) <--+
 *            |                   |                         | leader lost
 *   NEW -> dispatch ----------> QUEUED -> PROPOSED --------+
 *            |                   |          |              |
 *            +-> FORWARDED ------+----------+--------------+
 *            +-> READING -> APPLYING
 *            +-> WATCHING
 *                         all of them -> DONE, by an answer or the deadline
 */
#ifndef BLX_REQUEST_REQUEST_H
#define BLX_REQUEST_REQUEST_H

#include "core/base/error.h"
#include "core/base/groups.h"
#include "core/base/list.h"
#include "core/base/mutex.h"
#include "core/base/table.h"
#include "store/request/protocol.h"
#include "core/base/subject.h"
#include "store/kv/effort.h"
#include "core/os/env.h"

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

struct blx__desk;
struct blx__request;

/* Applies if the asker sets no timeout. */
#define BLX__REQUEST_TIMEOUT_MS 5000

/* In the place of an operation: the request only waits for its after_ms, and then succeeds.
 * Unlike a timer, any thread can start it, and it ends when the desk closes. */
#define BLX__REQUEST_PAUSE 0

typedef void (*blx__request_cb)(struct blx__request *request, const struct blx__response *response);
typedef bool (*blx__request_part_cb)(
	struct blx__request *request, const struct blx__response *response);

enum blx__request_state {
	BLX__REQUEST_NEW = 0,   /* handed over, not dispatched yet */
	BLX__REQUEST_WAITING,   /* until a leader is known */
	BLX__REQUEST_QUEUED,    /* a write on the leader, until an entry has room for it */
	BLX__REQUEST_PROPOSED,  /* in an entry that was proposed to raft */
	BLX__REQUEST_FORWARDED, /* sent to the leader, or to the member that the request names */
	BLX__REQUEST_READING,   /* until a read index is known */
	BLX__REQUEST_APPLYING,  /* until the replica has applied an index or revision */
	BLX__REQUEST_WORKING,   /* until a membership change or a snapshot is finished */
	BLX__REQUEST_WATCHING,  /* until a change matches */
	BLX__REQUEST_DONE
};

/* The component that works on a request. If a request ends while it is held, forget() is
 * called and the holder drops its pointer. request->place belongs to the holder. */
struct blx__holder {
	void (*forget)(const struct blx__holder *holder, struct blx__request *request);
};

/* The requests and answers of a connection. */
struct blx__backlog {
	unsigned watching; /* its waiting watches that have seen everything */
	size_t unread;     /* bytes of answers that are not sent yet */
	/* For its barriers: the groups that its writes were sent to, and those in which they may
	 * have taken locks. */
	struct blx__group_set written;
	struct blx__group_set locked;
};

struct blx__request {
	/* set by the asker */
	uint8_t op;    /* enum blx__op */
	uint8_t flags; /* enum blx__call_flags */
	/* The group that performs it. Unless is_direct is set, the member chooses it by the keys.
	 */
	uint8_t group;
	bool is_direct;
	uint32_t timeout_ms; /* from when the loop takes the request */
	uint32_t after_ms;   /* the loop takes the request this much later */
	const uint8_t *body; /* borrowed until done */
	size_t body_len;
	blx__request_cb done;
	void *data;
	/* Takes the answers of a watch that goes on, as many bytes of them as this, before done.
	 * Must not end the request, but returns whether the asker still wants it. NULL: the first
	 * answer ends it. */
	blx__request_part_cb part;
	uint32_t part_bytes;
	struct blx__backlog *backlog; /* borrowed; NULL: not counted */

	/* The subject of the request. Set by the member that accepts the request. Unused by the
	 * desk of a remote member's handle. */
	struct blx__subject subject;

	/* set by the desk */
	struct blx__list link; /* in the list of its state */
	struct blx__desk *desk;
	const struct blx__holder *holder; /* borrowed; NULL: no component works on it */
	struct blx__timer timer;
	struct blx__list deadline_link; /* in the desk's deadlines, if it shares their timer */
	bool shares_timer;
	enum blx__request_state state;
	bool maybe_applied; /* sent out at least once, so the outcome of a failure is
			       BLX_OUTCOME_UNKNOWN */
	bool is_at_fault;   /* every member refuses it, so the refusal holds for all its copies */
	bool is_plain;      /* vetted here: a transaction without operations on the system's keys */
	bool sent_before;   /* maybe_applied before its latest copy; belongs to handle/remote.h */
	uint8_t tries;      /* how often it was refused with a code of blx__code_is_again() */
	uint8_t moves;      /* how often that was BLX__EMOVED; may wrap around */
	uint64_t since_ns;
	uint64_t index;              /* APPLYING: the index to reach; READING: unused */
	uint64_t min_revision;       /* APPLYING: the revision to reach */
	struct blx__table_link call; /* FORWARDED: belongs to handle/remote.h */
	uint64_t reached;            /* with part: position after the last answer; likewise */
	unsigned passed_on;          /* how often a remote handle has sent it to another member */
	void *place;                 /* belongs to the holder */
	struct blx__effort effort;   /* QUEUED: the effort to apply the write */

	/* Belong to request/account.h. */
	struct blx__account *account; /* of the subject; NULL: it has no limits */
	uint64_t charged_ns;
};

/* A desk accepts requests while it is open: from the member's start to its stop, or as long as
 * the handle of a remote member exists. */
enum blx__desk_state { BLX__DESK_NOT_BEGUN = 0, BLX__DESK_OPEN, BLX__DESK_CLOSED };

/* The callbacks of a desk's owner. Loop thread. */
struct blx__desk_ops {
	/* Takes the next step of a request that has no holder. */
	void (*dispatch)(struct blx__desk *desk, struct blx__request *request);
	/* All requests that came in together have been dispatched. */
	void (*dispatched)(struct blx__desk *desk);
	/* The deadline has passed. Ends the request and says what it was waiting for. */
	void (*expire)(struct blx__desk *desk, struct blx__request *request);

	/* Takes back a request that a group has refused for now (base/groups.h), unless it is
	 * direct. NULL: it ends with that refusal. */
	void (*again)(struct blx__desk *desk, struct blx__request *request, int code);

	const char *closing; /* why blx__desk_close() ends requests */
	int closed_code;     /* refuses later requests */
	const char *closed;  /* the message of that error, after the name of the desk */
};

struct blx__desk {
	const struct blx__desk_ops *ops;
	struct blx__env *env;   /* borrowed */
	const char *name;       /* borrowed; the member's name or address, for messages */
	struct blx__mutex lock; /* protects intake and state */
	struct blx__list intake;
	enum blx__desk_state state;
	struct blx__post post;

	/* Requests by state, for states in which no component has a list of its own. */
	struct blx__list delayed; /* by after_ms */
	struct blx__list waiting;
	struct blx__list forwarded;
	struct blx__list applying;
	struct blx__list working;

	/* Requests that expire in the order in which they began, as most do. One timer serves
	 * them all. It runs while there is any, and may fire early. */
	struct blx__list deadlines;
	struct blx__timer deadline_timer;

	uint64_t count; /* requests that have ended */
	uint64_t failed;
	struct blx__tally *tally; /* borrowed; counts them in detail. May be NULL */
};

/* name and env must outlive the desk. */
void blx__desk_init(struct blx__desk *desk, const struct blx__desk_ops *ops, struct blx__env *env,
	const char *name);
void blx__desk_finish(struct blx__desk *desk);

/* ANY THREAD. */
void blx__desk_open(struct blx__desk *desk);

/* Ends requests that were not dispatched yet with BLX_ECANCELED. Loop thread. */
void blx__desk_close(struct blx__desk *desk);

/* Submits a request of the member itself. Loop thread. */
void blx__request_submit(struct blx__desk *desk, struct blx__request *request);

/* ANY THREAD. Returns 0 if the desk is open, or the error of blx__request_offer(). */
int blx__desk_check(struct blx__desk *desk, blx_error *error);

/* ANY THREAD. Returns 0 if the desk accepts the request; done is then called once.
 * Otherwise done is never called. BLX_EUNAVAILABLE: the member is not running. closed_code of the
 * owner: the desk was closed. */
int blx__request_offer(struct blx__desk *desk, struct blx__request *request, blx_error *error);

/* ANY THREAD. Withdraws a request that the loop has not taken yet. False: done has been or
 * will be called. */
bool blx__request_withdraw(struct blx__desk *desk, struct blx__request *request);

/* Loop thread. Ends the request with this answer and calls done. */
void blx__request_finish(struct blx__request *request, const struct blx__response *response);

/* These end the request with a body, or with BLX_ENOMEM if the text is NULL or the buffer has
 * failed. The second one frees the buffer. */
void blx__request_finish_text(struct blx__request *request, const char *text);
void blx__request_finish_buf(struct blx__request *request, int code, struct blx__buf *body);

/* Ends the request with an error. The outcome of a write depends on maybe_applied. */
__attribute__((format(printf, 3, 4))) void blx__request_fail(
	struct blx__request *request, int code, const char *format, ...);

/* Loop thread, any time before done. Ends the request with BLX_ECANCELED because its asker
 * no longer waits. */
void blx__request_cancel(struct blx__request *request, const char *why);

/* Returns whether the asker has chosen the group. */
static inline bool blx__request_is_direct(const struct blx__request *request)
{
	return request->is_direct || (request->flags & BLX__CALL_FORWARDED) != 0;
}

/* Returns whether another process has ended the request because its member stops. The asker treats
 * that like a lost connection: BLX_ECANCELED would tell a program that it has canceled the call. */
static inline bool blx__response_is_of_stop(const struct blx__response *response)
{
	return response->code == BLX_ECANCELED && !response->for_all_copies;
}

/* Call when the group of a request is chosen. */
static inline void blx__request_note_group(const struct blx__request *request)
{
	if (request->op == BLX__OP_WRITE && request->backlog != NULL) {
		blx__group_set_add(&request->backlog->written, request->group);
	}
}

/* Fails all requests of the list. */
void blx__requests_fail(struct blx__list *list, int code, const char *text);

/* Returns whether only the member that the request names can perform it. */
bool blx__request_is_of_a_member(const struct blx__request *request);

/* Returns whether the request writes, so that its failure needs an outcome. */
bool blx__request_is_write(const struct blx__request *request);

/* Returns the time left until the deadline. */
uint32_t blx__request_left_ms(const struct blx__request *request);

/* Sets the state and appends the request to list (NULL: to none). Clears the holder. */
void blx__request_move(
	struct blx__request *request, enum blx__request_state state, struct blx__list *list);

/* Does the same and sets the holder. */
void blx__request_hold(struct blx__request *request, enum blx__request_state state,
	struct blx__list *list, const struct blx__holder *holder, void *place);

/* Clears the holder when it has finished its work. forget() is not called after that. */
static inline void blx__request_release(struct blx__request *request)
{
	request->holder = NULL;
	request->place = NULL;
}

#endif
