/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a parsed file in batches. */
#include <blixard/transfer.h>

#include "core/base/opts.h"
#include "ops/base/json_text.h"
#include "ops/transfer/import_file.h"

#include <blixard/txn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A batch of this size keeps other writers waiting only briefly. */
#define BATCH_BYTES ((size_t)1 << 20)

struct blx_import {
	struct import_file file;
	size_t written;
	size_t unknown;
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
		if (i > first && (bytes > BATCH_BYTES || records > (size_t)BLX_TXN_RECORDS_MAX)) {
			break;
		}
	}
	return i;
}

int blx_import_write(blx_client *client, blx_import *values, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	blx_write_opts opts = {.size = sizeof opts, .timeout_ms = timeout_ms};
	blx_error why = BLX_ERROR_INIT;
	blx_batch *batch = NULL;
	size_t end;
	int rv;

	if (client == NULL || values == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "import: client and values must not be NULL");
	}
	end = batch_end(&values->file, values->written);
	if (end == values->written) {
		return 0;
	}
	if (blx_batch_create(&batch) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "import: out of memory");
	}
	for (size_t i = values->written; i < end; i++) {
		const struct import_entry *entry = &values->file.entries[i];

		(void)blx_batch_put(batch, entry->path, entry->value,
			entry->len); /* the commit reports errors */
	}
	rv = blx_batch_commit(client, batch, &opts, NULL, &why);
	blx_batch_free(batch);
	if (rv == 0) {
		values->written = end;
		values->unknown = 0;
		return 0;
	}
	if (why.outcome == BLX_OUTCOME_UNKNOWN) {
		values->unknown = end - values->written;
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
		.leased = file->leased,
		.flagged = file->flagged,
		.is_keys_only = file->has_etcd && file->count > 0 && file->filled == 0};
	if (values->written < file->count) {
		status.next_path = file->entries[values->written].path;
		status.next_line = file->entries[values->written].line;
	}
	BLX__OUT(ret_status, &status);
	return 0;
}
