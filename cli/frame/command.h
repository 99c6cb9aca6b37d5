/* SPDX-License-Identifier: Apache-2.0 */
/* Runs one command line: finds the verb, parses the options, and runs the verb. */
#ifndef BLX_COMMAND_H
#define BLX_COMMAND_H

#include "ctx.h"

/* argv[0] is not read. shared is the connection of a shell, or NULL. Returns the exit code. */
int command_run(int argc, char **argv, blx_client *shared);

/* Runs the verb of a noun in place of the running verb, with the same arguments, connection and
 * timeout. Refuses an option that it lacks. title names the argument's kind in that message. */
int command_forward(struct ctx *ctx, const struct verb *verb, const char *title);

/* A command line that may be incomplete or wrong. */
struct glance {
	struct ctx ctx; /* the noun, the verb and the arguments; prints no errors */
	bool ended;     /* "--" was seen */
	bool asks_help; /* the verb would not run */
	bool is_wrong;  /* the rest of the line was not read */
};

/* Reads the words, and runs nothing. Free it with ctx_finish(). Returns -1 if out of memory. */
int command_glance(size_t count, char **words, struct glance *ret_glance);

/* ---- help.c ---- */

/* For each of verbs[], its place in the help of its noun. 0: everyday; 1: advanced; 2: for scripts
 * and tools. The build makes it from a table in docs/commands/README.md. */
extern const unsigned char verb_tiers[];

/* Prints the help of one verb, of the verbs of a noun, or the first screen if both are NULL. */
void help_print(FILE *to, const char *noun, const struct verb *verb);
/* Prints all verbs, the common options and the exit codes. */
void help_print_all(FILE *to);
/* Describes one verb, the verbs of a noun, or all verbs as JSON. Returns NULL if out of memory. */
json_t *help_json(const char *noun, const struct verb *verb);

/* ---- not_found.c ---- */

/* Follows a verb that has not found something. If its first argument names a unit, or a thing of
 * another noun, prints what was probably meant. */
void not_found_hint(const struct ctx *ctx);

/* ---- suggest.c ---- */

#define SUGGEST_SIZE 128

/* Returns our word for one of another tool, such as "rm" for "del", or else the word itself. noun
 * NULL: the word stands in place of the noun. */
const char *suggest_alias(const char *noun, const char *word);
/* Finds the command that an unknown word probably means. next is the word after it, or NULL.
 * Returns false without a good guess. */
bool suggest_command(
	const char *noun, const char *word, const char *next, char ret_text[SUGGEST_SIZE]);
/* Returns what does here what the option of another tool does there; NULL: no advice. verb may be
 * NULL. */
const char *suggest_option(const struct verb *verb, const char *word);
/* In place of an option: an argument that the verb does not take, but other tools do. */
#define SUGGEST_ARGUMENT "\t"

#endif
