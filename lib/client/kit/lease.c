/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Leases. Granting a lease puts its value, revoking it deletes the value. Only the renewal is
 * a separate call, which is not written to the log. A separate thread renews a held lease,
 * because the host's own loops may be blocked.
 */
#include <blixard/lease.h>

#include "client/kit/lease.h"
#include "client/api/txn.h"
#include "client/api/write.h"
#include "core/base/buf.h"
#include "core/base/codec.h"
#include "core/base/error.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/base/time.h"
#include "core/os/cancel.h"
#include "core/os/fd.h"
#include "client/handle/client.h"
#include "store/kv/json.h"
#include "core/os/thread.h"
#include "core/os/uv_env.h"

#include <inttypes.h>
#include <jansson.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

/* Number of renewals within the time to live. */
#define KEEPS_PER_TTL 3

/* Minimum timeout of a renewal. Otherwise the timeout is the time left. */
#define KEEP_TIMEOUT_MIN_MS 20

/* Pause after a failed renewal. */
#define RETRY_MS 50

/* Timeout for revoking a lease after its grant was canceled. The caller waits for this. */
#define CANCELED_REVOKE_MS 500

#define PATH_SIZE          sizeof "/:leases/0123456789abcdef"

/* ---- leases by id ---------------------------------------------------------------- */

static void path_of(uint64_t id, char ret_path[PATH_SIZE])
{
	(void)snprintf(ret_path, PATH_SIZE, "/:leases/%016" PRIx64, id);
}

static int check_grant(uint32_t ttl_ms, const char *holder, blx_error *error)
{
	if (ttl_ms < BLX_LEASE_TTL_MIN_MS || ttl_ms > BLX_LEASE_TTL_MAX_MS) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"lease: a time to live of %u ms: must be from %d to %d", (unsigned)ttl_ms,
			BLX_LEASE_TTL_MIN_MS, BLX_LEASE_TTL_MAX_MS);
	}
	if (holder != NULL && strlen(holder) > BLX_LEASE_HOLDER_LEN_MAX) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"lease: the holder's name has more than %d bytes",
			BLX_LEASE_HOLDER_LEN_MAX);
	}
	return 0;
}

/* Checks the arguments of a grant, and makes its record. The caller frees the text. */
static int record_of(uint32_t ttl_ms, const char *holder, char **ret_record, blx_error *error)
{
	json_t *root;
	int rv;

	ttl_ms = ttl_ms != 0 ? ttl_ms : BLX_LEASE_TTL_DEFAULT_MS;
	rv = check_grant(ttl_ms, holder, error);
	if (rv != 0) {
		return rv;
	}
	root = json_pack(
		"{s:I, s:s}", "ttl_ms", (json_int_t)ttl_ms, "holder", holder != NULL ? holder : "");
	*ret_record = blx__json_text(root, JSON_COMPACT);
	json_decref(root);
	if (*ret_record == NULL) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"lease: the holder's name must be UTF-8");
	}
	return 0;
}

static int draw_id(uint64_t *ret_id, blx_error *error)
{
	if (getrandom(ret_id, sizeof *ret_id, 0) != (ssize_t)sizeof *ret_id || *ret_id == 0) {
		return blx__error_set_write(error, BLX_EIO, BLX_OUTCOME_NOT_APPLIED,
			"lease: the system gives no random number");
	}
	return 0;
}

/* The caller has no result for this, and others may wait for the lease's locks for a day. */
static void on_given_up(int code, const blx_error *error, uint64_t id, void *data)
{
	(void)data;
	if (code != 0 && code != BLX_ENOENT) {
		blx__log(BLX__LOG_WARN, "lease",
			"cannot revoke a lease, so its locks and values may stay until it expires; "
			"run \"blixard lease revoke %016" PRIx64 "\" (%s)",
			id, error->message);
	}
}

/* Revokes a lease, even if the call that granted it was canceled. The loop thread cannot wait, and
 * only begins that. If this fails, the lease expires. */
static void give_up(blx_client *client, uint64_t id, uint32_t timeout_ms)
{
	blx_error error = BLX_ERROR_INIT;
	int rv;

	if (client->ops->on_loop(client)) {
		rv = blx_lease_revoke_async(
			client, id, timeout_ms, on_given_up, NULL, NULL, &error);
	} else {
		blx__cancel_hold();
		rv = blx_lease_revoke(client, id, timeout_ms, &error);
		blx__cancel_release();
	}
	on_given_up(rv, &error, id, NULL);
}

static int put_new(blx_client *client, const char *record, uint32_t timeout_ms, uint64_t *ret_id,
	blx_error *error)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_error why = BLX_ERROR_INIT;
	char path[PATH_SIZE];
	uint64_t id = 0;
	int rv;

	opts.timeout_ms = timeout_ms;
	do {
		rv = draw_id(&id, error);
		if (rv != 0) {
			return rv;
		}
		path_of(id, path);
		rv = blx_put_if_absent(client, path, record, strlen(record), &opts, NULL, &why);
	} while (rv == BLX_EEXIST);
	if (rv == BLX_ECANCELED && why.outcome == BLX_OUTCOME_UNKNOWN) {
		give_up(client, id, CANCELED_REVOKE_MS);
	}
	if (rv != 0) {
		blx__error_copy(error, &why);
		return rv;
	}
	*ret_id = id;
	return 0;
}

int blx_lease_grant(blx_client *client, uint32_t ttl_ms, const char *holder, uint32_t timeout_ms,
	uint64_t *ret_id, blx_error *error)
{
	BLX__ENTER(error);

	BLX__CLEANUP_FREE char *record = NULL;
	int rv;

	if (client == NULL || ret_id == NULL) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"lease: client and ret_id must not be NULL");
	}
	rv = record_of(ttl_ms, holder, &record, error);
	return rv != 0 ? rv : put_new(client, record, timeout_ms, ret_id, error);
}

int blx_lease_renew(blx_client *client, uint64_t id, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	uint8_t body[8];
	struct blx__ask ask = {.op = BLX__OP_LEASE_KEEP,
		.timeout_ms = timeout_ms,
		.body = body,
		.body_len = sizeof body};
	struct blx__answer answer;
	int rv;

	if (client == NULL) {
		return blx__error_set(error, BLX_EINVAL, "lease: client must not be NULL");
	}
	blx__store_u64(body, id);
	rv = blx__client_call(client, &ask, &answer, error);
	blx__answer_finish(&answer);
	return rv;
}

int blx_lease_revoke(blx_client *client, uint64_t id, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	char path[PATH_SIZE];

	opts.timeout_ms = timeout_ms;
	path_of(id, path);
	return blx_delete(client, path, &opts, NULL, error);
}

int blx__txn_put_bound(
	blx_txn *txn, const char *path, const void *value, size_t len, uint64_t lease_id)
{
	blx_error fault = BLX_ERROR_INIT;
	char lease[PATH_SIZE];
	blx_txn *conditions;
	int rv;

	rv = blx_txn_create(&conditions);
	if (rv != 0) {
		(void)blx__error_set(&fault, rv, "transaction: put %s: %s",
			path != NULL ? path : "", blx_strerror(rv));
		return blx__txn_fault(txn, &fault);
	}
	path_of(lease_id, lease);
	(void)blx_txn_if_exists(conditions, lease);
	rv = blx_txn_put_while(txn, path, value, len, conditions);
	blx_txn_free(conditions);
	return rv;
}

int blx_txn_put_leased(
	blx_txn *txn, const char *path, const void *value, size_t len, uint64_t lease_id)
{
	char lease[PATH_SIZE];
	int rv;

	if (txn == NULL) {
		return BLX_EINVAL;
	}
	path_of(lease_id, lease);
	rv = blx_txn_if_exists(txn, lease);
	return rv != 0 ? rv : blx__txn_put_bound(txn, path, value, len, lease_id);
}

int blx__txn_get_lease(blx_txn *txn, uint64_t lease_id)
{
	char lease[PATH_SIZE];

	path_of(lease_id, lease);
	return blx_txn_get(txn, lease);
}

/* ---- asynchronous forms ---------------------------------------------------------- */

struct pending {
	blx_lease_cb cb;
	void *data;
	uint64_t id;
};

static int pending_create(const blx_client *client, struct pending call,
	struct pending **ret_pending, blx_error *error)
{
	if (client == NULL || call.cb == NULL) {
		return blx__error_set(error, BLX_EINVAL, "lease: client and cb must not be NULL");
	}
	*ret_pending = blx__memdup(&call, sizeof call);
	return *ret_pending != NULL ? 0 : blx__error_set(error, BLX_ENOMEM, "lease: out of memory");
}

/* Returns rv. A call that has begun owns pending. */
static int free_unless_begun(int rv, struct pending *pending)
{
	if (rv != 0) {
		blx__free(pending);
	}
	return rv;
}

static void on_ended(int code, const blx_error *error, uint64_t revision, void *data)
{
	struct pending pending = *(struct pending *)data;

	(void)revision;
	blx__free(data);
	pending.cb(code, error, pending.id, pending.data);
}

static void on_renewed(const struct blx__response *response, void *data)
{
	blx_error error = BLX_ERROR_INIT;

	on_ended(response->code != 0 ? blx__response_error(response, &error) : 0, &error, 0, data);
}

int blx_lease_grant_async(blx_client *client, uint32_t ttl_ms, const char *holder,
	uint32_t timeout_ms, blx_lease_cb cb, void *data, blx_op **ret_op, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	BLX__CLEANUP_FREE char *record = NULL;
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	struct pending *pending = NULL;
	char path[PATH_SIZE];
	int rv = pending_create(client, (struct pending){cb, data, 0}, &pending, error);

	if (rv == 0) {
		rv = record_of(ttl_ms, holder, &record, error);
	}
	if (rv == 0) {
		rv = draw_id(&pending->id, error);
	}
	if (rv == 0) {
		opts.timeout_ms = timeout_ms;
		path_of(pending->id, path);
		rv = blx_put_if_absent_async(client, path, record, strlen(record), &opts, on_ended,
			pending, ret_op, error);
	}
	return free_unless_begun(rv, pending);
}

int blx_lease_renew_async(blx_client *client, uint64_t id, uint32_t timeout_ms, blx_lease_cb cb,
	void *data, blx_op **ret_op, blx_error *error)
{
	BLX__ENTER(error);

	uint8_t body[8];
	struct blx__ask ask = {.op = BLX__OP_LEASE_KEEP,
		.timeout_ms = timeout_ms,
		.body = body,
		.body_len = sizeof body,
		.ret_op = ret_op};
	struct pending *pending = NULL;
	int rv = pending_create(client, (struct pending){cb, data, id}, &pending, error);

	if (rv == 0) {
		blx__store_u64(body, id);
		rv = blx__client_start(client, &ask, on_renewed, pending, error);
	}
	return free_unless_begun(rv, pending);
}

int blx_lease_revoke_async(blx_client *client, uint64_t id, uint32_t timeout_ms, blx_lease_cb cb,
	void *data, blx_op **ret_op, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	struct pending *pending = NULL;
	char path[PATH_SIZE];
	int rv = pending_create(client, (struct pending){cb, data, id}, &pending, error);

	if (rv == 0) {
		opts.timeout_ms = timeout_ms;
		path_of(id, path);
		rv = blx_delete_async(client, path, &opts, on_ended, pending, ret_op, error);
	}
	return free_unless_begun(rv, pending);
}

/* ---- held leases ----------------------------------------------------------------- */

struct blx_lease {
	blx_client *client; /* borrowed */
	uint64_t id;
	uint32_t ttl_ms;
	void (*on_lost)(void *data);
	void *data;
	unsigned moves; /* of the client, when the lease was granted */
	pthread_t thread;
	struct blx__cancel cancel; /* ends the calls of the thread, but not those of on_lost */
	pthread_mutex_t lock;
	pthread_cond_t changed;
	/* All that follows is under lock. */
	bool releasing;
	bool lost;
	bool is_abandoned; /* it counts as lost, but may still be in the store */
	bool is_due;       /* the next renewal does not wait for its time */
	uint64_t until_ns; /* until when the lease can be relied on */
	int fd;            /* owned; -1: never requested */
	blx__lease_renewed_cb on_renewed;
	void *on_renewed_data;
};

void(blx_lease_opts_init)(blx_lease_opts *opts)
{
	blx__opts_init_first(opts, offsetof(blx_lease_opts, flags));
}

/* A promoted or restored cluster may have the lease, but not the locks that were bound to it. */
static uint32_t renewed_for_ms(const blx_lease *lease)
{
	uint64_t now = blx__client_now_ns();

	return now >= lease->until_ns || atomic_load(&lease->client->moves) != lease->moves
		       ? 0
		       : (uint32_t)((lease->until_ns - now) / BLX__NS_PER_MS);
}

static uint32_t left_ms(const blx_lease *lease)
{
	return lease->lost ? 0 : renewed_for_ms(lease);
}

/* Call with the lock held. */
static void lose(blx_lease *lease)
{
	lease->lost = true;
	if (lease->fd >= 0) {
		(void)eventfd_write(lease->fd, 1);
	}
	(void)pthread_cond_broadcast(&lease->changed);
}

/* Call with the lock held; releases it while waiting. Returns whether the renewals have ended. */
static bool sleep_for(blx_lease *lease, uint32_t ms)
{
	uint64_t until_ns = blx__client_now_ns() + ms * BLX__NS_PER_MS;
	struct timespec until = blx__deadline(until_ns);

	while (!lease->releasing && !lease->lost && !lease->is_due &&
		blx__client_now_ns() < until_ns) {
		(void)pthread_cond_timedwait(&lease->changed, &lease->lock, &until);
	}
	lease->is_due = false;
	return lease->releasing || lease->lost;
}

/* Renews the lease. Call with the lock held; releases it during the call. The timeout is at
 * most the time left. */
static int keep_once(blx_lease *lease)
{
	uint64_t sent_ns = blx__client_now_ns();
	uint32_t timeout_ms = left_ms(lease);
	blx_error error = BLX_ERROR_INIT;
	int rv;

	(void)pthread_mutex_unlock(&lease->lock);
	if (timeout_ms > lease->ttl_ms / 2) {
		timeout_ms = lease->ttl_ms / 2;
	}
	rv = blx_lease_renew(lease->client, lease->id,
		timeout_ms > KEEP_TIMEOUT_MIN_MS ? timeout_ms : KEEP_TIMEOUT_MIN_MS, &error);
	(void)pthread_mutex_lock(&lease->lock);
	if (rv == 0) {
		lease->until_ns = sent_ns + lease->ttl_ms * BLX__NS_PER_MS;
	}
	return rv;
}

/* Call with the lock held; releases it during the call. The next renewal may be late by the
 * timeout. */
static void tell_renewed(blx_lease *lease)
{
	blx__lease_renewed_cb cb = lease->on_renewed;
	void *data = lease->on_renewed_data;

	if (cb != NULL && !lease->releasing && !lease->lost) {
		(void)pthread_mutex_unlock(&lease->lock);
		cb(data, lease->ttl_ms / KEEPS_PER_TTL / 2);
		(void)pthread_mutex_lock(&lease->lock);
	}
}

static void *lease_run(void *data)
{
	blx_lease *lease = data;
	uint32_t wait_ms = lease->ttl_ms / KEEPS_PER_TTL;

	blx__cancel_use(&lease->cancel);
	(void)pthread_mutex_lock(&lease->lock);
	while (!sleep_for(lease, wait_ms)) {
		int rv = keep_once(lease);

		if (rv == BLX_ENOENT || left_ms(lease) == 0) {
			lose(lease);
		} else if (rv == 0) {
			tell_renewed(lease);
		}
		wait_ms = rv == 0 ? lease->ttl_ms / KEEPS_PER_TTL : RETRY_MS;
		if (rv != 0 && left_ms(lease) < wait_ms) {
			wait_ms = left_ms(lease) / 2 + 1;
		}
	}
	blx__cancel_use(NULL);
	if (lease->lost && !lease->releasing && lease->on_lost != NULL) {
		(void)pthread_mutex_unlock(&lease->lock);
		lease->on_lost(lease->data);
		return NULL;
	}
	(void)pthread_mutex_unlock(&lease->lock);
	return NULL;
}

static void lease_free(blx_lease *lease)
{
	if (lease->fd >= 0) {
		(void)close(lease->fd);
	}
	blx__cancel_finish(&lease->cancel);
	(void)pthread_mutex_destroy(&lease->lock);
	(void)pthread_cond_destroy(&lease->changed);
	blx__free(lease);
}

static blx_lease *lease_create(blx_client *client, const blx_lease_opts *opts)
{
	blx_lease *lease = blx__calloc(1, sizeof *lease);

	if (lease == NULL) {
		return NULL;
	}
	lease->client = client;
	lease->fd = -1;
	lease->ttl_ms = opts->ttl_ms != 0 ? opts->ttl_ms : BLX_LEASE_TTL_DEFAULT_MS;
	lease->on_lost = opts->on_lost;
	lease->data = opts->data;
	(void)pthread_mutex_init(&lease->lock, NULL);
	blx__cond_init(&lease->changed);
	blx__cancel_init(&lease->cancel);
	return lease;
}

int blx__lease_hold(blx_client *client, const blx_lease_opts *opts, uint32_t timeout_ms,
	blx_lease **ret_lease, blx_error *error)
{
	uint64_t began_ns = blx__client_now_ns();
	blx_lease *lease;
	int rv;

	if (blx__uv_env_is_threadless(client->desk->env)) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"lease: its renewal needs a thread, and the member has "
			"BLX_NODE_NO_THREADS; use blx_lease_grant_async() and "
			"blx_lease_renew_async()");
	}
	lease = lease_create(client, opts);
	if (lease == NULL) {
		return blx__error_set_write(
			error, BLX_ENOMEM, BLX_OUTCOME_NOT_APPLIED, "lease: out of memory");
	}
	rv = blx_lease_grant(client, lease->ttl_ms, opts->holder, timeout_ms, &lease->id, error);
	lease->until_ns = began_ns + lease->ttl_ms * BLX__NS_PER_MS;
	lease->moves = atomic_load(&client->moves);
	if (rv == 0 && blx__thread_start(&lease->thread, "blixard-lease", lease_run, lease) != 0) {
		give_up(client, lease->id, timeout_ms);
		rv = blx__error_set_write(error, BLX_ENOMEM, BLX_OUTCOME_NOT_APPLIED,
			"lease: no thread could be started to renew it");
	}
	if (rv != 0) {
		lease_free(lease);
		return rv;
	}
	*ret_lease = lease;
	return 0;
}

int blx_lease_hold(blx_client *client, const blx_lease_opts *user_opts, blx_lease **ret_lease,
	blx_error *error)
{
	BLX__ENTER(error);

	blx_lease_opts opts;

	if (BLX__WRITE_OPTS(&opts, user_opts, BLX_LEASE_OPTS_INIT, error) != 0 ||
		blx__flags_check(opts.flags, BLX_LOCK_FAIR, "blx_lease_opts",
			BLX_OUTCOME_NOT_APPLIED, error) != 0) {
		return BLX_EINVAL;
	}
	if (client == NULL || ret_lease == NULL || opts.timeout_ms == BLX_FOREVER) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"lease: client and ret_lease must not be NULL, and opts.timeout_ms must be "
			"finite");
	}
	return blx__lease_hold(client, &opts, opts.timeout_ms, ret_lease, error);
}

uint64_t blx_lease_id(const blx_lease *lease)
{
	return lease != NULL ? lease->id : 0;
}

uint32_t blx_lease_left_ms(blx_lease *lease)
{
	if (lease == NULL || blx__client_forked(lease->client)) {
		return 0; /* the lease belongs to the parent */
	}

	uint32_t left;

	(void)pthread_mutex_lock(&lease->lock);
	left = left_ms(lease);
	(void)pthread_mutex_unlock(&lease->lock);
	return left;
}

int blx_lease_fd(blx_lease *lease)
{
	int fd;

	if (lease == NULL) {
		return BLX_EINVAL;
	}
	if (blx__client_forked(lease->client)) {
		return BLX_EFORK;
	}
	(void)pthread_mutex_lock(&lease->lock);
	if (lease->fd < 0) {
		BLX__RESERVE_STDIO;

		lease->fd = blx__fd_raise(eventfd(lease->lost, EFD_NONBLOCK | EFD_CLOEXEC));
	}
	fd = lease->fd;
	(void)pthread_mutex_unlock(&lease->lock);
	return fd >= 0 ? fd : BLX_EBUSY;
}

bool blx__lease_is_lost(blx_lease *lease)
{
	bool lost;

	(void)pthread_mutex_lock(&lease->lock);
	lost = lease->lost;
	(void)pthread_mutex_unlock(&lease->lock);
	return lost;
}

void blx__lease_abandon(blx_lease *lease)
{
	(void)pthread_mutex_lock(&lease->lock);
	if (!lease->lost) {
		lease->is_abandoned = true;
		lose(lease);
	}
	(void)pthread_mutex_unlock(&lease->lock);
}

void blx__lease_on_renewed(blx_lease *lease, blx__lease_renewed_cb cb, void *data)
{
	(void)pthread_mutex_lock(&lease->lock);
	lease->on_renewed = cb;
	lease->on_renewed_data = data;
	(void)pthread_mutex_unlock(&lease->lock);
}

void blx__lease_renew_now(blx_lease *lease)
{
	(void)pthread_mutex_lock(&lease->lock);
	lease->is_due = true;
	(void)pthread_cond_broadcast(&lease->changed);
	(void)pthread_mutex_unlock(&lease->lock);
}

void blx__lease_stop(blx_lease *lease)
{
	bool was_stopped;

	(void)pthread_mutex_lock(&lease->lock);
	was_stopped = lease->releasing;
	lease->releasing = true;
	(void)pthread_cond_broadcast(&lease->changed);
	(void)pthread_mutex_unlock(&lease->lock);
	if (!was_stopped) {
		/* A renewal may wait for the loop, and the caller may be the loop thread. */
		blx__cancel_request(&lease->cancel, BLX__CANCEL_ALWAYS);
		(void)pthread_join(lease->thread, NULL);
	}
}

void blx_lease_free(blx_lease *lease)
{
	uint32_t left;

	if (lease == NULL || blx__client_forked(lease->client)) {
		/* a child does not have the thread, and must not revoke the parent's lease */
		return;
	}
	blx__lease_stop(lease);
	left = lease->is_abandoned ? renewed_for_ms(lease) : left_ms(lease);
	if (left > 0) { /* otherwise the lease has already expired */
		give_up(lease->client, lease->id,
			left < BLX_TIMEOUT_DEFAULT_MS ? left : BLX_TIMEOUT_DEFAULT_MS);
	}
	lease_free(lease);
}
