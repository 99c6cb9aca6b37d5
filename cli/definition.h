/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the options that define a service or a VM into its record. A field whose option was not
 * given stays as it is. Each function returns 0, or the exit code after printing the error. */
#ifndef BLX_CLI_DEFINITION_H
#define BLX_CLI_DEFINITION_H

#include "ctx.h"

int definition_text(
	const struct ctx *ctx, blx_record *record, const char *option, const char *field);
int definition_number(
	const struct ctx *ctx, blx_record *record, const char *option, const char *field);

/* The fields that both have: resources, priority, group, constraints and limits. */
int definition_common(const struct ctx *ctx, blx_record *record);

/* Creates the record of a service from the options and the command. The caller frees *ret_service,
 * also after an error. */
int definition_of_service(const struct ctx *ctx, blx_record **ret_service);

#endif
