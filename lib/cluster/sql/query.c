/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/sql/query.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "cluster/snapshot/db.h"
#include "store/machine/shard/ledger.h"
#include "cluster/sql/query_impl.h"
#include "cluster/snapshot/sqlite_shared.h"
#include "core/os/fiber.h"

#include <string.h>

/* Steps of SQLite's virtual machine between two checks of the limits. The number is small,
 * because one step may make a value of the maximum length. */
#define STEPS_PER_CHECK 16

#define CACHE_PRAGMA    "PRAGMA temp_store=FILE; PRAGMA cache_size=-2048; PRAGMA trusted_schema=OFF"

/* Limits for the text of a statement: selects joined by UNION and the like, arguments of a
 * function, and the depth of expressions. SQLite processes each of them in one step, without a
 * check of the limits. */
#define COMPOUND_MAX 50
#define ARGS_MAX     64
#define DEPTH_MAX    100

/* A statement that is being run. */
struct run {
	const struct blx__query *query;
	const struct blx__query_opts *opts;
	struct blx__query_temp temp;
	sqlite3 *db;
	sqlite3_stmt *stmt;
	struct blx__query_head head;
	struct blx__buf *buf;
	size_t begin; /* where the answer begins in buf */
	struct blx__query_guard guard;
	bool may_have_subquery; /* SQLite is known not to copy its expressions */
	blx_error *error;
};

/* ---- limits and permissions ----------------------------------------------------- */

bool blx__query_must_stop(struct blx__query_guard *guard)
{
	const struct blx__query_opts *opts = guard->opts;

	blx__fiber_yield();
	if (blx__query_memory_is_exceeded(&guard->memory)) {
		guard->greedy = true;
	}
	if (opts->stop != NULL && opts->stop(opts->data)) {
		guard->stopped = true;
	}
	return guard->greedy || guard->stopped;
}

static int on_steps(void *data)
{
	struct run *run = data;

	return blx__query_must_stop(&run->guard);
}

/* Allows a statement to read, and nothing else. */
static int on_authorize(
	void *data, int action, const char *a, const char *b, const char *c, const char *d)
{
	struct run *run = data;

	(void)a;
	(void)c;
	(void)d;
	if (blx__query_must_stop(&run->guard)) {
		return SQLITE_DENY;
	}
	switch (action) {
	case SQLITE_SELECT:
	case SQLITE_READ:
	case SQLITE_RECURSIVE:
		return SQLITE_OK;
	case SQLITE_FUNCTION:
		return blx__query_may_call(b) ? SQLITE_OK : SQLITE_DENY;
	default:
		return SQLITE_DENY;
	}
}

static void harden(sqlite3 *db)
{
	(void)sqlite3_limit(db, SQLITE_LIMIT_ATTACHED, 0);
	(void)sqlite3_limit(db, SQLITE_LIMIT_LENGTH, BLX__QUERY_LENGTH_MAX);
	(void)sqlite3_limit(db, SQLITE_LIMIT_SQL_LENGTH, BLX_SQL_TEXT_MAX + 1);
	(void)sqlite3_limit(db, SQLITE_LIMIT_COLUMN, BLX__QUERY_COLUMNS_MAX);
	(void)sqlite3_limit(db, SQLITE_LIMIT_VARIABLE_NUMBER, BLX_SQL_PARAMS_MAX);
	(void)sqlite3_limit(db, SQLITE_LIMIT_WORKER_THREADS, 0);
	(void)sqlite3_limit(db, SQLITE_LIMIT_COMPOUND_SELECT, COMPOUND_MAX);
	(void)sqlite3_limit(db, SQLITE_LIMIT_FUNCTION_ARG, ARGS_MAX);
	(void)sqlite3_limit(db, SQLITE_LIMIT_EXPR_DEPTH, DEPTH_MAX);
	(void)sqlite3_db_config(db, SQLITE_DBCONFIG_DEFENSIVE, 1, NULL);
	(void)sqlite3_db_config(db, SQLITE_DBCONFIG_ENABLE_LOAD_EXTENSION, 0, NULL);
}

static int fail(struct run *run, int rc)
{
	if (run->guard.stopped) {
		return blx__error_set(run->error, BLX_ECANCELED, "sql: canceled");
	}
	if (run->guard.needs_shards) {
		return blx__error_set(
			run->error, BLX__EMOVED, "sql: the statement reads sharded keys");
	}
	if (run->guard.greedy) {
		return blx__error_set(run->error, BLX_ETOOBIG,
			"sql: the values that it holds at once take more than %d MiB; read less "
			"at once",
			(int)(BLX__QUERY_MEMORY_MAX / 1024 / 1024));
	}
	switch (rc & 0xff) {
	case SQLITE_NOMEM:
		return blx__error_set(run->error, BLX_ENOMEM, "sql: out of memory");
	case SQLITE_FULL:
		return blx__error_set(run->error, BLX_ETOOBIG,
			"sql: sorting or grouping takes more than %zu MiB; read less at once",
			run->temp.max / 1024 / 1024);
	case SQLITE_TOOBIG:
		return blx__error_set(run->error, BLX_ETOOBIG,
			"sql: a text or blob has more than %d bytes", BLX__QUERY_LENGTH_MAX);
	case SQLITE_AUTH:
		return blx__error_set(run->error, BLX_EINVAL,
			"sql: only statements that read, with the functions of blixard/sql.h, are "
			"allowed: %.150s",
			sqlite3_errmsg(run->db));
	default:
		return blx__error_set(run->error, BLX_EINVAL, "sql: %.200s",
			run->db != NULL ? sqlite3_errmsg(run->db) : sqlite3_errstr(rc));
	}
}

/* ---- the answer ----------------------------------------------------------------- */

static void value_put(struct blx__buf *buf, sqlite3_stmt *stmt, int i)
{
	double real;
	uint64_t bits;
	const void *bytes;

	switch (sqlite3_column_type(stmt, i)) {
	case SQLITE_INTEGER:
		blx__put_u8(buf, BLX_SQL_INTEGER);
		blx__put_u64(buf, (uint64_t)sqlite3_column_int64(stmt, i));
		break;
	case SQLITE_FLOAT:
		real = sqlite3_column_double(stmt, i);
		memcpy(&bits, &real, sizeof bits);
		blx__put_u8(buf, BLX_SQL_REAL);
		blx__put_u64(buf, bits);
		break;
	case SQLITE_TEXT:
		bytes = sqlite3_column_text(stmt, i);
		blx__put_u8(buf, BLX_SQL_TEXT);
		blx__put_bytes(buf, bytes, (size_t)sqlite3_column_bytes(stmt, i));
		blx__put_u8(buf, 0);
		break;
	case SQLITE_BLOB:
		bytes = sqlite3_column_blob(stmt, i);
		blx__put_u8(buf, BLX_SQL_BLOB);
		blx__put_bytes(buf, bytes, (size_t)sqlite3_column_bytes(stmt, i));
		break;
	default:
		blx__put_u8(buf, BLX_SQL_NULL);
		break;
	}
}

/* Called before more bytes are added, so that the answer never exceeds its limit. */
static int check_size(struct run *run, size_t more)
{
	if (!blx__buf_ok(run->buf)) {
		return blx__error_set(run->error, BLX_ENOMEM, "sql: out of memory");
	}
	if (run->buf->len - run->begin + more > BLX_SQL_BYTES_MAX) {
		return blx__error_set(run->error, BLX_ETOOBIG,
			"sql: the result has more than %d MiB; add a LIMIT, or select less",
			BLX_SQL_BYTES_MAX / 1024 / 1024);
	}
	return 0;
}

static int names_put(struct run *run)
{
	uint32_t i;

	run->head.columns = (uint32_t)sqlite3_column_count(run->stmt);
	if (run->head.columns == 0) {
		return blx__error_set(
			run->error, BLX_EINVAL, "sql: the statement returns no columns");
	}
	for (i = 0; i < run->head.columns; i++) {
		const char *name = sqlite3_column_name(run->stmt, (int)i);

		if (name == NULL) {
			return blx__error_set(run->error, BLX_ENOMEM, "sql: out of memory");
		}
		blx__put_bytes(run->buf, name, strlen(name));
		blx__put_u8(run->buf, 0);
	}
	return check_size(run, 0);
}

static int row_put(struct run *run)
{
	int rv = 0;
	int i;

	for (i = 0; rv == 0 && i < (int)run->head.columns; i++) {
		int type = sqlite3_column_type(run->stmt, i);
		bool long_one = type == SQLITE_TEXT || type == SQLITE_BLOB;

		rv = check_size(run, long_one ? (size_t)sqlite3_column_bytes(run->stmt, i) : 0);
		if (rv == 0) {
			value_put(run->buf, run->stmt, i);
		}
	}
	return rv != 0 ? rv : check_size(run, 0);
}

static int rows_put(struct run *run)
{
	int rv = names_put(run);
	int rc = SQLITE_DONE;

	while (rv == 0 && (rc = sqlite3_step(run->stmt)) == SQLITE_ROW) {
		rv = row_put(run);
		run->head.rows++;
	}
	return rv != 0 || rc == SQLITE_DONE ? rv : fail(run, rc);
}

/* ---- running -------------------------------------------------------------------- */

static int run_open(struct run *run)
{
	int rc = blx__query_temp_init(
		&run->temp, run->opts->temp_max != 0 ? run->opts->temp_max : BLX__QUERY_TEMP_MAX);

	if (rc != SQLITE_OK) {
		return rc;
	}
	rc = sqlite3_open_v2(":memory:", &run->db,
		SQLITE_OPEN_READWRITE | SQLITE_OPEN_MEMORY | SQLITE_OPEN_NOMUTEX |
			SQLITE_OPEN_PRIVATECACHE,
		run->temp.name);
	if (rc == SQLITE_OK) {
		rc = blx__sqlite_reset(run->db);
	}
	if (rc == SQLITE_OK) {
		blx__query_memory_init(&run->guard.memory, &run->temp);
		harden(run->db);
		rc = sqlite3_exec(run->db, CACHE_PRAGMA, NULL, NULL, NULL);
	}
	if (rc == SQLITE_OK) {
		rc = blx__query_copies_stop(run->db, &run->may_have_subquery);
	}
	if (rc == SQLITE_OK) {
		rc = blx__query_table(run->db, &run->guard);
	}
	if (rc == SQLITE_OK) {
		rc = blx__query_functions(run->db, &run->guard);
	}
	if (rc == SQLITE_OK) {
		/* SQLite creates these tables when a statement first names them. The authorizer
		 * would not allow that, so name them now. */
		rc = sqlite3_exec(run->db, "SELECT path FROM kv LIMIT 0", NULL, NULL, NULL);
		/* Most builds of SQLite have these, but not all. */
		(void)sqlite3_exec(run->db,
			"SELECT 1 FROM json_each('[]'), json_tree('[]') LIMIT 0", NULL, NULL, NULL);
	}
	if (rc == SQLITE_OK) {
		(void)sqlite3_set_authorizer(run->db, on_authorize, run);
		sqlite3_progress_handler(run->db, STEPS_PER_CHECK, on_steps, run);
	}
	return rc;
}

/* True if only blanks and comments follow the statement. SQLite itself decides. */
static bool is_last(struct run *run, const char *tail, size_t left)
{
	sqlite3_stmt *more = NULL;
	int rc = sqlite3_prepare_v2(run->db, tail, (int)left, &more, NULL);
	bool nothing = rc == SQLITE_OK && more == NULL;

	(void)sqlite3_finalize(more);
	return nothing;
}

static int run_prepare(struct run *run)
{
	const struct blx__query *query = run->query;
	const char *tail;
	uint32_t i;
	int rc;

	if (!blx__query_shape_fits(query->sql, query->sql_len)) {
		return blx__error_set(run->error, BLX_ETOOBIG,
			"sql: its common table expressions name each other too often; they may "
			"become %d copies",
			BLX__QUERY_COPIES_MAX);
	}
	if (!run->may_have_subquery && blx__query_has_subquery(query->sql, query->sql_len)) {
		return blx__error_set(run->error, BLX_ETOOBIG,
			"sql: the cost of a subquery cannot be bounded with this build of SQLite "
			"%.20s; use no subquery, or an SQLite built without SQLITE_UNTESTABLE",
			sqlite3_libversion());
	}
	rc = sqlite3_prepare_v2(run->db, query->sql, (int)query->sql_len, &run->stmt, &tail);
	if (rc != SQLITE_OK) {
		return fail(run, rc);
	}
	if (run->stmt == NULL ||
		!is_last(run, tail, query->sql_len - (size_t)(tail - query->sql)) ||
		!sqlite3_stmt_readonly(run->stmt)) {
		return blx__error_set(run->error, BLX_EINVAL,
			"sql: there must be one statement, and it must read");
	}
	if ((uint32_t)sqlite3_bind_parameter_count(run->stmt) != query->params_count) {
		return blx__error_set(run->error, BLX_EINVAL,
			"sql: the statement has %d parameters, and %u are given",
			sqlite3_bind_parameter_count(run->stmt), query->params_count);
	}
	for (i = 0; rc == SQLITE_OK && i < query->params_count; i++) {
		if (query->params[i].text != NULL) {
			rc = sqlite3_bind_text(run->stmt, (int)i + 1, query->params[i].text,
				(int)query->params[i].len, SQLITE_STATIC);
		}
	}
	return rc != SQLITE_OK ? fail(run, rc) : 0;
}

static int run_all(struct run *run)
{
	int rc = run_open(run);
	int rv = rc != SQLITE_OK ? fail(run, rc) : run_prepare(run);

	return rv != 0 ? rv : rows_put(run);
}

int blx__query_run(const struct blx__query *query, const struct blx__query_opts *opts,
	struct blx__query_head *ret_head, struct blx__buf *buf, blx_error *error)
{
	struct run run = {.query = query,
		.opts = opts,
		.buf = buf,
		.begin = buf->len,
		.guard = {.opts = opts},
		.error = error,
		.head = {.revision = blx__image_meta(opts->image)->revision}};
	size_t params_len = 0;
	uint32_t i;
	int rv;
	int rc;

	for (i = 0; i < query->params_count && i < BLX_SQL_PARAMS_MAX; i++) {
		params_len += query->params[i].len;
	}
	if (query->sql_len > BLX_SQL_TEXT_MAX || query->params_count > BLX_SQL_PARAMS_MAX ||
		params_len > BLX_SQL_PARAMS_LEN_MAX) {
		return blx__error_set(error, BLX_ETOOBIG,
			"sql: a statement may have at most %d bytes, and %d parameters of %d bytes "
			"in total",
			BLX_SQL_TEXT_MAX, BLX_SQL_PARAMS_MAX, BLX_SQL_PARAMS_LEN_MAX);
	}
	blx__ledger_holdings(blx__image_ledger(opts->image), &run.guard.holdings);
	rv = run_all(&run);
	(void)sqlite3_finalize(run.stmt);
	rc = sqlite3_close(run.db);
	INVARIANT(rc == SQLITE_OK); /* every statement is finalized */
	blx__query_temp_finish(&run.temp);
	*ret_head = run.head;
	return rv;
}
