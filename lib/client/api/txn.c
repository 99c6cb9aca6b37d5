/* SPDX-License-Identifier: Apache-2.0 */
/* Transactions and batches. Built here, encoded by store/, committed by client/. */
#include <blixard/txn.h>

#include "client/api/txn.h"
#include "client/api/bind.h"
#include "client/api/txn_result.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "client/handle/client.h"
#include "client/handle/root.h"
#include "store/kv/keep.h"
#include "store/kv/path.h"
#include "store/kv/txn.h"
#include "client/api/vet.h"

#include <string.h>

struct blx_txn {
	struct blx__txn inner;
	blx_error fault; /* the first error while building; code 0: none */
};

/* ---- building ---------------------------------------------------------------- */

int blx_txn_create(blx_txn **ret_txn)
{
	blx_txn *txn;

	if (ret_txn == NULL) {
		return BLX_EINVAL;
	}
	txn = blx__malloc(sizeof *txn);
	if (txn == NULL) {
		return BLX_ENOMEM;
	}
	blx__txn_init(&txn->inner);
	blx_error_init(&txn->fault);
	*ret_txn = txn;
	return 0;
}

void blx_txn_free(blx_txn *txn)
{
	if (txn != NULL) {
		blx__txn_finish(&txn->inner);
		blx__free(txn);
	}
}

int blx__txn_fault(blx_txn *txn, const blx_error *fault)
{
	if (txn->fault.code == 0) {
		blx__error_copy(&txn->fault, fault);
		txn->fault.outcome = BLX_OUTCOME_NOT_APPLIED;
	}
	return fault->code;
}

static int line_check(
	const struct blx__txn_line *line, const char *path, bool dir, blx_error *fault)
{
	bool counts = line->kind >= BLX__TXN_IF_CHILDREN && line->kind <= BLX__TXN_IF_MORE;

	if (line->key_len == 0 && !counts) {
		return blx__error_set(fault, BLX_EINVAL,
			"transaction: %s: the root has no value; give a path below it", path);
	}
	if (dir && (line->kind == BLX__TXN_PUT || line->kind == BLX__TXN_PUT_WHILE)) {
		return blx__error_set(fault, BLX_EINVAL,
			"transaction: put %s: a path that ends in '/' is a directory's, which "
			"has no value",
			path);
	}
	if (line->value == NULL && line->value_len > 0) {
		return blx__error_set(fault, BLX_EINVAL,
			"transaction: %s: the value is NULL, but its length is %zu", path,
			line->value_len);
	}
	if (line->value_len > BLX_VALUE_LEN_MAX) {
		return blx__error_set(fault, BLX_ETOOBIG,
			"transaction: %s: the value has %zu bytes, more than the %d a value may "
			"have",
			path, line->value_len, BLX_VALUE_LEN_MAX);
	}
	return 0;
}

static int line_add(
	blx_txn *txn, const struct blx__txn_line *line, const char *path, blx_error *fault)
{
	int rv = blx__txn_add(&txn->inner, line);

	switch (rv) {
	case 0:
		return 0;
	case BLX_ETOOBIG:
		return blx__error_set(fault, rv,
			"transaction: %s: more than %d lines or %d bytes; use several transactions",
			path, BLX_TXN_OPS_MAX, BLX_TXN_BYTES_MAX);
	case BLX_EINVAL:
		return blx__error_set(fault, rv,
			"transaction: %s: a guard cannot follow the else; add it before", path);
	default:
		return blx__error_set(fault, rv, "transaction: %s: %s", path, blx_strerror(rv));
	}
}

static int add(blx_txn *txn, struct blx__txn_line *line, const char *path)
{
	blx_error fault = BLX_ERROR_INIT;
	uint8_t key[BLX__KEY_LEN_MAX];
	bool dir = false;
	int rv;

	if (txn == NULL) {
		return BLX_EINVAL;
	}
	if (path == NULL) {
		(void)blx__error_set(&fault, BLX_EINVAL, "transaction: no path given");
		return blx__txn_fault(txn, &fault);
	}
	rv = blx__path_parse(path, strlen(path), key, &line->key_len, &dir, &fault);
	line->key = key;
	if (rv == 0) {
		rv = line_check(line, path, dir, &fault);
	}
	if (rv == 0) {
		rv = line_add(txn, line, path, &fault);
	}
	line->key = NULL; /* the added line has its own copy */
	return rv == 0 ? 0 : blx__txn_fault(txn, &fault);
}

int blx_txn_if_absent(blx_txn *txn, const char *path)
{
	struct blx__txn_line line = {.kind = BLX__TXN_IF_ABSENT};

	return add(txn, &line, path);
}

int blx_txn_if_exists(blx_txn *txn, const char *path)
{
	struct blx__txn_line line = {.kind = BLX__TXN_IF_EXISTS};

	return add(txn, &line, path);
}

int blx_txn_if_value(blx_txn *txn, const char *path, const void *value, size_t len)
{
	struct blx__txn_line line = {.kind = BLX__TXN_IF_VALUE, .value = value, .value_len = len};

	return add(txn, &line, path);
}

int blx_txn_if_revision(blx_txn *txn, const char *path, uint64_t revision)
{
	struct blx__txn_line line = {.kind = BLX__TXN_IF_REVISION, .revision = revision};

	return add(txn, &line, path);
}

int blx_txn_if_version(blx_txn *txn, const char *path, uint64_t version)
{
	struct blx__txn_line line = {.kind = BLX__TXN_IF_VERSION, .revision = version};

	return add(txn, &line, path);
}

int blx_txn_if_fields(blx_txn *txn, const char *path, const char *fields)
{
	struct blx__txn_line line = {.kind = BLX__TXN_IF_FIELDS,
		.value = (const uint8_t *)fields,
		.value_len = fields != NULL ? strlen(fields) : 0};

	return add(txn, &line, path);
}

int blx_txn_if_children(blx_txn *txn, const char *path, int compare, uint64_t count)
{
	static const uint8_t kinds[] = {[BLX_COMPARE_EQUAL] = BLX__TXN_IF_CHILDREN,
		[BLX_COMPARE_FEWER] = BLX__TXN_IF_FEWER,
		[BLX_COMPARE_MORE] = BLX__TXN_IF_MORE};
	struct blx__txn_line line = {.revision = count};
	blx_error fault = BLX_ERROR_INIT;

	if (txn != NULL && (compare < BLX_COMPARE_EQUAL || compare > BLX_COMPARE_MORE)) {
		(void)blx__error_set(&fault, BLX_EINVAL, "transaction: %s: invalid comparison %d",
			path != NULL ? path : "", compare);
		return blx__txn_fault(txn, &fault);
	}
	line.kind = txn != NULL ? kinds[compare] : kinds[0];
	return add(txn, &line, path);
}

static int group_add(blx_txn *txn, uint8_t kind)
{
	struct blx__txn_line line = {.kind = kind};
	blx_error fault = BLX_ERROR_INIT;
	int rv;

	if (txn == NULL) {
		return BLX_EINVAL;
	}
	rv = line_add(txn, &line, "a group of guards", &fault);
	return rv == 0 ? 0 : blx__txn_fault(txn, &fault);
}

int blx_txn_if_all(blx_txn *txn)
{
	return group_add(txn, BLX__TXN_ALL);
}

int blx_txn_if_any(blx_txn *txn)
{
	return group_add(txn, BLX__TXN_ANY);
}

int blx_txn_if_none(blx_txn *txn)
{
	return group_add(txn, BLX__TXN_NONE);
}

int blx_txn_end(blx_txn *txn)
{
	return group_add(txn, BLX__TXN_END);
}

int blx_txn_put(blx_txn *txn, const char *path, const void *value, size_t len)
{
	struct blx__txn_line line = {.kind = BLX__TXN_PUT, .value = value, .value_len = len};

	return add(txn, &line, path);
}

/* Checks the conditions of a put. An error in them is an error of the transaction. */
static int conditions_check(
	blx_txn *txn, const char *path, const blx_txn *conditions, const struct blx__buf *keep)
{
	blx_error fault = BLX_ERROR_INIT;
	int rv;

	if (conditions->fault.code != 0) {
		return blx__txn_fault(txn, &conditions->fault);
	}
	rv = blx__buf_ok(keep) ? blx__keep_check(keep->data, keep->len, true, &fault) : BLX_ENOMEM;
	if (rv != 0) {
		blx_error why = fault;

		(void)blx__error_set(&fault, rv, "transaction: put %s, conditions: %.200s",
			path != NULL ? path : "", rv == BLX_ENOMEM ? "out of memory" : why.message);
		return blx__txn_fault(txn, &fault);
	}
	return 0;
}

int blx_txn_put_while(
	blx_txn *txn, const char *path, const void *value, size_t len, const blx_txn *conditions)
{
	struct blx__txn_line line = {.kind = BLX__TXN_PUT_WHILE, .value = value, .value_len = len};
	blx_error fault = BLX_ERROR_INIT;
	struct blx__buf keep;
	int rv;

	if (txn == NULL) {
		return BLX_EINVAL;
	}
	if (conditions == NULL) {
		(void)blx__error_set(&fault, BLX_EINVAL, "transaction: put %s: no conditions given",
			path != NULL ? path : "");
		return blx__txn_fault(txn, &fault);
	}
	blx__buf_init(&keep);
	blx__keep_encode(&conditions->inner, &keep);
	rv = conditions_check(txn, path, conditions, &keep);
	if (rv == 0) {
		line.keep = keep.data;
		line.keep_len = keep.len;
		rv = add(txn, &line, path);
	}
	blx__buf_finish(&keep);
	return rv;
}

int blx_txn_delete(blx_txn *txn, const char *path)
{
	struct blx__txn_line line = {.kind = BLX__TXN_DELETE};

	return add(txn, &line, path);
}

int blx_txn_delete_tree(blx_txn *txn, const char *path)
{
	struct blx__txn_line line = {.kind = BLX__TXN_DELETE_TREE};

	return add(txn, &line, path);
}

int blx_txn_get(blx_txn *txn, const char *path)
{
	struct blx__txn_line line = {.kind = BLX__TXN_GET};

	return add(txn, &line, path);
}

int blx_txn_else(blx_txn *txn)
{
	blx_error fault = BLX_ERROR_INIT;
	int rv;

	if (txn == NULL) {
		return BLX_EINVAL;
	}
	rv = blx__txn_else(&txn->inner);
	if (rv != 0) {
		(void)blx__error_set(&fault, rv, "transaction: it already has an else-branch");
		return blx__txn_fault(txn, &fault);
	}
	return 0;
}

/* ---- committing ---------------------------------------------------------------- */

/* Encodes the transaction with its paths below the root of the handle. */
static int encode_below(
	const blx_client *client, const blx_txn *txn, struct blx__buf *buf, blx_error *error)
{
	struct blx__txn below;
	int rv;

	blx__txn_init(&below);
	rv = blx__root_txn(client, &txn->inner, &below, error);
	if (rv == 0) {
		blx__txn_encode(&below, buf);
		rv = blx__buf_ok(buf)
			     ? 0
			     : blx__error_set_write(error, BLX_ENOMEM, BLX_OUTCOME_NOT_APPLIED,
				       "transaction: out of memory");
	}
	blx__txn_finish(&below);
	return rv;
}

int blx__txn_bytes(const blx_txn *txn, struct blx__buf *buf, blx_error *error)
{
	if (txn->fault.code != 0) {
		blx__error_copy(error, &txn->fault);
		return txn->fault.code;
	}
	blx__txn_encode(&txn->inner, buf);
	if (!blx__buf_ok(buf)) {
		return blx__error_set_write(
			error, BLX_ENOMEM, BLX_OUTCOME_NOT_APPLIED, "transaction: out of memory");
	}
	return 0;
}

static int txn_encode(
	blx_client *client, const blx_txn *txn, struct blx__buf *buf, blx_error *error)
{
	if (client == NULL || txn == NULL) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"transaction: client and txn must not be NULL");
	}
	return client->root.len > 0 && txn->fault.code == 0 ? encode_below(client, txn, buf, error)
							    : blx__txn_bytes(txn, buf, error);
}

static int commit(blx_client *client, const blx_txn *txn, const struct blx__ask *ask,
	blx_txn_result **ret_result, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;
	struct blx__answer answer;
	struct blx__response response;
	int rv = blx__client_write(client, ask, &answer, &why);

	response = (struct blx__response){.code = rv,
		.outcome = why.outcome != 0 ? why.outcome : BLX_OUTCOME_NOT_APPLIED,
		.revision = answer.revision,
		.message = why.message,
		.message_len = strlen(why.message),
		.body = answer.body,
		.body_len = answer.body_len};
	rv = blx__txn_result_get(&response, txn->inner.has_else, ret_result, error);
	blx__answer_finish(&answer);
	return rv;
}

static int opts_take(blx_write_opts *opts, const blx_write_opts *user_opts, blx_error *error)
{
	struct blx__binding binding;
	int rv = BLX__WRITE_OPTS(opts, user_opts, BLX_WRITE_OPTS_INIT, error);

	if (rv == 0) {
		rv = blx__flags_check(
			opts->flags, 0, "blx_write_opts", BLX_OUTCOME_NOT_APPLIED, error);
	}
	if (rv == 0 && opts->ret_current != NULL) {
		rv = blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"transaction: blx_write_opts.ret_current must be NULL; an else-branch "
			"can read the value");
	}
	return rv == 0 ? blx__binding_get(opts, "transaction", false, &binding, error) : rv;
}

int blx_txn_commit(blx_client *client, const blx_txn *txn, const blx_write_opts *user_opts,
	blx_txn_result **ret_result, blx_error *error)
{
	BLX__ENTER(error);

	blx_write_opts opts;
	struct blx__ask ask = {.op = BLX__OP_WRITE};
	struct blx__buf buf;
	int rv;

	if (opts_take(&opts, user_opts, error) != 0) {
		return BLX_EINVAL;
	}
	blx__buf_init(&buf);
	rv = txn_encode(client, txn, &buf, error);
	if (rv == 0) {
		rv = blx__vet_txn(client, &buf, opts.timeout_ms, error);
	}
	if (rv == 0) {
		ask.timeout_ms = opts.timeout_ms;
		ask.encoded = &buf;
		rv = commit(client, txn, &ask, ret_result, error);
	}
	blx__buf_finish(&buf);
	return rv;
}

struct pending {
	blx_txn_cb cb;
	void *data;
	bool has_else;
};

static void on_committed(const struct blx__response *response, void *data)
{
	struct pending pending = *(struct pending *)data;
	blx_error error = BLX_ERROR_INIT;
	blx_txn_result *result = NULL;
	int rv;

	blx__free(data);
	rv = blx__txn_result_get(response, pending.has_else, &result, &error);
	pending.cb(rv, &error, result, pending.data);
}

int blx_txn_commit_async(blx_client *client, const blx_txn *txn, const blx_write_opts *user_opts,
	blx_txn_cb cb, void *data, blx_op **ret_op, blx_error *error)
{
	BLX__ENTER(error);

	blx_write_opts opts;
	struct blx__ask ask = {.op = BLX__OP_WRITE, .ret_op = ret_op};
	struct pending *pending;
	struct blx__buf buf;
	int rv;

	if (opts_take(&opts, user_opts, error) != 0) {
		return BLX_EINVAL;
	}
	blx__buf_init(&buf);
	rv = cb != NULL ? txn_encode(client, txn, &buf, error)
			: blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
				  "transaction: no callback given");
	if (rv == 0) {
		pending = blx__malloc(sizeof *pending);
		if (pending == NULL) {
			rv = blx__error_set_write(error, BLX_ENOMEM, BLX_OUTCOME_NOT_APPLIED,
				"transaction: out of memory");
		} else {
			*pending = (struct pending){
				.cb = cb, .data = data, .has_else = txn->inner.has_else};
			ask.timeout_ms = opts.timeout_ms;
			ask.encoded = &buf;
			rv = blx__client_write_start(client, &ask, on_committed, pending, error);
		}
		if (rv != 0) {
			blx__free(pending);
		}
	}
	blx__buf_finish(&buf);
	return rv;
}

/* ---- batches --------------------------------------------------------------------- */

int blx_batch_create(blx_batch **ret_batch)
{
	return blx_txn_create(ret_batch);
}

int blx_batch_put(blx_batch *batch, const char *path, const void *value, size_t len)
{
	return blx_txn_put(batch, path, value, len);
}

int blx_batch_delete(blx_batch *batch, const char *path)
{
	return blx_txn_delete(batch, path);
}

int blx_batch_commit(blx_client *client, const blx_batch *batch, const blx_write_opts *opts,
	uint64_t *ret_revision, blx_error *error)
{
	BLX__ENTER(error);

	blx_txn_result *result;
	int rv = blx_txn_commit(client, batch, opts, &result, error);

	if (rv == 0) {
		if (ret_revision != NULL) {
			*ret_revision = blx_txn_result_revision(result);
		}
		blx_txn_result_free(result);
	}
	return rv;
}

void blx_batch_free(blx_batch *batch)
{
	blx_txn_free(batch);
}
