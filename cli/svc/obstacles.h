/* SPDX-License-Identifier: Apache-2.0 */
/* Prints what blx_service_obstacles() finds. The functions need a connection, and print nothing
 * with -o json. None of them fails a verb. */
#ifndef BLX_CLI_OBSTACLES_H
#define BLX_CLI_OBSTACLES_H

#include "ctx.h"

/* Of the stored service, VM, deployment or job that the first argument names. */
void obstacles_warn(const struct ctx *ctx);

/* Of a move of that service's local data to the node, if it has such data elsewhere. */
void obstacles_warn_of_move(const struct ctx *ctx, const char *node, bool replaces);

/* Of a field or label of the node that the first argument names. value may be NULL. */
void obstacles_warn_of_node(const struct ctx *ctx, const char *field, const char *value);

/* Names the hosts that lack a key of the secrets in use. */
void obstacles_warn_of_keys(const struct ctx *ctx);

/* Names what needs a secret that is gone. */
void obstacles_warn_of_secret(const struct ctx *ctx, const char *secret);

/* Returns a line for each obstacle to that service on the node, also with -o json. It leaves out
 * those that blx_service_can_run() has already given in known. */
const char *obstacles_on_node(const struct ctx *ctx, const char *node, const char *known);

#endif
