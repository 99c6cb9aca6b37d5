/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Leases. Granting a lease puts its value, revoking it deletes the value. Only the renewal is
 * a separate call, which is not written to the log.
 */
#include <blixard/lease.h>

#include "client/kit/lease.h"
#include "client/api/txn.h"
#include "client/handle/retry.h"
#include "client/kit/deadline.h"
#include "core/base/codec.h"
#include "core/base/error.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/os/cancel.h"
#include "store/kv/json.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

/* Pause before a revocation that the handle has deferred. */
#define RETRY_MS  20

#define PATH_SIZE sizeof "/:leases/0123456789abcdef"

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

int blx__lease_check_grant(uint32_t ttl_ms, const char *holder, blx_error *error)
{
	BLX__CLEANUP_FREE char *record = NULL;

	return record_of(ttl_ms, holder, &record, error);
}

/* ---- revocations that nobody checks ------------------------------------------------ */

/* The caller has no result for this, and others may wait for the lease's locks for a day. */
static void warn_unless_revoked(uint64_t id, const blx_error *error)
{
	if (error->code != 0 && error->code != BLX_ENOENT) {
		blx__log(BLX__LOG_WARN, "lease",
			"cannot revoke a lease, so its locks and values may stay until it expires; "
			"run \"blixard lease revoke %016" PRIx64 "\" (%s)",
			id, error->message);
	}
}

/* A loop may free more leases at once than its handle has room for writes. */
struct revocation {
	blx_client *client;
	uint64_t id;
	uint64_t until_ns;
};

static void revocation_send(const struct blx__response *paused, void *data);

static void revocation_on_answer(int code, const blx_error *error, uint64_t id, void *data)
{
	struct revocation *revocation = data;

	(void)code;
	if (!blx__write_was_deferred(error) || blx__client_now_ns() >= revocation->until_ns ||
		blx__client_pause(
			revocation->client, RETRY_MS, revocation_send, data, NULL, NULL) != 0) {
		warn_unless_revoked(id, error);
		blx__free(revocation);
	}
}

static void revocation_send(const struct blx__response *paused, void *data)
{
	struct revocation *revocation = data;
	blx_error error = BLX_ERROR_INIT;
	int rv = blx_lease_revoke_async(revocation->client, revocation->id,
		blx__left_ms(revocation->until_ns), revocation_on_answer, data, NULL, &error);

	(void)paused;
	if (rv != 0) {
		revocation_on_answer(rv, &error, revocation->id, data);
	}
}

void blx__lease_give_up(blx_client *client, uint64_t id, uint32_t left_ms)
{
	uint32_t timeout_ms = left_ms < BLX_TIMEOUT_DEFAULT_MS ? left_ms : BLX_TIMEOUT_DEFAULT_MS;
	struct revocation revocation = {client, id, blx__until_ns(timeout_ms)};
	blx_error error = BLX_ERROR_INIT;

	if (left_ms == 0) {
		return;
	}
	if (client->ops->on_loop(client)) {
		void *copy = blx__memdup(&revocation, sizeof revocation);

		if (copy != NULL) {
			revocation_send(NULL, copy);
			return;
		}
		(void)blx__error_set(&error, BLX_ENOMEM, "out of memory");
	} else {
		blx__cancel_hold();
		(void)blx_lease_revoke(client, id, timeout_ms, &error);
		blx__cancel_release();
	}
	warn_unless_revoked(id, &error);
}

/* ---- blocking forms -------------------------------------------------------------- */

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
		blx__lease_give_up(client, id, BLX__LEASE_CANCELED_REVOKE_MS);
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
