/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/snapshot/snapshot.h"

#include "cluster/snapshot/db.h"
#include "cluster/snapshot/dir.h"
#include "cluster/snapshot/header.h"
#include "cluster/snapshot/meta.h"
#include "cluster/snapshot/pieces.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/machine/shard/ledger.h"
#include "store/record/cluster/settings.h"

#include <stdio.h>
#include <string.h>

/* Rows between two checks of the cancel flag. SQLite's own checks cover the rest. */
#define ROWS_PER_CHECK 256

/* Rows between two reports of progress. */
#define ROWS_PER_PROGRESS 16384

/* SQLite keeps its place in the table during a statement, which halves the time for a row. */
#define ROWS_PER_INSERT 16
#define KV_COLUMNS      6
#define KV_INSERT       "INSERT OR FAIL INTO kv VALUES"
#define KV_ROW          "(?, ?, ?, ?, ?, ?)"
#define KV_ROWS_4       KV_ROW "," KV_ROW "," KV_ROW "," KV_ROW
#define KV_ROWS_16      KV_ROWS_4 "," KV_ROWS_4 "," KV_ROWS_4 "," KV_ROWS_4

/* For fewer rows it takes longer to prepare that statement than it saves. */
#define MANY_ROWS_MIN 256

_Static_assert(ROWS_PER_CHECK % ROWS_PER_INSERT == 0, "each check follows an insert");

/* How often a file is written that fails its check. */
#define ATTEMPTS 2

struct writer {
	const struct blx__snapshot_write_opts *opts;
	struct blx__snapshot_info info; /* borrows the members of opts */
	struct blx__db db;
	struct blx__pages pages;
	sqlite3_stmt *stmt; /* owned; the current insert statement */
	uint64_t many;      /* the number of items that are inserted ROWS_PER_INSERT at once */
	uint64_t due;
	blx_error *error;
};

/* Runs the insert statement with its bound values. */
static int insert(struct writer *writer, uint64_t rows)
{
	const struct blx__snapshot_ctl *ctl = &writer->opts->ctl;
	int rc = sqlite3_step(writer->stmt);

	(void)sqlite3_reset(writer->stmt);
	if (rc != SQLITE_DONE) {
		return blx__db_fail(&writer->db, rc, writer->error);
	}
	if (rows % ROWS_PER_CHECK == 0 && blx__vfs_cancelled(&writer->db.vfs)) {
		return blx__db_fail(&writer->db, SQLITE_INTERRUPT, writer->error);
	}
	if (rows % ROWS_PER_PROGRESS == 0 && ctl->progress != NULL) {
		ctl->progress(rows, 0, ctl->data);
	}
	return BLX_OK;
}

/* Binds a value as TEXT if that keeps its bytes, so that SQL's text functions work on it. */
static void bind_value(sqlite3_stmt *stmt, int column, const void *data, size_t len)
{
	if (len == 0) {
		(void)sqlite3_bind_text(stmt, column, "", 0, SQLITE_STATIC);
	} else if (blx__db_is_text(data, len)) {
		(void)sqlite3_bind_text64(stmt, column, data, len, SQLITE_STATIC, SQLITE_UTF8);
	} else {
		(void)sqlite3_bind_blob64(stmt, column, data, len, SQLITE_STATIC);
	}
}

/* before: the number of parameters of the statement before those of this row. */
static int bind_item(sqlite3_stmt *stmt, int before, const struct blx__item *item)
{
	char path[BLX__PATH_TEXT_SIZE];
	size_t len = blx__path_format(blx__item_key(item), item->key_len, path);

	bind_value(stmt, before + 2, blx__item_value(item), blx__item_value_len(item));
	(void)sqlite3_bind_int64(stmt, before + 3, (sqlite3_int64)item->create_revision);
	(void)sqlite3_bind_int64(stmt, before + 4, (sqlite3_int64)item->mod_revision);
	(void)sqlite3_bind_int64(stmt, before + 5, (sqlite3_int64)item->version);
	if (item->keep_len == 0) {
		(void)sqlite3_bind_null(stmt, before + 6);
	} else {
		(void)sqlite3_bind_blob64(
			stmt, before + 6, blx__item_keep(item), item->keep_len, SQLITE_STATIC);
	}
	return sqlite3_bind_text(stmt, before + 1, path, (int)len, SQLITE_TRANSIENT);
}

static int prepare_items(struct writer *writer, bool is_many)
{
	(void)sqlite3_finalize(writer->stmt);
	writer->stmt = NULL;
	return blx__db_prepare(&writer->db, is_many ? KV_INSERT KV_ROWS_16 : KV_INSERT KV_ROW,
		&writer->stmt, writer->error);
}

static int on_item(const struct blx__item *item, void *data)
{
	struct writer *writer = data;
	uint64_t done = writer->info.items++;
	bool is_many = done < writer->many;
	int row = is_many ? (int)(done % ROWS_PER_INSERT) : 0;
	int rv = done == 0 || done == writer->many ? prepare_items(writer, is_many) : BLX_OK;
	int rc;

	if (rv != BLX_OK) {
		return rv;
	}
	rc = bind_item(writer->stmt, row * KV_COLUMNS, item);
	if (rc != SQLITE_OK) {
		return blx__db_fail(&writer->db, rc, writer->error);
	}
	return is_many && row + 1 < ROWS_PER_INSERT ? BLX_OK : insert(writer, done + 1);
}

static int on_session(uint64_t id, const void *bytes, size_t len, void *data)
{
	struct writer *writer = data;

	(void)sqlite3_bind_int64(writer->stmt, 1, (sqlite3_int64)id);
	(void)sqlite3_bind_blob64(writer->stmt, 2, len > 0 ? bytes : "", len, SQLITE_STATIC);
	return insert(writer, ++writer->info.sessions);
}

static int on_due(unsigned map, const struct blx__item *item, void *data)
{
	struct writer *writer = data;

	(void)sqlite3_bind_int64(writer->stmt, 1, (sqlite3_int64)map);
	(void)sqlite3_bind_blob64(writer->stmt, 2,
		item->key_len > 0 ? (const char *)blx__item_key(item) : "", item->key_len,
		SQLITE_STATIC);
	(void)sqlite3_bind_blob64(writer->stmt, 3,
		item->value_len > 0 ? (const char *)blx__item_value(item) : "", item->value_len,
		SQLITE_STATIC);
	return insert(writer, ++writer->due);
}

/* Creates the tables, and marks the file as ours. */
static int write_schema(struct writer *writer)
{
	char sql[128];
	size_t i;
	int rv;

	(void)snprintf(sql, sizeof sql, "BEGIN; PRAGMA application_id=%d; PRAGMA user_version=%d",
		BLX__SNAPSHOT_APPLICATION_ID, BLX__SNAPSHOT_FORMAT);
	rv = blx__db_exec(&writer->db, sql, writer->error);
	for (i = 0; rv == BLX_OK && i < BLX__DB_TABLES_COUNT; i++) {
		rv = blx__db_exec(&writer->db, blx__db_tables[i].sql, writer->error);
	}
	return rv;
}

static int write_items(struct writer *writer)
{
	uint64_t count = blx__image_items(writer->opts->image);
	int rv;

	writer->many = count >= MANY_ROWS_MIN ? count - count % ROWS_PER_INSERT : 0;
	rv = blx__image_each_item(writer->opts->image, on_item, writer);
	(void)sqlite3_finalize(writer->stmt);
	writer->stmt = NULL;
	return rv;
}

static int write_sessions(struct writer *writer)
{
	int rv = blx__db_prepare(
		&writer->db, "INSERT INTO session VALUES(?, ?)", &writer->stmt, writer->error);

	if (rv == BLX_OK) {
		rv = blx__image_each_session(writer->opts->image, on_session, writer);
	}
	(void)sqlite3_finalize(writer->stmt);
	writer->stmt = NULL;
	if (rv == BLX_ENOMEM) { /* the walk itself allocates, and sets no message */
		return blx__error_set(writer->error, BLX_ENOMEM,
			"writing snapshot %s: out of memory", writer->opts->path);
	}
	return rv;
}

static int write_due(struct writer *writer)
{
	int rv = blx__db_prepare(
		&writer->db, "INSERT INTO due VALUES(?, ?, ?)", &writer->stmt, writer->error);

	if (rv == BLX_OK) {
		rv = blx__image_each_due(writer->opts->image, on_due, writer);
	}
	(void)sqlite3_finalize(writer->stmt);
	writer->stmt = NULL;
	return rv;
}

static int write_tables(struct writer *writer)
{
	int rv = write_schema(writer);

	if (rv == BLX_OK) {
		rv = write_items(writer);
	}
	if (rv == BLX_OK) {
		rv = write_sessions(writer);
	}
	if (rv == BLX_OK) {
		rv = write_due(writer);
	}
	if (rv == BLX_OK) {
		INVARIANT(writer->info.items == blx__image_items(writer->opts->image));
		writer->info.hash = blx__image_hash(writer->opts->image);
		rv = blx__snapshot_meta_write(&writer->db, &writer->info, writer->error);
	}
	if (rv == BLX_OK) {
		rv = blx__snapshot_schema_check(&writer->db, BLX__SNAPSHOT_FORMAT, writer->error);
	}
	return rv != BLX_OK ? rv : blx__db_exec(&writer->db, "COMMIT", writer->error);
}

static int write_db(struct writer *writer, const char *path)
{
	blx_error closing = BLX_ERROR_INIT;
	int rv = blx__db_open_write(&writer->db, path, &writer->opts->ctl, writer->error);
	int rc;

	if (rv == BLX_OK) {
		writer->db.vfs.pages = &writer->pages;
		rv = write_tables(writer);
	}
	rc = blx__db_close(&writer->db, &closing);
	if (rv == BLX_OK && rc != BLX_OK) {
		blx__error_copy(writer->error, &closing);
		rv = rc;
	}
	return rv;
}

/* Makes the content durable. */
static int sync_file(const struct blx__files *files, const char *path, blx_error *error)
{
	struct blx__file *file;
	int rv = files->ops->open(files, path, BLX__OPEN_WRITE, &file, error);

	if (rv != BLX_OK) {
		return rv;
	}
	rv = files->ops->sync(file, error);
	files->ops->close(file);
	return rv;
}

/* Returns the directory of a path, or NULL if out of memory. The caller frees it. */
static char *directory_of(const char *path)
{
	const char *slash = strrchr(path, '/');

	if (slash == NULL) {
		return blx__strdup(".");
	}
	return slash == path ? blx__strdup("/") : blx__strndup(path, (size_t)(slash - path));
}

/* Once this succeeds, the complete file exists, whatever happens later. */
static int publish(
	const struct blx__files *files, const char *from, const char *to, blx_error *error)
{
	BLX__CLEANUP_FREE char *dir = directory_of(to);
	int rv;

	if (dir == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "writing snapshot %s: out of memory", to);
	}
	rv = files->ops->rename(files, from, to, error);
	return rv != BLX_OK ? rv : files->ops->sync_dir(files, dir, error);
}

/* The snapshot will replace the log, so the file gets its name only if it has the tables that a
 * load requires, and reads back as SQLite wrote it. */
static int write_file(struct writer *writer, const char *tmp)
{
	const struct blx__snapshot_write_opts *opts = writer->opts;
	int rv = write_db(writer, tmp);

	if (rv == BLX_OK) {
		rv = sync_file(opts->ctl.files, tmp, writer->error);
	}
	if (rv == BLX_OK) {
		rv = blx__snapshot_read_back(
			tmp, &opts->ctl, &writer->pages, &writer->info, writer->error);
	}
	blx__pages_finish(&writer->pages);
	return rv != BLX_OK ? rv : publish(opts->ctl.files, tmp, opts->path, writer->error);
}

static bool text_fits(const char *text)
{
	return strlen(text) <= BLX__SNAPSHOT_TEXT_MAX && blx__db_is_text(text, strlen(text));
}

/* Refuses everything that could be written but not loaded again. */
static int check_opts(const struct blx__snapshot_write_opts *opts, blx_error *error)
{
	size_t i;

	if (opts->members_count > BLX__SNAPSHOT_MEMBERS_MAX) {
		return blx__error_set(error, BLX_EINVAL, "snapshot %s: more than %d members",
			opts->path, BLX__SNAPSHOT_MEMBERS_MAX);
	}
	if (opts->product != NULL && !text_fits(opts->product)) {
		return blx__error_set(
			error, BLX_EINVAL, "snapshot %s: product is malformed", opts->path);
	}
	for (i = 0; i < opts->members_count; i++) {
		const struct blx__snapshot_member *member = &opts->members[i];

		if (!text_fits(member->name) || !text_fits(member->address) ||
			!text_fits(member->role)) {
			return blx__error_set(error, BLX_EINVAL,
				"snapshot %s: member %zu is malformed", opts->path, i);
		}
	}
	return BLX_OK;
}

/* Removes the temporary file of an earlier, interrupted call. */
static int remove_tmp(const struct blx__files *files, const char *tmp, blx_error *error)
{
	blx_error failure = BLX_ERROR_INIT;
	int rv = files->ops->remove(files, tmp, &failure);

	if (rv == BLX_OK || rv == BLX_ENOENT) {
		return BLX_OK;
	}
	blx__error_copy(error, &failure);
	return rv;
}

/* Only the system group has the cluster version, and only the other groups have a floor. */
static bool has_ledger_v6(const struct blx__image *image)
{
	const struct blx__tree *ledger = blx__image_ledger(image);
	struct blx__holdings holdings;

	if (blx__ledger_get(ledger, blx__ledger_key(BLX__LEDGER_MAP)) != NULL) {
		return blx__setting_of(blx__image_tree(image), BLX__SETTING_VERSION) >=
		       BLX__FORMAT_RETIRING;
	}
	blx__ledger_holdings(ledger, &holdings);
	return holdings.map_floor != 0;
}

static void init_info(struct blx__snapshot_info *info, const struct blx__snapshot_write_opts *opts)
{
	*info = (struct blx__snapshot_info){
		.meta = *blx__image_meta(opts->image),
		.format = BLX__SNAPSHOT_FORMAT,
		.consistency = opts->consistency,
		.has_ledger_v6 = has_ledger_v6(opts->image),
		/* Only read during the write, and not returned to the caller. */
		.members = (struct blx__snapshot_member *)(uintptr_t)opts->members,
		.members_count = opts->members_count,
	};
	if (opts->product != NULL) {
		PRE(strlen(opts->product) <= BLX__SNAPSHOT_TEXT_MAX);
		memcpy(info->product, opts->product, strlen(opts->product) + 1);
	}
}

/* BLX_ECORRUPT: the file failed its check. */
static int write_attempt(const struct blx__snapshot_write_opts *opts, const char *tmp,
	struct blx__snapshot_info *ret_info, blx_error *error)
{
	struct writer writer = {.opts = opts, .error = error};
	int rv = remove_tmp(opts->ctl.files, tmp, error);

	if (rv != BLX_OK) {
		return rv;
	}
	init_info(&writer.info, opts);
	rv = write_file(&writer, tmp);
	if (rv != BLX_OK) {
		(void)remove_tmp(opts->ctl.files, tmp, NULL); /* the first error is already set */
		return rv;
	}
	if (ret_info != NULL) {
		*ret_info = writer.info;
		ret_info->members = NULL;
		ret_info->members_count = 0;
	}
	return BLX_OK;
}

static int write_checked(const struct blx__snapshot_write_opts *opts, const char *tmp,
	struct blx__snapshot_info *ret_info, blx_error *error)
{
	unsigned attempt;

	for (attempt = 0; attempt < ATTEMPTS; attempt++) {
		blx_error failure = BLX_ERROR_INIT;
		int rv = write_attempt(opts, tmp, ret_info, &failure);

		if (rv == BLX_OK) {
			return rv;
		}
		if (rv != BLX_ECORRUPT) {
			blx__error_copy(error, &failure);
			return rv;
		}
		blx__log(BLX__LOG_WARN, "snapshot", "%s failed its check, and is discarded: %s",
			tmp, failure.message);
	}
	return blx__error_set(error, BLX_EIO,
		"write a snapshot: the file does not read back as it was written; check the disk, "
		"and what else writes to %s",
		tmp);
}

int blx__snapshot_write(const struct blx__snapshot_write_opts *opts,
	struct blx__snapshot_info *ret_info, blx_error *error)
{
	BLX__CLEANUP_FREE char *tmp = NULL;
	int rv = check_opts(opts, error);

	if (rv != BLX_OK) {
		return rv;
	}
	tmp = blx__malloc(strlen(opts->path) + sizeof BLX__SNAPSHOT_TMP_SUFFIX);
	if (tmp == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "snapshot %s: out of memory", opts->path);
	}
	(void)stpcpy(stpcpy(tmp, opts->path), BLX__SNAPSHOT_TMP_SUFFIX);
	return write_checked(opts, tmp, ret_info, error);
}
