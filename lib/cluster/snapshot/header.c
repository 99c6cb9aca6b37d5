/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/snapshot/header.h"

#include <inttypes.h>
#include <string.h>

/* The offsets of the fields in the header of an SQLite file. Numbers are big endian. */
enum header_at {
	HEADER_PAGE_SIZE = 16,
	HEADER_WRITE_VERSION = 18,
	HEADER_READ_VERSION = 19,
	HEADER_PAGES = 28,
	HEADER_ENCODING = 56,
	HEADER_USER_VERSION = 60,
	HEADER_APPLICATION_ID = 68
};

static const char header_magic[16] = "SQLite format 3";

static uint32_t load_be32(const uint8_t *p)
{
	return (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 | (uint32_t)p[2] << 8 | p[3];
}

int blx__snapshot_header_check(const uint8_t header[BLX__SNAPSHOT_HEADER_LEN], uint64_t size,
	const char *path, blx_error *error)
{
	uint32_t page_size = (uint32_t)header[HEADER_PAGE_SIZE] << 8 | header[HEADER_PAGE_SIZE + 1];
	uint32_t format = load_be32(header + HEADER_USER_VERSION);

	if (memcmp(header, header_magic, sizeof header_magic) != 0 ||
		load_be32(header + HEADER_APPLICATION_ID) != BLX__SNAPSHOT_APPLICATION_ID) {
		return blx__db_corrupt(path, error, "it is not a snapshot");
	}
	if (format > BLX__SNAPSHOT_FORMAT && format <= INT32_MAX) {
		return blx__error_set(error, BLX_EVERSION,
			"snapshot %s has format %" PRIu32
			", this program reads up to %d: upgrade it",
			path, format, BLX__SNAPSHOT_FORMAT);
	}
	if (format != BLX__SNAPSHOT_FORMAT && format != BLX__SNAPSHOT_FORMAT_V1) {
		return blx__db_corrupt(path, error, "its format is %" PRIu32, format);
	}
	page_size = page_size == 1 ? 65536 : page_size;
	if ((uint64_t)page_size * load_be32(header + HEADER_PAGES) != size) {
		return blx__db_corrupt(path, error, "it has %" PRIu64 " bytes instead of %" PRIu64,
			size, (uint64_t)page_size * load_be32(header + HEADER_PAGES));
	}
	if (header[HEADER_WRITE_VERSION] != 1 || header[HEADER_READ_VERSION] != 1 ||
		load_be32(header + HEADER_ENCODING) != 1) {
		return blx__db_corrupt(path, error, "its header is not that of a snapshot");
	}
	return BLX_OK;
}

int blx__snapshot_header_read(const struct blx__files *files, const char *path,
	struct blx__snapshot_info *info, blx_error *error)
{
	uint8_t header[BLX__SNAPSHOT_HEADER_LEN];
	struct blx__file *file;
	size_t len = 0;
	int rv = files->ops->open(files, path, BLX__OPEN_READ, &file, error);

	if (rv != BLX_OK) {
		return rv;
	}
	rv = files->ops->size(file, &info->size, error);
	if (rv == BLX_OK) {
		rv = files->ops->read(file, header, sizeof header, 0, &len, error);
	}
	files->ops->close(file);
	if (rv != BLX_OK) {
		return rv;
	}
	if (len < sizeof header) {
		return blx__db_corrupt(path, error, "it is too short for a snapshot");
	}
	info->format = load_be32(header + HEADER_USER_VERSION);
	return blx__snapshot_header_check(header, info->size, path, error);
}

static const struct blx__db_table tables_v1[] = {
	{"kv", "CREATE TABLE kv(path TEXT PRIMARY KEY, value BLOB, create_revision INTEGER, "
	       "mod_revision INTEGER, version INTEGER, keep BLOB) WITHOUT ROWID"},
	{"member",
		"CREATE TABLE member(id INTEGER PRIMARY KEY, name TEXT, address TEXT, role TEXT)"},
	{"meta", "CREATE TABLE meta(key TEXT PRIMARY KEY, value) WITHOUT ROWID"},
	{"session", "CREATE TABLE session(id INTEGER PRIMARY KEY, state BLOB)"},
};

int blx__snapshot_schema_check(struct blx__db *db, uint32_t format, blx_error *error)
{
	bool is_v1 = format == BLX__SNAPSHOT_FORMAT_V1;
	const struct blx__db_table *tables = is_v1 ? tables_v1 : blx__db_tables;
	size_t tables_count = is_v1 ? sizeof tables_v1 / sizeof tables_v1[0] : BLX__DB_TABLES_COUNT;
	BLX__CLEANUP_STMT sqlite3_stmt *stmt = NULL;
	int rv = blx__db_prepare(db,
		db->is_attached ? "SELECT name, sql FROM " BLX__DB_ATTACHED
				  ".sqlite_master ORDER BY name"
				: "SELECT name, sql FROM sqlite_master ORDER BY name",
		&stmt, error);
	size_t count = 0;
	int rc;

	if (rv != BLX_OK) {
		return rv;
	}
	while ((rc = sqlite3_step(stmt)) == SQLITE_ROW) {
		const char *name = (const char *)sqlite3_column_text(stmt, 0);
		const char *sql = (const char *)sqlite3_column_text(stmt, 1);

		if (count == tables_count || name == NULL || sql == NULL ||
			strcmp(name, tables[count].name) != 0 ||
			strcmp(sql, tables[count].sql) != 0) {
			return blx__db_corrupt(
				db->path, error, "its tables are not those of a snapshot");
		}
		count++;
	}
	if (rc != SQLITE_DONE) {
		return blx__db_fail(db, rc, error);
	}
	if (count != tables_count) {
		return blx__db_corrupt(db->path, error, "a table is missing");
	}
	return BLX_OK;
}
