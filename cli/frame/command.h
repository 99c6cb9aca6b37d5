/* SPDX-License-Identifier: Apache-2.0 */
/* Runs one command line: finds the verb, parses the options, and runs the verb. */
#ifndef BLX_COMMAND_H
#define BLX_COMMAND_H

#include "ctx.h"

/* argv[0] is not read. shared is the connection of a shell, or NULL. Returns the exit code. */
int command_run(int argc, char **argv, blx_client *shared);

/* A command line that may be incomplete or wrong. */
struct glance {
	struct ctx ctx;            /* the noun, the verb and the arguments; prints no errors */
	bool ended;                /* "--" was seen */
	const struct opt *wanting; /* the last word is this option, without its value */
	bool asks_help;            /* the verb would not run */
	bool is_wrong;             /* the rest of the line was not read */
};

/* Reads the words, and runs nothing. Free it with ctx_finish(). Returns -1 if out of memory. */
int command_glance(size_t count, char **words, struct glance *ret_glance);

#endif
