/* SPDX-License-Identifier: Apache-2.0 */
#include "env_file.h"

#include <string.h>

#define BLANKS   " \t"
#define NEWLINES "\r\n"

/* A value is decoded in place, so to never passes at. */
struct cursor {
	char *at;
	char *to;
};

static bool is_among(char c, const char *chars)
{
	return c != '\0' && strchr(chars, c) != NULL;
}

/* Within double quotes, a backslash escapes only what it does in a shell. */
static void take_quoted(struct cursor *cursor)
{
	char quote = *cursor->at++;

	while (*cursor->at != '\0' && *cursor->at != quote) {
		if (quote == '"' && *cursor->at == '\\' && cursor->at[1] == '\n') {
			cursor->at += 2;
			continue;
		}
		cursor->at +=
			quote == '"' && *cursor->at == '\\' && is_among(cursor->at[1], "\"\\`$");
		*cursor->to++ = *cursor->at++;
	}
	cursor->at += *cursor->at == quote;
}

/* Takes the rest of the line without its last blanks. Quotes have no meaning here. */
static void take_plain(struct cursor *cursor)
{
	char *end = cursor->to;

	while (*cursor->at != '\0' && !is_among(*cursor->at, NEWLINES)) {
		bool is_escaped = *cursor->at == '\\';

		cursor->at += is_escaped;
		if (is_escaped && (*cursor->at == '\0' || is_among(*cursor->at, NEWLINES))) {
			cursor->at += *cursor->at != '\0';
			end = cursor->to;
			continue;
		}
		*cursor->to++ = *cursor->at++;
		end = is_escaped || !is_among(cursor->to[-1], BLANKS) ? cursor->to : end;
	}
	cursor->to = end;
}

static void take_value(struct cursor *cursor)
{
	cursor->at += strspn(cursor->at, BLANKS);
	while (is_among(*cursor->at, "'\"")) {
		take_quoted(cursor);
		cursor->at += strspn(cursor->at, BLANKS);
	}
	take_plain(cursor);
}

static bool is_name(const char *name)
{
	static const char chars[] =
		"0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_";

	return name[0] != '\0' && name[strspn(name, chars)] == '\0' &&
	       !is_among(name[0], "0123456789");
}

bool env_file_parse(char *text, json_t *variables)
{
	for (char *name = text; *(name += strspn(name, BLANKS NEWLINES)) != '\0';) {
		char *end = name + strcspn(name, is_among(*name, "#;") ? NEWLINES : "=" NEWLINES);
		struct cursor cursor = {end + 1, end + 1};
		const char *value = end + 1;

		if (*end != '=') {
			name = end;
			continue;
		}
		take_value(&cursor);
		while (end > name && is_among(end[-1], BLANKS)) {
			end--;
		}
		*end = '\0';
		if (is_name(name) &&
			json_object_set_new(variables, name,
				json_stringn_nocheck(value, (size_t)(cursor.to - value))) != 0) {
			return false;
		}
		name = cursor.at;
	}
	return true;
}
