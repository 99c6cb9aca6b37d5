/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An image as an SQLite file: u8 flags, u8 which call to the disk fails (0: none), three varint
 * for index, term and revision, then rows, and after them bytes to change in the file. A row is
 * u8 table (enum table) and its columns, each u8 type and value.
 *
 * The hash of the content and the checksum of the description are computed here, as an attacker
 * would, unless the flags say that they are wrong. What can be loaded can be restored, and gives
 * the same file when it is written again.
 */
#include "targets.h"

#include "cluster/snapshot/db.h"
#include "cluster/snapshot/meta.h"
#include "cluster/snapshot/pieces.h"
#include "cluster/snapshot/snapshot.h"
#include "core/base/codec.h"
#include "core/base/mem.h"
#include "unit/cluster/wal/fake.h"
#include "fuzz_txn.h"
#include "store/kv/path.h"
#include "store/machine/machine.h"

#include <stdlib.h>
#include <string.h>

#define PATH     "/image.db"
#define ROWS_MAX 32
#define COLUMNS  6

/* SPLIT_ITEMS_MIN of snapshot/load.c. */
#define MANY_ITEMS 10000

enum flags {
	WRONG_HASH = 1,
	CANCELS = 2,
	WRONG_COUNT = 4,
	INSPECTS = 8,
	LACKS_TABLE = 16,
	HAS_TABLE = 32,   /* one that is not ours */
	KNOWS_CRC = 64,   /* the loader trusts the pages, as with a file of its own */
	CLAIMS_MANY = 128 /* the description counts enough items for two threads */
};
/* CHANGES ends the rows; changes of single bytes follow. */
enum table { KV, SESSION, DUE, MEMBER, META, CHANGES, TABLES };

static const struct {
	const char *insert;
	unsigned columns;
} tables[] = {[KV] = {"INSERT OR REPLACE INTO kv VALUES(?, ?, ?, ?, ?, ?)", 6},
	[SESSION] = {"INSERT OR REPLACE INTO session VALUES(?, ?)", 2},
	[DUE] = {"INSERT OR REPLACE INTO due VALUES(?, ?, ?)", 3},
	[MEMBER] = {NULL, 4}, /* written with meta */
	[META] = {"INSERT OR REPLACE INTO meta VALUES(?, ?)", 2}};

struct column {
	int type; /* as SQLite counts them */
	int64_t number;
	const uint8_t *bytes; /* borrowed */
	size_t len;
};

struct row {
	enum table table;
	struct column columns[COLUMNS];
};

struct input {
	unsigned flags;
	struct blx__image_meta meta;
	struct row rows[ROWS_MAX];
	size_t count;
	struct blx__reader changes;
};

/* ---- reading the input ---- */

static struct column column_get(struct blx__reader *reader)
{
	struct column column = {.type = SQLITE_INTEGER + blx__get_u8(reader) % SQLITE_NULL};

	if (column.type == SQLITE_INTEGER || column.type == SQLITE_FLOAT) {
		column.number = (int64_t)blx__get_varint(reader);
	} else if (column.type != SQLITE_NULL) {
		column.bytes = blx__get_bytes(reader, reader->len, &column.len);
		column.len = column.bytes != NULL ? column.len : 0;
	}
	return column;
}

static void input_get(struct blx__reader *reader, struct input *input)
{
	input->meta.cluster_id[0] = 1;
	input->meta.index = blx__get_varint(reader);
	input->meta.term = blx__get_varint(reader);
	input->meta.revision = blx__get_varint(reader);
	input->meta.time_ms = 5;
	while (blx__reader_left(reader) > 0 && input->count < ROWS_MAX) {
		struct row *row = &input->rows[input->count];
		unsigned i;

		row->table = (enum table)(blx__get_u8(reader) % TABLES);
		if (row->table == CHANGES) {
			break;
		}
		for (i = 0; i < tables[row->table].columns; i++) {
			row->columns[i] = column_get(reader);
		}
		input->count++;
	}
	input->changes = *reader;
}

/* ---- the content as an image, for its hash ---- */

static int add_item(struct blx__image_builder *builder, const struct row *row)
{
	const struct column *columns = row->columns;
	struct blx__key key;
	struct blx__image_item item = {.key = key.bytes,
		.value = columns[1].bytes,
		.value_len = columns[1].len,
		.create_revision = (uint64_t)columns[2].number,
		.mod_revision = (uint64_t)columns[3].number,
		.version = (uint64_t)columns[4].number,
		.keep = columns[5].bytes,
		.keep_len = columns[5].len};

	if (columns[0].bytes == NULL ||
		blx__path_parse((const char *)columns[0].bytes, columns[0].len, key.bytes, &key.len,
			NULL, NULL) != 0) {
		return BLX_EINVAL;
	}
	item.key_len = key.len;
	return blx__image_builder_add_item(builder, &item);
}

static int add_row(struct blx__image_builder *builder, const struct row *row)
{
	struct blx__key key = {.len = row->columns[1].len};

	switch (row->table) {
	case KV:
		return add_item(builder, row);
	case SESSION:
		return blx__image_builder_add_session(builder, (uint64_t)row->columns[0].number,
			row->columns[1].bytes, row->columns[1].len);
	case DUE:
		if (key.len > sizeof key.bytes || row->columns[0].number < 0 ||
			row->columns[0].number > UINT8_MAX) {
			return BLX_EINVAL;
		}
		if (key.len > 0) {
			memcpy(key.bytes, row->columns[1].bytes, key.len);
		}
		return blx__image_builder_add_due(builder, (unsigned)row->columns[0].number, &key,
			row->columns[2].bytes, row->columns[2].len);
	default:
		return 0;
	}
}

/* Returns 0 if the rows are no image: then the hash does not matter. */
static uint64_t hash_of(const struct input *input)
{
	struct blx__image_builder *builder;
	struct blx__image *image;
	uint64_t hash = 0;
	size_t i;
	int rv = blx__image_builder_create(&input->meta, &builder);

	if (rv != 0) {
		return 0;
	}
	for (i = 0; rv == 0 && i < input->count; i++) {
		rv = add_row(builder, &input->rows[i]);
	}
	if (rv == 0 && blx__image_builder_finish(builder, &image) == 0) {
		hash = blx__image_hash(image);
		blx__image_unref(image);
	}
	blx__image_builder_destroy(builder);
	return hash;
}

/* ---- writing the file ---- */

static void bind(sqlite3_stmt *stmt, int i, const struct column *column)
{
	switch (column->type) {
	case SQLITE_INTEGER:
		(void)sqlite3_bind_int64(stmt, i, column->number);
		break;
	case SQLITE_FLOAT:
		(void)sqlite3_bind_double(stmt, i, (double)column->number / 2);
		break;
	case SQLITE_TEXT:
		(void)sqlite3_bind_text(
			stmt, i, (const char *)column->bytes, (int)column->len, SQLITE_STATIC);
		break;
	case SQLITE_BLOB:
		(void)sqlite3_bind_blob(stmt, i, column->bytes, (int)column->len, SQLITE_STATIC);
		break;
	default:
		(void)sqlite3_bind_null(stmt, i);
		break;
	}
}

static int insert(struct blx__db *db, const struct row *row)
{
	BLX__CLEANUP_STMT sqlite3_stmt *stmt = NULL;
	int rv = blx__db_prepare(db, tables[row->table].insert, &stmt, NULL);
	int i;

	for (i = 0; rv == 0 && i < (int)tables[row->table].columns; i++) {
		bind(stmt, i + 1, &row->columns[i]);
	}
	/* A row that the table refuses is left out. */
	return rv == 0 && sqlite3_step(stmt) == SQLITE_NOMEM ? BLX_ENOMEM : rv;
}

/* Returns the text of a column, to be freed with blx__free(). NULL: out of memory. */
static char *text_of(const struct column *column)
{
	return blx__strndup(column->len > 0 ? (const char *)column->bytes : "", column->len);
}

/* Fills in the members of the rows. One that does not follow the last by its id is left out,
 * because the table cannot have it. */
static int take_members(struct blx__snapshot_info *info, const struct input *input)
{
	uint64_t last = 0;
	size_t i;

	for (i = 0; i < input->count; i++) {
		const struct column *columns = input->rows[i].columns;
		struct blx__snapshot_member *member = &info->members[info->members_count];

		if (input->rows[i].table != MEMBER || (uint64_t)columns[0].number <= last) {
			continue;
		}
		last = (uint64_t)columns[0].number;
		*member = (struct blx__snapshot_member){.id = last,
			.name = text_of(&columns[1]),
			.address = text_of(&columns[2]),
			.role = text_of(&columns[3])};
		info->members_count++;
		if (member->name == NULL || member->address == NULL || member->role == NULL) {
			return BLX_ENOMEM;
		}
	}
	return 0;
}

/* Writes meta and member for what the rows have, with the right checksum. */
static int write_meta(struct blx__db *db, const struct input *input)
{
	struct blx__snapshot_info info = {.meta = input->meta, .product = "fuzz"};
	size_t i;
	int rv;

	info.members = blx__calloc(ROWS_MAX, sizeof *info.members);
	if (info.members == NULL) {
		return BLX_ENOMEM;
	}
	for (i = 0; i < input->count; i++) {
		info.items += input->rows[i].table == KV;
		info.sessions += input->rows[i].table == SESSION;
	}
	info.items += (input->flags & WRONG_COUNT) != 0;
	info.items += (input->flags & CLAIMS_MANY) != 0 ? MANY_ITEMS : 0;
	info.hash = hash_of(input) + ((input->flags & WRONG_HASH) != 0);
	rv = take_members(&info, input);
	if (rv == 0) {
		rv = blx__snapshot_meta_write(db, &info, NULL);
	}
	blx__snapshot_info_finish(&info);
	return rv;
}

static int write_tables(struct blx__db *db, const struct input *input)
{
	int rv = blx__db_exec(
		db, "PRAGMA application_id=1112299588; PRAGMA user_version=5; BEGIN", NULL);
	size_t i;

	for (i = 0; rv == 0 && i < BLX__DB_TABLES_COUNT; i++) {
		rv = blx__db_exec(db, blx__db_tables[i].sql, NULL);
	}
	if (rv == 0 && (input->flags & HAS_TABLE) != 0) {
		rv = blx__db_exec(db, "CREATE TABLE other(x)", NULL);
	}
	if (rv == 0 && (input->flags & LACKS_TABLE) != 0) {
		rv = blx__db_exec(db, "DROP TABLE due", NULL);
	}
	if (rv == 0) {
		rv = write_meta(db, input);
	}
	for (i = 0; rv == 0 && i < input->count; i++) {
		if (input->rows[i].table != MEMBER &&
			(input->rows[i].table != DUE || (input->flags & LACKS_TABLE) == 0)) {
			rv = insert(db, &input->rows[i]);
		}
	}
	return rv != 0 ? rv : blx__db_exec(db, "COMMIT", NULL);
}

static int write_file(const struct blx__snapshot_ctl *ctl, const struct input *input)
{
	struct blx__db db;
	int rv = blx__db_open_write(&db, PATH, ctl, NULL);
	int closed;

	if (rv == 0) {
		rv = write_tables(&db, input);
	}
	closed = blx__db_close(&db, NULL);
	return rv != 0 ? rv : closed;
}

/* Each change is varint distance to the last one, u8 what to add. */
static void change_bytes(struct fake *fake, struct blx__reader changes)
{
	size_t len = 0;
	uint8_t *data = fake_read(fake, PATH, &len);
	uint64_t at = 0;

	while (data != NULL && blx__reader_ok(&changes) && blx__reader_left(&changes) > 0) {
		at += blx__get_varint(&changes) % len;
		data[at % len] += blx__get_u8(&changes);
	}
	fake_write(fake, PATH, data, len, 0);
	free(data);
}

/* ---- the run ---- */

/* Restores a machine from the image, and lets it go on with the conditions that are due. */
static void check_image(struct blx__image *image)
{
	struct blx__machine *machine;

	if (blx__machine_create(blx__image_meta(image)->cluster_id, &machine) != 0) {
		return;
	}
	if (blx__machine_restore(machine, image) == 0) {
		struct blx__image *again = blx__machine_pin(machine);

		FUZZ_HOLDS(again != NULL && blx__image_hash(again) == blx__image_hash(image));
		blx__image_unref(again);
		if (blx__image_meta(image)->index < INT64_MAX) {
			fuzz_machine_continue(machine, blx__image_meta(image)->index + 1);
		}
	}
	blx__machine_destroy(machine);
}

static void check_written_again(const struct blx__snapshot_ctl *ctl, struct blx__image *image)
{
	struct blx__snapshot_write_opts opts = {.ctl = *ctl, .path = PATH, .image = image};
	struct blx__snapshot_info info = {.size = 0};
	blx_error error = BLX_ERROR_INIT;

	if (blx__snapshot_write(&opts, NULL, &error) != 0) {
		FUZZ_HOLDS(false && "an image can be written");
		return;
	}
	FUZZ_HOLDS(blx__snapshot_verify(PATH, ctl, &info, &error) == 0);
	FUZZ_HOLDS(info.hash == blx__image_hash(image));
	blx__snapshot_info_finish(&info);
}

static void run_in_turn(void *(*run)(void *), void *first, void *second)
{
	(void)run(first);
	(void)run(second);
}

static void load(struct fake *fake, const struct input *input, uint8_t fail_at)
{
	const atomic_bool cancel = (input->flags & CANCELS) != 0;
	struct blx__snapshot_ctl ctl = {
		.files = fake->env.files, .cancel = &cancel, .run_two = run_in_turn};
	struct blx__snapshot_info info = {.size = 0};
	struct blx__image *image;
	blx_error error = BLX_ERROR_INIT;
	uint64_t size;
	uint32_t crc;

	if ((input->flags & KNOWS_CRC) != 0 &&
		blx__snapshot_crc(PATH, &ctl, &size, &crc, NULL) == 0) {
		ctl.written_crc = &crc;
	}
	fake_fail_any(fake, fail_at);
	if ((input->flags & INSPECTS) != 0) {
		(void)blx__snapshot_inspect(fake->env.files, PATH, &info, &error);
		blx__snapshot_info_finish(&info);
		return;
	}
	if (blx__snapshot_load(PATH, &ctl, &image, &info, &error) != 0) {
		FUZZ_ALWAYS(error.message[0] != '\0');
		return;
	}
	blx__snapshot_info_finish(&info);
	check_image(image);
	if (fake->fail_at == 0) {
		check_written_again(&ctl, image);
	}
	blx__image_unref(image);
}

static void run(const uint8_t *data, size_t len)
{
	struct blx__reader reader = blx__reader_of(data, len);
	struct input input = {.flags = blx__get_u8(&reader)};
	uint8_t fail_at = blx__get_u8(&reader);
	struct blx__snapshot_ctl ctl;
	struct fake fake;

	input_get(&reader, &input);
	fake_init(&fake, 1);
	ctl = (struct blx__snapshot_ctl){.files = fake.env.files};
	if (write_file(&ctl, &input) == 0) {
		change_bytes(&fake, input.changes);
		load(&fake, &input, fail_at);
	}
	fake_finish(&fake);
}

/* ---- seeds ---- */

static void put_number(struct blx__buf *buf, uint64_t number)
{
	blx__put_u8(buf, SQLITE_INTEGER - SQLITE_INTEGER);
	blx__put_varint(buf, number);
}

static void put_data(struct blx__buf *buf, int type, const void *data, size_t len)
{
	blx__put_u8(buf, (uint8_t)(type - SQLITE_INTEGER));
	blx__put_bytes(buf, data, len);
}

static int put_item(const struct blx__item *item, void *data)
{
	char path[BLX__PATH_TEXT_SIZE];
	size_t len = blx__path_format(blx__item_key(item), item->key_len, path);

	blx__put_u8(data, KV);
	put_data(data, SQLITE_TEXT, path, len);
	put_data(data, SQLITE_TEXT, blx__item_value(item), item->value_len);
	put_number(data, item->create_revision);
	put_number(data, item->mod_revision);
	put_number(data, item->version);
	if (item->keep_len > 0) {
		put_data(data, SQLITE_BLOB, blx__item_keep(item), item->keep_len);
	} else {
		blx__put_u8(data, SQLITE_NULL - SQLITE_INTEGER);
	}
	return 0;
}

static int put_session(uint64_t id, const void *state, size_t len, void *data)
{
	blx__put_u8(data, SESSION);
	put_number(data, id);
	put_data(data, SQLITE_BLOB, state, len);
	return 0;
}

/* The conditions of one value are still to be checked. */
static void put_due(struct blx__buf *buf)
{
	blx__put_u8(buf, DUE);
	put_number(buf, 0);
	put_data(buf, SQLITE_BLOB, "b", 1);
	put_data(buf, SQLITE_BLOB, "", 1); /* no part of them is done */
}

/* Changes a byte of the header, to which SQLite and the loader look first. */
static void seed_header(const char *name, uint8_t at, uint8_t add)
{
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__put_u8(&buf, 0);
	blx__put_u8(&buf, 0);
	blx__put_varint(&buf, 1);
	blx__put_varint(&buf, 1);
	blx__put_varint(&buf, 1);
	blx__put_u8(&buf, CHANGES);
	blx__put_varint(&buf, at);
	blx__put_u8(&buf, add);
	fuzz_seed_buf(name, &buf);
	blx__buf_finish(&buf);
}

static void seed_image(const char *name, struct blx__image *image, uint8_t flags, uint8_t fail_at)
{
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__put_u8(&buf, flags);
	blx__put_u8(&buf, fail_at);
	blx__put_varint(&buf, blx__image_meta(image)->index);
	blx__put_varint(&buf, blx__image_meta(image)->term);
	blx__put_varint(&buf, blx__image_meta(image)->revision);
	blx__put_u8(&buf, MEMBER);
	put_number(&buf, 1);
	put_data(&buf, SQLITE_TEXT, "n1", 2);
	put_data(&buf, SQLITE_TEXT, "127.0.0.1:7001", 14);
	put_data(&buf, SQLITE_TEXT, "voter", 5);
	(void)blx__image_each_item(image, put_item, &buf);
	(void)blx__image_each_session(image, put_session, &buf);
	put_due(&buf);
	fuzz_seed_buf(name, &buf);
	blx__buf_finish(&buf);
}

/* Each letter of types makes a column of the row: a digit is that number, "t" is the next text, "b"
 * is the next text as a blob, and "-" is NULL. */
static void seed_row(
	const char *name, enum table table, const char *types, const char *const *texts)
{
	/* No flags, no failure, and the index, the term and the revision. */
	static const uint8_t head[] = {0, 0, 5, 1, 5};
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__buf_append(&buf, head, sizeof head);
	blx__put_u8(&buf, (uint8_t)table);
	for (; *types != '\0'; types++) {
		if (*types == 't' || *types == 'b') {
			put_data(&buf, *types == 't' ? SQLITE_TEXT : SQLITE_BLOB, *texts,
				strlen(*texts));
			texts++;
		} else if (*types == '-') {
			blx__put_u8(&buf, SQLITE_NULL - SQLITE_INTEGER);
		} else {
			put_number(&buf, (uint64_t)(*types - '0'));
		}
	}
	fuzz_seed_buf(name, &buf);
	blx__buf_finish(&buf);
}

/* Rows with one fault each. A run takes too long for mutations to find them soon. */
static void seed_rows(void)
{
	static const struct {
		const char *name;
		enum table table;
		const char *types;
		const char *texts[3];
	} rows[] = {{"row-due-key", DUE, "01b", {"x"}}, {"row-due-state", DUE, "0b1", {"b"}},
		{"row-due-gate", DUE, "4bb", {"g12345678", "12345678"}},
		{"row-due-ledger", DUE, "4bb", {"p12345678", "x"}},
		{"row-kv-created-later", KV, "tt321-", {"/a", "x"}},
		{"row-kv-created-never", KV, "tt011-", {"/a", "x"}},
		{"row-kv-future", KV, "tt191-", {"/a", "x"}},
		{"row-kv-path", KV, "tt111-", {"/%61", "x"}},
		{"row-kv-value", KV, "t1111-", {"/a"}},
		{"row-kv-version", KV, "tt110-", {"/a", "x"}},
		{"row-meta-cluster", META, "tt", {"cluster_id", "01"}},
		{"row-meta-extension", META, "tt", {"extension", "0!x0"}},
		{"row-meta-format", META, "t4", {"format"}},
		{"row-meta-hash", META, "tt", {"hash", "x123456789abcdef"}},
		{"row-meta-product", META, "t1", {"product"}}};
	size_t i;

	for (i = 0; i < sizeof rows / sizeof rows[0]; i++) {
		seed_row(rows[i].name, rows[i].table, rows[i].types, rows[i].texts);
	}
}

static void seed(void)
{
	struct blx__image *image = fuzz_image_create();

	if (image == NULL) {
		fuzz_fail(__FILE__, __LINE__, "there is memory for an image");
	}
	seed_image("canceled", image, CANCELS, 0);
	seed_image("failing", image, 0, 2);
	seed_image("image", image, 0, 0);
	seed_image("inspected", image, INSPECTS, 0);
	seed_image("known-crc", image, KNOWS_CRC, 0);
	seed_image("known-crc-many", image, KNOWS_CRC | CLAIMS_MANY, 0);
	seed_image("wrong-count", image, WRONG_COUNT, 0);
	seed_image("table-missing", image, LACKS_TABLE, 0);
	seed_image("table-unknown", image, HAS_TABLE, 0);
	seed_image("wrong-hash", image, WRONG_HASH, 0);
	seed_header("header-application", 68, 1);
	seed_header("header-encoding", 59, 1);
	seed_header("header-format-later", 63, 1);
	seed_header("header-format-earlier", 63, 255);
	seed_header("header-magic", 0, 1);
	seed_header("header-pages", 31, 1);
	seed_header("header-version", 18, 1);
	seed_rows();
	blx__image_unref(image);
}

const struct fuzz_target fuzz_snapshot = {
	.name = "snapshot", .run = run, .seed = seed, .len_max = 2048};
