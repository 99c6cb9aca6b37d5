/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns an entry of a file into the JSON of its definition. The library says which
 * fields there are, and parses their values, so a new field of a definition needs nothing here.
 */
#ifndef BLX_APPLY_DEFINITION_H
#define BLX_APPLY_DEFINITION_H

#include "ops/apply/desired.h"
#include "ops/apply/syntax.h"

/* Reads pair[1], the definition for the name pair[0], and reports all of its errors. Free *ret_text
 * with free(). */
int blx__definition_read(struct syntax *syntax, const struct section *section, json_t *shape,
	const struct node *const pair[2], char **ret_text);

/* Returns the name that a misspelt word stands for; NULL: none. names ends with NULL. */
const char *blx__name_meant(const char *word, const char *const *names);

#endif
