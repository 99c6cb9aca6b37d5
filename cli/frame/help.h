/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the help of the command, a noun or a verb from the table of verbs. */
#ifndef BLX_CLI_HELP_H
#define BLX_CLI_HELP_H

#include "verb.h"

#include <jansson.h>
#include <stdio.h>

void help_all(FILE *to);
/* The verbs of one noun. */
void help_noun(FILE *to, const char *noun);
void help_verb(FILE *to, const struct verb *verb);

/* The same as JSON, for one verb, the verbs of a noun, or all verbs if both are NULL. Returns
 * NULL if out of memory. */
json_t *help_json(const char *noun, const struct verb *verb);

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
/* Likewise for an argument that the verb does not take. */
const char *suggest_arguments(const struct verb *verb);

#endif
