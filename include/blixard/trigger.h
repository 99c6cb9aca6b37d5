/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Triggers: a handler gets each change of a pattern at least once, also if the program or the
 * cluster restarts. See docs/embed/store.md.
 *
 * A trigger is a watch whose position is in the store, as a JSON object at /:triggers/<name>. The
 * position advances when the handler has returned. List that directory to find all triggers. The
 * consumer holds the lock "trigger:<name>" (lease.h), so other consumers of the name wait until it
 * ends or dies. Changes below /:triggers are never delivered.
 */
#ifndef BLIXARD_TRIGGER_H
#define BLIXARD_TRIGGER_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/watch.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* A name has letters, digits, '.', '_' and '-', and does not begin with '.'. */
#define BLX_TRIGGER_NAME_LEN_MAX 64

enum blx_trigger_verdict {
	BLX_TRIGGER_ACK = 0,  /* the event is handled; continue */
	BLX_TRIGGER_LAST = 1, /* the event is handled; end the run */
	BLX_TRIGGER_FAIL = 2  /* end the run; the next consumer gets the event again */
};

/*
 * Handles an event, and returns an enum blx_trigger_verdict. Any other value counts as
 * BLX_TRIGGER_FAIL. It runs on the thread of blx_trigger_run(), and may make blocking calls. event
 * and its pointers are borrowed until return.
 *
 * The kind is BLX_EVENT_PUT, BLX_EVENT_DELETE or BLX_EVENT_COMPACTED. The last one says that the
 * cluster has discarded changes that were not acknowledged. Removals among them cannot be known any
 * more. A BLX_EVENT_PUT follows for each present value that may have changed since, without its
 * previous value. These events are acknowledged together, so BLX_TRIGGER_LAST ends the run only
 * after all of them.
 */
typedef int (*blx_trigger_cb)(const blx_event *event, void *data);

/* Options of blx_trigger_run(). Zero means the default. */
typedef struct blx_trigger_opts {
	size_t size;
	/* BLX_WATCH_PREV_VALUE, BLX_WATCH_NO_VALUES. With BLX_WATCH_INITIAL, a trigger that this
	 * run creates begins with a BLX_EVENT_PUT for each present value. Each of these events is
	 * acknowledged on its own, and the next consumer continues with the rest. */
	uint32_t flags;
	/* Another consumer takes over about this long after this one has died. Default
	 * BLX_LEASE_TTL_DEFAULT_MS. */
	uint32_t ttl_ms;
	/* How long to wait while another consumer runs. Default: without limit, and the run also
	 * waits again after it has lost the lock or the cluster. */
	uint32_t wait_ms;
	uint32_t idle_ms;   /* end the run after this long without an event; default: never */
	const char *holder; /* describes this consumer, as in blx_lease_grant() */
	/* Ends the run with BLX_ECANCELED when it is readable, as in blx_lease_opts. A handler that
	 * runs may finish, and its event is acknowledged. 0 or less: none. */
	int stop_fd;
} blx_trigger_opts;

#define BLX_TRIGGER_OPTS_INIT                                                                      \
	{                                                                                          \
		sizeof(blx_trigger_opts), 0, 0, 0, 0, NULL, 0                                      \
	}
BLX_API void blx_trigger_opts_init(blx_trigger_opts *opts);
#define blx_trigger_opts_init(opts) BLX_GROWN_INIT(blx_trigger_opts, BLX_TRIGGER_OPTS_INIT, opts)

/*
 * Becomes the consumer of the trigger, and calls cb for each event that is not acknowledged, one at
 * a time. The first run creates the trigger, which by default begins with the next change.
 * Arguments are borrowed until return; opts may be NULL. Safe from any thread. It blocks: to stop
 * it, use opts->stop_fd, or blx_async() and blx_op_cancel().
 *
 * A consumer that is paused for longer than ttl_ms may still be in cb when the next one begins. It
 * cannot acknowledge anything then.
 *
 * BLX_OK: cb returned BLX_TRIGGER_LAST, or idle_ms has passed. BLX_ECANCELED: cb failed, or the
 * call was canceled. BLX_EEXIST: the trigger has another pattern. BLX_ECORRUPT: its value is
 * malformed. Only with wait_ms: BLX_ETIMEOUT, another consumer runs; BLX_ECONFLICT, this one has
 * lost the lock; BLX_ENOQUORUM and BLX_ECONNECT. After any error, the last event may come again.
 *
 * BLX_EUNAVAILABLE: the member in this process does not run. BLX_EREADONLY: the cluster is a
 * follower, or was demoted. After each promotion (region.h), the next consumer begins with
 * BLX_EVENT_COMPACTED.
 */
BLX_API int blx_trigger_run(blx_client *client, const char *name, const char *pattern,
	const blx_trigger_opts *opts, blx_trigger_cb cb, void *data, blx_error *error);

/* Removes the trigger, and so forgets what it has not delivered. timeout_ms 0 means
 * BLX_TIMEOUT_DEFAULT_MS. Safe from any thread. BLX_ENOENT: there is no such trigger. BLX_EBUSY: a
 * consumer runs. Other errors as in store.h. */
BLX_API int blx_trigger_remove(
	blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error);

#ifdef __cplusplus
}
#endif

#endif
