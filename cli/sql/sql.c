/* SPDX-License-Identifier: Apache-2.0 */
/* sql: runs one read-only statement. */
#include "cli.h"

/* Bytes, and text that is not UTF-8, become an object, so that they cannot be mistaken for a
 * string. */
static json_t *value_json(const blx_sql *sql, size_t column)
{
	size_t len;
	const void *bytes = blx_sql_bytes(sql, column, &len);
	int type = blx_sql_type(sql, column);
	json_t *root = type == BLX_SQL_TEXT ? json_stringn(len > 0 ? bytes : "", len) : NULL;

	switch (type) {
	case BLX_SQL_INTEGER:
		return json_integer(blx_sql_integer(sql, column));
	case BLX_SQL_REAL:
		root = json_real(blx_sql_real(sql, column));
		return root != NULL ? root : json_null(); /* JSON has no infinity */
	case BLX_SQL_TEXT:
	case BLX_SQL_BLOB:
		return root != NULL ? root : out_json_add_value(json_object(), bytes, len);
	default:
		return json_null();
	}
}

/* Prints one line of JSON per row. */
static int print_json(const struct ctx *ctx, blx_sql *sql)
{
	int rv = EXIT_OK;

	while (rv == EXIT_OK && blx_sql_next(sql) == 1) {
		json_t *row = json_object();

		for (size_t i = 0; i < blx_sql_columns(sql); i++) {
			row = out_json_add(row, blx_sql_name(sql, i), value_json(sql, i));
		}
		rv = out_json(ctx, row);
	}
	return rv;
}

static void add_cell(struct out_table *table, const blx_sql *sql, size_t column)
{
	size_t len;
	const void *bytes = blx_sql_bytes(sql, column, &len);

	if (blx_sql_type(sql, column) == BLX_SQL_INTEGER) {
		out_table_addf(table, "%" PRId64, blx_sql_integer(sql, column));
	} else if (blx_sql_type(sql, column) == BLX_SQL_REAL) {
		out_table_addf(table, "%.15g", blx_sql_real(sql, column));
	} else {
		out_table_add_bytes(
			table, bytes, blx_sql_type(sql, column) != BLX_SQL_NULL ? len : 0);
	}
}

static int print_table(const struct ctx *ctx, blx_sql *sql)
{
	struct out_table table = {.columns = blx_sql_columns(sql)};

	for (size_t i = 0; i < blx_sql_columns(sql); i++) {
		out_table_add(&table, blx_sql_name(sql, i));
	}
	while (blx_sql_next(sql) == 1) {
		for (size_t i = 0; i < blx_sql_columns(sql); i++) {
			add_cell(&table, sql, i);
		}
	}
	out_table_print(&table);
	return EXIT_OK;
}

VERB(sql, VERB_MEMBER)
{
	blx_sql_opts opts = {sizeof opts, .consistency = ctx_consistency(ctx),
		.params = ctx->args.words + 1, .params_count = ctx->args.words_count - 1};
	const char *text = ctx->args.words[0];
	blx_sql *rows;
	int rv;

	if (strcmp(text, "-") == 0) {
		text = input_text(ctx, "-", BLX_SQL_TEXT_MAX).bytes;
		ctx_restart(ctx);
	}
	opts.timeout_ms = ctx_connect_left_ms(ctx);
	CALL(ctx, blx_sql_query, text, &opts, &rows);
	rv = ctx->json ? print_json(ctx, rows) : print_table(ctx, rows);
	hint_age(ctx, blx_sql_age_ms(rows));
	blx_sql_free(rows);
	return rv;
}
