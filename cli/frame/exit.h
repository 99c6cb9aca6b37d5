/* SPDX-License-Identifier: Apache-2.0 */
/* The exit codes of all verbs, and their mapping from the library's errors. */
#ifndef BLX_CLI_EXIT_H
#define BLX_CLI_EXIT_H

enum exit_code {
	EXIT_OK = 0,
	EXIT_FAILED = 1, /* or the answer is no */
	EXIT_USAGE = 2,
	EXIT_NOQUORUM = 3,
	EXIT_NOTFOUND = 4,
	EXIT_CONFLICT = 5,
	EXIT_UNKNOWN = 6, /* timeout, or a write that may have been applied */
	EXIT_DENIED = 7
};

/* Returns EXIT_UNKNOWN for every write that may have been applied, whatever its error: scripts
 * repeat writes that were not applied, and must not repeat this one. */
int exit_code_of(int code, int outcome);

/* For a verb that answers a question: turns EXIT_OK into EXIT_FAILED if the answer is no. */
static inline int exit_unless(int exit_code, int is_yes)
{
	return exit_code == EXIT_OK && !is_yes ? EXIT_FAILED : exit_code;
}

#endif
