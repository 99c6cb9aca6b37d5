/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a parsed file in batches. */
#include <blixard/transfer.h>

#include "core/base/opts.h"
#include "ops/base/json_text.h"
#include "ops/base/timeout.h"
#include "ops/transfer/expiring.h"
#include "ops/transfer/import_file.h"
#include "ops/transfer/put.h"

#include <blixard/txn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A batch of this size keeps other writers waiting only briefly. */
#define BATCH_BYTES ((size_t)1 << 20)
/* Each of these entries takes a guard and a put. */
#define BARE_BATCH 256
/* How often a batch of them is tried while other writers create its paths. */
#define BARE_TRIES 5

struct blx_import {
	struct import_file file;
	size_t written;
	size_t unknown;
	size_t kept;
	size_t skipped;     /* the first misfits */
	size_t overwritten; /* written entries with ends_expiry, and without is_leased */
};

int blx_import_create(
	const void *text, size_t len, const char *prefix, blx_import **ret_import, blx_error *error)
{
	BLX__ENTER_WRITE(error);
	BLX__JSON_LOCALE;

	char fault[IMPORT_FAULT_SIZE] = "read the input";
	char root[BLX_PATH_LEN_MAX] = "";
	blx_import *import;
	int rv;

	if ((text == NULL && len > 0) || ret_import == NULL ||
		(prefix != NULL && (prefix[0] != '/' || strlen(prefix) >= sizeof root))) {
		return blx__error_set(error, BLX_EINVAL,
			"import: text and ret_import must not be NULL, and prefix must be a path");
	}
	if (prefix != NULL) {
		(void)snprintf(root, sizeof root, "%.*s",
			(int)strlen(prefix) - (prefix[strlen(prefix) - 1] == '/'), prefix);
	}
	import = calloc(1, sizeof *import);
	rv = import != NULL
		     ? blx__import_file_parse(len > 0 ? text : "", len, root, &import->file, fault)
		     : BLX_ENOMEM;
	if (rv != 0) {
		free(import);
		return blx__error_set(error, rv, "%s", fault);
	}
	*ret_import = import;
	return 0;
}

void blx_import_free(blx_import *values)
{
	if (values != NULL) {
		blx__import_file_finish(&values->file);
		free(values);
	}
}

/* Returns the index after the batch that begins at first. */
static size_t batch_end(const struct import_file *file, size_t first)
{
	size_t bytes = 0;
	size_t records = 0;
	size_t i;

	for (i = first; i < file->count && i - first < BLX_TXN_OPS_MAX; i++) {
		const struct import_entry *entry = &file->entries[i];

		bytes += strlen(entry->path) + entry->len;
		records += entry->path[1] == ':' ? entry->len : 0;
		if (entry->is_bare != file->entries[first].is_bare ||
			(entry->is_bare && i - first == BARE_BATCH)) {
			break;
		}
		if (i > first && (bytes > BATCH_BYTES || records > (size_t)BLX_TXN_RECORDS_MAX)) {
			break;
		}
	}
	return i;
}

static int put_all(blx_client *client, const struct import_entry *entries, size_t count,
	const blx_write_opts *opts, blx_error *error)
{
	blx_txn *txn = NULL;
	int rv = blx_txn_create(&txn);

	for (size_t i = 0; rv == 0 && i < count; i++) {
		rv = blx__transfer_put(txn, entries[i].path, entries[i].value, entries[i].len);
	}
	rv = rv == 0 ? blx_txn_commit(client, txn, opts, NULL, error)
		     : blx__error_set(error, BLX_ENOMEM, "import: out of memory");
	blx_txn_free(txn);
	return rv;
}

/* Creates the paths that have no value. BLX_ECONFLICT: one has got a value in the meantime. */
static int put_absent(blx_client *client, const struct import_entry *entries, size_t count,
	const blx_write_opts *opts, size_t *ret_kept, blx_error *error)
{
	blx_read_opts how = {.size = sizeof how,
		.timeout_ms = opts->timeout_ms,
		.consistency = BLX_READ_LINEARIZABLE};
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	const char *paths[BARE_BATCH];
	blx_list *list = NULL;
	blx_txn *txn = NULL;
	size_t kept = 0;
	int rv;

	for (size_t i = 0; i < count; i++) {
		paths[i] = entries[i].path;
	}
	rv = blx_get_many(client, paths, count, &how, &list, error);
	if (rv == 0 && blx_txn_create(&txn) != 0) {
		rv = blx__error_set(error, BLX_ENOMEM, "import: out of memory");
	}
	for (size_t i = 0; rv == 0 && blx_list_at(list, i, &entry) == 0; i++) {
		if (entry.has_value) {
			kept++;
		} else { /* the commit reports errors */
			(void)blx_txn_if_absent(txn, paths[i]);
			(void)blx_txn_put(txn, paths[i], "", 0);
		}
	}
	if (rv == 0 && kept < count) {
		rv = blx_txn_commit(client, txn, opts, NULL, error);
	}
	blx_txn_free(txn);
	blx_list_free(list);
	*ret_kept = kept;
	return rv;
}

/* Reduces *count if the existing values are too large for one read. */
static int put_bare(blx_client *client, blx_import *values, size_t *count,
	const blx_write_opts *opts, blx_error *error)
{
	const struct import_entry *entries = values->file.entries + values->written;
	size_t kept = 0;
	int tries = 0;
	int rv;

	while ((rv = put_absent(client, entries, *count, opts, &kept, error)) != 0) {
		if (rv == BLX_ETOOBIG && *count > 1) {
			*count /= 2;
		} else if (rv != BLX_ECONFLICT || ++tries == BARE_TRIES) {
			return rv;
		}
	}
	values->kept += kept;
	return 0;
}

/* Only a report depends on this, so it takes at most half of the time, and fails no import. */
static void mark_expiring(blx_client *client, blx_import *values, int64_t deadline_ms)
{
	(void)blx__expiring_mark(
		client, &values->file, deadline_ms - blx__timeout_left(deadline_ms) / 2);
}

static void note_written(blx_import *values, size_t count)
{
	for (; count > 0; count--) {
		const struct import_entry *entry = &values->file.entries[values->written++];

		values->overwritten += entry->ends_expiry && !entry->is_leased;
	}
	values->unknown = 0;
}

int blx_import_skip(blx_import *values, const char **ret_cause, int *ret_code)
{
	if (values == NULL || ret_cause == NULL || ret_code == NULL) {
		return BLX_EINVAL;
	}
	if (values->skipped == values->file.misfits_count) {
		return BLX_ENOENT;
	}
	*ret_cause = values->file.misfits[values->skipped].cause;
	*ret_code = values->file.misfits[values->skipped++].code;
	return 0;
}

int blx_import_write(blx_client *client, blx_import *values, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	blx_write_opts opts = {.size = sizeof opts, .timeout_ms = timeout_ms};
	int64_t deadline_ms = blx__timeout_begin(timeout_ms);
	blx_error why = BLX_ERROR_INIT;
	const struct import_entry *first;
	size_t count;
	int rv;

	if (client == NULL || values == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "import: client and values must not be NULL");
	}
	if (values->skipped < values->file.misfits_count) {
		const struct import_misfit *misfit = &values->file.misfits[values->skipped];

		return blx__error_set(error, misfit->code, "%s", misfit->cause);
	}
	count = batch_end(&values->file, values->written) - values->written;
	if (count == 0) {
		return 0;
	}
	if (values->written == 0 && values->unknown == 0) {
		mark_expiring(client, values, deadline_ms);
		opts.timeout_ms = blx__timeout_left(deadline_ms);
	}
	first = &values->file.entries[values->written];
	rv = first->is_bare ? put_bare(client, values, &count, &opts, &why)
			    : put_all(client, first, count, &opts, &why);
	if (rv == 0) {
		note_written(values, count);
		return 0;
	}
	if (why.outcome == BLX_OUTCOME_UNKNOWN) {
		values->unknown = count;
	}
	blx__error_copy(error, &why);
	return rv;
}

void blx_import_status_init(blx_import_status *status)
{
	if (status != NULL) {
		*status = (blx_import_status)BLX_IMPORT_STATUS_INIT;
	}
}

int blx_import_status_get(const blx_import *values, blx_import_status *ret_status, blx_error *error)
{
	BLX__ENTER(error);

	const struct import_file *file;
	blx_import_status status;

	if (values == NULL || ret_status == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "import: values and ret_status must not be NULL");
	}
	if (BLX__OUT_CHECK(ret_status, BLX_IMPORT_STATUS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	file = &values->file;
	status = (blx_import_status){.entries = file->count,
		.written = values->written,
		.unknown = values->unknown,
		.folders = file->folders,
		.leased = file->leased + values->overwritten,
		.flagged = file->flagged,
		.is_keys_only = file->bare > 0,
		.kept = values->kept,
		.escaped = file->escaped,
		.invalid = file->misfits_count};
	if (values->written < file->count) {
		status.next_path = file->entries[values->written].path;
		status.next_line = file->entries[values->written].line;
	}
	BLX__OUT(ret_status, &status);
	return 0;
}
