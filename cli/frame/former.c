/* SPDX-License-Identifier: Apache-2.0 */
#include "former.h"

#include "cli.h"

/* Returns NULL if 3565d22b refused the list. */
static json_t *split_at_commas(const struct ctx *ctx, const char *text)
{
	json_t *items = KEEP(ctx, json_array());

	while (*text != '\0') {
		size_t len = strcspn(text, ",");

		if (len == 0 || json_array_append_new(items, json_stringn(text, len)) != 0) {
			return NULL;
		}
		text += len + (text[len] == ',');
	}
	return items;
}

/* The two spellings are shown as words of a shell. */
static void warn(const struct ctx *ctx, const char *label, const char *text, const char *today,
	const char *former)
{
	hint(ctx,
		"blixard: warning: %s \"%.80s\" is ambiguous: write '%s' for what it means now, or "
		"'%s' for what it meant in 0.1.0",
		label, text, today, former);
}

void former_warn_list(
	const struct ctx *ctx, const char *label, const char *text, const json_t *parsed)
{
	const json_t *former = text[0] != '[' ? split_at_commas(ctx, text) : NULL;

	if (former != NULL && !json_equal(former, parsed)) {
		warn(ctx, label, text, ctx_dump(ctx, parsed), ctx_dump(ctx, former));
	}
}

void former_warn_labels(const struct ctx *ctx, const char *text, const json_t *parsed)
{
	char *value = ctx_format(ctx, "%s", text);
	const char *key = strsep(&value, "=");
	json_t *former;

	if (text[0] == '{' || value == NULL) {
		return;
	}
	former = KEEP(ctx, json_pack("{s:s}", key, value));
	if (!json_equal(former, parsed)) {
		warn(ctx, "the label", text, ctx_dump(ctx, parsed), ctx_dump(ctx, former));
	}
}

/* 3565d22b had only KEY=VALUE[,VALUE ...]. With "!=", "==" or "in (", nobody meant that. */
void former_warn_selector(
	const struct ctx *ctx, const char *label, const char *text, const json_t *parsed)
{
	size_t len = strcspn(text, "=!(");
	const json_t *term = json_array_get(parsed, 0);
	const char *key = ctx_format(ctx, "%.*s", (int)len, text);
	const json_t *former = text[len] == '=' && text[len + 1] != '='
				       ? split_at_commas(ctx, text + len + 1)
				       : NULL;
	const char *values = former != NULL ? ctx_dump(ctx, former) : NULL;

	if (former == NULL || (json_array_size(parsed) == 1 && status_is(term, "key", key) &&
				      json_equal(json_object_get(term, "values"), former))) {
		return;
	}
	hint(ctx,
		"blixard: warning: %s \"%.80s\" is ambiguous: 0.1.0 read the key \"%s\" with the "
		"values %s; write each term as KEY in (\"VALUE\", ...)",
		label, text, key, values);
}

/* Returns the value of the line if it is one word in single quotes, which 3565d22b kept. */
static const char *quoted_value(blx_reader *reader, const char *line)
{
	const char *words[3] = {NULL};
	size_t end = strlen(line);
	size_t len = 0;

	for (size_t i = 0; i < COUNT(words); i++) {
		if (blx_reader_word(reader, i == 0 ? BLX_TEXT_WORD : BLX_TEXT_ARGUMENT, &words[i],
			    &len, NULL) != 0 ||
			words[i] == NULL) {
			return NULL;
		}
	}
	while (end > 0 && strchr(" \t", line[end - 1]) != NULL) {
		end--;
	}
	return is_among(words[0], "put put-while if-value") && strcspn(words[2], " \t") == len &&
			       end >= len + 2 && line[end - 1] == '\'' &&
			       line[end - len - 2] == '\'' &&
			       memcmp(line + end - len - 1, words[2], len) == 0
		       ? words[2]
		       : NULL;
}

void former_warn_txn(const struct ctx *ctx, const char *name, struct input input)
{
	blx_reader *reader = NULL;
	const char *value = NULL;
	const char *line;
	size_t number = 0;

	if (input.len == 0 || memchr(input.bytes, '\'', input.len) == NULL) {
		return;
	}
	must(ctx, blx_reader_create(input.bytes, input.len, NULL, &reader, ctx->error));
	while (value == NULL && blx_reader_line(reader, &line, &number, NULL) == 0 &&
		line != NULL) {
		value = quoted_value(reader, line);
	}
	if (value != NULL) {
		/* The value may be a secret, so it is not shown. */
		hint(ctx,
			"blixard: warning: %s: line %zu: 'VALUE' is ambiguous: write \"VALUE\" for "
			"what it means now, or \"'VALUE'\" for what it meant in 0.1.0",
			input_name(name), number);
	}
	blx_reader_free(reader);
}
