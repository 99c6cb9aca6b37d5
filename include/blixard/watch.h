/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Watches: report every change below a path or of a pattern, exactly once and in commit
 * order, starting at a revision.
 *
 * A pattern is a path with wildcards. '*' matches any bytes within one component. The
 * component "**" matches any number of components. Examples:
 *
 *	/app/web/port      one path
 *	/app/w*b/port      also /app/web/port and /app/wb/port
 *
 * A last component of "**" matches everything below.
 *
 * A watch reads from the replica of the member asked, which holds committed changes only
 * and keeps the latest 16 MiB of them. The watch survives a lost connection, a change of
 * leader and a restart of the member, and continues where it was.
 *
 * If the reader falls so far behind that unread changes have been discarded, the watch ends
 * with BLX_EVENT_COMPACTED. Then open a new watch with BLX_WATCH_INITIAL, which begins with the
 * current state, or let BLX_WATCH_RESUME do that. A watch never skips a change silently.
 *
 * With shards (docs/operate/shards.md) the keys of a pattern may be in several groups, each with
 * revisions of its own. The events of each path are still complete and in order, with growing
 * revisions, also when its slot moves. A move itself makes no events. Events of different groups
 * come in no certain order. Such a watch resumes from blx_watch_position(), not from a revision.
 *
 * A program takes the events with blx_watch_next(), or receives them in a callback
 * (blx_watch_opts.on_event). One thread at a time may use a watch. Close it before its
 * client.
 */
#ifndef BLIXARD_WATCH_H
#define BLIXARD_WATCH_H

#include <blixard/client.h>
#include <blixard/error.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct blx_watch blx_watch;

/* Room for the text of any position, with its NUL. */
#define BLX_WATCH_POSITION_SIZE 4096

enum blx_watch_flags {
	BLX_WATCH_PREV_VALUE = 1, /* include the previous value */
	BLX_WATCH_NO_VALUES = 2,  /* omit the new value */
	/* Say who made each change, and report requests that this member refused for want of
	 * rights. Takes the right "admin" to everything. */
	BLX_WATCH_AUDIT = 4,
	/*
	 * List, then watch: begin with a BLX_EVENT_PUT for each present value that matches, in the
	 * order of a list, and then BLX_EVENT_SYNCED. Exactly the later changes follow, also with
	 * shards. These first events have no previous value, no group and no `more`.
	 *
	 * blx_watch_open() reads the values into memory by linearizable reads, so it waits, needs
	 * a quorum, and takes the rights "list" and "read". timeout_ms counts for each of its
	 * steps. Not with a start, nor with BLX_WATCH_AUDIT.
	 */
	BLX_WATCH_INITIAL = 8,
	/* Never wait in blx_watch_open(), which then works in callbacks and in the host's loop. The
	 * watch finds its start and reads the present values afterwards. An error of that ends the
	 * watch. Without a start or BLX_WATCH_INITIAL, the first changes may precede the start. */
	BLX_WATCH_NO_WAIT = 16,
	/*
	 * With BLX_WATCH_INITIAL, for a cache: the watch does not end with BLX_EVENT_COMPACTED, but
	 * reports the present values and BLX_EVENT_SYNCED again. So empty the cache at that event.
	 * The loss of a right has the same effect. Except in a blx_watch_open() that waits,
	 * the watch repeats its reads after temporary errors, such as BLX_ENOQUORUM.
	 */
	BLX_WATCH_RESUME = 32
};

enum blx_event_kind {
	BLX_EVENT_PUT = 1,      /* a value was set */
	BLX_EVENT_DELETE = 2,   /* a value was removed */
	BLX_EVENT_PROGRESS = 3, /* all matching changes up to this revision were reported */
	/* The next changes were discarded, and the watch has ended, unless it has BLX_WATCH_RESUME.
	 * Read the current state at this revision or a later one, and start again from there. */
	BLX_EVENT_COMPACTED = 4,
	/* With BLX_WATCH_AUDIT: a request was refused with BLX_EPERM. The watch first reports up to
	 * 256 earlier refusals. After a change to another member, it may repeat some. */
	BLX_EVENT_REFUSED = 5,
	/* With BLX_WATCH_INITIAL: the events so far are the state at this revision. If the watch
	 * reads several groups, the revision is that of group 0. */
	BLX_EVENT_SYNCED = 6
};

typedef struct blx_event {
	size_t size;
	int kind; /* enum blx_event_kind */
	/* 1: another event of the same transaction follows. To resume a watch between the
	 * two, start at this revision again, not after it. */
	int more;
	const char *path;  /* this and the following fields, except revision, are set for PUT and
			    * DELETE only */
	const void *value; /* PUT: the new value; NULL with BLX_WATCH_NO_VALUES */
	size_t value_len;
	const void *prev_value; /* with BLX_WATCH_PREV_VALUE; NULL: none */
	size_t prev_value_len;
	/* PUT, DELETE: of the transaction that made the change. REFUSED: of the store at that
	 * time. PROGRESS, COMPACTED, SYNCED: see enum blx_event_kind. */
	uint64_t revision;
	uint64_t create_revision; /* of the new value; DELETE: of the removed value */
	uint64_t version;         /* of the same value */
	uint64_t prev_revision;   /* of the previous value; 0: none */
	/* DELETE: the path whose change made the conditions of the value fail
	 * (blx_txn_put_while()). NULL: the value itself was deleted. */
	const char *cause;
	/* With BLX_WATCH_AUDIT. subject: who asked for it, such as "uid:0", "client:alice",
	 * "member:n1" or "system". origin: the member that accepted the request, and the process
	 * or address, such as "n1 pid 4321". request: identifies the write, and is the same for
	 * its retries; empty for members' own writes and for other requests. Without the flag,
	 * request is set only for the changes of a transaction over several groups. */
	const char *subject;
	const char *origin;
	const char *request;
	const char *operation; /* REFUSED: the operation, such as "write" */
	const char *refusal;   /* REFUSED: the reason */
	/* With BLX_WATCH_AUDIT: the time of the change or refusal, in ms since 1970, by the
	 * cluster's clock. The time of a change is the same on every member. 0: unknown. */
	int64_t time_ms;
	/* The group whose revision this is; 0 without shards. more looks only at this group. */
	uint64_t group;
} blx_event;

#define BLX_EVENT_INIT                                                                             \
	{                                                                                          \
		sizeof(blx_event), 0, 0, NULL, NULL, 0, NULL, 0, 0, 0, 0, 0, NULL, NULL, NULL,     \
			NULL, NULL, NULL, 0, 0                                                     \
	}
BLX_API void blx_event_init(blx_event *event);

/*
 * Receives the events of a watch, in order. error is never NULL. event and its pointers are
 * borrowed until return.
 *
 * code BLX_OK: event is the next event. Any other code: the watch has ended, event is NULL,
 * and this is the last call. BLX_ECOMPACTED: follows BLX_EVENT_COMPACTED. BLX_ECANCELED: the
 * client was closed, or the member in this process was stopped.
 *
 * While the member is unreachable, the watch keeps trying to reconnect and reports nothing.
 * A program that must notice this sets progress_ms. If then neither a change nor
 * BLX_EVENT_PROGRESS arrives for clearly longer than that, the member is unreachable, or gets no
 * changes itself. BLX_EREMOVED: it was removed from the cluster, and the handle has no other.
 */
typedef void (*blx_watch_cb)(int code, const blx_error *error, const blx_event *event, void *data);

/* Options of blx_watch_open(). Zero means the default. */
typedef struct blx_watch_opts {
	size_t size;
	/* The first revision to report; 0: changes after the open. May be in the future;
	 * the watch waits for it. The watch ends with BLX_EINVAL if its keys were in several
	 * groups at that revision. */
	uint64_t from_revision;
	uint32_t flags; /* enum blx_watch_flags */
	/* Report BLX_EVENT_PROGRESS after this long without a matching change: 100 to
	 * 300000; 0: never. */
	uint32_t progress_ms;
	uint32_t timeout_ms; /* for the open; default BLX_TIMEOUT_DEFAULT_MS */
	/* Read ahead of the reader by this much, give or take a batch of 256 KiB; default 1
	 * MiB. */
	size_t buffer_bytes;
	/*
	 * Receives the events instead of blx_watch_next() and blx_watch_fd(), which then
	 * return BLX_EINVAL. Runs on the library's loop thread, like the callbacks of
	 * asynchronous calls (client.h). If the member runs in the host's own loop, that is
	 * the host's thread. Until it returns, the watch reads at most one more batch of 256
	 * KiB, and the loop does nothing else. It may start asynchronous calls and free its
	 * own watch. The first call comes after *ret_watch is set.
	 */
	blx_watch_cb on_event;
	void *data; /* for on_event */
	/* Instead of from_revision: a text of blx_watch_position() for the same pattern. */
	const char *from_position;
} blx_watch_opts;

#define BLX_WATCH_OPTS_INIT                                                                        \
	{                                                                                          \
		sizeof(blx_watch_opts), 0, 0, 0, 0, 0, NULL, NULL, NULL                            \
	}
BLX_API void blx_watch_opts_init(blx_watch_opts *opts);

/*
 * Opens a watch. pattern and opts (may be NULL) are borrowed until return, the client until
 * blx_watch_free(). The call returns at once, unless it has no start and must ask for the current
 * revisions. A client of blx_client_open() must. So must that of a member in this process if the
 * pattern reaches sharded keys, except on the loop thread. BLX_WATCH_NO_WAIT avoids all waits.
 *
 * BLX_EINVAL: the pattern or an option is invalid. BLX_ETIMEOUT, BLX_ECONNECT. With
 * on_event also BLX_EUNAVAILABLE: the member in this process does not run. With shards also
 * BLX_ENOQUORUM and BLX_EBUSY: a group cannot be reached, or a slot is just moving. With
 * BLX_WATCH_INITIAL also the errors of blx_list_children(), and BLX_ECOMPACTED: the store changes
 * faster than this handle reads.
 */
BLX_API int blx_watch_open(blx_client *client, const char *pattern, const blx_watch_opts *opts,
	blx_watch **ret_watch, blx_error *error);

/* Closes and frees the watch and its unread events. NULL is allowed. on_event never runs
 * after this returns. If on_event is running on another thread, this waits until it returns,
 * so the caller must not hold a lock that on_event takes. */
BLX_API void blx_watch_free(blx_watch *watch);

/*
 * Returns the next event. The caller must set ret_event->size. Its pointers are borrowed
 * until the next call for this watch. Waits for at most timeout_ms. BLX_FOREVER waits
 * without limit. 0 does not wait and is allowed in callbacks too.
 *
 * BLX_ETIMEOUT: no event yet. If the member is unreachable or gets no changes itself, the message
 * says so, and the watch keeps trying. Any other code ends the watch. BLX_ECOMPACTED: follows
 * BLX_EVENT_COMPACTED. BLX_EREMOVED: the member was removed from the cluster, and the handle has no
 * other. BLX_ECANCELED: the member in this process was stopped. If blx_op_cancel() ended this call,
 * the watch continues, and no event is lost.
 */
BLX_API int blx_watch_next(
	blx_watch *watch, uint32_t timeout_ms, blx_event *ret_event, blx_error *error);

/*
 * Writes the position after the last event that the program has got, as a line of printable ASCII
 * without spaces or quotes. A watch with this from_position reports exactly the later events, on
 * any member. If the last event has `more` set, it repeats the changes of that transaction. Does
 * not wait, and is allowed in on_event.
 *
 * BLX_ETOOBIG: size is too small; BLX_WATCH_POSITION_SIZE never is. BLX_EBUSY: the watch has
 * BLX_WATCH_INITIAL, and has not reported BLX_EVENT_SYNCED yet, or it still looks for its start.
 * BLX_EFORK.
 */
BLX_API int blx_watch_position(blx_watch *watch, char *ret_text, size_t size, blx_error *error);

/*
 * Returns a descriptor for poll(). It is readable when blx_watch_next() has an event or
 * work to do. Then call blx_watch_next() with a timeout of 0 until it returns BLX_ETIMEOUT.
 * The watch owns the descriptor: neither read nor close it. BLX_EBUSY: out of file
 * descriptors. BLX_EFORK: the watch was opened before a fork().
 */
BLX_API int blx_watch_fd(blx_watch *watch);

#ifdef __cplusplus
}
#endif

#endif
