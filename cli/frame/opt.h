/* SPDX-License-Identifier: Apache-2.0 */
/* Options of the command line. The page of a verb declares its options, and its code reads
 * --dry-run as OPT_DRY_RUN. The build fails if the two disagree (docs/tools/commands.py). Nothing
 * here prints: a fault is returned as one line of text. */
#ifndef BLX_CLI_OPT_H
#define BLX_CLI_OPT_H

#include "opt_names.h"

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define OPT_UNKNOWN    (-2)
#define OPT_FAULT_SIZE 320

struct opt {
	const char *name; /* name without dashes; NULL ends a table */
	char letter;      /* 0: none */
	const char *arg;  /* name of its argument; NULL: flag */
	const char *help;
	unsigned needs; /* a verb takes a common option if it has one of these flags; 0: any */
};

/* What OPT_DRY_RUN points to. */
struct opt_name {
	const char *text; /* "dry-run" */
	bool is_optional; /* the running verb need not declare it */
};

/* For code that several verbs share, of which only some have the option. For the others it counts
 * as not given. The result lasts until the end of the block. */
#define IF_DECLARED(name) (&(const struct opt_name){(name)->text, true})

struct opt_given {
	const struct opt *opt;
	const char *value; /* NULL for a flag; borrowed from argv */
};

/* The parsed command line. The arrays are owned; the texts belong to argv. */
struct opt_args {
	struct opt_given *given;
	size_t given_count;
	const char **words; /* the arguments that are not options */
	size_t words_count;
	const struct opt *wanting; /* the last word is this option, without its value */
	/* The tables of the options that are declared, up to a NULL. The first has precedence. */
	const struct opt *tables[3];
};

/* Allocates room for argc options and words. Returns -1 if out of memory. */
int opt_args_init(struct opt_args *args, int argc);
void opt_args_finish(struct opt_args *args);

/* Finds an option by name. A NULL table is empty. */
const struct opt *opt_find(const struct opt *table, const char *name, size_t len);

/* Takes the option at argv[*i], which begins with '-', from the first table that has it. Moves
 * *i past the option and its argument. Otherwise returns a fault, with OPT_UNKNOWN if no table has
 * the option, or with -1. */
int opt_take(struct opt_args *args, int argc, char **argv, int *i, char fault[OPT_FAULT_SIZE]);

/* The following functions assert that a table has the option, unless it is IF_DECLARED(). */

/* Returns the last given value, or NULL if the option was not given. */
const char *opt_text(const struct opt_args *args, const struct opt_name *name);
bool opt_flag(const struct opt_args *args, const struct opt_name *name);
/* Returns the next value of an option from *at on, and moves *at past it. NULL: no more. */
const char *opt_next(const struct opt_args *args, const struct opt_name *name, size_t *at);
/* Finds the first max values of an option that may be repeated. Returns their number. */
size_t opt_values(
	const struct opt_args *args, const struct opt_name *name, const char **values, size_t max);

#endif
