/* SPDX-License-Identifier: Apache-2.0 */
/* release programs: the programs of the releases, and the disk space that this host gives them. */
#include "cli.h"
#include "../../lib/core/base/program_dir.h"

#include <dirent.h>
#include <fts.h>
#include <sys/stat.h>

#define BLOCK_BYTES 512 /* of st_blocks */

/* Returns the row of a program, which rows owns. */
static json_t *row_of(const struct ctx *ctx, json_t *rows, const char *sha256)
{
	if (json_object_get(rows, sha256) == NULL) {
		ctx_set(ctx, rows, sha256,
			KEEP(ctx, json_pack("{s:s, s:[], s:[], s:n, s:n}", "sha256", sha256,
					  "releases", "names", "package_bytes", "disk_bytes")));
	}
	return json_object_get(rows, sha256);
}

static void append_once(const struct ctx *ctx, json_t *list, json_t *value)
{
	FOREACH_ITEM (known, list) {
		if (json_equal(known, value)) {
			return;
		}
	}
	ctx_append_new(ctx, list, json_incref(value));
}

static void add_change(
	const struct ctx *ctx, json_t *rows, const json_t *release, const json_t *change)
{
	static const char *const keys[] = {"former_program", "program"};

	for (size_t i = 0; i < COUNT(keys); i++) {
		const char *sha256 = status_text(change, keys[i]);
		json_t *row = blx__digest_is_valid(sha256) ? row_of(ctx, rows, sha256) : NULL;

		if (row == NULL) {
			continue;
		}
		append_once(ctx, json_object_get(row, "names"), json_object_get(change, "name"));
		append_once(
			ctx, json_object_get(row, "releases"), json_object_get(release, "number"));
		if (status_is(change, "program", sha256) &&
			status_integer(change, "program_bytes") > 0) {
			ctx_set(ctx, row, "package_bytes",
				json_object_get(change, "program_bytes"));
		}
	}
}

/* Counts a file with several hard links once in all. */
static json_int_t disk_bytes(char *directory)
{
	FTS *walk = fts_open((char *[]){directory, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
	json_int_t bytes = 0;
	const FTSENT *entry;

	while (walk != NULL && (entry = fts_read(walk)) != NULL) {
		const struct stat *st = entry->fts_statp;

		if (entry->fts_info == FTS_D || entry->fts_info == FTS_SL) {
			bytes += st->st_blocks * BLOCK_BYTES;
		} else if (entry->fts_info == FTS_F && st->st_nlink > 0) {
			bytes += st->st_blocks * BLOCK_BYTES / (json_int_t)st->st_nlink;
		}
	}
	if (walk != NULL) {
		(void)fts_close(walk);
	}
	return bytes;
}

static void add_stored(const struct ctx *ctx, json_t *rows)
{
	json_t *digests = KEEP(ctx, json_array());
	DIR *store = opendir(BLX__PROGRAMS_DIR);
	const struct dirent *entry;
	int failed = 0;

	while (store != NULL && (entry = readdir(store)) != NULL) {
		if (blx__digest_is_valid(entry->d_name)) {
			failed |= json_array_append_new(digests, json_string(entry->d_name));
		}
	}
	if (store != NULL) {
		(void)closedir(store);
	}
	must_have_memory(ctx, failed == 0, "list the programs");
	FOREACH_ITEM (digest, digests) {
		const char *sha256 = json_string_value(digest);

		ctx_set(ctx, row_of(ctx, rows, sha256), "disk_bytes",
			KEEP(ctx, json_integer(disk_bytes(
					  ctx_format(ctx, BLX__PROGRAMS_DIR "/%s", sha256)))));
	}
}

static const char *size_text(const struct ctx *ctx, double bytes)
{
	return bytes < 1e6 ? ctx_format(ctx, "%.1f kB", bytes / 1e3)
			   : ctx_format(ctx, "%.1f MB", bytes / 1e6);
}

static void print_programs(const struct ctx *ctx, const json_t *root)
{
	static const char *const sizes[] = {"package_bytes", "disk_bytes"};
	struct out_table table =
		out_table_of("PROGRAM", "PACKAGE", "ON THIS HOST", "RELEASES", "OF", NULL);

	FOREACH_ITEM (row, json_object_get(root, "programs")) {
		out_table_addf(&table, "%.12s", status_text(row, "sha256"));
		for (size_t i = 0; i < COUNT(sizes); i++) {
			out_table_add(&table, status_has(row, sizes[i])
						      ? size_text(ctx, status_number(row, sizes[i]))
						      : "-");
		}
		out_table_fill(&table, row, status_count(row, "releases") > 0 ? "{releases}" : "-");
		out_table_fill(&table, row, status_count(row, "names") > 0 ? "{names}" : "-");
	}
	out_table_print(&table);
	if (status_integer(root, "disk_bytes") > 0) {
		printf("\n%s in " BLX__PROGRAMS_DIR " on this host\n",
			size_text(ctx, status_number(root, "disk_bytes")));
	}
}

VERB(release_programs, VERB_CONNECTED)
{
	const json_t *releases = KEEP(ctx, CALL_JSON(ctx, blx_release_list, READ_OPTS(ctx)));
	json_t *programs = KEEP(ctx, json_array());
	json_t *rows = KEEP(ctx, json_object());
	json_int_t total = 0;

	FOREACH_ITEM (release, json_object_get(releases, "releases")) {
		FOREACH_ITEM (change, json_object_get(release, "changes")) {
			add_change(ctx, rows, release, change);
		}
	}
	add_stored(ctx, rows);
	FOREACH_FIELD (sha256, row, rows) {
		ctx_append_new(ctx, programs, json_incref(row));
		total += status_integer(row, "disk_bytes");
	}
	return out_show(ctx, json_pack("{s:O, s:I}", "programs", programs, "disk_bytes", total),
		print_programs);
}
