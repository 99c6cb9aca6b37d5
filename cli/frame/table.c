/* SPDX-License-Identifier: Apache-2.0 */
/* Lays out tables, from single cells or from JSON objects. */
#include "cli.h"

#include <stdarg.h>

/* Adds a cell and takes ownership of text. NULL counts as out of memory. */
static void add_taken(struct out_table *table, char *text)
{
	if (text != NULL && table->count == table->room) {
		size_t room = table->room > 0 ? 2 * table->room : 64;
		char **cells = reallocarray(table->cells, room, sizeof *cells);

		if (cells == NULL) {
			free(text);
			text = NULL;
		} else {
			table->cells = cells;
			table->room = room;
		}
	}
	if (text == NULL) {
		table->failed = true;
		return;
	}
	table->cells[table->count++] = text;
}

void out_table_add_bytes(struct out_table *table, const void *bytes, size_t len)
{
	size_t size = blx_text_escape(bytes, len, NULL, 0) + 1;
	char *text = malloc(size);

	if (text != NULL) {
		(void)blx_text_escape(bytes, len, text, size);
	}
	add_taken(table, text);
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
	va_list args;
	char *text;

	va_start(args, format);
	if (vasprintf(&text, format, args) < 0) {
		table->failed = true;
	} else {
		out_table_add(table, text);
		free(text);
	}
	va_end(args);
}

void out_table_add_field(struct out_table *table, const char *name, const char *text)
{
	if (text[0] != '\0') {
		out_table_add(table, name);
		out_table_add(table, text);
	}
}

void out_table_add_number(struct out_table *table, uint64_t number)
{
	out_table_addf(table, "%" PRIu64, number);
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

static size_t column_width(const struct out_table *table, size_t column)
{
	size_t width = 0;
	size_t i;

	for (i = column; i < table->count; i += table->columns) {
		size_t w = width_of(table->cells[i]);

		width = w > width ? w : width;
	}
	return width;
}

/* A state has a colour if its column or its row is named so. */
static enum colour colour_of_cell(const struct out_table *table, size_t i)
{
	static const char *const names[] = {"state", "status", "health"};
	const char *name = table->cells[i % table->columns];
	size_t k;

	if (table->columns == 2 && i % 2 == 1) {
		name = table->cells[i - 1];
	}
	for (k = 0; k < sizeof names / sizeof names[0]; k++) {
		if (strcasecmp(name, names[k]) == 0) {
			return colour_of_state(table->cells[i]);
		}
	}
	return COLOUR_NONE;
}

static bool print_table(FILE *to, const struct out_table *table)
{
	size_t *widths = calloc(table->columns, sizeof *widths);
	size_t i;

	if (table->failed || widths == NULL) {
		free(widths);
		return false;
	}
	for (i = 0; i < table->columns; i++) {
		widths[i] = column_width(table, i);
	}
	for (i = 0; i < table->count; i++) {
		size_t column = i % table->columns;
		bool last = column + 1 + table->hides_last == table->columns;
		int pad = last ? 0 : (int)(widths[column] - width_of(table->cells[i]) + 2);

		if (column + table->hides_last < table->columns) {
			colour_print(to, colour_of_cell(table, i), table->cells[i]);
			fprintf(to, "%*s%s", pad, "", last ? "\n" : "");
		}
	}
	free(widths);
	return true;
}

void out_table_discard(struct out_table *table)
{
	size_t i;

	for (i = 0; i < table->count; i++) {
		free(table->cells[i]);
	}
	free(table->cells);
	*table = (struct out_table){0};
}

bool out_table_write(FILE *to, struct out_table *table)
{
	bool is_printed = print_table(to, table);

	out_table_discard(table);
	return is_printed;
}

/* ---- from JSON ---- */

void status_add_cell(struct out_table *table, const json_t *value)
{
	if (json_is_string(value)) {
		out_table_add_bytes(table, json_string_value(value), json_string_length(value));
	} else if (json_is_integer(value)) {
		out_table_add_number(table, (uint64_t)json_integer_value(value));
	} else if (json_is_boolean(value)) {
		out_table_add(table, json_is_true(value) ? "yes" : "no");
	} else {
		out_table_add(table, "-");
	}
}

void status_add_json(struct out_table *table, const json_t *value)
{
	char *text = json_is_string(value) || json_is_null(value)
			     ? NULL
			     : json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT);

	if (text != NULL) {
		out_table_add(table, text);
	} else {
		status_add_text(table, value);
	}
	free(text);
}

void status_add_text(struct out_table *table, const json_t *text)
{
	out_table_add(table, json_is_string(text) ? json_string_value(text) : "");
}

void status_add_names(struct out_table *table, const json_t *names)
{
	char text[4096] = "";
	size_t i;

	for (i = 0; i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));
		size_t len = strlen(text);

		(void)snprintf(text + len, sizeof text - len, "%s%s", i > 0 ? "," : "",
			name != NULL ? name : "?");
	}
	out_table_add(table, i > 0 ? text : "-");
}

void status_print_fields(const json_t *status)
{
	struct out_table table = {.columns = 2};

	FOREACH_FIELD (key, value, status) {
		if (!json_is_object(value) && !json_is_array(value)) {
			out_table_add(&table, key);
			status_add_cell(&table, value);
		}
	}
	out_table_print(&table);
}

void status_print_rows(const json_t *rows, const struct status_column *columns)
{
	struct out_table table = {0};

	for (; columns[table.columns].head != NULL; table.columns++) {
		out_table_add(&table, columns[table.columns].head);
	}
	FOREACH_ITEM (row, rows) {
		for (const struct status_column *at = columns; at->head != NULL; at++) {
			(at->add != NULL ? at->add : status_add_cell)(
				&table, at->key != NULL ? json_object_get(row, at->key) : row);
		}
	}
	out_table_print(&table);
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
