/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps SQLite from copying the expressions of subqueries. Its flattener and its push-down of
 * conditions copy an expression to each place that names it. A chain of subqueries multiplies the
 * copies, and SQLite checks no limit meanwhile.
 *
 * Only sqlite3_test_control() switches these optimizations off, and SQLite promises nothing about
 * it: a build may lack or ignore it, and a version may change its bits. So nothing relies on the
 * call. A probe with documented functions shows whether it has worked.
 */
#include "cluster/sql/query_impl.h"

#pragma weak sqlite3_test_control

#define FLATTENER 0x0001
#define PUSH_DOWN 0x1000

/* Either optimization copies the call to the condition, and so makes two calls for each row. */
#define PROBE_ROWS 2
static const char probe[] =
	"SELECT x FROM (SELECT blx_probe(column1) AS x FROM (VALUES (1), (2))) WHERE x";

static void on_call(sqlite3_context *context, int count, sqlite3_value **values)
{
	unsigned *calls = sqlite3_user_data(context);

	(void)count;
	(void)values;
	*calls += 1;
	sqlite3_result_int(context, 1);
}

int blx__query_copies_stop(sqlite3 *db, bool *ret_has_stopped)
{
	const int flags = SQLITE_UTF8 | SQLITE_DETERMINISTIC;
	unsigned calls = 0;
	int rc = sqlite3_create_function(db, "blx_probe", 1, flags, &calls, on_call, NULL, NULL);

	if (rc != SQLITE_OK) {
		return rc;
	}
	if (sqlite3_test_control != NULL) {
		(void)sqlite3_test_control(
			SQLITE_TESTCTRL_OPTIMIZATIONS, db, FLATTENER | PUSH_DOWN);
	}
	rc = sqlite3_exec(db, probe, NULL, NULL, NULL);
	if (rc == SQLITE_OK) {
		rc = sqlite3_create_function(db, "blx_probe", 1, flags, NULL, NULL, NULL, NULL);
	}
	if (rc == SQLITE_OK) {
		*ret_has_stopped = calls == PROBE_ROWS;
	}
	return rc;
}
