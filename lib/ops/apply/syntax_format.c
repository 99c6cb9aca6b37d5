/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the format of a file, and passes it to the reader of that format. */
#include "ops/apply/syntax.h"

#include <string.h>

/* Skips blanks, and the comments of all formats. */
static const char *skip_comments(const char *at)
{
	for (;;) {
		at += strspn(at, " \t\r\n");
		if (at[0] == '#' || strncmp(at, "//", 2) == 0) {
			at += strcspn(at, "\n");
		} else if (strncmp(at, "/*", 2) == 0 && strstr(at + 2, "*/") != NULL) {
			at = strstr(at + 2, "*/") + 2;
		} else {
			return at;
		}
	}
}

/* Names the format if the first line shows that it is neither YAML nor JSON. */
static const char *foreign_format(const char *at)
{
	static const char letters[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-";
	const char *word = at + strspn(at, "[");
	size_t len = strspn(word, letters);
	const char *next = word + len + strspn(word + len, " \t");

	if (strncmp(at, "```", 3) == 0) {
		return "a code fence of Markdown";
	}
	if (at[0] == '<' && at[1] != '<') {
		return "XML";
	}
	if (len == 0 || word[0] == '-') {
		return NULL;
	}
	if (word > at) {
		return *next == ']' || *next == '"' ? "TOML or INI" : NULL;
	}
	if (*next == '=') {
		return "TOML or HCL";
	}
	return *next == '{' || *next == '"' ? "HCL" : NULL;
}

/* A YAML mapping may stand in braces, too. A file whose first key has double quotes counts as JSON,
 * so that a slip in it is an error, and not another meaning. */
static bool is_json(const char *at)
{
	if (at[0] == '{') {
		at = skip_comments(at + 1);
		return at[0] == '"' || at[0] == '}' || at[0] == '\0' || at[0] == '/';
	}
	return at[0] == '[' || at[0] == '/' || at[0] == '\0';
}

static size_t line_at(const char *text, const char *at)
{
	size_t line = 1;

	for (; text < at; text++) {
		line += *text == '\n';
	}
	return line;
}

void blx__syntax_warn_of_spaces(struct syntax *syntax, const char *text)
{
	const char *at = strstr(text, NO_BREAK_SPACE);

	if (at != NULL) {
		blx__problems_warn(syntax->problems,
			(struct place){syntax->file, line_at(text, at)},
			"the line has a no-break space (U+00A0), which is not a blank");
	}
}

int blx__syntax_read(struct syntax *syntax, const char *text, size_t len)
{
	const char *first = skip_comments(text);
	const char *foreign = foreign_format(first);

	if (foreign != NULL) {
		return blx__syntax_refuse(syntax, line_at(text, first),
			"this looks like %s; the file must be YAML or JSON, see blixard-apply(1)",
			foreign);
	}
	syntax->documents = blx__node_create(syntax, NODE_LIST, 1, "", 0);
	if (syntax->documents == NULL) {
		return BLX_ENOMEM;
	}
	syntax->is_json = is_json(first);
	return syntax->is_json ? blx__syntax_read_json(syntax, text, len)
			       : blx__syntax_read_yaml(syntax, text, len);
}
