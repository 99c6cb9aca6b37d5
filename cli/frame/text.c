/* SPDX-License-Identifier: Apache-2.0 */
#include "cli.h"

#include <assert.h>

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

void out_labelled(const char *label, const char *text)
{
	if (text[0] != '\0') {
		(void)fputs(label, stdout);
		out_text(stdout, text);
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

void out_fill_to(FILE *to, const json_t *value, const char *template)
{
	while (template[0] != '\0') {
		size_t len = strcspn(template, "{");
		char field[PART_SIZE];
		char *form = field;
		char *path;

		(void)fwrite(template, 1, len, to);
		if (template[len] == '\0') {
			return;
		}
		template += len + 1;
		len = strcspn(template, "}");
		assert(template[len] == '}' && len < sizeof field);
		(void)snprintf(field, sizeof field, "%.*s", (int)len, template);
		path = strsep(&form, ":");
		print_value(to, find(value, path), form != NULL ? form : "");
		template += len + 1;
	}
}

void out_fill(const json_t *value, const char *template)
{
	out_fill_to(stdout, value, template);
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

	if (to != NULL) {
		out_fill_to(to, value, template);
	}
	out_is_truncated |= to == NULL || fclose(to) != 0;
	return text;
}
