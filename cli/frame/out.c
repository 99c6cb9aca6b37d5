/* SPDX-License-Identifier: Apache-2.0 */
#include "out.h"

#include "colour.h"
#include "cli.h"
#include "../../lib/core/base/redact.h"

#include <blixard/text.h>
#include <openssl/evp.h>
#include <stdarg.h>
#include <unistd.h>

/* A function has lost output for lack of memory. */
static bool is_truncated;

int out_json(const struct ctx *ctx, json_t *root)
{
	char *text = root != NULL ? json_dumps(root, JSON_COMPACT | JSON_ENCODE_ANY) : NULL;

	json_decref(root);
	if (text == NULL) {
		return fail_with(ctx, BLX_ENOMEM, "create the JSON output");
	}
	printf("%s\n", text);
	free(text);
	return EXIT_OK;
}

static void print_formatted(const char *format, va_list args)
{
	bool ends_line = format[0] != '\0' && strchr(format, '\0')[-1] == '\n';
	char *text;
	int len = vasprintf(&text, format, args);

	if (len < 0) {
		is_truncated = true;
		return;
	}
	out_printable(stdout, text, (size_t)len - ends_line);
	(void)fputs(ends_line ? "\n" : "", stdout);
	free(text);
}

void out_printf(const char *format, ...)
{
	va_list args;

	va_start(args, format);
	print_formatted(format, args);
	va_end(args);
}

int out_result(const struct ctx *ctx, json_t *root, const char *format, ...)
{
	va_list args;

	if (ctx->json) {
		return out_json(ctx, root);
	}
	json_decref(root);
	va_start(args, format);
	print_formatted(format, args);
	va_end(args);
	return EXIT_OK;
}

int out_show(const struct ctx *ctx, json_t *root, void (*print)(const struct ctx *, const json_t *))
{
	if (KEEP(ctx, root) == NULL || ctx->json) {
		return out_json(ctx, json_incref(root));
	}
	print(ctx, root);
	return EXIT_OK;
}

int out_revision(const struct ctx *ctx, const char *path, uint64_t revision)
{
	return out_result(ctx,
		json_pack("{s:o, s:I}", "path", out_json_text(path), "revision",
			(json_int_t)revision),
		"revision %" PRIu64 "\n", revision);
}

int out_done(const struct ctx *ctx)
{
	const struct verb *verb = ctx->verb;
	json_t *name = json_null();

	progress_end();
	if (!ctx->json) {
		return EXIT_OK;
	}
	if (ctx->args.words_count > 0) {
		char *word = strdup(ctx->args.words[0]);

		if (word != NULL) {
			blx__redact_tokens(word);
		}
		name = word != NULL ? out_json_text(word) : NULL;
		free(word);
	}
	return out_json(ctx, json_pack("{s:s, s:o}", "done",
				     verb->name != NULL ? verb->name : verb->noun, "name", name));
}

int out_finish(const struct ctx *ctx, int exit_code)
{
	bool failed = ferror(stdout) != 0;

	if (is_truncated) {
		is_truncated = false;
		return fail_with(ctx, BLX_ENOMEM, "create the output");
	}
	if (fflush(stdout) != 0 || failed) {
		(void)fail_with(ctx, errno == ENOSPC ? BLX_ENOSPC : BLX_EIO,
			"write to standard output: %s", strerror(errno));
		return exit_code == EXIT_OK ? EXIT_FAILED : exit_code;
	}
	return exit_code;
}

/* ---- bytes as text ----------------------------------------------------------- */

bool out_says(const char *text, const char *part)
{
	return strstr(text, part) != NULL;
}

void out_printable(FILE *to, const void *bytes, size_t len)
{
	char shown[4096];
	size_t size = blx_text_escape(bytes, len, shown, sizeof shown) + 1;
	char *whole = size > sizeof shown ? malloc(size) : NULL;

	if (whole != NULL) {
		(void)blx_text_escape(bytes, len, whole, size);
	}
	is_truncated = is_truncated || (size > sizeof shown && whole == NULL);
	(void)fputs(whole != NULL ? whole : shown, to);
	free(whole);
}

void out_value(const void *bytes, size_t len, const char *end)
{
	if (isatty(STDOUT_FILENO)) {
		out_printable(stdout, bytes, len);
		end = "\n";
	} else {
		(void)fwrite(bytes, 1, len, stdout);
	}
	(void)fputs(end, stdout);
}

void out_text(FILE *to, const char *text)
{
	out_printable(to, text, strlen(text));
}

void out_lines(FILE *to, const char *text)
{
	while (text[0] != '\0') {
		size_t len = strcspn(text, "\n");

		out_printable(to, text, len);
		(void)fputc('\n', to);
		text += len + (text[len] == '\n');
	}
}

json_t *out_json_text(const char *text)
{
	size_t len = strlen(text);
	char *escaped;
	size_t used = 0;
	size_t i;
	json_t *json = json_string(text); /* jansson refuses invalid UTF-8 */

	if (json != NULL) {
		return json;
	}
	escaped = malloc(3 * len + 1);
	if (escaped == NULL) {
		return NULL;
	}
	for (i = 0; i < len; i++) {
		if ((unsigned char)text[i] < 0x80) {
			escaped[used++] = text[i];
		} else {
			used += (size_t)snprintf(
				escaped + used, 4, "%%%02X", (unsigned)(unsigned char)text[i]);
		}
	}
	json = json_stringn(escaped, used);
	free(escaped);
	return json;
}

static json_t *unless_failed(int rv, json_t *root)
{
	if (rv != 0) {
		json_decref(root);
		return NULL;
	}
	return root;
}

/* The name may be invalid UTF-8. */
json_t *out_json_add(json_t *object, const char *name, json_t *value)
{
	json_t *key = out_json_text(name);
	int rv = json_object_set_new(object, json_string_value(key), value);

	json_decref(key);
	return unless_failed(rv, object);
}

json_t *out_json_append(json_t *array, json_t *value)
{
	return unless_failed(json_array_append_new(array, value), array);
}

json_t *out_json_add_value(json_t *object, const void *bytes, size_t len)
{
	return unless_failed(out_json_value(object, bytes, len), object);
}

json_t *out_json_add_text(json_t *object, const char *name, const char *text)
{
	return text != NULL ? out_json_add(object, name, out_json_text(text)) : object;
}

json_t *out_json_add_number(json_t *object, const char *name, uint64_t number)
{
	return out_json_add(object, name, json_integer((json_int_t)number));
}

json_t *out_json_revisions(json_t *object, const blx_list *list)
{
	json_t *revisions;
	uint64_t revision;
	size_t group;

	if (blx_list_revisions_count(list) == 0) {
		return object;
	}
	revisions = json_array();
	for (size_t i = 0; blx_list_revision_at(list, i, &group, &revision) == 0; i++) {
		revisions = out_json_append(
			revisions, json_pack("{s:I, s:I}", "group", (json_int_t)group, "revision",
					   (json_int_t)revision));
	}
	return out_json_add(object, "revisions", revisions);
}

int out_json_value(json_t *object, const void *bytes, size_t len)
{
	json_t *string = json_stringn(len > 0 ? bytes : "", len);
	char *text;
	int rv;

	if (string != NULL) {
		return json_object_set_new(object, "value", string);
	}
	text = malloc((len + 2) / 3 * 4 + 1);
	if (text == NULL) {
		return -1;
	}
	(void)EVP_EncodeBlock((unsigned char *)text, bytes, (int)len);
	rv = json_object_set_new(object, "value_base64", json_string(text));
	free(text);
	return rv;
}

/* ---- tables -------------------------------------------------------------------- */

void out_table_init(struct out_table *table, size_t columns)
{
	*table = (struct out_table){.columns = columns};
}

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

void out_table_print(struct out_table *table)
{
	is_truncated |= !out_table_write(stdout, table);
}

int out_either(const struct ctx *ctx, json_t *root, struct out_table *table)
{
	if (ctx->json) {
		out_table_discard(table);
		return out_json(ctx, root);
	}
	json_decref(root);
	out_table_print(table);
	return EXIT_OK;
}
