/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/opts.h"
#include "ops/base/timeout.h"

#include <blixard/admin.h>
#include <blixard/blixard.h>
#include <stdio.h>

/* The number of keys per transaction when a subtree is too large for one transaction. */
#define RM_PART 1000

/* Adds the removal of a list entry below path to the batch. */
static int batch_remove(
	blx_batch *batch, const char *path, const blx_list *list, size_t i, size_t *ret_count)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	char full[BLX_PATH_LEN_MAX + 2];

	(void)blx_list_at(list, i, &entry);
	if (!entry.has_value) {
		return 0;
	}
	(void)snprintf(full, sizeof full, "%s%s%s", path,
		path[0] != '\0' && path[strlen(path) - 1] == '/' ? "" : "/", entry.name);
	*ret_count += 1;
	return blx_batch_delete(batch, full);
}

/* Removes the next part of the subtree. *ret_count is the number of removed keys. */
static int rm_part(blx_client *client, int64_t deadline_ms, const char *path, size_t *ret_count,
	uint64_t *ret_revision, blx_error *error)
{
	blx_list_opts list_opts = BLX_LIST_OPTS_INIT;
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_batch *batch = NULL;
	blx_list *list = NULL;
	size_t i;
	int rv;

	*ret_count = 0;
	list_opts.flags = BLX_LIST_TREE | BLX_LIST_NO_VALUES;
	list_opts.limit = RM_PART;
	list_opts.timeout_ms = opts.timeout_ms = blx__timeout_left(deadline_ms);
	list_opts.consistency = BLX_READ_LINEARIZABLE;
	rv = blx_list_children(client, path, &list_opts, &list, error);
	if (rv != 0) {
		return rv;
	}
	rv = blx_batch_create(&batch);
	for (i = 0; rv == 0 && i < blx_list_count(list); i++) {
		rv = batch_remove(batch, path, list, i, ret_count);
	}
	if (rv != 0) {
		(void)blx__error_set(error, rv, "delete %s: collect the next keys", path);
	} else if (*ret_count > 0) {
		rv = blx_batch_commit(client, batch, &opts, ret_revision, error);
	}
	blx_batch_free(batch);
	blx_list_free(list);
	return rv;
}

int blx_delete_in_parts(blx_client *client, const char *path, uint32_t timeout_ms,
	uint64_t *ret_revision, blx_error *error)
{
	int64_t deadline_ms = blx__timeout_begin(timeout_ms);
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	uint64_t revision = 0;
	size_t count = 1;
	int rv = 0;

	while (rv == 0 && count > 0) {
		rv = rm_part(client, deadline_ms, path, &count, &revision, error);
	}
	if (rv == 0 && strcmp(path, "/") != 0) {
		opts.timeout_ms = blx__timeout_left(deadline_ms);
		rv = blx_delete(client, path, &opts, &revision, error);
		rv = rv == BLX_ENOENT || rv == BLX_ENOVALUE ? 0 : rv;
	}
	if (rv == 0 && ret_revision != NULL) {
		*ret_revision = revision;
	}
	return blx__error_leave(rv, error);
}
