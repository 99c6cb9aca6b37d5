/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One SQLite connection to one image file, and what all its users share: the schema, the
 * settings, and the translation of SQLite's errors. One thread uses a connection, for the
 * length of one call.
 */
#ifndef BLX_SNAPSHOT_DB_H
#define BLX_SNAPSHOT_DB_H

#include "cluster/snapshot/vfs.h"
#include "core/base/error.h"

#include <sqlite3.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The tables, sorted by name. A valid file has exactly these tables, defined by exactly these
 * texts. */
struct blx__db_table {
	const char *name;
	const char *sql;
};

#define BLX__DB_TABLES_COUNT 5
extern const struct blx__db_table blx__db_tables[BLX__DB_TABLES_COUNT];

#define BLX__DB_ATTACHED "image"

struct blx__db {
	struct blx__vfs vfs;
	sqlite3 *handle;  /* owned */
	const char *path; /* borrowed; used in messages */
	bool writing;
	bool is_attached; /* the file is the schema BLX__DB_ATTACHED, and "main" is empty */
};

/* blx__db_open_read() opens the file with everything switched off that a hostile file could
 * use. blx__db_open_write() creates the file, which must not exist. Call blx__db_close() even
 * after a failure. */
int blx__db_open_read(struct blx__db *db, const char *path, const struct blx__snapshot_ctl *ctl,
	blx_error *error);
int blx__db_open_write(struct blx__db *db, const char *path, const struct blx__snapshot_ctl *ctl,
	blx_error *error);

/* Fails if the remaining data cannot be written. */
int blx__db_close(struct blx__db *db, blx_error *error);

int blx__db_exec(struct blx__db *db, const char *sql, blx_error *error);
int blx__db_prepare(struct blx__db *db, const char *sql, sqlite3_stmt **ret_stmt, blx_error *error);

/* Translates SQLite's last error and returns its code: an error of the disk itself, canceled, or
 * out of memory. Any other error means that the file is damaged (when reading) or
 * cannot be written. */
int blx__db_fail(struct blx__db *db, int rc, blx_error *error);

/* Sets BLX_ECORRUPT, because the file's content is damaged, and says what to do about it. */
__attribute__((format(printf, 3, 4))) int blx__db_corrupt(
	const char *path, blx_error *error, const char *format, ...);

/* True if data is valid UTF-8 (RFC 3629) without NUL. */
bool blx__db_is_text(const void *data, size_t len);

/* Frees a statement variable when it goes out of scope. */
static inline void blx__db_stmtp(sqlite3_stmt **stmt)
{
	(void)sqlite3_finalize(*stmt);
}

#define BLX__CLEANUP_STMT __attribute__((cleanup(blx__db_stmtp)))

#endif
