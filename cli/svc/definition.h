/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the options that define a service or a VM into its record. A field whose option was not
 * given stays as it is. The functions quit after an error, and the run owns their results. */
#ifndef BLX_CLI_DEFINITION_H
#define BLX_CLI_DEFINITION_H

#include "ctx.h"

/* Returns blx_definition_defaults() as an object. */
json_t *definition_defaults(const struct ctx *ctx, int kind);

/* Returns the name of a field's option: "stop-timeout" for "stop_timeout". */
const char *definition_option(const struct ctx *ctx, const char *field);

/* Reads the constraints, and each option that has the name of a number, a string or a boolean of
 * the definition. A field whose name ends with "_timeout" takes a duration. */
void definition_options(const struct ctx *ctx, blx_record *record);

/* Creates the record of a service or a VM with the defaults of a definition. */
blx_record *definition_create(const struct ctx *ctx, int kind);

/* Creates the record of a service from the options and the command. */
blx_record *definition_of_service(const struct ctx *ctx);

/* Returns the fields of the service or VM that belong to its definition. */
json_t *definition_fields(const struct ctx *ctx, const blx_record *service);

/* Turns the options of "set" into the changes of blx_service_set(). service is the result of
 * definition_of_service(). Takes ownership of others, an object of further changes. */
json_t *definition_changes(const struct ctx *ctx, const blx_record *service, json_t *others);

#endif
