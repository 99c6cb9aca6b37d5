/* SPDX-License-Identifier: Apache-2.0 */
/* What a program that runs a member reads of it in its log, for an audit. */
#include "one.h"
#include "support/test.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SETTING "/:config/quota.keys"

static struct one one;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static char fields_text[8192]; /* of all messages with fields */
static char plain_text[1024];  /* the latest of the others that says who asked */

static void on_log(int level, const char *component, const char *message, void *data)
{
	(void)pthread_mutex_lock(&lock);
	if (strstr(message, "asked to") != NULL) {
		(void)snprintf(plain_text, sizeof plain_text, "%s", message);
	}
	(void)pthread_mutex_unlock(&lock);
}

static void on_fields(int level, const char *component, const char *message,
	const blx_log_field *fields, size_t count, void *data)
{
	size_t len;
	size_t i;

	(void)pthread_mutex_lock(&lock);
	len = strlen(fields_text);
	for (i = 0; i < count && len < sizeof fields_text; i++) {
		len += (size_t)snprintf(fields_text + len, sizeof fields_text - len, "%s=%s\n",
			fields[i].name, fields[i].value);
	}
	(void)pthread_mutex_unlock(&lock);
}

static void begin(void)
{
	blx_log_set(BLX_LOG_INFO, on_log, NULL);
	blx_log_fields_set(on_fields);
	one_init(&one, true);
}

static void end(void)
{
	one_finish(&one);
	blx_log_fields_set(NULL);
	blx_log_set(0, NULL, NULL);
}

static void has(const char *text, const char *part)
{
	(void)pthread_mutex_lock(&lock);
	cr_assert_not_null(strstr(text, part), "no %s in: %s", part, text);
	(void)pthread_mutex_unlock(&lock);
}

Test(log, the_fields_say_who_wrote_a_record, .init = begin, .fini = end)
{
	char line[64];

	(void)one_put(&one, SETTING, "50");
	(void)snprintf(line, sizeof line, "SUBJECT=uid:%u\n", (unsigned)getuid());
	has(fields_text, line);
	(void)snprintf(line, sizeof line, "ORIGIN=a pid %u\n", (unsigned)getpid());
	has(fields_text, line);
	has(fields_text, "OPERATION=write " SETTING);
	has(fields_text, "\nREQUEST=");
	has(fields_text, "\nREVISION=2\n");
	has(fields_text, "\nRESULT=done\n");
	cr_assert_str_eq(plain_text, "", "told once");
}

static void commit_with_failing_guard(const char *path_of_else)
{
	blx_error error = BLX_ERROR_INIT;
	blx_txn *txn = NULL;

	cr_assert_eq(blx_txn_create(&txn), 0);
	cr_assert_eq(blx_txn_if_exists(txn, "/absent"), 0);
	cr_assert_eq(blx_txn_put(txn, SETTING, "50", 2), 0);
	cr_assert_eq(blx_txn_else(txn), 0);
	cr_assert_eq(path_of_else != NULL ? blx_txn_put(txn, path_of_else, "10s", 3)
					  : blx_txn_get(txn, SETTING),
		0);
	cr_assert_eq(blx_txn_commit(one.client, txn, NULL, NULL, &error), 0, "%s", error.message);
	blx_txn_free(txn);
}

Test(log, only_the_branch_that_was_taken_is_logged, .init = begin, .fini = end)
{
	commit_with_failing_guard(NULL);
	commit_with_failing_guard("/:config/failover.time");
	has(fields_text, "OPERATION=write /:config/failover.time\n");
	(void)pthread_mutex_lock(&lock);
	cr_assert_null(strstr(fields_text, SETTING), "%s", fields_text);
	(void)pthread_mutex_unlock(&lock);
}

Test(log, an_event_has_the_fields_that_apply, .init = begin, .fini = end)
{
	(void)one_put(&one, SETTING, "50");
	has(fields_text, "BLX_EVENT=start\nBLX_MEMBER=a\nMESSAGE_ID=");
	has(fields_text, "MESSAGE_ID=519c671e772d482e9fb7d77183ec1d1c\n"
			 "BLX_EVENT=leader\nBLX_MEMBER=a\nBLX_GROUP=0\nBLX_PEER=a\nBLX_TERM=");
	has(fields_text, "BLX_EVENT=request\nBLX_MEMBER=a\nBLX_REQUEST=");
}

/* It has everything, also what no rule lets others read. */
Test(log, the_fields_say_who_saved_a_snapshot, .init = begin, .fini = end)
{
	blx_error error = BLX_ERROR_INIT;
	char path[192];

	(void)snprintf(path, sizeof path, "%s/saved.db", one.data_dir);
	cr_assert_eq(blx_snapshot_save(one.client, path, 0, &error), 0, "%s", error.message);
	has(fields_text, "OPERATION=save all values in a snapshot\n");
}

Test(log, without_a_callback_for_fields_the_message_says_it, .init = begin, .fini = end)
{
	char line[64];

	blx_log_fields_set(NULL);
	(void)one_put(&one, SETTING, "50");
	(void)snprintf(line, sizeof line, "a: uid:%u asked to write /:config/", (unsigned)getuid());
	has(plain_text, line);
}
