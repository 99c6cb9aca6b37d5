/* SPDX-License-Identifier: Apache-2.0 */
/* SQL. Runs on the caller's thread for a replica in this process; otherwise a member runs it. */
#include <blixard/sql.h>

#include "client/api/read.h"
#include "core/os/cancel.h"
#include "core/base/buf.h"
#include "core/base/codec.h"
#include "core/base/error.h"
#include "core/base/groups.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/base/time.h"
#include "store/request/query.h"

#include <string.h>

struct blx_sql {
	struct blx__query_head head;
	struct blx__buf bytes; /* names and rows, or the answer that contains them */
	struct blx__reader reader;
	uint32_t left;                /* rows after the current one */
	const char **names;           /* owned; point into bytes */
	struct blx__query_value *row; /* owned */
};

/* The request. */
struct ask {
	struct blx__query query;
	uint32_t timeout_ms;
	uint64_t until_ns;
};

void blx_sql_opts_init(blx_sql_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_sql_opts)BLX_SQL_OPTS_INIT;
	}
}

/* ---- the result ------------------------------------------------------------------ */

static blx_sql *sql_create(void)
{
	blx_sql *sql = blx__calloc(1, sizeof *sql);

	if (sql != NULL) {
		blx__buf_init(&sql->bytes);
	}
	return sql;
}

void blx_sql_free(blx_sql *sql)
{
	if (sql != NULL) {
		blx__buf_finish(&sql->bytes);
		blx__free(sql->names);
		blx__free(sql->row);
		blx__free(sql);
	}
}

static int row_read(blx_sql *sql, struct blx__reader *reader)
{
	uint32_t i;
	int rv = 0;

	for (i = 0; rv == 0 && i < sql->head.columns; i++) {
		rv = blx__query_value_get(reader, &sql->row[i]);
	}
	return rv;
}

/* Decodes all rows once, so that reading them later cannot fail. */
static int rows_check(blx_sql *sql)
{
	struct blx__reader reader = sql->reader;
	uint32_t i;
	int rv = 0;

	for (i = 0; rv == 0 && i < sql->head.rows; i++) {
		rv = row_read(sql, &reader);
	}
	memset(sql->row, 0, sql->head.columns * sizeof *sql->row); /* no current row yet */
	return rv == 0 && !blx__reader_done(&reader) ? BLX_EPROTO : rv;
}

/* Indexes the names and rows, which start at offset `from` of the bytes. */
static int sql_index(blx_sql *sql, size_t from)
{
	struct blx__reader *reader = &sql->reader;
	uint32_t i;

	*reader = blx__reader_of(sql->bytes.data, sql->bytes.len);
	reader->at = from;
	sql->names = blx__calloc(sql->head.columns, sizeof *sql->names);
	sql->row = blx__calloc(sql->head.columns, sizeof *sql->row);
	if (sql->names == NULL || sql->row == NULL) {
		return BLX_ENOMEM;
	}
	for (i = 0; i < sql->head.columns; i++) {
		size_t len;

		sql->names[i] = (const char *)blx__get_bytes(reader, BLX_SQL_TEXT_MAX, &len);
		if (blx__get_u8(reader) != 0 || !blx__reader_ok(reader)) {
			return BLX_EPROTO;
		}
	}
	sql->left = sql->head.rows;
	return rows_check(sql);
}

uint64_t blx_sql_revision(const blx_sql *sql)
{
	return sql != NULL ? sql->head.revision : 0;
}

uint64_t blx_sql_age_ms(const blx_sql *sql)
{
	return sql != NULL ? sql->head.age_ms : 0;
}

size_t blx_sql_rows(const blx_sql *sql)
{
	return sql != NULL ? sql->head.rows : 0;
}

size_t blx_sql_columns(const blx_sql *sql)
{
	return sql != NULL ? sql->head.columns : 0;
}

const char *blx_sql_name(const blx_sql *sql, size_t column)
{
	if (sql == NULL) {
		return NULL;
	}
	return column < sql->head.columns ? sql->names[column] : NULL;
}

int blx_sql_next(blx_sql *sql)
{
	if (sql == NULL) {
		return 0;
	}
	if (sql->left == 0) {
		memset(sql->row, 0, sql->head.columns * sizeof *sql->row);
		return 0;
	}
	sql->left--;
	(void)row_read(sql, &sql->reader); /* cannot fail: rows_check() has decoded it */
	return 1;
}

int blx_sql_type(const blx_sql *sql, size_t column)
{
	if (sql == NULL) {
		return 0;
	}
	return column < sql->head.columns ? sql->row[column].type : BLX_SQL_NULL;
}

int64_t blx_sql_integer(const blx_sql *sql, size_t column)
{
	if (sql == NULL) {
		return 0;
	}
	return blx_sql_type(sql, column) == BLX_SQL_INTEGER ? sql->row[column].integer : 0;
}

double blx_sql_real(const blx_sql *sql, size_t column)
{
	if (sql == NULL) {
		return 0;
	}
	switch (blx_sql_type(sql, column)) {
	case BLX_SQL_REAL:
		return sql->row[column].real;
	case BLX_SQL_INTEGER:
		return (double)sql->row[column].integer;
	default:
		return 0;
	}
}

const void *blx_sql_bytes(const blx_sql *sql, size_t column, size_t *ret_len)
{
	if (sql == NULL) {
		return NULL;
	}

	int type = blx_sql_type(sql, column);
	bool has = type == BLX_SQL_TEXT || type == BLX_SQL_BLOB;

	if (ret_len != NULL) {
		*ret_len = has ? sql->row[column].len : 0;
	}
	return has ? sql->row[column].bytes : NULL;
}

/* ---- on the replica in this process ---------------------------------------------- */

static int run_here(blx_client *client, struct ask *ask, blx_sql *sql, blx_error *error)
{
	int rv = client->replica->query(
		client, &ask->query, ask->until_ns, &sql->head, &sql->bytes, error);

	if (rv == BLX_ECANCELED && blx__cancel_take()) {
		return blx__error_set(error, rv, "sql: the call was canceled");
	}
	if (rv == BLX_ECANCELED) {
		return blx__error_set(
			error, BLX_ETIMEOUT, "sql: timed out after %u ms", ask->timeout_ms);
	}
	return rv != 0 ? rv : sql_index(sql, 0);
}

static int query_here(blx_client *client, struct ask *ask, blx_sql *sql, blx_error *error)
{
	/* A statement may take long, so it must not run on the loop thread. */
	int rv = blx__client_may_wait(client, error);

	if (rv == 0) {
		rv = blx__read_wait(client, &ask->query.fresh, ask->timeout_ms, error);
	}
	return rv != 0 ? rv : run_here(client, ask, sql, error);
}

/* ---- on another member ----------------------------------------------------------- */

static int answer_take(const uint8_t *body, size_t len, blx_sql *sql)
{
	struct blx__reader reader = blx__reader_of(body, len);
	int rv = blx__query_head_get(&reader, &sql->head);

	if (rv != 0) {
		return rv;
	}
	blx__buf_append(&sql->bytes, body, len);
	return blx__buf_ok(&sql->bytes) ? sql_index(sql, reader.at) : BLX_ENOMEM;
}

static int query_there(blx_client *client, const struct ask *ask, blx_sql *sql, blx_error *error)
{
	struct blx__buf body;
	struct blx__ask call = {
		.op = BLX__OP_SQL, .timeout_ms = ask->timeout_ms, .encoded = &body, .what = "sql"};
	struct blx__answer answer;
	int rv;

	blx__buf_init(&body);
	blx__query_put(&body, &ask->query);
	rv = blx__client_call(client, &call, &answer, error);
	if (rv == 0) {
		rv = answer_take(answer.body, answer.body_len, sql);
		if (rv != 0) {
			(void)blx__error_set(error, rv, "sql: %s", blx_strerror(rv));
		}
	}
	blx__answer_finish(&answer);
	return rv;
}

/* The replica in this process lacks sharded keys, so its member must make a cut. */
static int query_over_shards(blx_client *client, struct ask *ask, blx_sql *sql, blx_error *error)
{
	uint64_t now = blx__client_now_ns();

	ask->timeout_ms =
		1 + (uint32_t)(ask->until_ns > now ? (ask->until_ns - now) / BLX__NS_PER_MS : 0);
	blx__buf_reset(&sql->bytes);
	if (error != NULL) {
		blx_error_init(error);
	}
	return query_there(client, ask, sql, error);
}

/* ---- the public calls ------------------------------------------------------------ */

static int ask_init(struct ask *ask, const blx_client *client, const char *text,
	const blx_sql_opts *user_opts, blx_error *error)
{
	blx_read_opts read = BLX_READ_OPTS_INIT;
	blx_sql_opts opts;
	size_t i;

	if (BLX__OPTS(&opts, user_opts, BLX_SQL_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (strlen(text) > BLX_SQL_TEXT_MAX || opts.params_count > BLX_SQL_PARAMS_MAX ||
		(opts.params == NULL && opts.params_count > 0)) {
		return blx__error_set(error, BLX_EINVAL,
			"sql: a statement may have at most %d bytes and %d parameters",
			BLX_SQL_TEXT_MAX, BLX_SQL_PARAMS_MAX);
	}
	*ask = (struct ask){
		.timeout_ms = opts.timeout_ms != 0 ? opts.timeout_ms : BLX_TIMEOUT_DEFAULT_MS,
		.query = {.sql = text,
			.sql_len = strlen(text),
			.params_count = (uint32_t)opts.params_count}};
	ask->until_ns = blx__client_now_ns() + ask->timeout_ms * BLX__NS_PER_MS;
	for (i = 0; i < opts.params_count; i++) {
		ask->query.params[i].text = opts.params[i];
		ask->query.params[i].len = opts.params[i] != NULL ? strlen(opts.params[i]) : 0;
		if (ask->query.params[i].len > BLX_SQL_PARAMS_LEN_MAX) {
			return blx__error_set(error, BLX_ETOOBIG,
				"sql: the parameters may have at most %d bytes in total",
				BLX_SQL_PARAMS_LEN_MAX);
		}
	}
	BLX__READ_OPTS_COPY(&read, &opts);
	return blx__read_fresh(client, &read, &ask->query.fresh, error);
}

int blx_sql_query(blx_client *client, const char *text, const blx_sql_opts *opts, blx_sql **ret_sql,
	blx_error *error)
{
	BLX__ENTER(error);

	struct ask ask;
	blx_sql *sql;
	int rv;

	if (client == NULL || text == NULL || ret_sql == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "sql: client, text and ret_sql must not be NULL");
	}
	rv = ask_init(&ask, client, text, opts, error);
	if (rv != 0) {
		return rv;
	}
	sql = sql_create();
	if (sql == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "sql: out of memory");
	}
	rv = client->replica != NULL ? query_here(client, &ask, sql, error)
				     : query_there(client, &ask, sql, error);
	if (rv == BLX__EMOVED && client->replica != NULL) {
		rv = query_over_shards(client, &ask, sql, error);
	}
	if (rv != 0) {
		blx_sql_free(sql);
		return rv;
	}
	*ret_sql = sql;
	return 0;
}

struct pending {
	blx_sql_cb cb;
	void *data;
};

static void on_queried(const struct blx__response *response, void *data)
{
	struct pending pending = *(struct pending *)data;
	blx_error error = BLX_ERROR_INIT;
	blx_sql *sql = NULL;
	int rv = response->code;

	blx__free(data);
	if (rv != 0) {
		(void)blx__response_error(response, &error);
	} else {
		sql = sql_create();
		rv = sql != NULL ? answer_take(response->body, response->body_len, sql)
				 : BLX_ENOMEM;
		if (rv != 0) {
			(void)blx__error_set(&error, rv, "sql: %s", blx_strerror(rv));
			blx_sql_free(sql);
			sql = NULL;
		}
	}
	pending.cb(rv, &error, sql, pending.data);
}

int blx_sql_query_async(blx_client *client, const char *text, const blx_sql_opts *opts,
	blx_sql_cb cb, void *data, blx_op **ret_op, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__buf body;
	struct blx__ask call = {
		.op = BLX__OP_SQL, .encoded = &body, .what = "sql", .ret_op = ret_op};
	struct pending *pending;
	struct ask ask;
	int rv;

	if (client == NULL || text == NULL || cb == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "sql: client, text and cb must not be NULL");
	}
	rv = ask_init(&ask, client, text, opts, error);
	if (rv != 0) {
		return rv;
	}
	pending = blx__malloc(sizeof *pending);
	if (pending == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "sql: out of memory");
	}
	*pending = (struct pending){.cb = cb, .data = data};
	blx__buf_init(&body);
	blx__query_put(&body, &ask.query);
	call.timeout_ms = ask.timeout_ms;
	rv = blx__client_start(client, &call, on_queried, pending, error);
	if (rv != 0) {
		blx__free(pending);
	}
	return rv;
}
