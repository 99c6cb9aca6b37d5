/* SPDX-License-Identifier: Apache-2.0 */
/* The data of a service, as the command shows it. */
#ifndef BLX_CLI_DATA_H
#define BLX_CLI_DATA_H

#include "ctx.h"

#include <stdio.h>

/* Returns one line about the data of a service with all its fields; "": it declares nothing. */
const char *data_summary(const struct ctx *ctx, const json_t *service);

/* Returns a warning while its directory has had no file, as at a mistyped path; otherwise "". */
const char *data_doubt(const struct ctx *ctx, const char *name, const json_t *service);

/* Warns that the service of the first argument may move without its files, if that is so. */
void data_warn(const struct ctx *ctx);
/* The same in one line, for the "changes" of a plan of apply. */
void data_warn_of_changes(const struct ctx *ctx, const json_t *changes);

/* ---- data_copies.c. The run owns the results. ---- */

/* Asks each host for its copy, and restarts the timeout. Returns "copies" of svc-data.json, without
 * "older_than". */
json_t *data_copies_ask(struct ctx *ctx, const char *name);
/* Returns a node whose copy is known to be newer than that of node, borrowed; NULL: none. */
const char *data_copies_newer(
	const json_t *copies, const char *name, const json_t *service, const char *node);
/* Returns whether the directory on node is known to have no stamp; node NULL: that on each host. */
bool data_copies_lack_stamp(const json_t *copies, const char *node);
void data_copies_print(const struct ctx *ctx, FILE *to, const json_t *copies, const char *name);
/* Returns a few words about the copy of one node. */
const char *data_copies_describe(
	const struct ctx *ctx, const json_t *copies, const char *name, const char *node);

#endif
