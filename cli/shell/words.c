/* SPDX-License-Identifier: Apache-2.0 */
#include "words.h"

#include <stdlib.h>
#include <string.h>

#define BLANKS  " \t\r\n"
#define SPECIAL BLANKS "\\'\"`$&|;<>()[]{}*?!#~^"

/* Within double quotes, a backslash before any other byte stands for itself. */
#define SPECIAL_IN_QUOTES "\\\"`$"

static bool escapes(const char *at, char quote)
{
	return at[0] == '\\' && quote != '\'' &&
	       (quote == 0 || at[1] == '\0' || strchr(SPECIAL_IN_QUOTES, at[1]) != NULL);
}

/* Copies one word without its quoting, and moves *to past its NUL. Returns the rest of the line. */
static const char *take_word(struct words *words, const char *at, char **to)
{
	for (; *at != '\0' && (words->quote != 0 || strchr(BLANKS, *at) == NULL); at++) {
		if (escapes(at, words->quote)) {
			words->is_escaped = at[1] == '\0';
			if (!words->is_escaped) {
				*(*to)++ = *++at;
			}
		} else if (*at == words->quote) {
			words->quote = 0;
		} else if (words->quote == 0 && (*at == '\'' || *at == '"')) {
			words->quote = *at;
		} else {
			*(*to)++ = *at;
		}
	}
	*(*to)++ = '\0';
	words->is_in_word = *at == '\0';
	return at;
}

int words_split(const char *line, struct words *ret_words)
{
	size_t len = strlen(line);
	size_t room = len / 2 + 2; /* a word and its blank take two bytes */
	struct words words = {.at = calloc(1, room * sizeof *words.at + len + 1)};
	char *to;

	if (words.at == NULL) {
		return -1;
	}
	to = (char *)(words.at + room);
	line += strspn(line, BLANKS);
	while (*line != '\0' && *line != '#') {
		words.at[words.count++] = to;
		line = take_word(&words, line, &to);
		line += strspn(line, BLANKS);
	}
	words.is_comment = *line == '#';
	*ret_words = words;
	return 0;
}

void words_finish(struct words *words)
{
	free(words->at);
	*words = (struct words){0};
}

char *words_escape(const char *text, char quote)
{
	char *escaped = malloc(4 * strlen(text) + 1);
	char *to = escaped;

	if (escaped == NULL) {
		return NULL;
	}
	for (; *text != '\0'; text++) {
		/* These two cannot be escaped within their quotes. */
		bool leaves = (quote == '\'' && *text == '\'') || (quote == '"' && *text == '!');
		const char *special = quote == 0 ? SPECIAL : SPECIAL_IN_QUOTES;

		if (leaves) {
			*to++ = quote;
		}
		if (leaves || (quote != '\'' && strchr(special, *text) != NULL)) {
			*to++ = '\\';
		}
		*to++ = *text;
		if (leaves) {
			*to++ = quote;
		}
	}
	*to = '\0';
	return escaped;
}
