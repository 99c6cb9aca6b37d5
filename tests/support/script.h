/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads the scripts of tests/plan and tests/sim, one at a time. A line is a command of words with
 * spaces between them, a comment that begins with '#', or empty.
 */
#ifndef BLX_TESTS_SCRIPT_H
#define BLX_TESTS_SCRIPT_H

#include <stdbool.h>
#include <stddef.h>

/* Of an array of words, which ends with NULL. */
#define SCRIPT_WORDS_SIZE 65

/* In a pattern, "*" is any word and "..." the rest of the line. Both become arguments. */
struct script_command {
	const char *pattern;
	void (*run)(char **args);
};

/* Passes each line without its end, also comments. Exits with 2 if the file cannot be opened. */
void script_read(const char *path, void (*on_line)(char *line));

/* Passes the words of each command. */
void script_run(const char *path, void (*on_words)(char **words, size_t count));

/* Splits the line in place, and returns the number of words. */
size_t script_split(char *line, char *ret_words[SCRIPT_WORDS_SIZE]);

bool script_matches(const char *pattern, char **words, char *ret_args[SCRIPT_WORDS_SIZE]);

/* Runs the first command that matches, and fails if none does. The table ends with {0}. */
void script_dispatch(const struct script_command *commands, char **words);

/* Prints the message after the file and the line, and exits with 1. */
__attribute__((noreturn, format(printf, 1, 2))) void script_fail(const char *format, ...);

#endif
