/* SPDX-License-Identifier: Apache-2.0 */
/* JSON with comments and trailing commas. jansson has neither, and tells no lines, so it decodes
 * only the scalars. */
#include "ops/apply/syntax.h"

#include <stdio.h>
#include <string.h>

struct reader {
	struct syntax *syntax;
	const char *at;
	const char *end;
	size_t line;
};

static int reader_expected(const struct reader *reader, const char *what)
{
	size_t len = strcspn(reader->at, " \t\r\n");

	if (reader->at == reader->end) {
		return blx__syntax_refuse(reader->syntax, reader->line,
			"invalid JSON: expected %s, but the file ends", what);
	}
	return blx__syntax_refuse(reader->syntax, reader->line,
		"invalid JSON: expected %s, but found %.*s", what, len < 24 ? (int)len : 24,
		reader->at);
}

static int reader_skip(struct reader *reader)
{
	for (;;) {
		const char *to = reader->at + strspn(reader->at, " \t\r\n");

		if (to[0] == '#' || strncmp(to, "//", 2) == 0) {
			to += strcspn(to, "\n");
		} else if (to == reader->at && strncmp(to, "/*", 2) == 0) {
			to = strstr(to + 2, "*/");
			if (to == NULL) {
				return blx__syntax_refuse(reader->syntax, reader->line,
					"invalid JSON: the comment that begins here lacks its */");
			}
			to += 2;
		}
		if (to == reader->at) {
			return 0;
		}
		for (; reader->at < to; reader->at++) {
			reader->line += *reader->at == '\n';
		}
	}
}

static size_t scalar_len(const char *at)
{
	size_t len = 1;

	if (at[0] != '"') {
		return strcspn(at, " \t\r\n,:[]{}\"/#");
	}
	while (at[len] != '"' && at[len] != '\n' && at[len] != '\0') {
		len += at[len] == '\\' && at[len + 1] != '\0' ? 2 : 1;
	}
	return len + (at[len] == '"');
}

static struct node *node_of_scalar(const struct reader *reader, const json_t *value, size_t len)
{
	char digits[24];

	if (json_is_string(value)) {
		return blx__node_create(reader->syntax, NODE_STRING, reader->line,
			json_string_value(value), json_string_length(value));
	}
	if (json_is_integer(value)) { /* -0 is 0 */
		(void)snprintf(digits, sizeof digits, "%lld", (long long)json_integer_value(value));
		return blx__node_create(
			reader->syntax, NODE_PLAIN, reader->line, digits, strlen(digits));
	}
	return blx__node_create(reader->syntax, json_is_null(value) ? NODE_NULL : NODE_PLAIN,
		reader->line, reader->at, len);
}

static int reader_refuse_scalar(const struct reader *reader, size_t len, const json_error_t *error)
{
	if (reader->at[0] != '"') {
		return reader_expected(
			reader, "a number, true, false, null or a string in \"quotes\"");
	}
	if (len < 2 || reader->at[len - 1] != '"') {
		return blx__syntax_refuse(reader->syntax, reader->line,
			"invalid JSON: a string lacks its closing quote");
	}
	if (json_error_code(error) == json_error_invalid_utf8) {
		return blx__syntax_refuse(reader->syntax, reader->line,
			"invalid JSON: a string is not UTF-8; save the file as UTF-8");
	}
	return blx__syntax_refuse(reader->syntax, reader->line, "invalid JSON: %s",
		json_error_code(error) == json_error_null_character ? "a string has a NUL"
								    : error->text);
}

static int reader_scalar(struct reader *reader, struct node **ret_node)
{
	size_t len = scalar_len(reader->at);
	json_error_t error = {0};
	json_t *value = json_loadb(reader->at, len, JSON_DECODE_ANY, &error);

	if (value == NULL) {
		return reader_refuse_scalar(reader, len, &error);
	}
	*ret_node = node_of_scalar(reader, value, len);
	json_decref(value);
	reader->at += len;
	return *ret_node != NULL ? 0 : BLX_ENOMEM;
}

static int reader_value(struct reader *reader, struct node *parent, unsigned depth);

static int reader_key(struct reader *reader, struct node *map, unsigned depth)
{
	int rv = *reader->at == '"' ? reader_value(reader, map, depth)
				    : reader_expected(reader, "a key in \"quotes\", or }");

	if (rv == 0 && *reader->at != ':') {
		return reader_expected(reader, "a colon");
	}
	reader->at += rv == 0;
	return rv != 0 ? rv : reader_skip(reader);
}

static int reader_items(struct reader *reader, struct node *node, unsigned depth)
{
	bool is_map = node->kind == NODE_MAP;
	char closer = is_map ? '}' : ']';
	int rv;

	reader->at++;
	rv = reader_skip(reader);
	while (rv == 0 && *reader->at != closer) {
		rv = is_map ? reader_key(reader, node, depth) : 0;
		rv = rv != 0 ? rv : reader_value(reader, node, depth);
		if (rv == 0 && *reader->at == ',') {
			reader->at++;
			rv = reader_skip(reader);
		} else if (rv == 0 && *reader->at != closer) {
			char what[64];

			(void)snprintf(what, sizeof what, "a comma, or the %c for line %zu", closer,
				node->line);
			rv = reader_expected(reader, what);
		}
	}
	reader->at += rv == 0;
	return rv != 0 || !is_map ? rv : blx__node_close_map(reader->syntax, node);
}

/* Appends the value to parent, and skips to the next token. */
static int reader_value(struct reader *reader, struct node *parent, unsigned depth)
{
	struct node *node = NULL;
	int rv;

	if (*reader->at != '{' && *reader->at != '[') {
		rv = reader_scalar(reader, &node);
	} else if (depth == SYNTAX_DEPTH_MAX) {
		rv = blx__syntax_refuse(reader->syntax, reader->line,
			"nested more than %d levels deep", SYNTAX_DEPTH_MAX);
	} else {
		node = blx__node_create(reader->syntax, *reader->at == '{' ? NODE_MAP : NODE_LIST,
			reader->line, "", 0);
		rv = node != NULL ? reader_items(reader, node, depth + 1) : BLX_ENOMEM;
	}
	rv = rv != 0 ? rv : blx__node_append(reader->syntax, parent, node);
	return rv != 0 ? rv : reader_skip(reader);
}

int blx__syntax_read_json(struct syntax *syntax, const char *text, size_t len)
{
	struct reader reader = {syntax, text, text + len, 1};
	int rv = reader_skip(&reader);

	while (rv == 0 && reader.at < reader.end) {
		if (strncmp(reader.at, "---", 3) == 0) {
			reader.at += 3;
			rv = reader_skip(&reader);
		} else if (*reader.at == '{' || *reader.at == '[') {
			rv = reader_value(&reader, syntax->documents, 0);
		} else {
			rv = reader_expected(&reader,
				syntax->documents->count > 0 ? "the end of the file" : "{");
		}
	}
	return rv;
}
