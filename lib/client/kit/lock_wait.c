/* SPDX-License-Identifier: Apache-2.0 */
#include "client/kit/lock_wait.h"

#include "client/handle/sequence.h"
#include "client/kit/deadline.h"
#include "client/kit/lock_queue.h"
#include "core/base/mem.h"

#include <blixard/watch.h>
#include <stdio.h>

/* Maximum time of one wait. The replica that the waiter watches may be stalled. */
#define WAIT_MS 10000

/* Pause after a temporary failure that does not end the wait. */
#define RETRY_MS  100

#define SHOWN_MAX 100

/* Timeout for finding out who holds the lock, after the call's own time is over. */
#define TELL_MS 200

enum stage {
	STAGE_RACING,   /* a waiter without BLX_LOCK_FAIR, for all its time */
	STAGE_ARRIVING, /* a fair waiter that is not in the queue */
	STAGE_QUEUED,   /* others may be ahead */
	STAGE_FIRST     /* nobody is ahead, and nobody can get there */
};

struct waiter {
	struct blx__sequence sequence;
	struct blx__lock_wait_opts opts;
	enum stage stage;
	struct blx__lock_queue queue; /* unless STAGE_RACING */
	uint64_t fence;

	/* The wait for the removal of a value. */
	struct blx__lock_ahead ahead;
	blx_watch *watch;      /* owned; NULL: there is no such wait */
	blx_error watch_error; /* code 0: the watch has not failed */
	/* No event has ended the wait, so the next transaction only asks whether the lock is free.
	 * Unlike a put, that can be repeated after an unknown outcome. */
	bool is_polling;
	bool has_read; /* the revision of ahead is from a read */
};

static struct waiter *waiter_of(struct blx__sequence *sequence)
{
	return blx__container_of(sequence, struct waiter, sequence);
}

/* Returns the time left, from 1 to max. 0 would mean the default. */
static uint32_t waiter_left_ms(const struct waiter *waiter, uint32_t max)
{
	uint64_t until_ns = blx__until_ns(max);

	return until_ns <= waiter->opts.until_ns ? max : blx__left_ms(waiter->opts.until_ns);
}

static bool waiter_is_late(const struct waiter *waiter)
{
	return blx__client_now_ns() >= waiter->opts.until_ns;
}

/* ---- the timeout ----------------------------------------------------------------- */

static void timeout_on_holder(
	int code, const blx_error *error, blx_value *value, const blx_read_info *info, void *data)
{
	struct waiter *waiter = data;
	const struct blx__lock_spec *lock = waiter->opts.lock;
	int shown = blx_value_len(value) < SHOWN_MAX ? (int)blx_value_len(value) : SHOWN_MAX;
	char holder[SHOWN_MAX + sizeof " by \"\","] = "";
	blx_error *late = &waiter->sequence.error;

	(void)error;
	(void)info;
	if (shown > 0) {
		(void)snprintf(holder, sizeof holder, " by \"%.*s\",", shown,
			(const char *)blx_value_data(value));
	}
	if (code == 0) {
		(void)blx__error_set(late, BLX_ETIMEOUT, "%s %s: it is held%s since revision %llu",
			lock->what, lock->name, holder,
			(unsigned long long)blx_value_create_revision(value));
	} else {
		(void)blx__error_set(
			late, BLX_ETIMEOUT, "%s %s: timed out", lock->what, lock->name);
	}
	blx__sequence_end(&waiter->sequence, late);
}

static void timeout_report(struct waiter *waiter)
{
	struct blx__sequence *sequence = &waiter->sequence;
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = TELL_MS};
	int rv = blx_get_async(sequence->client, waiter->opts.lock->path, &opts, timeout_on_holder,
		waiter, &sequence->next, &sequence->error);

	if (blx__sequence_try(sequence, rv) != 0) {
		timeout_on_holder(rv, NULL, NULL, NULL, waiter);
	}
}

/* ---- between two steps ----------------------------------------------------------- */

static void waiter_step(struct blx__sequence *sequence);

static void waiter_continue(struct blx__sequence *sequence)
{
	if (waiter_is_late(waiter_of(sequence))) {
		timeout_report(waiter_of(sequence));
	} else {
		waiter_step(sequence);
	}
}

static void waiter_retry(struct waiter *waiter)
{
	blx__sequence_pause(&waiter->sequence, waiter_left_ms(waiter, RETRY_MS), waiter_continue);
}

/* A waiter keeps its lease and its place through an outage. It cannot after a write that may have
 * been applied, because it would not recognize the lock as its own. */
static bool waiter_may_retry(const struct waiter *waiter, const blx_error *error)
{
	return !waiter_is_late(waiter) &&
	       blx__client_may_recover(waiter->sequence.client, error->code) &&
	       (error->outcome != BLX_OUTCOME_UNKNOWN || waiter->is_polling);
}

static void waiter_fail(struct waiter *waiter, const blx_error *error)
{
	if (waiter_may_retry(waiter, error)) {
		waiter_retry(waiter);
	} else if (error->code == BLX_ETIMEOUT ||
		   (waiter_is_late(waiter) && blx_err_is_temporary(error->code))) {
		timeout_report(waiter);
	} else {
		blx__sequence_end(&waiter->sequence, error);
	}
}

/* rv is the result of the call that starts the next step. */
static void waiter_start(struct waiter *waiter, int rv)
{
	if (blx__sequence_try(&waiter->sequence, rv) != 0) {
		waiter_fail(waiter, &waiter->sequence.error);
	}
}

/* ---- the wait for the removal of a value ------------------------------------------- */

static void removal_watch(struct waiter *waiter);

static void removal_on_read(
	int code, const blx_error *error, blx_value *value, const blx_read_info *info, void *data)
{
	struct waiter *waiter = data;

	(void)value;
	if (blx__sequence_stops(&waiter->sequence, NULL)) {
		return;
	}
	if (code == 0) {
		waiter->ahead.revision = info->revision;
		removal_watch(waiter);
	} else if (code == BLX_ENOENT || code == BLX_ENOVALUE) {
		waiter_continue(&waiter->sequence);
	} else {
		waiter_fail(waiter, error);
	}
}

/* A value that is older than the history, or than a change of access rules, needs a read, which
 * gives a later start. */
static void removal_on_waited(struct blx__sequence *sequence)
{
	struct waiter *waiter = waiter_of(sequence);
	blx_read_opts opts = {
		.size = sizeof opts, .timeout_ms = waiter_left_ms(waiter, BLX_TIMEOUT_DEFAULT_MS)};
	int code = waiter->watch_error.code;

	blx_watch_free(waiter->watch);
	waiter->watch = NULL;
	if ((code == BLX_ECOMPACTED || code == BLX_EPERM) && !waiter->has_read) {
		waiter->has_read = true;
		waiter_start(waiter,
			blx_get_async(sequence->client, waiter->ahead.path, &opts, removal_on_read,
				waiter, &sequence->next, &sequence->error));
	} else if (code == 0 || code == BLX_ECOMPACTED) {
		waiter_continue(sequence);
	} else {
		waiter_fail(waiter, &waiter->watch_error);
	}
}

static void removal_on_event(int code, const blx_error *error, const blx_event *event, void *data)
{
	struct waiter *waiter = data;

	if (code != 0) {
		blx__error_copy(&waiter->watch_error, error);
	} else if (event->kind == BLX_EVENT_COMPACTED) {
		return; /* the end of the watch follows */
	}
	waiter->is_polling = waiter->is_polling && code != 0;
	blx__sequence_wake(&waiter->sequence);
}

/* Waits for a change after the revision, or until it is time to try again. */
static void removal_watch(struct waiter *waiter)
{
	blx_watch_opts opts = {.size = sizeof opts,
		.from_revision = waiter->ahead.revision + 1,
		.flags = BLX_WATCH_NO_VALUES,
		.on_event = removal_on_event,
		.data = waiter};

	if (blx_watch_open(waiter->sequence.client, waiter->ahead.path, &opts, &waiter->watch,
		    &waiter->watch_error) != 0) {
		waiter_fail(waiter, &waiter->watch_error);
		return;
	}
	waiter->is_polling = waiter->stage != STAGE_QUEUED;
	/* The time left is rounded down. */
	blx__sequence_pause(
		&waiter->sequence, waiter_left_ms(waiter, WAIT_MS) + 1, removal_on_waited);
}

/* ---- the queue ------------------------------------------------------------------- */

static void queue_on_listed(int code, const blx_error *error, blx_list *list, void *data)
{
	struct waiter *waiter = data;
	bool is_queued =
		code == 0 && blx__lock_queue_find_ahead(&waiter->queue, list, &waiter->ahead);

	blx_list_free(list);
	if (blx__sequence_stops(&waiter->sequence, NULL)) {
		return;
	}
	if (code != 0) {
		waiter_fail(waiter, error);
	} else if (is_queued && waiter->ahead.path[0] != '\0') {
		removal_watch(waiter);
	} else {
		waiter->stage = is_queued ? STAGE_FIRST : STAGE_ARRIVING;
		waiter_continue(&waiter->sequence);
	}
}

static int queue_list(struct waiter *waiter)
{
	blx_list_opts opts = {.size = sizeof opts,
		.timeout_ms = waiter_left_ms(waiter, BLX_TIMEOUT_DEFAULT_MS),
		.consistency = BLX_READ_LINEARIZABLE,
		.flags = BLX_LIST_NO_VALUES};

	return blx_list_children_async(waiter->sequence.client, waiter->opts.lock->path, &opts,
		queue_on_listed, waiter, &waiter->sequence.next, &waiter->sequence.error);
}

/* ---- the put --------------------------------------------------------------------- */

/* BLX_ECONFLICT: another holder has put a value of error->revision. If that is 0, the waiter's
 * lease has ended. */
static void put_on_committed(int code, const blx_error *cause, blx_txn_result *result, void *data)
{
	struct waiter *waiter = data;
	const struct blx__lock_spec *lock = waiter->opts.lock;
	blx_error error = *cause;

	if (code == 0 && waiter->is_polling) {
		waiter->is_polling = false;
	} else if (code == 0 && blx_txn_result_succeeded(result)) {
		waiter->fence = blx_txn_result_revision(result);
	} else if (code == 0) {
		waiter->stage = STAGE_QUEUED;
		code = blx__lock_queue_check_joined(&waiter->queue, result, &error);
	}
	blx_txn_result_free(result);
	if (code == BLX_ENOENT || (code == BLX_ECONFLICT && error.revision == 0)) {
		code = blx__error_set(&error, BLX_ENOENT, "%s %s: the waiter's lease has ended",
			lock->what, lock->name);
	}
	if (blx__sequence_stops(&waiter->sequence, NULL)) {
		return;
	}
	if (waiter->fence != 0) {
		blx__sequence_end(&waiter->sequence, NULL);
	} else if (code == BLX_ECONFLICT && !waiter_is_late(waiter)) {
		(void)snprintf(waiter->ahead.path, sizeof waiter->ahead.path, "%s", lock->path);
		waiter->ahead.revision = error.revision;
		removal_watch(waiter);
	} else if (code == 0 || code == BLX_ECONFLICT) {
		waiter_continue(&waiter->sequence);
	} else {
		waiter_fail(waiter, &error);
	}
}

/* Puts the value, and moves a fair waiter into or out of the queue. */
static void put_add(const struct waiter *waiter, blx_txn *txn)
{
	const struct blx__lock_spec *lock = waiter->opts.lock;

	(void)blx_txn_put_leased(txn, lock->path, lock->value, lock->len, waiter->opts.lease_id);
	if (waiter->stage == STAGE_ARRIVING) {
		blx__lock_queue_join(&waiter->queue, txn);
	} else if (waiter->stage == STAGE_FIRST) {
		blx__lock_queue_leave(&waiter->queue, txn);
	}
}

static int put_commit(struct waiter *waiter)
{
	struct blx__sequence *sequence = &waiter->sequence;
	const struct blx__lock_spec *lock = waiter->opts.lock;
	blx_write_opts opts = {
		.size = sizeof opts, .timeout_ms = waiter_left_ms(waiter, BLX_TIMEOUT_DEFAULT_MS)};
	blx_txn *txn;
	int rv = blx_txn_create(&txn);

	if (rv != 0) {
		return blx__error_set(
			&sequence->error, rv, "%s %s: out of memory", lock->what, lock->name);
	}
	(void)blx_txn_if_absent(txn, lock->path);
	if (!waiter->is_polling) {
		put_add(waiter, txn);
	}
	rv = blx_txn_commit_async(sequence->client, txn, &opts, put_on_committed, waiter,
		&sequence->next, &sequence->error);
	blx_txn_free(txn);
	return rv;
}

/* ---- the sequence ---------------------------------------------------------------- */

static void waiter_step(struct blx__sequence *sequence)
{
	struct waiter *waiter = waiter_of(sequence);

	waiter->has_read = false;
	waiter_start(
		waiter, waiter->stage == STAGE_QUEUED ? queue_list(waiter) : put_commit(waiter));
}

static void waiter_end(struct blx__sequence *sequence)
{
	struct waiter *waiter = waiter_of(sequence);

	blx_watch_free(waiter->watch);
	waiter->opts.cb(&sequence->error, waiter->fence, waiter->opts.data);
}

static void waiter_destroy(struct blx__sequence *sequence)
{
	blx__free(waiter_of(sequence));
}

int blx__lock_wait_start(blx_client *client, const struct blx__lock_wait_opts *opts,
	blx_op **ret_op, blx_error *error)
{
	static const struct blx__sequence_ops ops = {.begin = waiter_step,
		.end = waiter_end,
		.destroy = waiter_destroy,
		.is_write = true};
	const struct blx__lock_spec *lock = opts->lock;
	struct waiter *waiter = blx__calloc(1, sizeof *waiter);
	int rv;

	if (waiter == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "%s %s: out of memory", lock->what, lock->name);
	}
	blx__sequence_init(&waiter->sequence, client, &ops);
	blx_error_init(&waiter->watch_error);
	waiter->opts = *opts;
	if (lock->is_fair) {
		waiter->stage = STAGE_ARRIVING;
		blx__lock_queue_init(&waiter->queue, lock->path, opts->lease_id, lock->holder);
	}
	rv = blx__sequence_start(&waiter->sequence, 0, ret_op, error);
	blx__op_unref(&waiter->sequence.op);
	return rv;
}
