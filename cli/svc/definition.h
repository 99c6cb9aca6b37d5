/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the options that define a service or a VM into its record. A field whose option was not
 * given stays as it is. The functions quit after an error, and the run owns their results. */
#ifndef BLX_CLI_DEFINITION_H
#define BLX_CLI_DEFINITION_H

#include "ctx.h"

/* Returns blx_definition_fields() as an object. */
json_t *definition_rows(const struct ctx *ctx, int kind);

/* Returns the option of a field, which the verb need not have: --stop-timeout for "stop_timeout".
 * row may be NULL. */
const struct opt_name *definition_option(
	const struct ctx *ctx, const char *field, const json_t *row);

/* Adds the options for the fields of an enum blx_definition_kind as they were typed, for the
 * library to parse. Returns fields. */
json_t *definition_add_own(const struct ctx *ctx, int kind, json_t *fields);

/* Reads the constraints, and the option of each field of the definition. */
void definition_options(const struct ctx *ctx, blx_record *record);

/* Creates the record of a service or a VM with the defaults of a definition. */
blx_record *definition_create(const struct ctx *ctx, int kind);

/* Creates the record of a service from the options and the command. Uploads a --program. */
blx_record *definition_of_service(struct ctx *ctx);
/* The same for a verb "set". First turns each FIELD=VALUE before the program into its option. */
blx_record *definition_of_changes(struct ctx *ctx);

/* Returns the fields of the service or VM that belong to its definition. */
json_t *definition_fields(const struct ctx *ctx, const blx_record *service);

/* Turns the options of "set" into the changes of blx_service_set(). service is the result of
 * definition_of_service(). Takes ownership of others, an object of further changes. */
json_t *definition_changes(const struct ctx *ctx, const blx_record *service, json_t *others);

/* ---- constraints.c ---- */

/* Returns the constraints of the command line, which the run owns. */
json_t *constraints_of(const struct ctx *ctx);

/* Returns the kind of constraint that the option makes, such as "not-node" for "not-on". NULL: the
 * option is not about constraints. */
const char *constraints_kind_of(const char *option);

/* Returns the negation of a kind of constraint on a label. NULL: it is another kind. */
const char *constraints_opposite(const char *kind);

/* ---- diff.c ---- */

/* Prints what has changed in a definition: an object of {"from", "to"} by field. */

/* Prints "FROM -> TO" and a newline. A side that is null is left out, unless is_change says that
 * the whole is neither added nor removed. */
void diff_print_field(FILE *to, const json_t *field, bool is_change);
/* Prints an indented line for each field. */
void diff_print_fields(FILE *to, json_t *fields, bool is_change);

/* Ends a verb that has changed the definition of its first argument: as out_done(), with the answer
 * of blx_service_replace() as "changes". Without JSON, prints the heading and the changes, if there
 * are any, on standard error. Takes ownership of fields. */
int diff_done(const struct ctx *ctx, const char *heading, json_t *fields);

#endif
