/* SPDX-License-Identifier: Apache-2.0 */
/* Prints how the content of a file changes. */
#include "content.h"

#include "cli.h"

/* The size of the table for the longest common subsequence. Beyond it, all lines between the first
 * and the last difference are shown. */
#define CELLS_MAX (4 * 1024 * 1024)

/* Line i, with its end, is from starts[i] up to starts[i + 1]. */
struct lines {
	const char **starts; /* owned */
	size_t first;        /* the lines that are left to compare */
	size_t end;
};

static struct lines lines_of(const char *text)
{
	struct lines lines = {.starts = (const char **)calloc(strlen(text) + 1, sizeof(char *))};

	while (lines.starts != NULL && *text != '\0') {
		lines.starts[lines.end++] = text;
		text += strcspn(text, "\n");
		text += *text == '\n';
	}
	if (lines.starts != NULL) {
		lines.starts[lines.end] = text;
	}
	return lines;
}

static size_t line_len(const struct lines *lines, size_t i)
{
	return (size_t)(lines->starts[i + 1] - lines->starts[i]);
}

static bool is_same(const struct lines *a, size_t i, const struct lines *b, size_t k)
{
	return line_len(a, i) == line_len(b, k) &&
	       memcmp(a->starts[i], b->starts[k], line_len(a, i)) == 0;
}

static void print_first(struct lines *lines, char sign)
{
	const char *line = lines->starts[lines->first];
	size_t len = line_len(lines, lines->first);
	bool has_end = line[len - 1] == '\n';

	lines->first++;
	printf("    %zu: ", lines->first);
	colour_set(stdout, sign == '+' ? COLOUR_GOOD : COLOUR_BAD);
	printf("%c ", sign);
	out_printable(stdout, line, len - has_end);
	colour_set(stdout, COLOUR_NONE);
	printf("%s\n", has_end ? "" : " (no line end)");
}

static void trim(struct lines *a, struct lines *b)
{
	while (a->first < a->end && b->first < b->end && is_same(a, a->first, b, b->first)) {
		a->first++;
		b->first++;
	}
	while (a->first < a->end && b->first < b->end && is_same(a, a->end - 1, b, b->end - 1)) {
		a->end--;
		b->end--;
	}
}

/* Cell i * width + k has the number of lines that the last i of a and the last k of b have in
 * common. Returns NULL if the table is too large. */
static uint16_t *table_of(const struct lines *a, const struct lines *b, size_t width)
{
	size_t height = a->end - a->first + 1;
	uint16_t *table =
		height <= CELLS_MAX / width ? calloc(height * width, sizeof *table) : NULL;

	for (size_t i = 1; table != NULL && i < height; i++) {
		for (size_t k = 1; k < width; k++) {
			uint16_t *cell = &table[i * width + k];
			const uint16_t *above = cell - width;

			if (is_same(a, a->end - i, b, b->end - k)) {
				*cell = (uint16_t)(above[-1] + 1);
			} else {
				*cell = *above > cell[-1] ? *above : cell[-1];
			}
		}
	}
	return table;
}

static void print_lines(struct lines *a, struct lines *b)
{
	size_t width = b->end - b->first + 1;
	uint16_t *table = table_of(a, b, width);

	while (table != NULL && a->first < a->end && b->first < b->end) {
		size_t at = (a->end - a->first) * width + b->end - b->first;

		if (is_same(a, a->first, b, b->first)) {
			a->first++;
			b->first++;
		} else if (table[at - width] >= table[at - 1]) {
			print_first(a, '-');
		} else {
			print_first(b, '+');
		}
	}
	while (a->first < a->end) {
		print_first(a, '-');
	}
	while (b->first < b->end) {
		print_first(b, '+');
	}
	free(table);
}

static size_t decoded_len(const json_t *base64)
{
	return strcspn(json_string_value(base64), "=") * 3 / 4;
}

static void print_binary(const json_t *change)
{
	const json_t *before = json_object_get(change, "from");
	const json_t *after = json_object_get(change, "to");

	if (json_is_string(before) && json_is_string(after)) {
		printf("    binary: %zu -> %zu bytes\n", decoded_len(before), decoded_len(after));
	} else {
		printf("    binary: %zu bytes\n",
			decoded_len(json_is_string(after) ? after : before));
	}
}

/* A file that does not exist has no lines. */
static const char *side_of(const json_t *change, const char *key)
{
	const char *text = json_string_value(json_object_get(change, key));

	return text != NULL ? text : "";
}

void content_print(const json_t *fields)
{
	const json_t *text = json_object_get(fields, "content");
	struct lines before;
	struct lines after;

	if (text == NULL) {
		print_binary(json_object_get(fields, "base64"));
		return;
	}
	before = lines_of(side_of(text, "from"));
	after = lines_of(side_of(text, "to"));
	if (before.starts != NULL && after.starts != NULL) {
		trim(&before, &after);
		print_lines(&before, &after);
	} else {
		printf("    the lines cannot be compared: out of memory\n");
	}
	free((void *)before.starts);
	free((void *)after.starts);
}
