/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the options that define a service or a VM into its record. A field whose option was not
 * given stays as it is. Each function returns 0, or the exit code after printing the error. */
#ifndef BLX_CLI_DEFINITION_H
#define BLX_CLI_DEFINITION_H

#include "ctx.h"

#define DEFINITION_OPTION_SIZE 64

/* Returns blx_definition_defaults() as an object, which the caller owns. NULL: out of memory. */
json_t *definition_defaults(int kind);

/* Returns the name of a field's option: "stop-timeout" for "stop_timeout". */
const char *definition_option(const char *field, char ret_option[DEFINITION_OPTION_SIZE]);

/* Reads the constraints, and each option that has the name of a number, a string or a boolean of
 * the definition. A field whose name ends with "_timeout" takes a duration. */
int definition_options(const struct ctx *ctx, blx_record *record);

/* Creates the record of a service or a VM with the defaults of a definition. */
int definition_create(const struct ctx *ctx, int kind, blx_record **ret_record);

/* Creates the record of a service from the options and the command. The caller frees *ret_service,
 * also after an error. */
int definition_of_service(const struct ctx *ctx, blx_record **ret_service);

/* Returns the fields of the service that belong to its definition. NULL: out of memory. */
json_t *definition_fields(const blx_record *service);

/* Turns the options of "set" into the changes of blx_service_set(). service is the result of
 * definition_of_service(). Takes ownership of others, an object of further changes. */
int definition_changes(
	const struct ctx *ctx, const blx_record *service, json_t *others, json_t **ret_changes);

#endif
