/* SPDX-License-Identifier: Apache-2.0 */
/* kv export: prints the values at and below a path, as they were at one moment. One list shows one
 * revision. A list over several groups of shards may show half a transaction, so those values come
 * from a snapshot, which is a consistent cut. */
#include "ctx.h"
#include "out.h"
#include "progress.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The default of --timeout: a large store takes longer than other reads. */
#define EXPORT_MS 60000
#define TRIES_MAX 8

/* Results of an attempt, beside the exit codes. */
#define IS_SHARDED (-1)
#define HAS_MOVED  (-2)

struct dump {
	struct ctx *ctx;
	char root[BLX_PATH_LEN_MAX + 1]; /* without a last "/"; empty: the whole store */
	uint64_t count;
	uint64_t revision; /* 0: of a cut */
};

static int print_value(
	struct dump *dump, const char *path, const void *value, size_t len, uint64_t revision)
{
	json_t *line;

	if (ferror(stdout)) {
		return EXIT_FAILED; /* out_finish() says why */
	}
	/* Members own most of these, and another cluster would refuse them. */
	if (dump->root[0] == '\0' && path[1] == ':') {
		return EXIT_OK;
	}
	line = json_pack("{s:o}", "path", out_json_text(path));
	if (line != NULL && (out_json_value(line, value, len) != 0 ||
				    json_object_set_new(line, "revision",
					    json_integer((json_int_t)revision)) != 0)) {
		json_decref(line);
		line = NULL;
	}
	dump->count++;
	return out_json(dump->ctx, line);
}

/* The lines would run into the bar. */
static void begin_printing(void)
{
	if (isatty(STDOUT_FILENO)) {
		progress_end();
	}
}

/* ---- one group ------------------------------------------------------------------ */

static int list_below(const struct dump *dump, uint32_t limit, blx_list **ret_list)
{
	const char *path = dump->root[0] != '\0' ? dump->root : "/";
	blx_list_opts opts = BLX_LIST_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;

	opts.timeout_ms = ctx_left_ms(dump->ctx);
	opts.consistency = BLX_READ_LINEARIZABLE;
	opts.flags = BLX_LIST_TREE;
	opts.limit = limit;
	if (blx_list_children(dump->ctx->client, path, &opts, ret_list, &error) != 0) {
		return fail(dump->ctx, &error);
	}
	return blx_list_revisions_count(*ret_list) > 0 ? IS_SHARDED : EXIT_OK;
}

/* *ret_value stays NULL if the root has no value. */
static int read_root(const struct dump *dump, blx_value **ret_value)
{
	blx_read_opts opts = ctx_read_opts(dump->ctx);
	blx_error error = BLX_ERROR_INIT;
	int rv = dump->root[0] == '\0' ? 0
				       : blx_get_consistent(dump->ctx->client, dump->root, &opts,
						 ret_value, NULL, &error);

	return rv == 0 || rv == BLX_ENOENT || rv == BLX_ENOVALUE ? EXIT_OK
								 : fail(dump->ctx, &error);
}

static int print_list(struct dump *dump, const blx_value *own, const blx_list *list)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	char path[2 * BLX_PATH_LEN_MAX + 2];
	int rv = EXIT_OK;
	size_t i;

	begin_printing();
	dump->revision = blx_list_revision(list);
	if (own != NULL) {
		rv = print_value(dump, dump->root, blx_value_data(own), blx_value_len(own),
			blx_value_revision(own));
	}
	for (i = 0; rv == EXIT_OK && blx_list_at(list, i, &entry) == 0; i++) {
		progress_set(i, blx_list_count(list), "values");
		(void)snprintf(path, sizeof path, "%s/%s", dump->root, entry.name);
		rv = print_value(dump, path, entry.value, entry.value_len, entry.revision);
	}
	return rv;
}

static uint64_t revision_of(const blx_value *value)
{
	return value != NULL ? blx_value_revision(value) : 0;
}

/* A list lacks the value of its directory. That value is the same before and after the list, or the
 * attempt is repeated. */
static int export_list(struct dump *dump)
{
	blx_value *before = NULL;
	blx_value *after = NULL;
	blx_list *list = NULL;
	int rv = read_root(dump, &before);

	rv = rv != EXIT_OK ? rv : list_below(dump, 0, &list);
	rv = rv != EXIT_OK ? rv : read_root(dump, &after);
	if (rv == EXIT_OK) {
		rv = revision_of(before) == revision_of(after) ? print_list(dump, after, list)
							       : HAS_MOVED;
	}
	blx_value_free(before);
	blx_value_free(after);
	blx_list_free(list);
	return rv;
}

/* ---- a cut ---------------------------------------------------------------------- */

/* Writes the root as the store does, without needless escapes, to compare it with stored paths. */
static void canonical_root(const char *root, char ret_root[BLX_PATH_LEN_MAX + 1])
{
	size_t used = 0;

	while (*root != '\0') {
		unsigned byte = (unsigned char)*root;
		bool is_escape = byte == '%' && sscanf(root + 1, "%2x", &byte) == 1;
		bool stays =
			is_escape && (byte < 0x20 || byte == 0x7f || strchr("/%*", (int)byte) ||
					     (byte == '.' && ret_root[used - 1] == '/'));

		used += (size_t)sprintf(ret_root + used, stays ? "%%%02X" : "%c", byte);
		root += is_escape ? 3 : 1;
	}
	ret_root[used] = '\0';
}

static int print_rows(struct dump *dump, sqlite3 *db)
{
	/* "0" is the byte after "/". */
	static const char query[] = "SELECT path, value, revision FROM kv WHERE path = ?1 OR "
				    "(path > ?1 || '/' AND path < ?1 || '0') ORDER BY path";
	char root[BLX_PATH_LEN_MAX + 1];
	sqlite3_stmt *rows = NULL;
	int code = sqlite3_prepare_v2(db, query, -1, &rows, NULL);
	int rv = EXIT_OK;

	canonical_root(dump->root, root);
	code = code != SQLITE_OK ? code : sqlite3_bind_text(rows, 1, root, -1, SQLITE_STATIC);
	code = code != SQLITE_OK ? code : sqlite3_step(rows);
	begin_printing();
	for (; rv == EXIT_OK && code == SQLITE_ROW; code = sqlite3_step(rows)) {
		const char *path = (const char *)sqlite3_column_text(rows, 0);
		const void *value = sqlite3_column_blob(rows, 1);

		if (path == NULL || sqlite3_errcode(db) == SQLITE_NOMEM) {
			break;
		}
		rv = print_value(dump, path, value, (size_t)sqlite3_column_bytes(rows, 1),
			(uint64_t)sqlite3_column_int64(rows, 2));
	}
	if (rv == EXIT_OK && code != SQLITE_DONE) {
		rv = fail_with(dump->ctx, BLX_EIO, "read the snapshot: %s", sqlite3_errmsg(db));
	}
	(void)sqlite3_finalize(rows);
	return rv;
}

/* The file is removed as soon as it is open, so a reader that ends this process leaves nothing. */
static int export_cut(struct dump *dump)
{
	const char *tmp = getenv("TMPDIR");
	blx_error error = BLX_ERROR_INIT;
	char file[PATH_MAX + 8];
	char dir[PATH_MAX];
	sqlite3 *db = NULL;
	int rv = EXIT_OK;

	(void)snprintf(dir, sizeof dir, "%s/blixard-export-XXXXXX", tmp != NULL ? tmp : "/var/tmp");
	if (mkdtemp(dir) == NULL) {
		return fail_with(dump->ctx, BLX_EIO, "create %s: %s", dir, strerror(errno));
	}
	(void)snprintf(file, sizeof file, "%s/cut", dir);
	if (blx_snapshot_save(dump->ctx->client, file, ctx_left_ms(dump->ctx), &error) != 0) {
		rv = fail(dump->ctx, &error);
		hint(dump->ctx, "an export over several groups of shards takes a snapshot");
	} else if (sqlite3_open_v2(file, &db, SQLITE_OPEN_READONLY, NULL) != SQLITE_OK) {
		rv = fail_with(dump->ctx, BLX_EIO, "open %s: %s", file, sqlite3_errmsg(db));
	}
	(void)unlink(file);
	(void)rmdir(dir);
	rv = rv != EXIT_OK ? rv : print_rows(dump, db);
	(void)sqlite3_close(db);
	return rv;
}

/* ---- the verb ------------------------------------------------------------------- */

static int export_all(struct dump *dump)
{
	blx_list *first = NULL;
	int rv = list_below(dump, 1, &first); /* also checks the path */
	int tries;

	blx_list_free(first);
	rv = rv == EXIT_OK ? HAS_MOVED : rv;
	for (tries = 0; rv == HAS_MOVED && tries < TRIES_MAX; tries++) {
		rv = export_list(dump);
	}
	return rv == IS_SHARDED || rv == HAS_MOVED ? export_cut(dump) : rv;
}

static int kv_export(struct ctx *ctx)
{
	const char *path = ctx->args.words_count > 0 ? ctx->args.words[0] : "/";
	struct dump dump = {.ctx = ctx};
	size_t len = strlen(path);
	int rv;

	if (path[0] != '/' || len > BLX_PATH_LEN_MAX) {
		return fail_usage(
			ctx, "a path begins with /, and has at most %d bytes", BLX_PATH_LEN_MAX);
	}
	memcpy(dump.root, path, len - (path[len - 1] == '/'));
	rv = ctx_connect(ctx);
	if (rv != EXIT_OK) {
		return rv;
	}
	if (opt_text(&ctx->args, "timeout") == NULL) {
		ctx->timeout_ms = EXPORT_MS;
		ctx_restart(ctx);
	}
	progress_begin(ctx);
	rv = export_all(&dump);
	progress_end();
	if (rv != EXIT_OK || fflush(stdout) != 0) {
		return rv;
	}
	if (dump.revision > 0) {
		hint(ctx, "values exported: %" PRIu64 ", at revision %" PRIu64, dump.count,
			dump.revision);
	} else {
		hint(ctx, "values exported: %" PRIu64, dump.count);
	}
	return EXIT_OK;
}

const struct verb verb_kv_export = {"kv", "export", "[PATH]", 0, 1, VERB_MEMBER | VERB_LONG,
	.summary = "print all values at and below a path, as JSON lines",
	.notes = "The values are of one revision, or of one consistent cut of the shards. The "
		 "whole\n"
		 "store leaves out the system's paths below /: unless PATH names them. Takes up "
		 "to\n"
		 "1m unless --timeout says otherwise.\n",
	.run = kv_export};
