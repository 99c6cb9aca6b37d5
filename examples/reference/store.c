/* SPDX-License-Identifier: Apache-2.0 */
/* Examples of reads, writes and transactions. */
#include "reference.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Prints a value that was current at most 100 ms ago. */
int print_port(blx_client *client, blx_error *error)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_value *value = NULL;
	int rv;

	opts.max_age_ms = 100;
	rv = blx_get(client, "/app/port", &opts, &value, NULL, error);
	if (rv == 0) {
		printf("%.*s\n", (int)blx_value_len(value), (const char *)blx_value_data(value));
	}
	blx_value_free(value);
	return rv;
}

/* Adds 1 to a counter, whatever other writers do. */
int increment(blx_client *client, blx_error *error)
{
	int rv;

	do {
		blx_value *value = NULL;
		uint64_t revision; /* 0 stands for "absent" */
		uint64_t count = 0;

		rv = blx_get_consistent(client, "/count", NULL, &value, NULL, error);
		if (rv != 0 && rv != BLX_ENOENT) {
			return rv;
		}
		if (rv == 0 && blx_value_len(value) == sizeof count) {
			memcpy(&count, blx_value_data(value), sizeof count);
		}
		revision = rv == 0 ? blx_value_revision(value) : 0;
		blx_value_free(value);
		count++;
		rv = blx_cas_revision(
			client, "/count", revision, &count, sizeof count, NULL, NULL, error);
	} while (rv == BLX_ECONFLICT);
	return rv;
}

/* Prints the names below /app, in pages of 100. */
int print_children(blx_client *client, blx_error *error)
{
	blx_list_opts opts = BLX_LIST_OPTS_INIT;
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	blx_list *page = NULL;
	int rv;

	opts.limit = 100;
	do {
		blx_list *next = NULL;

		opts.after = entry.name; /* borrowed from the previous page */
		rv = blx_list_children(client, "/app", &opts, &next, error);
		blx_list_free(page);
		page = next;
		for (size_t i = 0; rv == 0 && i < blx_list_count(page); i++) {
			rv = blx_list_at(page, i, &entry);
			puts(entry.name);
		}
	} while (rv == 0 && blx_list_more(page));
	blx_list_free(page);
	return rv;
}

/* Reads two values at one revision. */
int print_address(blx_client *client, blx_error *error)
{
	const char *paths[] = {"/app/host", "/app/port"};
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	blx_list *list = NULL;
	int rv = blx_get_many(client, paths, 2, NULL, &list, error);

	for (size_t i = 0; rv == 0 && i < 2; i++) {
		rv = blx_list_at(list, i, &entry);
		if (rv == 0 && entry.has_value) {
			printf("%s=%.*s\n", entry.name, (int)entry.value_len,
				(const char *)entry.value);
		}
	}
	blx_list_free(list);
	return rv;
}

/* Writes two values in one round of consensus. The commit reports any earlier error. */
int set_address(blx_client *client, blx_error *error)
{
	blx_batch *batch = NULL;
	int rv = blx_batch_create(&batch);

	if (rv == 0) {
		blx_batch_put(batch, "/app/host", "db1", 3);
		blx_batch_put(batch, "/app/port", "5432", 4);
		rv = blx_batch_commit(client, batch, NULL, NULL, error);
	}
	blx_batch_free(batch);
	return rv;
}

/* Claims a job, or learns who has it. */
int claim_job(blx_client *client, blx_error *error)
{
	blx_txn_op_result owner = BLX_TXN_OP_RESULT_INIT;
	blx_txn_result *result = NULL;
	blx_txn *txn = NULL;
	int rv = blx_txn_create(&txn);

	if (rv == 0) {
		blx_txn_if_absent(txn, "/jobs/7/owner");
		blx_txn_put(txn, "/jobs/7/owner", "n1", 2);
		blx_txn_else(txn);
		blx_txn_get(txn, "/jobs/7/owner");
		rv = blx_txn_commit(client, txn, NULL, &result, error);
	}
	if (rv == 0 && !blx_txn_result_succeeded(result) &&
		blx_txn_result_at(result, 0, &owner) == 0) {
		printf("%.*s has the job\n", (int)owner.value_len, (const char *)owner.value);
	}
	blx_txn_result_free(result);
	blx_txn_free(txn);
	return rv;
}

/* Puts a note that is removed as soon as the job has no owner. */
int note_progress(blx_client *client, blx_error *error)
{
	blx_txn *conditions = NULL;
	blx_txn *txn = NULL;
	int rv = blx_txn_create(&conditions);

	if (rv == 0 && (rv = blx_txn_create(&txn)) == 0) {
		blx_txn_if_exists(conditions, "/jobs/7/owner");
		blx_txn_put_while(txn, "/jobs/7/progress", "half", 4, conditions);
		rv = blx_txn_commit(client, txn, NULL, NULL, error);
	}
	blx_txn_free(txn);
	blx_txn_free(conditions);
	return rv;
}

/* Answers reads of /app from memory, at most a second old. Free the cache before the client. */
int open_cache(blx_client *client, blx_cache **ret_cache, blx_value **ret_port, blx_error *error)
{
	blx_cache_opts opts = BLX_CACHE_OPTS_INIT;
	int rv;

	opts.ttl_ms = 1000;
	rv = blx_cache_open(client, "/app/**", &opts, ret_cache, error);
	return rv == 0 ? blx_cache_get(*ret_cache, "/app/port", ret_port, error) : rv;
}
