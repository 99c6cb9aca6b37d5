/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/snapshot/db.h"
#include "cluster/sql/query_impl.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/kv/path.h"

#include <string.h>

/* mod_revision is the name that release 2efc159 has for revision. expires is 1 for a value with a
 * lease, a time to live or conditions. "*" leaves both out. */
static const char schema[] =
	"CREATE TABLE kv(path TEXT PRIMARY KEY, value, create_revision INTEGER, "
	"revision INTEGER, version INTEGER, mod_revision INTEGER HIDDEN, "
	"expires INTEGER HIDDEN) WITHOUT ROWID";

enum column {
	COLUMN_PATH,
	COLUMN_VALUE,
	COLUMN_CREATE,
	COLUMN_MOD,
	COLUMN_VERSION,
	COLUMN_ALIAS,
	COLUMN_EXPIRES
};

/* The arguments of a scan, in this order, as bits of idxNum. */
enum scan {
	SCAN_EQUAL = 1,
	SCAN_GLOB = 2,
	SCAN_FROM = 4, /* always together with SCAN_TO */
	SCAN_TO = 8
};

struct table {
	sqlite3_vtab base;
	struct blx__query_guard *guard; /* borrowed */
};

struct scanner {
	sqlite3_vtab_cursor base;
	struct blx__query_guard *guard; /* borrowed */
	const struct blx__image *image; /* borrowed */
	struct blx__cursor cursor;
	const struct blx__item *item; /* NULL: at the end */
	bool sees_all;                /* the caller may see all rows of the scan */
	uint8_t prefix[BLX__KEY_LEN_MAX];
	size_t prefix_len;
	bool exact; /* the prefix is the whole key */
};

/* ---- from texts to keys --------------------------------------------------------- */

/* True if the byte is the same in a path's text and in its key, wherever it is. */
static bool is_plain(uint8_t c)
{
	return c >= 0x20 && c != 0x7f && c != '%' && c != '*' && c != '/' && c != '.';
}

size_t blx__query_prefix(const char *text, size_t len, uint8_t *ret_key, bool *ret_none)
{
	size_t i;

	*ret_none = len > 0 && text[0] != '/';
	for (i = 1; i < len && i <= BLX__KEY_LEN_MAX; i++) {
		uint8_t c = (uint8_t)text[i];

		if (c == '/' && text[i - 1] != '/') {
			ret_key[i - 1] = BLX__KEY_SEPARATOR;
		} else if (is_plain(c) || (c == '.' && text[i - 1] != '/')) {
			ret_key[i - 1] = c;
		} else {
			break; /* from here on the key differs from the text */
		}
	}
	POST(i <= BLX__KEY_LEN_MAX + 1); /* the size of ret_key, and the first slash */
	return i > 1 ? i - 1 : 0;
}

static size_t glob_fixed_len(const char *text, size_t len)
{
	size_t i = 0;

	while (i < len && text[i] != '*' && text[i] != '?' && text[i] != '[') {
		i++;
	}
	return i;
}

static size_t common_len(const char *a, size_t a_len, const char *b, size_t b_len)
{
	size_t i = 0;

	while (i < a_len && i < b_len && a[i] == b[i]) {
		i++;
	}
	return i;
}

static bool is_text(sqlite3_value *value)
{
	return sqlite3_value_type(value) == SQLITE_TEXT;
}

/* ---- the choice of a scan ------------------------------------------------------- */

static int bit_of(unsigned char op)
{
	switch (op) {
	case SQLITE_INDEX_CONSTRAINT_EQ:
		return SCAN_EQUAL;
	case SQLITE_INDEX_CONSTRAINT_GLOB:
		return SCAN_GLOB;
	case SQLITE_INDEX_CONSTRAINT_GE:
	case SQLITE_INDEX_CONSTRAINT_GT:
		return SCAN_FROM;
	case SQLITE_INDEX_CONSTRAINT_LE:
	case SQLITE_INDEX_CONSTRAINT_LT:
		return SCAN_TO;
	default:
		return 0;
	}
}

/* Finds the first usable constraint of each kind, by bit number; -1: none. */
static void constraints_find(sqlite3_index_info *info, int at[4])
{
	int i;
	int bit;

	at[0] = at[1] = at[2] = at[3] = -1;
	for (i = 0; i < info->nConstraint; i++) {
		const struct sqlite3_index_constraint *one = &info->aConstraint[i];
		int kind = bit_of(one->op);

		if (!one->usable || one->iColumn != COLUMN_PATH || kind == 0 ||
			sqlite3_stricmp(sqlite3_vtab_collation(info, i), "BINARY") != 0) {
			continue;
		}
		for (bit = 0; bit < 4; bit++) {
			if (kind == 1 << bit && at[bit] < 0) {
				at[bit] = i;
			}
		}
	}
}

static void use(sqlite3_index_info *info, int constraint, int *count)
{
	PRE(constraint >= 0 && constraint < info->nConstraint);

	/* SQLite also checks each row itself. The scan skips only rows that cannot match. */
	info->aConstraintUsage[constraint].argvIndex = ++*count;
	info->aConstraintUsage[constraint].omit = 0;
}

static int best_index(sqlite3_vtab *base, sqlite3_index_info *info)
{
	const struct table *table = (const struct table *)base;
	double all = (double)blx__image_items(table->guard->opts->image) + 1;
	int count = 0;
	int at[4];

	constraints_find(info, at);
	info->idxNum = 0;
	info->estimatedCost = all * 10;
	info->estimatedRows = (sqlite3_int64)all;
	if (at[0] >= 0) {
		info->idxNum = SCAN_EQUAL;
		use(info, at[0], &count);
		info->estimatedCost = 10;
		info->estimatedRows = 1;
		info->idxFlags = SQLITE_INDEX_SCAN_UNIQUE;
		return SQLITE_OK;
	}
	if (at[1] >= 0) {
		info->idxNum |= SCAN_GLOB;
		use(info, at[1], &count);
	}
	if (at[2] >= 0 && at[3] >= 0) {
		info->idxNum |= SCAN_FROM | SCAN_TO;
		use(info, at[2], &count);
		use(info, at[3], &count);
	}
	if (count > 0) {
		info->estimatedCost = all;
		info->estimatedRows = (sqlite3_int64)(all / 10) + 1;
	}
	return SQLITE_OK;
}

/* ---- scanning ------------------------------------------------------------------- */

/* Number of hidden rows after which the scan checks the limits of the statement. */
#define HIDDEN_ROWS 1024

static bool may_see(const struct scanner *scanner, const struct blx__item *item)
{
	return scanner->sees_all ||
	       blx__pass_allows(scanner->guard->opts->pass, BLX__RIGHT_LIST | BLX__RIGHT_READ,
		       blx__item_key(item), item->key_len);
}

/* Skips rows that the caller may not see, and ends the scan at the first key that does not begin
 * with the prefix. Returns an SQLite code. */
static int settle(struct scanner *scanner)
{
	unsigned hidden = 0;

	while (blx__item_begins(scanner->item, scanner->prefix, scanner->prefix_len)) {
		if (may_see(scanner, scanner->item)) {
			return SQLITE_OK;
		}
		if (++hidden % HIDDEN_ROWS == 0 && blx__query_must_stop(scanner->guard)) {
			return SQLITE_INTERRUPT;
		}
		scanner->item = blx__cursor_next(&scanner->cursor);
	}
	scanner->item = NULL;
	return SQLITE_OK;
}

/* Adds a limit. Both limits must hold, so the longer prefix counts. */
static void limit(struct scanner *scanner, const char *text, size_t len, bool *none)
{
	uint8_t key[BLX__KEY_LEN_MAX];
	bool no_path;
	size_t key_len = blx__query_prefix(text, len, key, &no_path);

	*none = *none || no_path;
	if (key_len > scanner->prefix_len) {
		memcpy(scanner->prefix, key, key_len);
		scanner->prefix_len = key_len;
	}
}

static void limit_by_glob(struct scanner *scanner, sqlite3_value *value, bool *none)
{
	const char *text;

	if (is_text(value)) {
		text = (const char *)sqlite3_value_text(value);
		limit(scanner, text, glob_fixed_len(text, (size_t)sqlite3_value_bytes(value)),
			none);
	}
}

/* All texts between two texts begin with what these two have in common. */
static void limit_by_range(
	struct scanner *scanner, sqlite3_value *from, sqlite3_value *to, bool *none)
{
	const char *a;
	const char *b;

	if (is_text(from) && is_text(to)) {
		a = (const char *)sqlite3_value_text(from);
		b = (const char *)sqlite3_value_text(to);
		limit(scanner, a,
			common_len(a, (size_t)sqlite3_value_bytes(from), b,
				(size_t)sqlite3_value_bytes(to)),
			none);
	}
}

static bool meets_dir(const struct scanner *scanner, struct blx__sharded_dir dir)
{
	size_t len = scanner->prefix_len;

	return memcmp(scanner->prefix, dir.key, len < dir.len ? len : dir.len) == 0 &&
	       (len > dir.len ? scanner->prefix[dir.len] == BLX__KEY_SEPARATOR : !scanner->exact);
}

/* Returns whether a key of the scan may be below a sharded prefix. */
static bool meets_shards(const struct scanner *scanner)
{
	const struct blx__holdings *holdings = &scanner->guard->holdings;
	struct blx__sharded_dir dir;
	unsigned i;
	unsigned k;

	for (i = 0; i < holdings->count; i++) {
		for (k = 0; (dir = blx__prefix_dir(&holdings->slices[i].prefix, k)).len != 0; k++) {
			if (meets_dir(scanner, dir)) {
				return true;
			}
		}
	}
	return false;
}

static int refuse_shards(const struct scanner *scanner)
{
	scanner->guard->needs_shards = true;
	return SQLITE_ERROR;
}

static int find_exact(struct scanner *scanner, sqlite3_value *value)
{
	const char *text = (const char *)sqlite3_value_text(value);

	scanner->exact = true;
	if (blx__path_parse(text, (size_t)sqlite3_value_bytes(value), scanner->prefix,
		    &scanner->prefix_len, NULL, NULL) != 0) {
		return SQLITE_OK;
	}
	if (meets_shards(scanner)) {
		return refuse_shards(scanner);
	}
	scanner->item = blx__tree_get(
		blx__image_tree(scanner->image), scanner->prefix, scanner->prefix_len);
	if (scanner->item != NULL && !may_see(scanner, scanner->item)) {
		scanner->item = NULL;
	}
	return SQLITE_OK;
}

/* Returns whether the caller may see everything in the directory that the scan is limited to. */
static bool sees_all(const struct scanner *scanner)
{
	const struct blx__pass *pass = scanner->guard->opts->pass;
	size_t len = scanner->prefix_len;

	while (len > 0 && scanner->prefix[len - 1] != BLX__KEY_SEPARATOR) {
		len--;
	}
	return pass == NULL || blx__pass_allows_below(pass, BLX__RIGHT_LIST | BLX__RIGHT_READ,
				       scanner->prefix, len > 0 ? len - 1 : 0);
}

static int filter(
	sqlite3_vtab_cursor *base, int scan, const char *name, int argc, sqlite3_value **argv)
{
	struct scanner *scanner = (struct scanner *)base;
	bool none = false;
	int i = 0;

	(void)name;
	(void)argc;
	scanner->item = NULL;
	scanner->prefix_len = 0;
	scanner->exact = false;
	scanner->sees_all = scanner->guard->opts->pass == NULL;
	if ((scan & SCAN_EQUAL) != 0 && is_text(argv[0])) {
		return find_exact(scanner, argv[0]);
	}
	if ((scan & SCAN_GLOB) != 0) {
		limit_by_glob(scanner, argv[i++], &none);
	}
	if ((scan & SCAN_FROM) != 0) {
		limit_by_range(scanner, argv[i], argv[i + 1], &none);
	}
	if (!none && meets_shards(scanner)) {
		return refuse_shards(scanner);
	}
	if (!none) {
		scanner->sees_all = sees_all(scanner);
		scanner->item = blx__cursor_seek(&scanner->cursor, blx__image_tree(scanner->image),
			scanner->prefix, scanner->prefix_len);
		return settle(scanner);
	}
	return SQLITE_OK;
}

static int next(sqlite3_vtab_cursor *base)
{
	struct scanner *scanner = (struct scanner *)base;

	if (scanner->exact) {
		scanner->item = NULL;
		return SQLITE_OK;
	}
	scanner->item = blx__cursor_next(&scanner->cursor);
	return settle(scanner);
}

static int at_end(sqlite3_vtab_cursor *base)
{
	return ((struct scanner *)base)->item == NULL;
}

static void tell_path(sqlite3_context *context, const struct blx__item *item)
{
	char path[BLX__PATH_TEXT_SIZE];
	size_t len = blx__path_format(blx__item_key(item), item->key_len, path);

	sqlite3_result_text(context, path, (int)len, SQLITE_TRANSIENT);
}

/* The value is not copied, because the item lives as long as the image, and so longer than the
 * connection. */
static void tell_value(sqlite3_context *context, const struct blx__item *item)
{
	const uint8_t *bytes = blx__item_value(item);
	size_t len = item->value_len;

	if (len == 0) {
		sqlite3_result_text(context, "", 0, SQLITE_STATIC);
	} else if (blx__db_is_text(bytes, len)) {
		sqlite3_result_text64(
			context, (const char *)bytes, len, SQLITE_STATIC, SQLITE_UTF8);
	} else {
		sqlite3_result_blob64(context, bytes, len, SQLITE_STATIC);
	}
}

static int column(sqlite3_vtab_cursor *base, sqlite3_context *context, int number)
{
	const struct scanner *scanner = (const struct scanner *)base;
	const struct blx__item *item = scanner->item;

	switch ((enum column)number) {
	case COLUMN_PATH:
		tell_path(context, item);
		break;
	case COLUMN_VALUE:
		/* Work on a large value takes long, and SQLite does not check the limits
		 * meanwhile. */
		if (blx__query_must_stop(scanner->guard)) {
			return SQLITE_INTERRUPT;
		}
		tell_value(context, item);
		break;
	case COLUMN_CREATE:
		sqlite3_result_int64(context, (sqlite3_int64)item->create_revision);
		break;
	case COLUMN_MOD:
	case COLUMN_ALIAS:
		sqlite3_result_int64(context, (sqlite3_int64)item->mod_revision);
		break;
	case COLUMN_VERSION:
		sqlite3_result_int64(context, (sqlite3_int64)item->version);
		break;
	case COLUMN_EXPIRES:
		sqlite3_result_int(context, item->keep_len > 0);
		break;
	}
	return SQLITE_OK;
}

static int row_id(sqlite3_vtab_cursor *base, sqlite3_int64 *ret_id)
{
	(void)base;
	*ret_id = 0;
	return SQLITE_ERROR; /* the table has no row ids, so SQLite never calls this */
}

/* ---- the table ------------------------------------------------------------------ */

static int scanner_open(sqlite3_vtab *base, sqlite3_vtab_cursor **ret_cursor)
{
	struct scanner *scanner = blx__calloc(1, sizeof *scanner);

	if (scanner == NULL) {
		return SQLITE_NOMEM;
	}
	scanner->guard = ((struct table *)base)->guard;
	scanner->image = scanner->guard->opts->image;
	*ret_cursor = &scanner->base;
	return SQLITE_OK;
}

static int scanner_close(sqlite3_vtab_cursor *base)
{
	blx__free(base);
	return SQLITE_OK;
}

static int table_connect(sqlite3 *db, void *aux, int argc, const char *const *argv,
	sqlite3_vtab **ret_table, char **ret_error)
{
	struct table *table;
	int rc = sqlite3_declare_vtab(db, schema);

	(void)argc;
	(void)argv;
	(void)ret_error;
	if (rc != SQLITE_OK) {
		return rc;
	}
	table = blx__calloc(1, sizeof *table);
	if (table == NULL) {
		return SQLITE_NOMEM;
	}
	table->guard = aux;
	*ret_table = &table->base;
	return SQLITE_OK;
}

static int table_disconnect(sqlite3_vtab *base)
{
	blx__free(base);
	return SQLITE_OK;
}

/* Without xCreate the table exists under its name, and no statement can create another. */
static const sqlite3_module module = {
	.xConnect = table_connect,
	.xBestIndex = best_index,
	.xDisconnect = table_disconnect,
	.xOpen = scanner_open,
	.xClose = scanner_close,
	.xFilter = filter,
	.xNext = next,
	.xEof = at_end,
	.xColumn = column,
	.xRowid = row_id,
};

int blx__query_table(sqlite3 *db, struct blx__query_guard *guard)
{
	return sqlite3_create_module(db, "kv", &module, guard);
}
