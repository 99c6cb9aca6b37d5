/* SPDX-License-Identifier: Apache-2.0 */
/* The data of a service, as the command shows it. */
#ifndef BLX_CLI_DATA_H
#define BLX_CLI_DATA_H

#include "ctx.h"

/* Returns one line about the data of a service with all its fields; "": it declares nothing. */
const char *data_summary(const struct ctx *ctx, const json_t *service);

/* Returns a warning while its directory has had no file, as at a mistyped path; otherwise "". */
const char *data_doubt(const struct ctx *ctx, const char *name, const json_t *service);

/* Warns that the service of the first argument may move without its files, if that is so. */
void data_warn(const struct ctx *ctx);
/* The same in one line, for the "changes" of a plan of apply. */
void data_warn_of_changes(const struct ctx *ctx, const json_t *changes);

#endif
