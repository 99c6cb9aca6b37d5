/* SPDX-License-Identifier: Apache-2.0 */
/* One query serves the whole import, because each query over shards takes time for all keys. */
#include "ops/transfer/expiring.h"

#include "ops/base/timeout.h"

#include <blixard/sql.h>
#include <blixard/store.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The rows of a page. Longer paths than 200 bytes need smaller pages. */
#define PAGE_ROWS 16384

struct search {
	struct import_entry **sorted; /* owned: the entries that overwrite, by path */
	size_t count;
	size_t at; /* the entries before this one are done */
	unsigned page_rows;
};

static int compare_entries(const void *a, const void *b)
{
	return strcmp(
		(*(struct import_entry *const *)a)->path, (*(struct import_entry *const *)b)->path);
}

/* The rows have the order of the entries. Of several entries with one path, one counts. */
static void mark_page(struct search *search, blx_sql *rows)
{
	while (blx_sql_next(rows) == 1) {
		size_t len;
		const char *path = blx_sql_bytes(rows, 0, &len);
		bool is_marked = false;
		int order;

		while (path != NULL && search->at < search->count &&
			(order = strcmp(search->sorted[search->at]->path, path)) <= 0) {
			search->sorted[search->at++]->ends_expiry = order == 0 && !is_marked;
			is_marked = is_marked || order == 0;
		}
	}
	if (blx_sql_rows(rows) < search->page_rows) {
		search->at = search->count;
	}
}

static int read_page(blx_client *client, struct search *search, int64_t deadline_ms)
{
	const char *params[] = {
		search->sorted[search->at]->path, search->sorted[search->count - 1]->path};
	blx_sql_opts opts = {.size = sizeof opts,
		.timeout_ms = blx__timeout_left(deadline_ms),
		.consistency = BLX_READ_LINEARIZABLE,
		.params = params,
		.params_count = 2};
	blx_sql *rows = NULL;
	char sql[128];
	int rv;

	(void)snprintf(sql, sizeof sql,
		"SELECT path FROM kv WHERE path >= ?1 AND path <= ?2 AND expires "
		"ORDER BY path LIMIT %u",
		search->page_rows);
	rv = blx_sql_query(client, sql, &opts, &rows, NULL);
	if (rv == BLX_ETOOBIG && search->page_rows > 1) {
		search->page_rows /= 2;
		return 0;
	}
	if (rv == 0) {
		mark_page(search, rows);
	}
	blx_sql_free(rows);
	return rv;
}

int blx__expiring_mark(blx_client *client, struct import_file *file, int64_t deadline_ms)
{
	struct search search = {.sorted = calloc(file->count + 1, sizeof(struct import_entry *)),
		.page_rows = PAGE_ROWS};
	int rv = 0;

	if (search.sorted == NULL) {
		return BLX_ENOMEM;
	}
	for (size_t i = 0; i < file->count; i++) {
		if (!file->entries[i].is_bare && file->entries[i].path[1] != ':') {
			search.sorted[search.count++] = &file->entries[i];
		}
	}
	qsort((void *)search.sorted, search.count, sizeof(struct import_entry *), compare_entries);
	while (rv == 0 && search.at < search.count) {
		rv = read_page(client, &search, deadline_ms);
	}
	free((void *)search.sorted);
	return rv;
}
