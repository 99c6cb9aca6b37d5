/* SPDX-License-Identifier: Apache-2.0 */
/*
 * SQL over the live store. A query is one read-only statement over the table
 *
 *	kv(path TEXT, value, create_revision INTEGER, revision INTEGER,
 *	   version INTEGER)
 *
 * at one revision. A value that is UTF-8 without NUL is TEXT, so json_extract() works on
 * it. Any other value is a BLOB. Snapshot files use the same types. The column expires, which
 * "*" leaves out, is 1 for a value with a lease, a time to live or conditions.
 *
 * A statement cannot write, attach databases or change settings. It can use SQLite's
 * aggregate, window, date, JSON and mathematical functions, and the tables json_each and
 * json_tree. Three kinds of functions are not available: those whose run time is not
 * bounded by the length of their arguments (json_patch), those that create large values
 * (printf, zeroblob, randomblob), and those that reveal information about the process.
 *
 * The store accepts writes while a statement runs. Three kinds of conditions on path limit
 * the scan: "=", a GLOB that begins with fixed text, and "path >= ... AND path < ...". Any
 * other statement reads every value.
 *
 * With a handle of blx_node_client() the statement runs on the caller's thread, and on a
 * stack of its own if the caller has less than 1 MiB left. With a handle of
 * blx_client_open() it runs on a thread of the member, one statement at a time.
 * Up to 16 statements wait; one more fails with BLX_EBUSY.
 *
 * A statement that scans below a sharded prefix runs on a thread of the member, over a
 * consistent cut of all groups. The cut has each write that was acknowledged before the call,
 * and no half transaction. It takes time in proportion to all keys, and a quorum in each
 * group. The revision of the result is the greatest of all groups.
 *
 * A statement fails with BLX_ETOOBIG in these cases:
 *
 * - sorting and grouping need more than 256 MiB;
 * - the values that it holds at once need more than 128 MiB;
 * - one value is longer than 1 MiB + 64 KiB;
 * - the result is longer than BLX_SQL_BYTES_MAX;
 * - common table expressions expand to more than 64 copies.
 *
 * Patterns of GLOB and LIKE may have 256 bytes. A statement ends within a second of its
 * timeout.
 */
#ifndef BLIXARD_SQL_H
#define BLIXARD_SQL_H

#include <blixard/client.h>
#include <blixard/error.h>
#include <blixard/store.h>

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define BLX_SQL_TEXT_MAX       (8 * 1024)
#define BLX_SQL_PARAMS_MAX     64
#define BLX_SQL_PARAMS_LEN_MAX (64 * 1024) /* total for all parameters */
#define BLX_SQL_BYTES_MAX      (4 * 1024 * 1024)

typedef struct blx_sql blx_sql;

typedef struct blx_sql_opts {
	size_t size;
	uint32_t timeout_ms; /* this and the next three as in blx_read_opts */
	int consistency;
	uint64_t min_revision;
	uint32_t max_age_ms;
	const char *const *params; /* texts for ?1, ?2 and so on; a NULL pointer binds NULL */
	size_t params_count;       /* at most BLX_SQL_PARAMS_MAX */
} blx_sql_opts;

#define BLX_SQL_OPTS_INIT                                                                          \
	{                                                                                          \
		sizeof(blx_sql_opts), 0, 0, 0, 0, NULL, 0                                          \
	}
BLX_API void blx_sql_opts_init(blx_sql_opts *opts);

/*
 * Runs a statement and returns its complete result. opts may be NULL. All arguments are
 * borrowed until return.
 *
 * BLX_EINVAL: SQLite rejects the statement, with its message, or the statement does not
 * only read. BLX_ETOOBIG, BLX_ETIMEOUT, BLX_EBUSY, and the codes of blx_get().
 */
BLX_API int blx_sql_query(blx_client *client, const char *sql, const blx_sql_opts *opts,
	blx_sql **ret_sql, blx_error *error);

/* The callback owns sql and must free it. sql is NULL unless code is BLX_OK. error is never
 * NULL. */
typedef void (*blx_sql_cb)(int code, const blx_error *error, blx_sql *sql, void *data);

/* The asynchronous form of blx_sql_query(). Returns 0, or a negative code; cb then never fires.
 * ret_op may be NULL. */
BLX_API int blx_sql_query_async(blx_client *client, const char *sql, const blx_sql_opts *opts,
	blx_sql_cb cb, void *data, blx_op **ret_op, blx_error *error);

/* The result has one current row, so one thread at a time may use it. */

/* Returns the revision of the store that the statement has read. */
BLX_API uint64_t blx_sql_revision(const blx_sql *sql);
BLX_API uint64_t blx_sql_age_ms(const blx_sql *sql); /* Returns age_ms of blx_read_info. */
/* Return the number of rows, and of columns. */
BLX_API size_t blx_sql_rows(const blx_sql *sql);
BLX_API size_t blx_sql_columns(const blx_sql *sql);
/* Returns the name of a column, borrowed from the result. NULL: no such column. */
BLX_API const char *blx_sql_name(const blx_sql *sql, size_t column);

/* Moves to the next row; the first call moves to the first row. Returns 1 if there is a
 * row, 0 if not. */
BLX_API int blx_sql_next(blx_sql *sql);

enum blx_sql_type {
	BLX_SQL_NULL = 0,
	BLX_SQL_INTEGER = 1,
	BLX_SQL_REAL = 2,
	BLX_SQL_TEXT = 3,
	BLX_SQL_BLOB = 4
};

/* Return a column of the current row. If the column has another type, they return 0 or
 * NULL; blx_sql_real() also accepts an integer. Bytes are borrowed until the next
 * blx_sql_next(). Text is followed by a NUL. */
BLX_API int blx_sql_type(const blx_sql *sql, size_t column);
BLX_API int64_t blx_sql_integer(const blx_sql *sql, size_t column);
BLX_API double blx_sql_real(const blx_sql *sql, size_t column);
BLX_API const void *blx_sql_bytes(const blx_sql *sql, size_t column, size_t *ret_len);

BLX_API void blx_sql_free(blx_sql *sql); /* Frees the result. NULL is allowed. */

#ifdef __cplusplus
}
#endif

#endif
