/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps one SQLite connection for the snapshots of a run. A run writes about 70 tiny ones, and it
 * took a quarter of its time to open a connection and create the tables for each.
 *
 * The connection has a file in memory with empty tables, the blank. For each snapshot, the member's
 * new file takes the place of that file, and pages that it lacks are read from the blank. SQLite
 * sees a file that another process has changed, drops its cache, and keeps the schema and the
 * statements. All rows still go through the library and SQLite, and all pages go to the member's
 * disk, in order. mutate.h says how the calls come here.
 */
#include "cluster/snapshot/db.h"
#include "core/base/assert.h"
#include "sim/world/memory.h"

#include <string.h>

/* One of this many snapshots gets its own connection, so that faults still meet the set-up. */
#define OWN_EVERY 32

#define STMTS_MAX 8

int __real_blx__db_open_write(struct blx__db *db, const char *path,
	const struct blx__snapshot_ctl *ctl, blx_error *error);
int __wrap_blx__db_open_write(struct blx__db *db, const char *path,
	const struct blx__snapshot_ctl *ctl, blx_error *error);
int __real_blx__db_exec(struct blx__db *db, const char *sql, blx_error *error);
int __wrap_blx__db_exec(struct blx__db *db, const char *sql, blx_error *error);
int __real_blx__db_prepare(
	struct blx__db *db, const char *sql, sqlite3_stmt **ret_stmt, blx_error *error);
int __wrap_blx__db_prepare(
	struct blx__db *db, const char *sql, sqlite3_stmt **ret_stmt, blx_error *error);
int __real_sqlite3_finalize(sqlite3_stmt *stmt);
int __wrap_sqlite3_finalize(sqlite3_stmt *stmt);
int __real_blx__db_close(struct blx__db *db, blx_error *error);
int __wrap_blx__db_close(struct blx__db *db, blx_error *error);

static struct {
	struct blx__db db; /* its handle is NULL: not open */
	uint8_t *blank;    /* owned until the process ends */
	size_t blank_len;
	size_t page_len;
	struct blx__db *user;   /* borrowed; NULL: writes go to the blank */
	struct blx__file *file; /* owned; of the user */
	uint64_t written;       /* the length of that file */
	unsigned snapshots;
	sqlite3_stmt *stmts[STMTS_MAX]; /* owned */
	unsigned stmts_count;
} kept;

/* ---- the file that the connection sees ---- */

static int on_open(const struct blx__files *files, const char *path, unsigned flags,
	struct blx__file **ret_file, blx_error *error)
{
	static struct blx__file file;

	file.files = files;
	kept.blank_len = 0;
	*ret_file = &file;
	return 0;
}

static void on_close(struct blx__file *file)
{
}

static int on_size(struct blx__file *file, uint64_t *ret_size, blx_error *error)
{
	*ret_size = kept.written > kept.blank_len ? kept.written : kept.blank_len;
	return 0;
}

/* The user reports the first error of its own vfs. */
static int pass_on(int rv, const blx_error *error)
{
	if (rv != 0 && kept.user->vfs.error.code == 0) {
		blx__error_copy(&kept.user->vfs.error, error);
	}
	return rv;
}

static int on_read(struct blx__file *file, void *data, size_t len, uint64_t offset, size_t *ret_len,
	blx_error *error)
{
	if (offset < kept.written) {
		return pass_on(
			kept.file->files->ops->read(kept.file, data, len, offset, ret_len, error),
			error);
	}
	*ret_len = offset + len <= kept.blank_len ? len : 0;
	if (*ret_len > 0) {
		memcpy(data, kept.blank + offset, len);
	}
	return 0;
}

static int write_page(const void *data, uint64_t offset, blx_error *error)
{
	if (blx__vfs_cancelled(&kept.user->vfs)) {
		blx__error_copy(error, &kept.user->vfs.error);
		return BLX_ECANCELED;
	}
	if (kept.user->vfs.pages != NULL &&
		blx__pages_record(kept.user->vfs.pages, data, kept.page_len, offset) != 0) {
		return pass_on(blx__error_set(error, BLX_ENOMEM, "snapshot: out of memory"), error);
	}
	kept.written = offset < kept.written ? kept.written : offset + kept.page_len;
	return pass_on(
		kept.file->files->ops->write(kept.file, data, kept.page_len, offset, error), error);
}

/* SQLite does not write the page of a table that stays empty. */
static int write_blank_until(uint64_t end, blx_error *error)
{
	int rv = 0;

	while (rv == 0 && kept.written < end && kept.written < kept.blank_len) {
		rv = write_page(kept.blank + kept.written, kept.written, error);
	}
	return rv;
}

static int on_write(
	struct blx__file *file, const void *data, size_t len, uint64_t offset, blx_error *error)
{
	int rv;

	if (kept.user == NULL) {
		if (offset + len > kept.blank_len) {
			kept.blank_len = (size_t)offset + len;
			kept.blank = sim_resize(kept.blank, kept.blank_len);
		}
		memcpy(kept.blank + offset, data, len);
		kept.page_len = len;
		return 0;
	}
	INVARIANT(len == kept.page_len);
	rv = write_blank_until(offset, error);
	return rv != 0 ? rv : write_page(data, offset, error);
}

static int on_sync(struct blx__file *file, blx_error *error)
{
	return pass_on(kept.file->files->ops->sync(kept.file, error), error);
}

/* ---- the connection ---- */

static void kept_open(void)
{
	static const struct blx__files_ops ops = {.open = on_open,
		.close = on_close,
		.size = on_size,
		.read = on_read,
		.write = on_write,
		.sync = on_sync};
	static const struct blx__files files = {.ops = &ops};
	static const struct blx__snapshot_ctl ctl = {.files = &files};
	int rv = __real_blx__db_open_write(&kept.db, "/blank", &ctl, NULL);
	size_t i;

	/* With an exclusive lock, SQLite would not look for changes of others. */
	rv |= __real_blx__db_exec(&kept.db, "PRAGMA locking_mode=NORMAL; BEGIN", NULL);
	for (i = 0; i < BLX__DB_TABLES_COUNT; i++) {
		rv |= __real_blx__db_exec(&kept.db, blx__db_tables[i].sql, NULL);
	}
	rv |= __real_blx__db_exec(&kept.db, "COMMIT", NULL);
	INVARIANT(rv == 0);
}

static void kept_close(void)
{
	while (kept.stmts_count > 0) {
		(void)__real_sqlite3_finalize(kept.stmts[--kept.stmts_count]);
	}
	(void)__real_blx__db_close(&kept.db, NULL);
}

int __wrap_blx__db_open_write(
	struct blx__db *db, const char *path, const struct blx__snapshot_ctl *ctl, blx_error *error)
{
	int rv;

	PRE(kept.user == NULL); /* a work runs in one piece */

	if (++kept.snapshots % OWN_EVERY == 0) {
		return __real_blx__db_open_write(db, path, ctl, error);
	}
	if (kept.db.handle == NULL) {
		kept_open();
	}
	*db = (struct blx__db){.vfs = {.ctl = ctl, .error = BLX_ERROR_INIT},
		.handle = kept.db.handle,
		.path = path,
		.writing = true};
	kept.user = db;
	kept.db.vfs.unsynced = 0;
	rv = ctl->files->ops->open(ctl->files, path,
		BLX__OPEN_WRITE | BLX__OPEN_CREATE | BLX__OPEN_EXCLUSIVE, &kept.file, error);
	return pass_on(rv, error);
}

int __wrap_blx__db_exec(struct blx__db *db, const char *sql, blx_error *error)
{
	size_t i;

	for (i = 0; db == kept.user && i < BLX__DB_TABLES_COUNT; i++) {
		if (sql == blx__db_tables[i].sql) {
			return 0;
		}
	}
	return __real_blx__db_exec(db, sql, error);
}

int __wrap_blx__db_prepare(
	struct blx__db *db, const char *sql, sqlite3_stmt **ret_stmt, blx_error *error)
{
	unsigned i;
	int rv;

	for (i = 0; db == kept.user && i < kept.stmts_count; i++) {
		if (strcmp(sqlite3_sql(kept.stmts[i]), sql) == 0) {
			*ret_stmt = kept.stmts[i];
			return 0;
		}
	}
	rv = __real_blx__db_prepare(db, sql, ret_stmt, error);
	if (rv == 0 && db == kept.user) {
		INVARIANT(kept.stmts_count < STMTS_MAX);
		kept.stmts[kept.stmts_count++] = *ret_stmt;
	}
	return rv;
}

int __wrap_sqlite3_finalize(sqlite3_stmt *stmt)
{
	if (stmt == NULL || sqlite3_db_handle(stmt) != kept.db.handle) {
		return __real_sqlite3_finalize(stmt);
	}
	(void)sqlite3_reset(stmt);
	return sqlite3_clear_bindings(stmt);
}

int __wrap_blx__db_close(struct blx__db *db, blx_error *error)
{
	blx_error why = BLX_ERROR_INIT;

	if (db != kept.user) {
		return __real_blx__db_close(db, error);
	}
	if (db->vfs.error.code != 0 || !sqlite3_get_autocommit(db->handle)) {
		kept_close(); /* without a journal, it cannot roll back */
	} else {
		(void)write_blank_until(kept.blank_len, &why); /* the error is in the vfs */
	}
	if (kept.file != NULL) {
		kept.file->files->ops->close(kept.file);
	}
	kept.file = NULL;
	kept.user = NULL;
	kept.written = 0;
	db->handle = NULL;
	return db->vfs.error.code != 0 ? blx__db_fail(db, SQLITE_IOERR, error) : 0;
}
