/* SPDX-License-Identifier: Apache-2.0 */
/* Lays out tables, from single cells or from JSON objects. */
#include "cli.h"

#include <sys/param.h>

void out_table_add_bytes(struct out_table *table, const void *bytes, size_t len)
{
	char *text = out_escaped(bytes, len);

	table->cells = table->cells != NULL ? table->cells : json_array();
	out_is_truncated |= json_array_append_new(table->cells, json_string_nocheck(text)) != 0;
	free(text);
}

void out_table_add(struct out_table *table, const char *text)
{
	out_table_add_bytes(table, text, strlen(text));
}

struct out_table out_table_of(const char *head, ...)
{
	struct out_table table = {0};
	va_list heads;

	va_start(heads, head);
	for (; head != NULL; head = va_arg(heads, const char *)) {
		out_table_add(&table, head);
		table.columns++;
	}
	va_end(heads);
	return table;
}

void out_table_addf(struct out_table *table, const char *format, ...)
{
	char text[2 * BLX_PATH_LEN_MAX];

	FORMAT_INTO(text, format);
	out_table_add(table, text);
}

static void fill_cell(
	struct out_table *table, const json_t *row, const char *cell, const char *if_empty)
{
	const json_t *value = cell[0] != '\0' ? json_object_get(row, cell) : row;
	bool is_scalar = json_is_string(value) || json_is_integer(value) || json_is_boolean(value);
	char *text = strchr(cell, '{') != NULL ? out_filled(row, cell)
					       : out_filled(value, is_scalar ? "{}" : "-");
	bool has_text = text != NULL && text[0] != '\0';

	out_table_add(table, has_text ? text : if_empty != NULL ? if_empty : "");
	free(text);
}

void out_table_fill(struct out_table *table, const json_t *row, const char *cell)
{
	fill_cell(table, row, cell, NULL);
}

void out_table_add_field(struct out_table *table, const char *name, const char *text)
{
	if (text[0] != '\0') {
		out_table_add(table, name);
		out_table_add(table, text);
	}
}

void out_table_add_fields(
	struct out_table *table, const json_t *root, const struct status_column *fields)
{
	for (; fields->head != NULL; fields++) {
		char *text = fields->add == NULL ? out_filled(root, fields->cell) : NULL;

		if (fields->add != NULL) {
			out_table_add(table, fields->head);
			fields->add(table, root);
		} else if (text != NULL && text[0] != '\0') {
			out_table_add_field(table, fields->head, text);
		} else if (fields->if_empty != NULL) {
			out_table_add_field(table, fields->head, fields->if_empty);
		}
		free(text);
	}
}

static const char *cell_at(const struct out_table *table, size_t i)
{
	return json_string_value(json_array_get(table->cells, i));
}

/* Returns the width in characters: continuation bytes of UTF-8 do not count. */
static size_t width_of(const char *text)
{
	size_t width = 0;

	for (; *text != '\0'; text++) {
		width += ((unsigned char)*text & 0xc0) != 0x80;
	}
	return width;
}

/* A state has a colour if its column or its row is named so. */
static enum colour colour_of_cell(const struct out_table *table, size_t i)
{
	const char *name =
		cell_at(table, table->columns == 2 && i % 2 == 1 ? i - 1 : i % table->columns);
	bool is_state = strcasecmp(name, "state") == 0 || strcasecmp(name, "status") == 0 ||
			strcasecmp(name, "health") == 0;

	return is_state ? colour_of_state(cell_at(table, i)) : COLOUR_NONE;
}

void out_table_write(FILE *to, struct out_table *table)
{
	size_t *widths = table->columns > 0 ? calloc(table->columns, sizeof *widths) : NULL;
	size_t count = widths != NULL && !out_is_truncated ? json_array_size(table->cells) : 0;

	for (size_t i = 0; i < count; i++) {
		size_t width = width_of(cell_at(table, i));

		widths[i % table->columns] = MAX(widths[i % table->columns], width);
	}
	for (size_t i = 0; i < count; i++) {
		size_t column = i % table->columns;
		bool last = column + 1 + table->hides_last == table->columns;
		int pad = last ? 0 : (int)(widths[column] - width_of(cell_at(table, i)) + 2);

		if (column + table->hides_last < table->columns) {
			colour_print(to, colour_of_cell(table, i), cell_at(table, i));
			fprintf(to, "%*s%s", pad, "", last ? "\n" : "");
		}
	}
	out_is_truncated |= widths == NULL && table->columns > 0;
	free(widths);
	json_decref(table->cells);
}

void out_table_print(struct out_table *table)
{
	out_table_write(stdout, table);
}

/* ---- from JSON ---- */

void status_print_fields(
	const json_t *status, void (*add_object)(struct out_table *table, const json_t *object))
{
	struct out_table table = {.columns = 2};

	FOREACH_FIELD (key, value, status) {
		if (json_is_object(value) && add_object != NULL) {
			out_table_add(&table, key);
			add_object(&table, value);
		} else if (!json_is_object(value) && !json_is_array(value)) {
			out_table_add(&table, key);
			out_table_fill(&table, value, "");
		}
	}
	out_table_print(&table);
}

static void add_row(struct out_table *table, const char *name, const json_t *row,
	const struct status_column *columns)
{
	for (; columns->head != NULL; columns++) {
		if (columns->add != NULL) {
			columns->add(table, row);
		} else if (columns->cell != NULL) {
			fill_cell(table, row, columns->cell, columns->if_empty);
		} else {
			out_table_add(table, name);
		}
	}
}

struct out_table status_table(const json_t *rows, const struct status_column *columns)
{
	struct out_table table = {0};

	for (; columns[table.columns].head != NULL; table.columns++) {
		out_table_add(&table, columns[table.columns].head);
	}
	FOREACH_ITEM (row, rows) {
		add_row(&table, "", row, columns);
	}
	FOREACH_FIELD (name, row, rows) {
		add_row(&table, name, row, columns);
	}
	return table;
}

void status_print_rows(const json_t *rows, const struct status_column *columns)
{
	struct out_table table = status_table(rows, columns);

	out_table_print(&table);
}

void status_print_more(const json_t *rows, const struct status_column *columns)
{
	if (json_array_size(rows) > 0) {
		printf("\n");
		status_print_rows(rows, columns);
	}
}

int status_show_rows(
	const struct ctx *ctx, json_t *root, const char *key, const struct status_column *columns)
{
	if (KEEP(ctx, root) == NULL || ctx->json) {
		return out_json(ctx, json_incref(root));
	}
	status_print_rows(key != NULL ? json_object_get(root, key) : root, columns);
	return EXIT_OK;
}
