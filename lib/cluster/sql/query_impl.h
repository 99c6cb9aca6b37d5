/* SPDX-License-Identifier: Apache-2.0 */
/* The internals of a query: its limits, functions, table and temporary files. */
#ifndef BLX_SNAPSHOT_QUERY_IMPL_H
#define BLX_SNAPSHOT_QUERY_IMPL_H

#include "cluster/sql/query.h"
#include "core/os/resident.h"
#include "store/machine/image.h"
#include "store/machine/shard/holdings.h"

#include <sqlite3.h>
#include <stdbool.h>
#include <stddef.h>

/* The limit for a pattern of GLOB and LIKE, and for the set of characters of trim(). Matching
 * takes time proportional to the pattern's length times the text's, at most some 0.4 s. */
#define BLX__QUERY_PATTERN_MAX 256

/* The limit for the values that SQLite holds for a statement at the same time. */
#define BLX__QUERY_MEMORY_MAX ((sqlite3_int64)128 * 1024 * 1024)

/* The limits for copies of common table expressions, and for nested parentheses. */
#define BLX__QUERY_COPIES_MAX  64
#define BLX__QUERY_NESTING_MAX 128

/* ---- query_memory.c ---- */

struct blx__query_temp;

struct blx__query_memory {
	const struct blx__query_temp *temp; /* borrowed */
	sqlite3_int64 sqlite_begin; /* memory that SQLite used before; 0: SQLite does not count */
	struct blx__resident resident; /* is measured instead then */
};

/* Call this when the connection is open. */
void blx__query_memory_init(struct blx__query_memory *memory, const struct blx__query_temp *temp);
bool blx__query_memory_is_exceeded(struct blx__query_memory *memory);

/* ---- query.c ---- */

/* Keeps a running statement within its limits. */
struct blx__query_guard {
	const struct blx__query_opts *opts; /* borrowed */
	struct blx__query_memory memory;
	bool stopped;                  /* the caller no longer waits */
	bool greedy;                   /* the statement used too much memory */
	struct blx__holdings holdings; /* of the image */
	bool needs_shards;             /* a scan has reached one of their prefixes */
};

/* Checks the limits. Called between steps and before anything that may take long. */
bool blx__query_must_stop(struct blx__query_guard *guard);

/* ---- query_copies.c ---- */

/* Tries to switch off the optimizations that copy the expressions of subqueries. Call it before the
 * authorizer is set. Returns an SQLite code. */
int blx__query_copies_stop(sqlite3 *db, bool *ret_has_stopped);

/* ---- query_func.c ---- */

bool blx__query_may_call(const char *name);

/* Replaces functions of SQLite with ones that take linear time. Returns an SQLite code. */
int blx__query_functions(sqlite3 *db, struct blx__query_guard *guard);

/* ---- query_shape.c ---- */

/* True if SQLite can prepare the statement without making too many copies of its parts. */
bool blx__query_shape_fits(const char *sql, size_t len);

/* True if the statement may have a subquery or a common table expression. */
bool blx__query_has_subquery(const char *sql, size_t len);

/* ---- query_table.c ---- */

/* Registers the table "kv" of the image. guard is borrowed as long as the connection is open. */
int blx__query_table(sqlite3 *db, struct blx__query_guard *guard);

/* Converts the beginning of a path's text to the longest prefix that the keys of all such paths
 * share. Returns its length. *ret_none: no path begins like this. */
size_t blx__query_prefix(const char *text, size_t len, uint8_t *ret_key, bool *ret_none);

/* ---- query_temp.c ---- */

/* Files in memory with a common limit. */
struct blx__query_temp {
	sqlite3_vfs base;
	char name[40];
	size_t bytes;
	size_t max;
};

/* Registers the file system with SQLite under temp->name. Returns an SQLite code. */
int blx__query_temp_init(struct blx__query_temp *temp, size_t max);

/* Call this after all connections that use it are closed. */
void blx__query_temp_finish(struct blx__query_temp *temp);

#endif
