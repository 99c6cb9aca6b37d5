/* SPDX-License-Identifier: Apache-2.0 */
#include "cli.h"

/* Of a field of a template, and of a number as text. */
#define PART_SIZE 64

bool out_is_truncated;

bool is_among(const char *word, const char *list)
{
	size_t len = strcspn(list, " ");

	return (len == strlen(word) && strncmp(word, list, len) == 0) ||
	       (list[len] != '\0' && is_among(word, list + len + 1));
}

char *out_escaped(const void *bytes, size_t len)
{
	size_t size = blx_text_escape(bytes, len, NULL, 0) + 1;
	char *text = malloc(size);

	(void)blx_text_escape(bytes, len, text, text != NULL ? size : 0);
	out_is_truncated |= text == NULL;
	return text;
}

void out_printable(FILE *to, const void *bytes, size_t len)
{
	char *text = out_escaped(bytes, len);

	(void)fputs(text != NULL ? text : "", to);
	free(text);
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

static const json_t *find(const json_t *value, char *path)
{
	for (const char *key; (key = strsep(&path, ".")) != NULL && key[0] != '\0';) {
		size_t at = key[0] == '-' ? json_array_size(value) - 1 : strtoul(key, NULL, 10);

		value = json_is_array(value) ? json_array_get(value, at)
					     : json_object_get(value, key);
	}
	return value;
}

static const char *scalar_text(const json_t *value, char number[PART_SIZE])
{
	if (json_is_integer(value)) {
		(void)snprintf(number, PART_SIZE, "%" PRIu64, (uint64_t)json_integer_value(value));
		return number;
	}
	if (json_is_boolean(value)) {
		return json_is_true(value) ? "yes" : "no";
	}
	return json_is_string(value) ? json_string_value(value) : "";
}

static void print_value(FILE *to, const json_t *value, const char *form)
{
	char number[PART_SIZE];

	if (strcmp(form, "count") == 0) {
		fprintf(to, "%zu", json_array_size(value));
	} else if (strcmp(form, "utc") == 0) {
		(void)fputs(blx__utc_text((int64_t)json_number_value(value), number), to);
	} else if (strcmp(form, "s") == 0) {
		fprintf(to, "%lld", ((long long)json_number_value(value) + 999) / 1000);
	} else if (form[0] == 'f') {
		fprintf(to, "%.*f", form[1] - '0', json_number_value(value));
	} else if (strncmp(form, "ms", 2) == 0) {
		fprintf(to, "%.*f", form[2] - '0', json_number_value(value) / 1000);
	} else if (strcmp(form, "json") == 0 && !json_is_string(value) && !json_is_null(value)) {
		char *text = json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT);

		out_text(to, text != NULL ? text : "");
		free(text);
	} else if (json_is_string(value)) {
		out_printable(to, json_string_value(value), json_string_length(value));
	} else {
		out_text(to, scalar_text(value, number));
		for (size_t i = 0; i < json_array_size(value); i++) {
			(void)fputs(i == 0 ? "" : strcmp(form, "list") == 0 ? ", " : ",", to);
			out_text(to, scalar_text(json_array_get(value, i), number));
		}
	}
}

static bool is_set(const json_t *value, char mark)
{
	bool is = json_is_true(value) || json_is_object(value) || json_number_value(value) != 0 ||
		  json_string_length(value) > 0 || json_array_size(value) > 0;

	if (mark == '+') {
		return value != NULL && !json_is_null(value);
	}
	return mark == '#' || (mark == '!' ? !is : is);
}

/* part is the text between the braces, and is changed. Returns whether it counts as set. */
static bool fill_field(FILE *to, const json_t *root, char *part)
{
	char mark = part[0];
	char *wanted = part + strspn(part, "?!+#");
	char *form = strsep(&wanted, "=");
	const json_t *value = find(root, strsep(&form, ":"));
	char number[PART_SIZE];

	if (wanted != NULL) {
		return strcmp(scalar_text(value, number), wanted) == 0;
	}
	form = form != NULL ? form : strchr(part, '\0');
	if (to != NULL && mark == '#' && form[0] == '\0') {
		fprintf(to, "%.0f", json_number_value(value));
	} else if (to != NULL && mark != '?' && mark != '!' && strcmp(form, "none") != 0) {
		print_value(to, value, form);
	}
	return is_set(value, mark);
}

/* Prints up to the end of an alternative, and moves *at there. to NULL: prints nothing. Returns
 * whether all fields are set, except those in brackets. The depth is that of the template. */
static bool fill(FILE *to, const json_t *root, const char **at)
{
	bool is_whole = true;

	for (; strchr("|]", **at) == NULL; ++*at) {
		char part[PART_SIZE];

		if (**at == '{') {
			int len = (int)strcspn(++*at, "}");

			*at += snprintf(part, sizeof part, "%.*s", len, *at);
			is_whole &= fill_field(to, root, part);
		} else if (**at == '[') {
			for (FILE *first = to; **at != ']';) {
				const char *start = ++*at;

				if (fill(NULL, root, at) && first != NULL) {
					(void)fill(first, root, &start);
					first = NULL;
				}
			}
		} else if (to != NULL) {
			(void)fputc(**at, to);
		}
	}
	return is_whole;
}

void out_fill_to(FILE *to, const json_t *value, const char *template)
{
	(void)fill(to, value, &template);
}

void out_fill(const json_t *value, const char *template)
{
	(void)fill(stdout, value, &template);
}

void out_fill_each(const json_t *list, const char *template)
{
	FOREACH_ITEM (item, list) {
		out_fill(item, template);
	}
}

char *out_filled(const json_t *value, const char *template)
{
	char *text = NULL;
	size_t len;
	FILE *to = open_memstream(&text, &len);

	(void)fill(to, value, &template);
	out_is_truncated |= to == NULL || fclose(to) != 0;
	return text;
}
