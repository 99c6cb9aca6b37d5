/* SPDX-License-Identifier: Apache-2.0 */
#include "client/kit/lock_watch.h"

#include "client/api/watch.h"
#include "client/handle/sequence.h"
#include "core/base/mem.h"

#include <blixard/txn.h>

#define CHANGED "its value was deleted or overwritten"

struct watcher {
	struct blx__sequence sequence;
	struct blx__lock_watch_opts opts;
	unsigned moves;   /* of the client, at the start */
	blx_watch *watch; /* owned; may be NULL */
	int end;          /* the code with which the watch has ended; 0: it runs */
	bool was_refused; /* the watch before this one has ended with BLX_EPERM */
	bool is_due;      /* the next check does not wait for its time */
	const char *loss; /* why the lock is lost; NULL: it is not */
};

static struct watcher *watcher_of(struct blx__sequence *sequence)
{
	return blx__container_of(sequence, struct watcher, sequence);
}

static void watcher_on_event(int code, const blx_error *error, const blx_event *event, void *data)
{
	struct watcher *watcher = data;

	(void)error;
	if (code != 0) {
		watcher->end = code;
		watcher->is_due = code == BLX_ECOMPACTED || code == BLX_ECLUSTER;
	} else if (event->kind == BLX_EVENT_PUT || event->kind == BLX_EVENT_DELETE) {
		watcher->loss = CHANGED;
	}
	if (watcher->is_due || watcher->loss != NULL) {
		blx__sequence_wake(&watcher->sequence);
	}
}

/* The holder had the lock at the revision. */
static void watcher_watch(struct watcher *watcher, uint64_t revision)
{
	blx_watch_opts opts = {.size = sizeof opts,
		.from_revision = revision + 1,
		.flags = BLX_WATCH_NO_VALUES,
		.on_event = watcher_on_event,
		.data = watcher};

	blx_watch_free(watcher->watch);
	watcher->watch = NULL;
	watcher->end = blx_watch_open(
		watcher->sequence.client, watcher->opts.lock->path, &opts, &watcher->watch, NULL);
}

/* Ends the sequence and returns true if the lock is lost. */
static bool watcher_stops(struct watcher *watcher)
{
	const struct blx__lock_spec *lock = watcher->opts.lock;
	blx_error error = BLX_ERROR_INIT;

	if (atomic_load(&watcher->sequence.client->moves) != watcher->moves) {
		watcher->loss = "the handle has reached another cluster";
	}
	if (watcher->loss != NULL) {
		(void)blx__error_set(&error, BLX_ENOENT, "%s %.80s: it is lost: %s", lock->what,
			lock->name, watcher->loss);
	}
	return blx__sequence_stops(&watcher->sequence, &error);
}

static void watcher_check(struct blx__sequence *sequence);

static void watcher_rest(struct watcher *watcher)
{
	if (!watcher_stops(watcher)) {
		blx__sequence_pause(&watcher->sequence,
			watcher->is_due ? 0 : watcher->opts.check_ms, watcher_check);
	}
}

static void watcher_on_committed(
	int code, const blx_error *error, blx_txn_result *result, void *data)
{
	struct watcher *watcher = data;

	(void)error;
	blx_txn_result_free(result);
	if (code == BLX_ECONFLICT) {
		watcher->loss = CHANGED;
	}
	watcher_rest(watcher);
}

/* A member whose replica is stalled answers no linearizable read, but it forwards a transaction. */
static void watcher_ask_leader(struct watcher *watcher)
{
	struct blx__sequence *sequence = &watcher->sequence;
	blx_write_opts opts = {.size = sizeof opts, .timeout_ms = watcher->opts.check_ms / 2};
	blx_txn *txn = NULL;
	int rv = blx_txn_create(&txn);

	rv = rv != 0 ? rv : blx_txn_if_revision(txn, watcher->opts.lock->path, watcher->opts.fence);
	rv = rv != 0 ? rv
		     : blx_txn_commit_async(sequence->client, txn, &opts, watcher_on_committed,
			       watcher, &sequence->next, &sequence->error);
	blx_txn_free(txn);
	if (blx__sequence_try(sequence, rv) != 0) {
		watcher_rest(watcher);
	}
}

/* A change of access rules ends a watch once. If the next one is refused too, only the reads go on,
 * because the member logs each refusal. */
static void watcher_on_read(
	int code, const blx_error *error, blx_value *value, const blx_read_info *info, void *data)
{
	struct watcher *watcher = data;

	(void)error;
	if (code == BLX_EPERM) {
		watcher->loss = "the holder may no longer read its value";
	} else if (code == BLX_ENOENT || code == BLX_ENOVALUE ||
		   (code == 0 && blx_value_revision(value) != watcher->opts.fence)) {
		watcher->loss = CHANGED;
	} else if (code == 0 && !(watcher->end == BLX_EPERM && watcher->was_refused)) {
		watcher->was_refused = watcher->end == BLX_EPERM;
		watcher_watch(watcher, info->revision);
	} else if (blx_err_is_temporary(code)) {
		watcher_ask_leader(watcher);
		return;
	}
	watcher_rest(watcher);
}

static void watcher_check(struct blx__sequence *sequence)
{
	struct watcher *watcher = watcher_of(sequence);
	blx_read_opts opts = {.size = sizeof opts,
		.timeout_ms = watcher->opts.check_ms / 2,
		.consistency = BLX_READ_LINEARIZABLE};

	if (watcher_stops(watcher)) {
		return;
	}
	watcher->is_due = false;
	watcher->was_refused = watcher->was_refused && watcher->end != 0;
	if (watcher->end == 0 && blx__watch_take_stall(watcher->watch)) {
		watcher_ask_leader(watcher);
	} else if (watcher->end == 0 ||
		   blx__sequence_try(sequence,
			   blx_get_async(sequence->client, watcher->opts.lock->path, &opts,
				   watcher_on_read, watcher, &sequence->next, &sequence->error)) !=
			   0) {
		watcher_rest(watcher);
	}
}

static void watcher_begin(struct blx__sequence *sequence)
{
	struct watcher *watcher = watcher_of(sequence);

	watcher_watch(watcher, watcher->opts.fence);
	watcher_rest(watcher);
}

static void watcher_end(struct blx__sequence *sequence)
{
	struct watcher *watcher = watcher_of(sequence);

	blx_watch_free(watcher->watch);
	watcher->opts.cb(sequence->error.code, &sequence->error, watcher->opts.data);
}

static void watcher_destroy(struct blx__sequence *sequence)
{
	blx__free(watcher_of(sequence));
}

int blx__lock_watch_start(blx_client *client, const struct blx__lock_watch_opts *opts,
	blx_op **ret_op, blx_error *error)
{
	static const struct blx__sequence_ops ops = {
		.begin = watcher_begin, .end = watcher_end, .destroy = watcher_destroy};
	struct watcher *watcher = blx__calloc(1, sizeof *watcher);
	int rv;

	if (watcher == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "%s %s: out of memory", opts->lock->what,
			opts->lock->name);
	}
	blx__sequence_init(&watcher->sequence, client, &ops);
	watcher->opts = *opts;
	watcher->moves = atomic_load(&client->moves);
	rv = blx__sequence_start(&watcher->sequence, 0, ret_op, error);
	blx__op_unref(&watcher->sequence.op);
	return rv;
}
