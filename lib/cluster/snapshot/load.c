/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/snapshot/snapshot.h"

#include "cluster/snapshot/db.h"
#include "cluster/snapshot/header.h"
#include "cluster/snapshot/meta.h"
#include "cluster/snapshot/pieces.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/machine/session/caller_v1.h"
#include "store/record/cluster/settings.h"

#include <inttypes.h>
#include <string.h>

/* Rows between two checks of the cancel flag. SQLite's own checks cover the rest. */
#define ROWS_PER_CHECK 256

/* Rows between two reports of progress. */
#define ROWS_PER_PROGRESS 16384

/* Fewer items are not worth a second thread. */
#define SPLIT_ITEMS_MIN 10000

/* A file that is being read. */
struct loader {
	const struct blx__snapshot_ctl *ctl;
	const char *path;
	struct blx__snapshot_info info;
	struct blx__db db;
	struct blx__image_builder *builder; /* owned */
	uint64_t hash_offset;               /* the hash in the file, less that of the image */
	blx_error *error;
};

static bool is_v1(const struct loader *loader)
{
	return loader->info.format == BLX__SNAPSHOT_FORMAT_V1;
}

/* Runs SQLite's own check of its trees and pages. */
static int check_integrity(struct loader *loader)
{
	BLX__CLEANUP_STMT sqlite3_stmt *stmt = NULL;
	int rv = blx__db_prepare(&loader->db, "PRAGMA integrity_check(1)", &stmt, loader->error);
	const char *text;
	int rc;

	if (rv != BLX_OK) {
		return rv;
	}
	rc = sqlite3_step(stmt);
	if (rc != SQLITE_ROW) {
		return blx__db_fail(
			&loader->db, rc == SQLITE_DONE ? SQLITE_CORRUPT : rc, loader->error);
	}
	/* SQLite reports a disk error or a cancel as damage. The vfs has stored the true cause. */
	if (loader->db.vfs.error.code != BLX_OK) {
		return blx__db_fail(&loader->db, SQLITE_IOERR, loader->error);
	}
	text = (const char *)sqlite3_column_text(stmt, 0);
	if (text == NULL || strcmp(text, "ok") != 0) {
		return blx__db_corrupt(loader->path, loader->error, "%s",
			text != NULL ? text : "SQLite's check gave nothing");
	}
	return BLX_OK;
}

/* Checks the cancel flag and reports the progress, each after a number of rows. */
static int count_row(struct loader *loader, uint64_t rows)
{
	const struct blx__snapshot_ctl *ctl = loader->ctl;

	if (rows % ROWS_PER_CHECK == 0 && blx__vfs_cancelled(&loader->db.vfs)) {
		return blx__db_fail(&loader->db, SQLITE_INTERRUPT, loader->error);
	}
	if (rows % ROWS_PER_PROGRESS == 0 && ctl->progress != NULL) {
		ctl->progress(rows, loader->info.items, ctl->data);
	}
	return BLX_OK;
}

/* Returns the bytes of a TEXT or BLOB column, or NULL if the column has another type. Borrowed
 * until the next step. */
static const void *column_bytes(sqlite3_stmt *stmt, int column, size_t *ret_len)
{
	int type = sqlite3_column_type(stmt, column);
	const void *data;

	if (type != SQLITE_TEXT && type != SQLITE_BLOB) {
		return NULL;
	}
	/* This returns the stored bytes for TEXT, too: the encoding is UTF-8, so nothing is
	 * converted. */
	data = sqlite3_column_blob(stmt, column);
	*ret_len = (size_t)sqlite3_column_bytes(stmt, column);
	return data == NULL && *ret_len == 0 ? "" : data;
}

static int add_failed(struct loader *loader, int rv, const char *table, uint64_t row)
{
	if (rv == BLX_ENOMEM) {
		return blx__error_set(loader->error, BLX_ENOMEM,
			"loading snapshot %s: out of memory", loader->path);
	}
	if (rv == BLX_EVERSION) {
		return blx__error_set(loader->error, BLX_EVERSION,
			"loading snapshot %s: row %" PRIu64
			" of %s was written by a newer version: upgrade this program",
			loader->path, row, table);
	}
	return blx__db_corrupt(
		loader->path, loader->error, "row %" PRIu64 " of %s is malformed", row, table);
}

/* Converts a row of kv to an item. False: the row is malformed. */
static bool item_of_row(const struct loader *loader, sqlite3_stmt *stmt,
	uint8_t key[BLX__KEY_LEN_MAX], struct blx__image_item *ret_item)
{
	/* Check the type first, because sqlite3_column_text() may change it. */
	bool is_text = sqlite3_column_type(stmt, 0) == SQLITE_TEXT;
	const char *path = (const char *)sqlite3_column_text(stmt, 0);
	size_t path_len = (size_t)sqlite3_column_bytes(stmt, 0);
	struct blx__image_item item = {.key = key};
	char canonical[BLX__PATH_TEXT_SIZE];
	int i;

	if (path == NULL || !is_text ||
		blx__path_parse(path, path_len, key, &item.key_len, NULL, NULL) != BLX_OK ||
		blx__path_format(key, item.key_len, canonical) != path_len ||
		memcmp(canonical, path, path_len) != 0) {
		return false;
	}
	item.value = column_bytes(stmt, 1, &item.value_len);
	for (i = 2; i <= 4; i++) {
		if (sqlite3_column_type(stmt, i) != SQLITE_INTEGER) {
			return false;
		}
	}
	item.create_revision = (uint64_t)sqlite3_column_int64(stmt, 2);
	item.mod_revision = (uint64_t)sqlite3_column_int64(stmt, 3);
	item.version = (uint64_t)sqlite3_column_int64(stmt, 4);
	if (sqlite3_column_type(stmt, 5) != SQLITE_NULL) {
		item.keep = column_bytes(stmt, 5, &item.keep_len);
		if (item.keep == NULL || item.keep_len == 0) {
			return false;
		}
	}
	*ret_item = item;
	return item.value != NULL && item.value_len <= BLX_VALUE_LEN_MAX &&
	       item.create_revision >= 1 && item.create_revision <= item.mod_revision &&
	       item.mod_revision <= loader->info.meta.revision && item.version >= 1;
}

/* Checks that the rows ended without an error, and that there are as many as meta says. */
static int check_count(
	struct loader *loader, int rc, const char *table, uint64_t seen, uint64_t told)
{
	if (rc != SQLITE_DONE) {
		return blx__db_fail(&loader->db, rc, loader->error);
	}
	if (seen != told) {
		return blx__db_corrupt(loader->path, loader->error,
			"%s has %" PRIu64 " rows instead of %" PRIu64, table, seen, told);
	}
	return BLX_OK;
}

/* Returns whether the file has the bytes that its writer made. */
static bool is_as_written(const struct loader *loader)
{
	const uint32_t *crc = loader->ctl->written_crc;

	return crc != NULL && *crc == loader->info.crc;
}

/* A run of rows of kv, and the thread that reads it. */
struct part {
	struct loader *loader;
	uint64_t first;
	uint64_t count;
	struct blx__item **items; /* owned, with room for count; NULL: they go to the builder */
	uint64_t done;
	int code;
};

static int part_add(struct part *part, sqlite3_stmt *stmt)
{
	struct loader *loader = part->loader;
	uint8_t key[BLX__KEY_LEN_MAX];
	struct blx__image_item item;
	int rv = BLX_EINVAL;

	PRE(part->done < part->count);

	if (item_of_row(loader, stmt, key, &item)) {
		rv = part->items == NULL ? blx__image_builder_add_item(loader->builder, &item)
					 : blx__image_item_create(&loader->info.meta, &item,
						   &part->items[part->done]);
	}
	if (rv == BLX_OK && part->items != NULL) {
		part->items[part->done]->hash = blx__item_hash(part->items[part->done]);
	}
	return rv != BLX_OK ? add_failed(loader, rv, "kv", part->first + part->done + 1)
			    : count_row(loader, ++part->done);
}

static int part_load(struct part *part)
{
	struct loader *loader = part->loader;
	uint64_t end = part->first + part->count;
	BLX__CLEANUP_STMT sqlite3_stmt *stmt = NULL;
	int rc = SQLITE_DONE;
	int rv = blx__db_prepare(&loader->db, "SELECT * FROM kv ORDER BY path LIMIT -1 OFFSET ?",
		&stmt, loader->error);

	if (rv == BLX_OK) {
		(void)sqlite3_bind_int64(stmt, 1, (sqlite3_int64)part->first);
	}
	while (rv == BLX_OK && (rc = sqlite3_step(stmt)) == SQLITE_ROW) {
		if (part->done == part->count) {
			return end < loader->info.items
				       ? BLX_OK
				       : blx__db_corrupt(loader->path, loader->error,
						 "kv has more than %" PRIu64 " rows", end);
		}
		rv = part_add(part, stmt);
	}
	return rv != BLX_OK ? rv
			    : check_count(loader, rc, "kv", part->first + part->done,
				      loader->info.items);
}

static int load_items(struct loader *loader)
{
	return part_load(&(struct part){.loader = loader, .count = loader->info.items});
}

static void *part_run(void *data)
{
	struct part *part = data;

	part->code = part_load(part);
	return NULL;
}

/* Gives the items of the part to the builder, or frees them after the error rv. */
static int part_finish(struct loader *loader, struct part *part, int rv)
{
	uint64_t i;

	if (rv == BLX_OK && part->code != BLX_OK) {
		blx__error_copy(loader->error, part->loader->error);
		rv = part->code;
	}
	for (i = 0; i < part->done; i++) {
		if (rv != BLX_OK) {
			blx__item_unref(part->items[i]);
		} else if ((rv = blx__image_builder_take_item(loader->builder, part->items[i])) !=
			   0) {
			rv = add_failed(loader, rv, "kv", part->first + i + 1);
		}
	}
	blx__free(part->items);
	return rv;
}

static bool is_to_split(const struct loader *loader)
{
	return loader->ctl->run_two != NULL && is_as_written(loader) &&
	       loader->info.items >= SPLIT_ITEMS_MIN && loader->info.items < UINT32_MAX &&
	       sqlite3_threadsafe() != 0;
}

/* Lets a second thread read the last rows, over a connection of its own. It gets fewer, because it
 * must skip the others first. */
static int load_items_split(struct loader *loader)
{
	struct blx__snapshot_ctl ctl = {.files = loader->ctl->files, .cancel = loader->ctl->cancel};
	blx_error error = BLX_ERROR_INIT;
	struct loader second = {
		.ctl = &ctl, .path = loader->path, .info = loader->info, .error = &error};
	struct part low = {.loader = loader, .count = loader->info.items * 5 / 9};
	struct part high = {
		.loader = &second, .first = low.count, .count = loader->info.items - low.count};

	high.items = blx__calloc((size_t)high.count, sizeof *high.items);
	if (high.items == NULL) {
		return add_failed(loader, BLX_ENOMEM, "kv", 0);
	}
	high.code = blx__db_open_read(&second.db, second.path, &ctl, &error);
	if (high.code == BLX_OK) {
		loader->ctl->run_two(part_run, &low, &high);
	}
	(void)blx__db_close(&second.db, NULL); /* nothing was written, and reads were checked */
	return part_finish(loader, &high, low.code);
}

static int add_session(struct loader *loader, uint64_t id, const void *state, size_t len)
{
	struct blx__buf buf;
	int rv;

	if (!is_v1(loader) || id == 0) { /* the floor is the same in both formats */
		return blx__image_builder_add_session(loader->builder, id, state, len);
	}
	blx__buf_init(&buf);
	rv = blx__caller_convert_v1(id, state, len, &buf, &loader->hash_offset);
	if (rv == BLX_OK) {
		rv = blx__image_builder_add_session(loader->builder, id, buf.data, buf.len);
	}
	blx__buf_finish(&buf);
	return rv;
}

/* Loads the sessions of one query. Ids are unsigned but SQLite's integers are signed, so ids
 * with the highest bit set need a second query to come last. */
static int load_sessions_of(struct loader *loader, const char *sql, uint64_t *count)
{
	BLX__CLEANUP_STMT sqlite3_stmt *stmt = NULL;
	int rc = SQLITE_DONE;
	int rv = blx__db_prepare(&loader->db, sql, &stmt, loader->error);

	while (rv == BLX_OK && (rc = sqlite3_step(stmt)) == SQLITE_ROW) {
		uint64_t id = (uint64_t)sqlite3_column_int64(stmt, 0);
		size_t len = 0;
		const void *state = column_bytes(stmt, 1, &len);

		++*count;
		if (state == NULL) {
			return add_failed(loader, BLX_EINVAL, "session", *count);
		}
		rv = add_session(loader, id, state, len);
		rv = rv != BLX_OK ? add_failed(loader, rv, "session", *count)
				  : count_row(loader, *count);
	}
	return rv != BLX_OK ? rv : check_count(loader, rc, "session", 0, 0);
}

static int load_sessions(struct loader *loader)
{
	uint64_t count = 0;
	int rv = load_sessions_of(
		loader, "SELECT id, state FROM session WHERE id >= 0 ORDER BY id", &count);

	if (rv == BLX_OK) {
		rv = load_sessions_of(
			loader, "SELECT id, state FROM session WHERE id < 0 ORDER BY id", &count);
	}
	return rv != BLX_OK
		       ? rv
		       : check_count(loader, SQLITE_DONE, "session", count, loader->info.sessions);
}

/* The number of rows is not checked, because the hash of the content covers it. */
static int load_due(struct loader *loader)
{
	BLX__CLEANUP_STMT sqlite3_stmt *stmt = NULL;
	uint64_t count = 0;
	int rc = SQLITE_DONE;
	int rv = blx__db_prepare(
		&loader->db, "SELECT map, key, state FROM due", &stmt, loader->error);

	while (rv == BLX_OK && (rc = sqlite3_step(stmt)) == SQLITE_ROW) {
		struct blx__key key = {.len = 0};
		size_t len = 0;
		const void *bytes = column_bytes(stmt, 1, &key.len);
		const void *state = column_bytes(stmt, 2, &len);
		sqlite3_int64 map = sqlite3_column_int64(stmt, 0);

		++count;
		if (bytes == NULL || state == NULL || key.len > sizeof key.bytes || map < 0 ||
			map > UINT8_MAX) {
			return add_failed(loader, BLX_EINVAL, "due", count);
		}
		memcpy(key.bytes, bytes, key.len);
		rv = blx__image_builder_add_due(loader->builder, (unsigned)map, &key, state, len);
		rv = rv != BLX_OK ? add_failed(loader, rv, "due", count) : count_row(loader, count);
	}
	return rv != BLX_OK ? rv : check_count(loader, rc, "due", 0, 0);
}

/* Returns the image if its content has the hash that the file states, and is of a known version. */
static int finish_image(struct loader *loader, struct blx__image **ret_image)
{
	struct blx__image *image;
	uint64_t version;
	uint64_t hash;
	int rv = blx__image_builder_finish(loader->builder, &image);

	if (rv != BLX_OK) {
		return add_failed(loader, rv, "session", 0);
	}
	hash = blx__image_hash(image) + loader->hash_offset;
	if (hash != loader->info.hash) {
		blx__image_unref(image);
		return blx__db_corrupt(loader->path, loader->error,
			"its content has the hash %016" PRIx64 " instead of %016" PRIx64, hash,
			loader->info.hash);
	}
	version = blx__setting_of(blx__image_tree(image), BLX__SETTING_VERSION);
	if (version > blx__format() && !is_v1(loader)) {
		blx__image_unref(image);
		return blx__error_set(loader->error, BLX_EVERSION,
			"snapshot %s: its cluster is at version %" PRIu64
			", and this program supports version %" PRIu32 " only: upgrade it",
			loader->path, version, blx__format());
	}
	*ret_image = image;
	return BLX_OK;
}

static int load_content(struct loader *loader, struct blx__image **ret_image)
{
	int rv = blx__image_builder_create(&loader->info.meta, &loader->builder);

	if (rv != BLX_OK) {
		loader->builder = NULL;
		return add_failed(loader, rv, "meta", 0);
	}
	rv = is_to_split(loader) ? load_items_split(loader) : load_items(loader);
	if (rv == BLX_OK) {
		rv = load_sessions(loader);
	}
	if (rv == BLX_OK && !is_v1(loader)) {
		rv = load_due(loader);
	}
	return rv != BLX_OK ? rv : finish_image(loader, ret_image);
}

/* Reads the description of the file from the open database. */
static int load_meta(struct loader *loader)
{
	int rv = blx__snapshot_schema_check(&loader->db, loader->info.format, loader->error);

	if (rv != BLX_OK) {
		return rv;
	}
	return blx__snapshot_meta_read(&loader->db, &loader->info, loader->error);
}

static int load_db(struct loader *loader, struct blx__image **ret_image)
{
	int rv = load_meta(loader);

	if (rv == BLX_OK && !is_as_written(loader)) {
		rv = check_integrity(loader);
	}
	return rv != BLX_OK ? rv : load_content(loader, ret_image);
}

static int load_file(struct loader *loader, struct blx__image **ret_image)
{
	uint64_t size;
	int rv = blx__snapshot_header_read(
		loader->ctl->files, loader->path, &loader->info, loader->error);

	if (rv == BLX_OK) {
		rv = blx__snapshot_crc(
			loader->path, loader->ctl, &size, &loader->info.crc, loader->error);
	}
	if (rv != BLX_OK) {
		return rv;
	}
	rv = blx__db_open_read(&loader->db, loader->path, loader->ctl, loader->error);
	if (rv == BLX_OK) {
		rv = load_db(loader, ret_image);
	}
	blx__image_builder_destroy(loader->builder);
	(void)blx__db_close(&loader->db, NULL); /* nothing was written, and reads were checked */
	return rv;
}

/* Passes the info to the caller, or frees it. */
static int finish_info(struct loader *loader, int rv, struct blx__snapshot_info *ret_info)
{
	if (rv == BLX_OK && ret_info != NULL) {
		*ret_info = loader->info;
	} else {
		blx__snapshot_info_finish(&loader->info);
	}
	return rv;
}

int blx__snapshot_load(const char *path, const struct blx__snapshot_ctl *ctl,
	struct blx__image **ret_image, struct blx__snapshot_info *ret_info, blx_error *error)
{
	struct loader loader = {.ctl = ctl, .path = path, .error = error};

	return finish_info(&loader, load_file(&loader, ret_image), ret_info);
}

int blx__snapshot_verify(const char *path, const struct blx__snapshot_ctl *ctl,
	struct blx__snapshot_info *ret_info, blx_error *error)
{
	struct blx__image *image;
	int rv = blx__snapshot_load(path, ctl, &image, ret_info, error);

	if (rv == BLX_OK) {
		blx__image_unref(image);
	}
	return rv;
}

int blx__snapshot_inspect(const struct blx__files *files, const char *path,
	struct blx__snapshot_info *ret_info, blx_error *error)
{
	struct blx__snapshot_ctl ctl = {.files = files};
	struct loader loader = {.ctl = &ctl, .path = path, .error = error};
	int rv = blx__snapshot_header_read(files, path, &loader.info, error);

	if (rv != BLX_OK) {
		return rv;
	}
	rv = blx__db_open_read(&loader.db, path, &ctl, error);
	if (rv == BLX_OK) {
		rv = load_meta(&loader);
	}
	(void)blx__db_close(&loader.db, NULL); /* nothing was written, and reads were checked */
	return finish_info(&loader, rv, ret_info);
}
