/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/snapshot/sqlite_shared.h"

#include <sqlite3.h>
#include <stddef.h>

/* The settings that change the result of a statement. */
static const char default_settings[] = "PRAGMA query_only=OFF;"
				       "PRAGMA count_changes=OFF;"
				       "PRAGMA case_sensitive_like=OFF;"
				       "PRAGMA reverse_unordered_selects=OFF;";

/* A change of temp_store drops all temporary tables. */
static const char drop_temporary[] = "PRAGMA temp_store=FILE; PRAGMA temp_store=MEMORY;";

int blx__sqlite_check(bool has_threads, blx_error *error)
{
	sqlite3 *db = NULL;
	int rc = sqlite3_open_v2(
		":memory:", &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_FULLMUTEX, NULL);
	int rv = 0;

	if (rc == SQLITE_NOMEM) {
		rv = blx__error_set(error, BLX_ENOMEM, "create a member: out of memory");
	} else if (rc != SQLITE_OK) {
		rv = blx__error_set(error, BLX_EINVAL,
			"create a member: SQLite opens no database in this process; its automatic "
			"extensions must accept an empty one: %.120s",
			db != NULL ? sqlite3_errmsg(db) : sqlite3_errstr(rc));
	} else if (has_threads && sqlite3_db_mutex(db) == NULL) {
		/* sqlite3_threadsafe() knows only how SQLite was compiled. */
		rv = blx__error_set(error, BLX_EINVAL,
			"create a member: SQLite is in single-thread mode, but a member uses it on "
			"several threads; use SQLITE_CONFIG_MULTITHREAD, or BLX_NODE_NO_THREADS");
	}
	(void)sqlite3_close(db);
	return rv;
}

/* A connection that has run no statement about tables has loaded no schema. */
static bool has_schema(sqlite3 *db)
{
	int bytes = 0;
	int peak = 0;

	return sqlite3_db_status(db, SQLITE_DBSTATUS_SCHEMA_USED, &bytes, &peak, 0) != SQLITE_OK ||
	       bytes > 0;
}

static int drop_tables(sqlite3 *db)
{
	int rc = sqlite3_exec(db, drop_temporary, NULL, NULL, NULL);

	if (rc != SQLITE_OK || sqlite3_db_readonly(db, "main") == 1) {
		return rc;
	}
	rc = sqlite3_exec(db, "PRAGMA journal_mode=OFF", NULL, NULL, NULL);
	if (rc == SQLITE_OK) {
		(void)sqlite3_db_config(db, SQLITE_DBCONFIG_RESET_DATABASE, 1, NULL);
		rc = sqlite3_exec(db, "VACUUM", NULL, NULL, NULL);
		(void)sqlite3_db_config(db, SQLITE_DBCONFIG_RESET_DATABASE, 0, NULL);
	}
	return rc;
}

int blx__sqlite_reset(sqlite3 *db)
{
	bool has_tables = has_schema(db);
	int rc;

	(void)sqlite3_set_authorizer(db, NULL, NULL);
	(void)sqlite3_trace_v2(db, 0, NULL, NULL);
	(void)sqlite3_commit_hook(db, NULL, NULL);
	(void)sqlite3_rollback_hook(db, NULL, NULL);
	(void)sqlite3_update_hook(db, NULL, NULL);
	sqlite3_progress_handler(db, 0, NULL, NULL);
	rc = sqlite3_exec(db, default_settings, NULL, NULL, NULL);
	return rc == SQLITE_OK && has_tables ? drop_tables(db) : rc;
}
