/* SPDX-License-Identifier: Apache-2.0 */
/* Locks and elections: a value bound to a lease, which only one holder can put. */
#include "client/kit/lease.h"
#include "client/kit/lock_queue.h"
#include "client/kit/lock_watch.h"
#include "client/kit/stop.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/base/time.h"
#include "core/os/cancel.h"
#include "client/handle/client.h"
#include "store/kv/path.h"

#include <blixard/lease.h>
#include <blixard/watch.h>
#include <stdio.h>
#include <string.h>

#define NEVER UINT64_MAX

/* Maximum time of one wait. After it, the waiter checks that its own lease still exists. */
#define WAIT_MS 10000

/* Pause after a temporary failure that does not end the wait. */
#define RETRY_MS  100

#define SHOWN_MAX 100

/* Timeout for finding out who holds the lock, after the call's own time is over. */
#define TELL_MS 200

struct blx_lock {
	blx_lease *lease; /* owned */
	uint64_t fence;
	struct blx__lock_watch watch;
	char path[BLX_PATH_LEN_MAX + 1];
};

enum stage {
	STAGE_RACING,   /* a waiter without BLX_LOCK_FAIR, for all its time */
	STAGE_ARRIVING, /* a fair waiter that is not in the queue */
	STAGE_QUEUED,   /* others may be ahead */
	STAGE_FIRST     /* nobody is ahead, and nobody can get there */
};

/* An attempt to acquire the lock. All pointers are borrowed. */
struct attempt {
	blx_client *client;
	const char *what; /* "lock", "elect" */
	const char *name;
	const char *path;
	const void *value;
	size_t len;
	blx_lease *lease;
	uint64_t until_ns;
	enum stage stage;
	struct blx__lock_queue queue; /* unless STAGE_RACING */
};

/* Returns the time left, from 1 to max. 0 would mean the default. */
static uint32_t attempt_left_ms(const struct attempt *attempt, uint32_t max)
{
	uint64_t now = blx__client_now_ns();
	uint64_t left = now < attempt->until_ns ? (attempt->until_ns - now) / BLX__NS_PER_MS : 0;

	return left >= max ? max : left > 0 ? (uint32_t)left : 1;
}

static bool is_late(const struct attempt *attempt)
{
	return attempt->until_ns != NEVER && blx__client_now_ns() >= attempt->until_ns;
}

static int told_ended(const struct attempt *attempt, blx_error *error)
{
	return blx__error_set_write(error, BLX_ENOENT, BLX_OUTCOME_NOT_APPLIED,
		"%s %s: the waiter's lease has ended", attempt->what, attempt->name);
}

/* Puts the value if there is none, and moves a fair waiter into or out of the queue. BLX_ECONFLICT:
 * another holder has put a value of error->revision. If that is 0, this attempt's lease has
 * ended. */
static int put(struct attempt *attempt, uint64_t *ret_fence, blx_error *error)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_txn_result *result;
	blx_txn *txn;
	int rv = blx_txn_create(&txn);

	if (rv != 0) {
		return blx__error_set_write(error, rv, BLX_OUTCOME_NOT_APPLIED,
			"%s %s: out of memory", attempt->what, attempt->name);
	}
	(void)blx_txn_if_absent(txn, attempt->path);
	(void)blx_txn_put_leased(
		txn, attempt->path, attempt->value, attempt->len, blx_lease_id(attempt->lease));
	if (attempt->stage == STAGE_ARRIVING) {
		blx__lock_queue_join(&attempt->queue, txn);
	} else if (attempt->stage == STAGE_FIRST) {
		blx__lock_queue_leave(&attempt->queue, txn);
	}
	opts.timeout_ms = attempt_left_ms(attempt, BLX_TIMEOUT_DEFAULT_MS);
	rv = blx_txn_commit(attempt->client, txn, &opts, &result, error);
	blx_txn_free(txn);
	if (rv != 0) {
		return rv;
	}
	if (blx_txn_result_succeeded(result)) {
		*ret_fence = blx_txn_result_revision(result);
	} else {
		attempt->stage = STAGE_QUEUED;
		rv = blx__lock_queue_check_joined(&attempt->queue, result, error);
	}
	blx_txn_result_free(result);
	return rv == BLX_ENOENT ? told_ended(attempt, error) : rv;
}

/* Waits for a change after the revision, or until it is time to try again. BLX_ECOMPACTED: the
 * member has discarded that revision. */
static int wait_change(
	const struct attempt *attempt, const char *path, uint64_t revision, blx_error *error)
{
	blx_watch_opts opts = BLX_WATCH_OPTS_INIT;
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watch;
	int rv;

	opts.from_revision = revision + 1;
	opts.flags = BLX_WATCH_NO_VALUES;
	rv = blx_watch_open(attempt->client, path, &opts, &watch, error);
	if (rv != 0) {
		return rv;
	}
	/* The time left is rounded down. */
	rv = blx_watch_next(watch, attempt_left_ms(attempt, WAIT_MS) + 1, &event, error);
	blx_watch_free(watch);
	if (rv == 0 && event.kind == BLX_EVENT_COMPACTED) {
		return BLX_ECOMPACTED;
	}
	return rv == BLX_ETIMEOUT ? 0 : rv;
}

/* Waits until the value that the path had at the revision is removed, or until it is time to try
 * again. A value that is older than the history, or than a change of access rules, needs a read,
 * which gives a later start. */
static int wait_gone(
	const struct attempt *attempt, const char *path, uint64_t revision, blx_error *error)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_read_info info = BLX_READ_INFO_INIT;
	blx_value *value = NULL;
	int rv = wait_change(attempt, path, revision, error);

	if (rv != BLX_ECOMPACTED && rv != BLX_EPERM) {
		return rv;
	}
	opts.timeout_ms = attempt_left_ms(attempt, BLX_TIMEOUT_DEFAULT_MS);
	rv = blx_get(attempt->client, path, &opts, &value, &info, error);
	blx_value_free(value);
	if (rv == 0) {
		rv = wait_change(attempt, path, info.revision, error);
	}
	if (blx_err_is_temporary(rv)) {
		return blx__pause(RETRY_MS, error);
	}
	return rv == BLX_ENOENT || rv == BLX_ENOVALUE || rv == BLX_ECOMPACTED ? 0 : rv;
}

/* Waits for the waiter ahead, if there is one. */
static int wait_in_queue(struct attempt *attempt, blx_error *error)
{
	struct blx__lock_ahead ahead;
	int rv = blx__lock_queue_find_ahead(&attempt->queue, attempt->client,
		attempt_left_ms(attempt, BLX_TIMEOUT_DEFAULT_MS), &ahead, error);

	if (rv == BLX_ENOENT) {
		attempt->stage = STAGE_ARRIVING;
		return 0;
	}
	if (rv == 0 && ahead.path[0] == '\0') {
		attempt->stage = STAGE_FIRST;
		return 0;
	}
	return rv != 0 ? rv : wait_gone(attempt, ahead.path, ahead.revision, error);
}

/* Acquires the lock, or waits until that may be possible. */
static int step(struct attempt *attempt, uint64_t *ret_fence, blx_error *error)
{
	int rv;

	if (attempt->stage == STAGE_QUEUED) {
		return wait_in_queue(attempt, error);
	}
	rv = put(attempt, ret_fence, error);
	if (rv != BLX_ECONFLICT) {
		return rv;
	}
	if (error->revision == 0) {
		return told_ended(attempt, error);
	}
	return is_late(attempt) ? 0 : wait_gone(attempt, attempt->path, error->revision, error);
}

/* Returns how many bytes of the value a message shows. */
static int shown(const blx_value *value)
{
	return blx_value_len(value) < SHOWN_MAX ? (int)blx_value_len(value) : SHOWN_MAX;
}

/* Reports that the lock was not acquired. If the last put is still applied, its value is
 * removed with the lease, which the caller then releases. */
static int told_late(const struct attempt *attempt, blx_error *error)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_value *value = NULL;
	int rv;

	opts.timeout_ms = TELL_MS;
	blx__cancel_hold(); /* the next call is canceled instead, because this one has ended */
	rv = blx_get(attempt->client, attempt->path, &opts, &value, NULL, NULL);
	blx__cancel_release();
	if (rv == 0) {
		char holder[SHOWN_MAX + sizeof " by \"\","] = "";

		if (shown(value) > 0) {
			(void)snprintf(holder, sizeof holder, " by \"%.*s\",", shown(value),
				(const char *)blx_value_data(value));
		}
		(void)blx__error_set_write(error, BLX_ETIMEOUT, BLX_OUTCOME_NOT_APPLIED,
			"%s %s: it is held%s since revision %llu", attempt->what, attempt->name,
			holder, (unsigned long long)blx_value_create_revision(value));
		blx_value_free(value);
	} else {
		(void)blx__error_set_write(error, BLX_ETIMEOUT, BLX_OUTCOME_NOT_APPLIED,
			"%s %s: timed out", attempt->what, attempt->name);
	}
	return BLX_ETIMEOUT;
}

/* A fair waiter keeps its place through an election. It cannot after a write that may have been
 * applied, because it would not recognize the lock as its own. */
static bool may_retry(const struct attempt *attempt, int code, const blx_error *error)
{
	return attempt->stage != STAGE_RACING && blx_err_is_temporary(code) &&
	       error->outcome != BLX_OUTCOME_UNKNOWN && !is_late(attempt);
}

static int get_it(struct attempt *attempt, uint64_t *ret_fence, blx_error *error)
{
	for (;;) {
		blx_error why = BLX_ERROR_INIT;
		uint64_t fence = 0;
		int rv = step(attempt, &fence, &why);

		if (may_retry(attempt, rv, &why)) {
			rv = blx__pause(attempt_left_ms(attempt, RETRY_MS), &why);
		}
		if (rv == BLX_ETIMEOUT || (rv == 0 && fence == 0 && is_late(attempt))) {
			return told_late(attempt, error);
		}
		if (rv != 0) {
			blx__error_copy(error, &why);
			return rv;
		}
		if (blx__lease_is_lost(attempt->lease)) {
			return told_ended(attempt, error);
		}
		if (fence != 0) {
			*ret_fence = fence;
			return 0;
		}
	}
}

static int name_check(const char *what, const char *name, blx_error *error)
{
	if (name == NULL || name[0] == '\0' || strchr(name, '/') != NULL ||
		strlen(name) > BLX_PATH_LEN_MAX / 2) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"%s \"%.80s\": the name must have 1 to %d bytes and no \"/\"", what,
			name != NULL ? name : "", BLX_PATH_LEN_MAX / 2);
	}
	return 0;
}

static int hold_and_wait(
	struct attempt *attempt, const blx_lease_opts *opts, uint64_t *ret_fence, blx_error *error)
{
	uint32_t timeout_ms = opts->timeout_ms != 0 ? opts->timeout_ms : BLX_TIMEOUT_DEFAULT_MS;
	bool forever = timeout_ms == BLX_FOREVER;
	int rv;

	attempt->until_ns = forever ? NEVER : blx__client_now_ns() + timeout_ms * BLX__NS_PER_MS;
	rv = blx__lease_hold(attempt->client, opts, forever ? BLX_TIMEOUT_DEFAULT_MS : timeout_ms,
		&attempt->lease, error);
	if (rv != 0) {
		return rv;
	}
	if ((opts->flags & BLX_LOCK_FAIR) != 0) {
		attempt->stage = STAGE_ARRIVING;
		blx__lock_queue_init(
			&attempt->queue, attempt->path, blx_lease_id(attempt->lease), opts->holder);
	}
	return get_it(attempt, ret_fence, error);
}

static int acquire(
	struct attempt *attempt, const blx_lease_opts *opts, blx_lock *lock, blx_error *error)
{
	struct blx__stop stop;
	int rv = blx__stop_begin(&stop, opts->stop_fd, error);

	if (rv != 0) {
		return rv;
	}
	rv = hold_and_wait(attempt, opts, &lock->fence, error);
	if ((rv == 0 || rv == BLX_ECANCELED) && blx__stop_is_due(&stop)) {
		rv = blx__error_set_write(error, BLX_ECANCELED, BLX_OUTCOME_NOT_APPLIED,
			"%s %s: the wait was stopped", attempt->what, attempt->name);
	}
	blx__stop_end(&stop);
	if (rv != 0) {
		/* also removes the place in the queue, and a value that was put without notice */
		blx_lease_free(attempt->lease);
		return rv;
	}
	lock->lease = attempt->lease;
	blx__lock_watch_init(&lock->watch, attempt->client, lock->lease, lock->path, lock->fence);
	return 0;
}

static int lock_make(struct attempt *attempt, const char *dir, const blx_lease_opts *user_opts,
	blx_lock **ret_lock, blx_error *error)
{
	BLX__WRITES(error);

	blx_lease_opts opts;
	blx_lock *lock;
	int rv;

	if (BLX__OPTS(&opts, user_opts, BLX_LEASE_OPTS_INIT, error) != 0 ||
		blx__flags_check(opts.flags, BLX_LOCK_FAIR, "blx_lease_opts", BLX_OUTCOME_NONE,
			error) != 0) {
		return BLX_EINVAL;
	}
	if (attempt->client == NULL || ret_lock == NULL) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"%s: client and ret_lock must not be NULL", attempt->what);
	}
	rv = name_check(attempt->what, attempt->name, error);
	if (rv != 0) {
		return rv;
	}
	lock = blx__calloc(1, sizeof *lock);
	if (lock == NULL) {
		return blx__error_set_write(error, BLX_ENOMEM, BLX_OUTCOME_NOT_APPLIED,
			"%s %s: out of memory", attempt->what, attempt->name);
	}
	(void)snprintf(lock->path, sizeof lock->path, "%s/%s", dir, attempt->name);
	attempt->path = lock->path;
	if (attempt->value == NULL && attempt->len == 0 && opts.holder != NULL) {
		attempt->value = opts.holder;
		attempt->len = strlen(opts.holder);
	}
	rv = acquire(attempt, &opts, lock, error);
	if (rv != 0) {
		blx__free(lock);
		return rv;
	}
	*ret_lock = lock;
	return 0;
}

int blx_lock_acquire(blx_client *client, const char *name, const blx_lease_opts *opts,
	blx_lock **ret_lock, blx_error *error)
{
	BLX__ENTER(error);

	struct attempt attempt = {.client = client, .what = "lock", .name = name};

	return lock_make(&attempt, "/:locks", opts, ret_lock, error);
}

int blx_elect(blx_client *client, const char *name, const void *value, size_t len,
	const blx_lease_opts *opts, blx_lock **ret_lock, blx_error *error)
{
	BLX__ENTER(error);

	struct attempt attempt = {.client = client,
		.what = "elect",
		.name = name,
		.value = value != NULL ? value : "",
		.len = len};

	return lock_make(&attempt, "/:elections", opts, ret_lock, error);
}

int blx_elected(blx_client *client, const char *name, const blx_read_opts *opts,
	blx_value **ret_value, blx_error *error)
{
	BLX__ENTER(error);

	char path[BLX_PATH_LEN_MAX + 1];
	int rv = name_check("elected", name, error);

	if (rv != 0) {
		return rv;
	}
	(void)snprintf(path, sizeof path, "/:elections/%s", name);
	rv = blx_get_consistent(client, path, opts, ret_value, NULL, error);
	if (rv == BLX_ENOVALUE) { /* there is only a queue */
		return blx__error_set(error, BLX_ENOENT, "%s: not found", path);
	}
	return rv;
}

uint64_t blx_lock_fence(const blx_lock *lock)
{
	return lock != NULL ? lock->fence : 0;
}

const char *blx_lock_path(const blx_lock *lock)
{
	return lock != NULL ? lock->path : NULL;
}

uint32_t blx_lock_left_ms(blx_lock *lock)
{
	return lock != NULL ? blx_lease_left_ms(lock->lease) : 0;
}

int blx_lock_fd(blx_lock *lock)
{
	return lock != NULL ? blx_lease_fd(lock->lease) : BLX_EINVAL;
}

int blx_txn_if_held(blx_txn *txn, const blx_lock *lock)
{
	/* Without a lock there is no path, which the transaction stores as its error. */
	return blx_txn_if_revision(txn, blx_lock_path(lock), blx_lock_fence(lock));
}

void blx_lock_free(blx_lock *lock)
{
	if (lock != NULL) {
		blx__lock_watch_finish(&lock->watch);
		blx_lease_free(lock->lease);
		blx__free(lock);
	}
}
