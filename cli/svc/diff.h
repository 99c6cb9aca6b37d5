/* SPDX-License-Identifier: Apache-2.0 */
/* Prints what has changed in a definition: an object of {"from", "to"} by field. */
#ifndef BLX_CLI_DIFF_H
#define BLX_CLI_DIFF_H

#include "ctx.h"

#include <stdio.h>

/* Prints "FROM -> TO" and a newline. A side that is null is left out. */
void diff_print_field(FILE *to, const json_t *field);
/* Prints an indented line for each field. */
void diff_print_fields(FILE *to, json_t *fields);

/* Ends a verb that has changed the definition of its first argument: as out_done(), with the answer
 * of blx_service_replace() as "changes". Without JSON, prints the heading and the changes, if there
 * are any, on standard error. Takes ownership of fields. */
int diff_done(const struct ctx *ctx, const char *heading, json_t *fields);

#endif
