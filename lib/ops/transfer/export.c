/* SPDX-License-Identifier: Apache-2.0 */
/* One list shows one revision. A list over several groups of shards may show half a transaction, so
 * those values come from a snapshot, which is a consistent cut. */
#include <blixard/transfer.h>

#include "core/base/opts.h"
#include "ops/base/json.h"
#include "ops/base/json_text.h"
#include "ops/base/timeout.h"

#include <blixard/blixard.h>
#include <errno.h>
#include <limits.h>
#include <openssl/evp.h>
#include <sqlite3.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TRIES_MAX 8

/* Results of an attempt, beside the codes. */
#define IS_SHARDED 1
#define HAS_MOVED  2

struct blx_export {
	char root[BLX_PATH_LEN_MAX + 1]; /* without a last "/"; empty: the whole store */
	char *line;                      /* owned */
	/* Of one group; owned. */
	blx_value *own; /* the value of the root, until it is returned */
	blx_list *list;
	size_t next;
	/* Of a snapshot; owned. */
	sqlite3 *db;
	sqlite3_stmt *rows; /* NULL after the last one */
	int failure;        /* of an earlier step: its value is lost */
};

struct reading {
	blx_client *client;
	int64_t deadline_ms;
	blx_error *error;
};

/* ---- one group ------------------------------------------------------------------ */

static int list_below(blx_export *values, const struct reading *reading, uint32_t limit)
{
	blx_list_opts opts = BLX_LIST_OPTS_INIT;
	int rv;

	opts.timeout_ms = blx__timeout_left(reading->deadline_ms);
	opts.consistency = BLX_READ_LINEARIZABLE;
	opts.flags = BLX_LIST_TREE;
	opts.limit = limit;
	rv = blx_list_children(reading->client, values->root[0] != '\0' ? values->root : "/", &opts,
		&values->list, reading->error);
	return rv == 0 && blx_list_revisions_count(values->list) > 0 ? IS_SHARDED : rv;
}

/* *ret_value stays NULL if the root has no value. */
static int read_root(const char *root, const struct reading *reading, blx_value **ret_value)
{
	blx_read_opts opts = {
		.size = sizeof opts, .timeout_ms = blx__timeout_left(reading->deadline_ms)};
	int rv = root[0] == '\0' ? 0
				 : blx_get_consistent(reading->client, root, &opts, ret_value, NULL,
					   reading->error);

	return rv == BLX_ENOENT || rv == BLX_ENOVALUE ? 0 : rv;
}

static uint64_t revision_of(const blx_value *value)
{
	return value != NULL ? blx_value_revision(value) : 0;
}

static void drop_list(blx_export *values)
{
	blx_value_free(values->own);
	blx_list_free(values->list);
	values->own = NULL;
	values->list = NULL;
}

/* A list lacks the value of its directory. That value is the same before and after the list, or the
 * attempt is repeated. */
static int read_list(blx_export *values, const struct reading *reading)
{
	blx_value *before = NULL;
	int rv = read_root(values->root, reading, &before);

	drop_list(values);
	rv = rv != 0 ? rv : list_below(values, reading, 0);
	rv = rv != 0 ? rv : read_root(values->root, reading, &values->own);
	rv = rv == 0 && revision_of(before) != revision_of(values->own) ? HAS_MOVED : rv;
	blx_value_free(before);
	return rv;
}

/* ---- a snapshot ----------------------------------------------------------------- */

/* Writes the root as the store does, without needless escapes, to compare it with stored paths. A
 * list has checked the root, so two digits follow each "%". */
static void canonical_root(const char *root, char ret_root[BLX_PATH_LEN_MAX + 1])
{
	size_t used = 0;

	while (*root != '\0') {
		bool is_escape = *root == '%';
		unsigned byte =
			is_escape ? (unsigned)strtoul((char[]){root[1], root[2], '\0'}, NULL, 16)
				  : (unsigned char)*root;
		bool stays = is_escape &&
			     (byte < 0x20 || byte == 0x7f || strchr("/%*", (int)byte) != NULL ||
				     (byte == '.' && used > 0 && ret_root[used - 1] == '/'));

		used += (size_t)snprintf(
			ret_root + used, stays ? 4 : 2, stays ? "%%%02X" : "%c", byte);
		root += is_escape ? 3 : 1;
	}
	ret_root[used] = '\0';
}

/* The file is removed as soon as it is open, so a process that ends leaves nothing. */
static int read_snapshot(blx_export *values, const struct reading *reading)
{
	/* "0" is the byte after "/". */
	static const char query[] = "SELECT path, value, revision FROM kv WHERE path = ?1 OR "
				    "(path > ?1 || '/' AND path < ?1 || '0') ORDER BY path";
	const char *tmp = getenv("TMPDIR");
	blx_error why = BLX_ERROR_INIT;
	char root[BLX_PATH_LEN_MAX + 1];
	char file[PATH_MAX + 8];
	char dir[PATH_MAX];
	int rv;

	drop_list(values);
	canonical_root(values->root, root);
	(void)snprintf(dir, sizeof dir, "%s/blixard-export-XXXXXX", tmp != NULL ? tmp : "/var/tmp");
	if (mkdtemp(dir) == NULL) {
		return blx__error_set(
			reading->error, BLX_EIO, "create %s: %s", dir, strerror(errno));
	}
	(void)snprintf(file, sizeof file, "%s/cut", dir);
	rv = blx_snapshot_save(
		reading->client, file, blx__timeout_left(reading->deadline_ms), &why);
	if (rv != 0) {
		(void)blx__error_set(reading->error, rv,
			"%s; an export over several groups of shards takes a snapshot",
			why.message);
	} else if (sqlite3_open_v2(file, &values->db, SQLITE_OPEN_READONLY, NULL) != SQLITE_OK ||
		   sqlite3_prepare_v2(values->db, query, -1, &values->rows, NULL) != SQLITE_OK ||
		   /* NOLINTNEXTLINE(performance-no-int-to-ptr): a constant of SQLite */
		   sqlite3_bind_text(values->rows, 1, root, -1, SQLITE_TRANSIENT) != SQLITE_OK) {
		rv = blx__error_set(
			reading->error, BLX_EIO, "open %s: %s", file, sqlite3_errmsg(values->db));
	}
	(void)unlink(file);
	(void)rmdir(dir);
	return rv;
}

int blx_export_open(blx_client *client, const char *path, uint32_t timeout_ms,
	blx_export **ret_export, blx_error *error)
{
	BLX__ENTER(error);

	struct reading reading = {client, blx__timeout_begin(timeout_ms), error};
	blx_export *values;
	int rv;

	if (ret_export == NULL || path == NULL || path[0] != '/' ||
		strlen(path) > BLX_PATH_LEN_MAX) {
		return blx__error_set(error, BLX_EINVAL,
			"export: needs ret_export, and a path that begins with / and has at most "
			"%d bytes",
			BLX_PATH_LEN_MAX);
	}
	values = calloc(1, sizeof *values);
	if (values == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "export: out of memory");
	}
	memcpy(values->root, path, strlen(path) - (path[strlen(path) - 1] == '/'));
	rv = list_below(values, &reading, 1); /* also checks the path */
	rv = rv == 0 ? HAS_MOVED : rv;
	for (int tries = 0; rv == HAS_MOVED && tries < TRIES_MAX; tries++) {
		rv = read_list(values, &reading);
	}
	rv = rv > 0 ? read_snapshot(values, &reading) : rv;
	if (rv != 0) {
		blx_export_free(values);
		return rv;
	}
	*ret_export = values;
	return blx__error_leave(0, error);
}

void blx_export_free(blx_export *values)
{
	if (values != NULL) {
		drop_list(values);
		(void)sqlite3_finalize(values->rows);
		(void)sqlite3_close(values->db);
		free(values->line);
		free(values);
	}
}

uint64_t blx_export_revision(const blx_export *values)
{
	return values != NULL && values->list != NULL ? blx_list_revision(values->list) : 0;
}

size_t blx_export_total(const blx_export *values)
{
	return values != NULL && values->list != NULL ? blx_list_count(values->list) + 1 : 0;
}

/* ---- lines ---------------------------------------------------------------------- */

static json_t *base64_of(const void *bytes, size_t len)
{
	unsigned char *text = malloc((len + 2) / 3 * 4 + 1);
	json_t *json = text != NULL && EVP_EncodeBlock(text, bytes, (int)len) >= 0
			       ? json_string((char *)text)
			       : NULL;

	free(text);
	return json;
}

/* Leaves values->line NULL for a value of the system. Members own most of these, and another
 * cluster would refuse them. */
static int format_line(
	blx_export *values, const char *path, const void *value, size_t len, uint64_t revision)
{
	json_t *text;
	json_t *line;

	if (values->root[0] == '\0' && path[1] == ':') {
		return 0;
	}
	text = json_stringn(len > 0 ? value : "", len);
	line = json_pack("{s:o, s:o, s:I}", "path", blx__json_escaped(path),
		text != NULL ? "value" : "value_base64",
		text != NULL ? text : base64_of(value, len), "revision", (json_int_t)revision);
	values->line = blx__json_text_dump(line, JSON_COMPACT);
	json_decref(line);
	return values->line != NULL ? 0 : BLX_ENOMEM;
}

static int step_list(blx_export *values)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	char path[2 * BLX_PATH_LEN_MAX + 2];
	blx_value *own = values->own;
	int rv = 0;

	if (own != NULL) {
		rv = format_line(values, values->root, blx_value_data(own), blx_value_len(own),
			blx_value_revision(own));
		blx_value_free(own);
		values->own = NULL;
	}
	while (rv == 0 && values->line == NULL &&
		blx_list_at(values->list, values->next, &entry) == 0) {
		values->next++;
		(void)snprintf(path, sizeof path, "%s/%s", values->root, entry.name);
		rv = format_line(values, path, entry.value, entry.value_len, entry.revision);
	}
	return rv;
}

static int step_rows(blx_export *values)
{
	int rv = 0;

	while (rv == 0 && values->line == NULL && values->rows != NULL) {
		int code = sqlite3_step(values->rows);
		const char *path = code == SQLITE_ROW
					   ? (const char *)sqlite3_column_text(values->rows, 0)
					   : NULL;
		const void *value = path != NULL ? sqlite3_column_blob(values->rows, 1) : NULL;

		if (code == SQLITE_DONE) {
			(void)sqlite3_finalize(values->rows);
			values->rows = NULL;
		} else if (path == NULL || sqlite3_errcode(values->db) == SQLITE_NOMEM) {
			rv = BLX_EIO;
		} else {
			rv = format_line(values, path, value,
				(size_t)sqlite3_column_bytes(values->rows, 1),
				(uint64_t)sqlite3_column_int64(values->rows, 2));
		}
	}
	return rv;
}

int blx_export_next(blx_export *values, const char **ret_line, blx_error *error)
{
	BLX__ENTER(error);

	if (values == NULL || ret_line == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "export: values and ret_line must not be NULL");
	}
	free(values->line);
	values->line = NULL;
	if (values->failure == 0) {
		values->failure = values->list != NULL ? step_list(values) : step_rows(values);
	}
	*ret_line = values->line;
	if (values->failure == BLX_EIO) {
		return blx__error_set(
			error, BLX_EIO, "read the snapshot: %s", sqlite3_errmsg(values->db));
	}
	return values->failure == 0
		       ? 0
		       : blx__error_set(error, values->failure, "export: out of memory");
}
