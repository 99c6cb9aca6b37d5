/* SPDX-License-Identifier: Apache-2.0 */
#include "script.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LINE_SIZE 1024

static struct {
	const char *path; /* borrowed */
	unsigned line;
	void (*on_words)(char **words, size_t count);
} script;

void script_fail(const char *format, ...)
{
	va_list args;

	(void)fprintf(stderr, "%s:%u: ", script.path, script.line);
	va_start(args, format);
	(void)vfprintf(stderr, format, args);
	va_end(args);
	(void)fputc('\n', stderr);
	exit(1);
}

void script_read(const char *path, void (*on_line)(char *line))
{
	FILE *file = fopen(path, "r");
	char line[LINE_SIZE];

	if (file == NULL) {
		perror(path);
		exit(2);
	}
	script.path = path;
	for (script.line = 1; fgets(line, sizeof line, file) != NULL; script.line++) {
		line[strcspn(line, "\n")] = '\0';
		if (strlen(line) == sizeof line - 1) {
			script_fail("the line is longer than %d bytes", LINE_SIZE - 2);
		}
		on_line(line);
	}
	(void)fclose(file);
}

size_t script_split(char *line, char *ret_words[SCRIPT_WORDS_SIZE])
{
	size_t count = 0;

	while ((ret_words[count] = strtok_r(line, " ", &line)) != NULL) {
		if (++count == SCRIPT_WORDS_SIZE) {
			script_fail("the line has more than %d words", SCRIPT_WORDS_SIZE - 1);
		}
	}
	return count;
}

static void run_line(char *line)
{
	char *words[SCRIPT_WORDS_SIZE];
	size_t count = script_split(line, words);

	if (count > 0 && words[0][0] != '#') {
		script.on_words(words, count);
	}
}

void script_run(const char *path, void (*on_words)(char **words, size_t count))
{
	script.on_words = on_words;
	script_read(path, run_line);
}

bool script_matches(const char *pattern, char **words, char *ret_args[SCRIPT_WORDS_SIZE])
{
	char copy[LINE_SIZE];
	char *rest = copy;
	char *word;

	(void)snprintf(copy, sizeof copy, "%s", pattern);
	while ((word = strtok_r(rest, " ", &rest)) != NULL && strcmp(word, "...") != 0) {
		if (*words == NULL || (strcmp(word, "*") != 0 && strcmp(word, *words) != 0)) {
			return false;
		}
		if (strcmp(word, "*") == 0) {
			*ret_args++ = *words;
		}
		words++;
	}
	while (word != NULL && *words != NULL) {
		*ret_args++ = *words++;
	}
	*ret_args = NULL;
	return *words == NULL;
}

void script_dispatch(const struct script_command *commands, char **words)
{
	char *args[SCRIPT_WORDS_SIZE];

	for (; commands->pattern != NULL; commands++) {
		if (script_matches(commands->pattern, words, args)) {
			commands->run(args);
			return;
		}
	}
	script_fail("there is no such command");
}
