/* SPDX-License-Identifier: Apache-2.0 */
#include "client/api/write.h"

#include "client/api/bind.h"
#include "client/api/refusal.h"
#include "client/handle/client.h"
#include "client/handle/root.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/kv/path.h"
#include "store/kv/txn.h"

#include <stdio.h>
#include <string.h>

/* What is needed to interpret the reply. */
struct terms {
	enum blx__line_kind kind;
	bool leased;   /* bound to a lease, which the else branch reads */
	bool has_else; /* the else branch reads why the write was not applied */
};

/* A write under way: its transaction and its terms. */
struct write {
	struct terms terms;
	struct blx__binding binding;
	bool tree; /* DELETE: including everything below */
	bool is_traced;
	char *request; /* borrowed; NULL: its id is not requested */
	uint32_t timeout_ms;
	blx_value **met;            /* borrowed; NULL: not requested */
	struct blx__txn_line plain; /* a put without conditions; kind 0: the body has the write */
	struct blx__buf body;
	const char *path; /* borrowed */
};

static const char *verb_of(enum blx__line_kind kind)
{
	switch (kind) {
	case BLX__LINE_PUT:
		return "put";
	case BLX__LINE_PUT_IF_ABSENT:
		return "put if absent";
	case BLX__LINE_CAS:
	case BLX__LINE_CAS_REVISION:
		return "compare and set";
	case BLX__LINE_DELETE:
		return "delete";
	}
	return "write";
}

/* ---- checking --------------------------------------------------------------- */

static inline int check_value(
	const struct blx__line *line, const void *value, size_t len, blx_error *error)
{
	if (value == NULL && len > 0) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"%s %s: the value is NULL, but its length is %zu", verb_of(line->kind),
			line->path, len);
	}
	if (len > BLX_VALUE_LEN_MAX) {
		return blx__error_set_write(error, BLX_ETOOBIG, BLX_OUTCOME_NOT_APPLIED,
			"%s %s: the value has %zu bytes, more than the %d a value may have",
			verb_of(line->kind), line->path, len, BLX_VALUE_LEN_MAX);
	}
	return 0;
}

static int parse_path(const blx_client *client, const struct blx__line *line,
	uint8_t ret_key[BLX__KEY_LEN_MAX], size_t *ret_len, blx_error *error)
{
	bool dir = false;
	int rv;

	if (line->path == NULL) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"%s: no path given", verb_of(line->kind));
	}
	rv = blx__path_parse(line->path, strlen(line->path), ret_key, ret_len, &dir, error);
	if (rv != 0) {
		if (error != NULL) {
			error->outcome = BLX_OUTCOME_NOT_APPLIED;
		}
		return rv;
	}
	if (*ret_len == 0) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"%s %s: the root has no value; give a path below it", verb_of(line->kind),
			line->path);
	}
	if (dir && line->kind != BLX__LINE_DELETE) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"%s %s: a path that ends in '/' is a directory's, which has no value",
			verb_of(line->kind), line->path);
	}
	rv = blx__root_enter(client, ret_key, ret_len, error);
	if (rv != 0 && error != NULL) {
		error->outcome = BLX_OUTCOME_NOT_APPLIED;
	}
	return rv;
}

/* ---- the transaction --------------------------------------------------------- */

static int add_guard(
	struct blx__txn *txn, const struct blx__line *line, const struct blx__txn_line *at)
{
	struct blx__txn_line guard = *at;

	switch (line->kind) {
	case BLX__LINE_PUT_IF_ABSENT:
		guard.kind = BLX__TXN_IF_ABSENT;
		break;
	case BLX__LINE_CAS:
		guard.kind = BLX__TXN_IF_VALUE;
		guard.value = line->expect;
		guard.value_len = line->expect_len;
		break;
	case BLX__LINE_CAS_REVISION:
		guard.kind = BLX__TXN_IF_REVISION;
		guard.revision = line->expect_revision;
		break;
	default:
		return 0;
	}
	return blx__txn_add(txn, &guard);
}

static int add_op(struct blx__txn *txn, const struct blx__line *line, bool tree,
	const struct blx__binding *binding, const struct blx__txn_line *at)
{
	struct blx__txn_line op = *at;

	if (line->kind == BLX__LINE_DELETE) {
		op.kind = tree ? BLX__TXN_DELETE_TREE : BLX__TXN_DELETE;
		return blx__txn_add(txn, &op);
	}
	op.kind = BLX__TXN_PUT;
	op.value = line->value;
	op.value_len = line->len;
	return blx__binding_add_put(txn, &op, binding);
}

static bool compares(enum blx__line_kind kind)
{
	return kind == BLX__LINE_PUT_IF_ABSENT || kind == BLX__LINE_CAS ||
	       kind == BLX__LINE_CAS_REVISION;
}

/* Adds an else branch that reads what the guards are about. */
static int add_look(struct blx__txn *txn, const struct write *write, const struct blx__txn_line *at)
{
	struct blx__txn_line look = *at;
	int rv = blx__txn_else(txn);

	look.kind = BLX__TXN_GET;
	if (rv == 0 && compares(write->terms.kind)) {
		rv = blx__txn_add(txn, &look);
	}
	return rv == 0 ? blx__binding_add_look(txn, &write->binding) : rv;
}

__attribute__((noinline)) static int encode(
	const struct blx__line *line, struct write *write, const struct blx__txn_line *at)
{
	struct blx__txn txn;
	int rv;

	blx__txn_init(&txn);
	rv = add_guard(&txn, line, at);
	if (rv == 0) {
		rv = blx__binding_add_guard(&txn, &write->binding);
	}
	if (rv == 0) {
		rv = add_op(&txn, line, write->tree, &write->binding, at);
	}
	if (rv == 0 && write->terms.has_else) {
		rv = add_look(&txn, write, at);
	}
	if (rv == 0) {
		blx__txn_encode(&txn, &write->body);
		rv = blx__buf_ok(&write->body) ? 0 : BLX_ENOMEM;
	}
	blx__txn_finish(&txn);
	return rv;
}

static int take_opts(const struct blx__line *line, const blx_write_opts *user_opts,
	struct write *write, blx_error *error)
{
	uint32_t flags = BLX_WRITE_TRACE | (line->kind == BLX__LINE_DELETE ? BLX_DELETE_TREE : 0u);
	blx_write_opts opts;
	int rv = BLX__WRITE_OPTS(&opts, user_opts, BLX_WRITE_OPTS_INIT, error);

	if (rv != 0) {
		return rv;
	}
	write->tree = (opts.flags & BLX_DELETE_TREE) != 0;
	write->is_traced = (opts.flags & BLX_WRITE_TRACE) != 0;
	write->request = write->is_traced ? opts.ret_request : NULL;
	write->timeout_ms = opts.timeout_ms;
	write->met = opts.ret_current;
	if (write->met != NULL) {
		*write->met = NULL;
	}
	rv = blx__flags_check(opts.flags, flags, "blx_write_opts", BLX_OUTCOME_NOT_APPLIED, error);
	if (rv == 0) {
		rv = blx__binding_get(&opts, verb_of(line->kind), line->kind != BLX__LINE_DELETE,
			&write->binding, error);
	}
	return rv;
}

/* Prepares a write, which borrows the memory for its key. The caller must free the body, even after
 * an error. */
static int write_init(const blx_client *client, const struct blx__line *line,
	const blx_write_opts *user_opts, struct write *write, uint8_t key[BLX__KEY_LEN_MAX],
	blx_error *error)
{
	size_t key_len = 0;
	int rv;

	*write = (struct write){.path = line->path};
	blx__buf_init(&write->body);
	rv = user_opts != NULL ? take_opts(line, user_opts, write, error) : 0;
	if (rv != 0) {
		return rv;
	}
	write->terms = (struct terms){.kind = line->kind,
		.leased = write->binding.lease_id != 0,
		.has_else = write->binding.lease_id != 0 || write->met != NULL};
	if (write->met != NULL && !compares(line->kind)) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"%s: it compares nothing, so blx_write_opts.ret_current must be NULL",
			verb_of(line->kind));
	}
	if (client == NULL) {
		return blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"%s: client must not be NULL", verb_of(line->kind));
	}
	rv = parse_path(client, line, key, &key_len, error);
	if (rv == 0) {
		rv = check_value(line, line->value, line->len, error);
	}
	if (rv == 0) {
		rv = check_value(line, line->expect, line->expect_len, error);
	}
	if (rv != 0) {
		return rv;
	}
	if (line->kind == BLX__LINE_PUT && !write->terms.has_else && write->binding.ttl_ms == 0) {
		write->plain = (struct blx__txn_line){.kind = BLX__TXN_PUT,
			.key = key,
			.key_len = key_len,
			.value = line->value,
			.value_len = line->len};
		return 0;
	}
	rv = encode(line, write, &(struct blx__txn_line){.key = key, .key_len = key_len});
	return rv == 0 ? 0
		       : blx__error_set_write(error, rv, BLX_OUTCOME_NOT_APPLIED, "%s %s: %s",
				 verb_of(line->kind), line->path, blx_strerror(rv));
}

static void fill_ask(struct write *write, struct blx__ask *ask)
{
	ask->timeout_ms = write->timeout_ms;
	if (write->plain.kind != 0) {
		ask->only_op = &write->plain;
	} else {
		ask->encoded = &write->body;
	}
	ask->is_traced = write->is_traced;
	ask->ret_request = write->request;
}

/* ---- interpreting the reply ------------------------------------------------------ */

static int verdict_conflict(
	enum blx__line_kind kind, const char *path, uint64_t revision, blx_error *error)
{
	int code = kind == BLX__LINE_PUT_IF_ABSENT ? BLX_EEXIST : BLX_ECONFLICT;

	if (code == BLX_EEXIST) {
		(void)blx__error_set_write(error, code, BLX_OUTCOME_NOT_APPLIED,
			"put if absent %s: there is a value, of revision %llu", path,
			(unsigned long long)revision);
	} else if (revision == 0) {
		(void)blx__error_set_write(error, code, BLX_OUTCOME_NOT_APPLIED,
			"compare and set %s: there is no value", path);
	} else {
		(void)blx__error_set_write(error, code, BLX_OUTCOME_NOT_APPLIED,
			"compare and set %s: there is another value, of revision %llu; read it and "
			"try again",
			path, (unsigned long long)revision);
	}
	if (error != NULL) {
		error->revision = revision;
	}
	return code;
}

/* Returns whether a successful delete removed anything. A reply without a body does not say;
 * assume it did. */
static bool removed(const uint8_t *body, size_t len)
{
	struct blx__reader reader = blx__reader_of(body, len);
	struct blx__txn_result_head head;
	struct blx__txn_op_result op;

	if (len == 0 || blx__txn_result_head_get(&reader, &head) != 0 || head.count != 1 ||
		blx__txn_op_result_get(&reader, &op) != 0) {
		return true;
	}
	return op.kind == BLX__TXN_DELETE_TREE ? op.count > 0 : op.existed != 0;
}

/* Interprets the reply for this kind of write. Returns 0 or the code stored in error. */
static int verdict(enum blx__line_kind kind, const char *path, const struct blx__response *response,
	blx_error *error)
{
	int code = response->code;

	if (code == BLX_ECONFLICT && !blx__is_of_rule(response)) {
		return verdict_conflict(kind, path, response->revision, error);
	}
	if (code != 0) {
		(void)blx__error_set_write(error, code, response->outcome, "%s %s: %.*s",
			verb_of(kind), path, (int)response->message_len,
			response->message != NULL ? response->message : "");
		blx__refusal_reword(error, path, response->message, response->message_len);
		return code;
	}
	if (kind == BLX__LINE_DELETE && !removed(response->body, response->body_len)) {
		(void)blx__error_set_write(error, BLX_ENOENT, BLX_OUTCOME_NOT_APPLIED,
			"delete %s: nothing there", path);
		blx__refusal_reword_absent(error, path);
		return BLX_ENOENT;
	}
	return 0;
}

/* The branch that was applied, and what the else branch read. The value is borrowed from the
 * reply. */
struct found {
	bool in_else;
	struct blx__txn_op_result value;
	bool lease_has_ended;
};

static int found_get(
	const struct terms *terms, const struct blx__response *response, struct found *ret_found)
{
	struct blx__reader reader = blx__reader_of(response->body, response->body_len);
	struct blx__txn_result_head head;
	struct blx__txn_op_result lease;
	int rv = blx__txn_result_head_get(&reader, &head);

	*ret_found = (struct found){.in_else = rv == 0 && !head.succeeded};
	if (ret_found->in_else && compares(terms->kind)) {
		rv = blx__txn_op_result_get(&reader, &ret_found->value);
	}
	if (rv == 0 && ret_found->in_else && terms->leased) {
		rv = blx__txn_op_result_get(&reader, &lease);
		ret_found->lease_has_ended = rv == 0 && lease.existed != 1;
	}
	return rv;
}

/* The reply to a retry has no body if the body was long. Only a value that the else branch
 * read makes it long, so the write met a value that is not known here. */
static int verdict_lost(enum blx__line_kind kind, const char *path, blx_error *error)
{
	return blx__error_set_write(error,
		kind == BLX__LINE_PUT_IF_ABSENT ? BLX_EEXIST : BLX_ECONFLICT,
		BLX_OUTCOME_NOT_APPLIED, "%s %s: there is another value; read it and try again",
		verb_of(kind), path);
}

/* If out of memory, *ret_met is NULL. */
static void met_take(const struct blx__txn_op_result *value, blx_value **ret_met)
{
	struct blx__item *item = blx__item_create(NULL, 0, value->value, value->value_len);

	if (item != NULL) {
		item->create_revision = value->create_revision;
		item->mod_revision = value->mod_revision;
		item->version = value->version;
	}
	*ret_met = (blx_value *)item;
}

/* Interprets the reply. met: where to store the existing value; NULL: nowhere. Returns 0 or
 * the code stored in error. */
static int conclude(const struct terms *terms, const char *path,
	const struct blx__response *response, blx_value **met, blx_error *error)
{
	struct found found;

	if (!terms->has_else || response->code != 0) {
		return verdict(terms->kind, path, response, error);
	}
	if (response->body_len == 0) {
		return verdict_lost(terms->kind, path, error);
	}
	if (found_get(terms, response, &found) != 0) {
		return blx__error_set_write(error, BLX_EPROTO, BLX_OUTCOME_UNKNOWN,
			"%s %s: the reply is malformed", verb_of(terms->kind), path);
	}
	if (!found.in_else) {
		return 0;
	}
	if (found.lease_has_ended) {
		return blx__error_set_write(error, BLX_ENOENT, BLX_OUTCOME_NOT_APPLIED,
			"%s %s: the lease has ended", verb_of(terms->kind), path);
	}
	if (found.value.existed != 1) {
		return verdict_conflict(terms->kind, path, 0, error);
	}
	if (met != NULL) {
		met_take(&found.value, met);
	}
	return verdict_conflict(terms->kind, path, found.value.mod_revision, error);
}

/* ---- blocking ------------------------------------------------------------------ */

static struct blx__response response_of(const struct blx__answer *answer, const blx_error *why)
{
	struct blx__response response = {.code = answer->code,
		.outcome = answer->outcome,
		.revision = answer->revision,
		.message = why->message,
		.message_len = strlen(why->message),
		.body = answer->body,
		.body_len = answer->body_len};

	return response;
}

int blx__line_write(blx_client *client, const struct blx__line *line, const blx_write_opts *opts,
	uint64_t *ret_revision, blx_error *error)
{
	struct blx__ask ask = {.op = BLX__OP_WRITE};
	struct blx__answer answer;
	struct blx__response response;
	struct write write;
	uint8_t key[BLX__KEY_LEN_MAX];
	blx_error why = BLX_ERROR_INIT;
	int rv = write_init(client, line, opts, &write, key, error);

	if (rv != 0) {
		blx__buf_finish(&write.body);
		return rv;
	}
	fill_ask(&write, &ask);
	rv = blx__client_write(client, &ask, &answer, &why);
	response = response_of(&answer, &why);
	response.code = rv;
	if (rv != 0 && answer.outcome == BLX_OUTCOME_NONE) {
		response.outcome = why.outcome != 0 ? why.outcome : BLX_OUTCOME_NOT_APPLIED;
	}
	rv = conclude(&write.terms, line->path, &response, write.met, error);
	if (rv == 0 && ret_revision != NULL) {
		*ret_revision = answer.revision;
	}
	blx__answer_finish(&answer);
	return rv;
}

/* ---- asynchronous ---------------------------------------------------------------- */

struct pending {
	struct terms terms;
	blx_write_cb cb;
	void *data;
	char path[]; /* for error messages */
};

static void on_written(const struct blx__response *response, void *data)
{
	const struct pending *pending = data;
	blx_error error;
	int rv;

	blx__error_clear(&error);
	rv = conclude(&pending->terms, pending->path, response, NULL, &error);
	pending->cb(rv, &error, rv == 0 ? response->revision : 0, pending->data);
}

/* What a struct pending is made from. */
struct start {
	const struct write *write;
	size_t path_size;
	blx_write_cb cb;
	void *data;
};

static void pending_fill(void *state, const void *data)
{
	struct pending *pending = state;
	const struct start *start = data;

	pending->terms = start->write->terms;
	pending->cb = start->cb;
	pending->data = start->data;
	memcpy(pending->path, start->write->path, start->path_size);
}

__attribute__((flatten)) int blx__line_start(blx_client *client, const struct blx__line *line,
	const blx_write_opts *opts, blx_write_cb cb, void *data, blx_op **ret_op, blx_error *error)
{
	struct blx__ask ask = {.op = BLX__OP_WRITE, .ret_op = ret_op};
	struct write write;
	uint8_t key[BLX__KEY_LEN_MAX];
	int rv = write_init(client, line, opts, &write, key, error);

	if (rv == 0 && write.met != NULL) {
		rv = blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"%s %s: blx_write_opts.ret_current is for the blocking form; read the "
			"value in the else-branch of a transaction",
			verb_of(line->kind), line->path);
	}
	if (rv == 0 && cb == NULL) {
		rv = blx__error_set_write(error, BLX_EINVAL, BLX_OUTCOME_NOT_APPLIED,
			"%s %s: no callback given", verb_of(line->kind), line->path);
	}
	if (rv == 0) {
		struct start start = {&write, strlen(write.path) + 1, cb, data};

		fill_ask(&write, &ask);
		ask.state_size = sizeof(struct pending) + start.path_size;
		ask.fill = pending_fill;
		ask.what = verb_of(line->kind);
		ask.object = line->path;
		rv = blx__client_write_start(client, &ask, on_written, &start, error);
	}
	blx__buf_finish(&write.body);
	return rv;
}

uint64_t blx_client_written(const blx_client *client)
{
	return client != NULL ? atomic_load(&client->written) : 0;
}
