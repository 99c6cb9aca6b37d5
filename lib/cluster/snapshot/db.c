/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/snapshot/db.h"

#include "cluster/snapshot/sqlite_shared.h"
#include "core/base/assert.h"
#include "core/base/codec.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* Steps of SQLite's virtual machine between two checks of the cancel flag: well under 10 ms. */
#define STEPS_PER_CHECK 10000

/* The limit for a string or blob in a file. A row of kv has at most a path and a value, and a
 * session has some replies. Anything longer is damaged and not worth the memory. */
#define LENGTH_MAX (64 * 1024 * 1024)

const struct blx__db_table blx__db_tables[BLX__DB_TABLES_COUNT] = {
	{"due", "CREATE TABLE due(map INTEGER, key BLOB, state BLOB, PRIMARY KEY(map, key)) "
		"WITHOUT ROWID"},
	{"kv", "CREATE TABLE kv(path TEXT PRIMARY KEY, value BLOB, create_revision INTEGER, "
	       "revision INTEGER, version INTEGER, keep BLOB) WITHOUT ROWID"},
	{"member",
		"CREATE TABLE member(id INTEGER PRIMARY KEY, name TEXT, address TEXT, role TEXT)"},
	{"meta", "CREATE TABLE meta(key TEXT PRIMARY KEY, value) WITHOUT ROWID"},
	{"session", "CREATE TABLE session(id INTEGER PRIMARY KEY, state BLOB)"},
};

/*
 * Measured with 10^6 rows of 256 bytes: a page size of 16 KiB writes and checks in about half
 * the time of 4 KiB, and 64 KiB is hardly faster. Rows arrive nearly in order, so a small cache
 * suffices, and a page is written while the CPU still has it cached. SQLite syncs nothing, because
 * the file counts only once it is complete and has its final name.
 */
static const char settings_write[] = "PRAGMA page_size=16384;"
				     "PRAGMA encoding='UTF-8';"
				     "PRAGMA cache_size=-512;"
				     "PRAGMA locking_mode=EXCLUSIVE;"
				     "PRAGMA journal_mode=OFF;"
				     "PRAGMA synchronous=OFF;"
				     "PRAGMA temp_store=MEMORY;";

static const char settings_read[] = "PRAGMA cache_size=-16384;"
				    "PRAGMA locking_mode=EXCLUSIVE;"
				    "PRAGMA temp_store=MEMORY;"
				    "PRAGMA cell_size_check=ON;"
				    "PRAGMA trusted_schema=OFF;"
				    "PRAGMA query_only=ON;";

static int on_steps(void *data)
{
	return blx__vfs_cancelled(data) ? 1 : 0;
}

/* For files that may come from others. Not for writing, because SQLite would then refuse to
 * work without a journal. */
static void harden(struct blx__db *db)
{
	PRE(!db->writing);

	(void)sqlite3_limit(db->handle, SQLITE_LIMIT_ATTACHED, db->is_attached ? 1 : 0);
	(void)sqlite3_limit(db->handle, SQLITE_LIMIT_LENGTH, LENGTH_MAX);
	(void)sqlite3_db_config(db->handle, SQLITE_DBCONFIG_DEFENSIVE, 1, NULL);
	(void)sqlite3_db_config(db->handle, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 0, NULL);
	(void)sqlite3_db_config(db->handle, SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, NULL);
	(void)sqlite3_db_config(db->handle, SQLITE_DBCONFIG_ENABLE_VIEW, 0, NULL);
}

static int db_connect(struct blx__db *db, const char *path, int flags)
{
	return sqlite3_open_v2(path, &db->handle,
		flags | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_PRIVATECACHE, db->vfs.name);
}

/* SQLite has not looked at the content of the file yet, so an automatic extension has failed. */
static bool is_refused(const struct blx__db *db, int rc)
{
	return rc != SQLITE_OK && rc != SQLITE_NOMEM && db->vfs.error.code == BLX_OK;
}

/* An extension that writes fails on a read-only file. It gets a database in memory instead, which
 * is emptied afterwards, so that the names of tables find the attached file. */
static int db_attach(struct blx__db *db)
{
	char *sql = sqlite3_mprintf("ATTACH %Q AS " BLX__DB_ATTACHED, db->path);
	int rc = sql != NULL ? sqlite3_exec(db->handle, sql, NULL, NULL, NULL) : SQLITE_NOMEM;

	sqlite3_free(sql);
	return rc;
}

static int db_open(
	struct blx__db *db, const struct blx__snapshot_ctl *ctl, int flags, blx_error *error)
{
	int rv = blx__vfs_init(&db->vfs, ctl, error);
	int rc;

	if (rv != BLX_OK) {
		return rv;
	}
	if (strlen(db->path) >= BLX__VFS_PATH_MAX) {
		return blx__error_set(error, BLX_EINVAL, "snapshot: the path is longer than %d",
			BLX__VFS_PATH_MAX);
	}
	db->vfs.is_read_only = !db->writing;
	rc = db_connect(db, db->path, flags);
	if (is_refused(db, rc) && !db->writing) {
		(void)sqlite3_close(db->handle);
		db->is_attached = true;
		rc = db_connect(db, ":memory:", SQLITE_OPEN_READWRITE);
	}
	if (is_refused(db, rc)) {
		return blx__error_set(error, BLX_EINVAL, "snapshot %s: SQLite refuses: %s",
			db->path,
			db->handle != NULL ? sqlite3_errmsg(db->handle) : sqlite3_errstr(rc));
	}
	if (rc == SQLITE_OK) {
		rc = blx__sqlite_reset(db->handle);
	}
	if (rc != SQLITE_OK) {
		return blx__db_fail(db, rc, error);
	}
	(void)sqlite3_extended_result_codes(db->handle, 1);
	sqlite3_progress_handler(db->handle, STEPS_PER_CHECK, on_steps, &db->vfs);
	return BLX_OK;
}

int blx__db_open_read(
	struct blx__db *db, const char *path, const struct blx__snapshot_ctl *ctl, blx_error *error)
{
	int rv;
	int rc;

	*db = (struct blx__db){.path = path};
	rv = db_open(db, ctl, SQLITE_OPEN_READONLY, error);
	if (rv != BLX_OK) {
		return rv;
	}
	harden(db);
	rc = db->is_attached ? db_attach(db) : SQLITE_OK;
	return rc == SQLITE_OK ? blx__db_exec(db, settings_read, error)
			       : blx__db_fail(db, rc, error);
}

int blx__db_open_write(
	struct blx__db *db, const char *path, const struct blx__snapshot_ctl *ctl, blx_error *error)
{
	int rv;

	*db = (struct blx__db){.path = path, .writing = true};
	rv = db_open(db, ctl, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, error);
	return rv != BLX_OK ? rv : blx__db_exec(db, settings_write, error);
}

int blx__db_close(struct blx__db *db, blx_error *error)
{
	int rv = BLX_OK;
	int rc = sqlite3_close(db->handle);

	INVARIANT(rc == SQLITE_OK); /* every function finalizes its statements */
	db->handle = NULL;
	if (db->vfs.error.code != BLX_OK) {
		rv = blx__db_fail(db, SQLITE_IOERR, error);
	}
	blx__vfs_finish(&db->vfs);
	return rv;
}

int blx__db_exec(struct blx__db *db, const char *sql, blx_error *error)
{
	int rc = sqlite3_exec(db->handle, sql, NULL, NULL, NULL);

	return rc == SQLITE_OK ? BLX_OK : blx__db_fail(db, rc, error);
}

int blx__db_prepare(struct blx__db *db, const char *sql, sqlite3_stmt **ret_stmt, blx_error *error)
{
	int rc = sqlite3_prepare_v2(db->handle, sql, -1, ret_stmt, NULL);

	return rc == SQLITE_OK ? BLX_OK : blx__db_fail(db, rc, error);
}

int blx__db_fail(struct blx__db *db, int rc, blx_error *error)
{
	PRE(rc != SQLITE_OK);
	if (db->vfs.error.code != BLX_OK) {
		blx__error_copy(error, &db->vfs.error);
		return db->vfs.error.code;
	}
	switch (rc & 0xff) {
	case SQLITE_NOMEM:
		return blx__error_set(error, BLX_ENOMEM, "snapshot %s: out of memory", db->path);
	case SQLITE_INTERRUPT:
		return blx__error_set(error, BLX_ECANCELED, "snapshot %s: canceled", db->path);
	default:
		break;
	}
	if (db->writing) {
		return blx__error_set(error, (rc & 0xff) == SQLITE_FULL ? BLX_ENOSPC : BLX_EIO,
			"writing snapshot %s: %s", db->path,
			db->handle != NULL ? sqlite3_errmsg(db->handle) : sqlite3_errstr(rc));
	}
	return blx__db_corrupt(db->path, error, "%s",
		db->handle != NULL ? sqlite3_errmsg(db->handle) : sqlite3_errstr(rc));
}

int blx__db_corrupt(const char *path, blx_error *error, const char *format, ...)
{
	char what[BLX_ERROR_MESSAGE_SIZE];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(what, sizeof what, format, args);
	va_end(args);
	/* The remedy comes before the cause, because the end of the message may be cut off. */
	return blx__error_set(
		error, BLX_ECORRUPT, "snapshot %s is damaged (use another copy): %s", path, what);
}

/* Returns the length of the well-formed sequence at p, or 0. */
static size_t sequence_len(const uint8_t *p, size_t left)
{
	static const struct {
		uint8_t first;
		uint8_t last;
		uint8_t len;
		uint8_t second_min;
		uint8_t second_max;
	} kinds[] = {
		{0xc2, 0xdf, 2, 0x80, 0xbf},
		{0xe0, 0xe0, 3, 0xa0, 0xbf},
		{0xe1, 0xec, 3, 0x80, 0xbf},
		{0xed, 0xed, 3, 0x80, 0x9f},
		{0xee, 0xef, 3, 0x80, 0xbf},
		{0xf0, 0xf0, 4, 0x90, 0xbf},
		{0xf1, 0xf3, 4, 0x80, 0xbf},
		{0xf4, 0xf4, 4, 0x80, 0x8f},
	};
	size_t i;
	size_t k;

	PRE(left > 0);

	for (i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
		if (p[0] < kinds[i].first || p[0] > kinds[i].last) {
			continue;
		}
		if (left < kinds[i].len || p[1] < kinds[i].second_min ||
			p[1] > kinds[i].second_max) {
			return 0;
		}
		for (k = 2; k < kinds[i].len; k++) {
			if ((p[k] & 0xc0) != 0x80) {
				return 0;
			}
		}
		return kinds[i].len;
	}
	return 0;
}

/* Returns whether the eight bytes at p are ASCII without NUL. Subtracting 1 from a NUL sets its
 * high bit. */
static bool is_ascii_word(const uint8_t *p)
{
	uint64_t word = blx__load_u64(p);

	return ((word | (word - UINT64_C(0x0101010101010101))) & UINT64_C(0x8080808080808080)) == 0;
}

bool blx__db_is_text(const void *data, size_t len)
{
	const uint8_t *p = data;
	const uint8_t *end = p + len;

	while (end - p >= 8 && is_ascii_word(p)) {
		p += 8;
	}
	while (p < end) {
		size_t step = *p != 0 && *p < 0x80 ? 1 : sequence_len(p, (size_t)(end - p));

		if (step == 0) {
			return false;
		}
		p += step;
	}
	return true;
}
