/* SPDX-License-Identifier: Apache-2.0 */
/* What the leader waits for on behalf of a service. */
#ifndef BLX_CLI_AWAITED_H
#define BLX_CLI_AWAITED_H

#include "cli.h"

/* Adds "wait" to the service's JSON, if the leader waits and answers soon. */
void awaited_add(struct ctx *ctx, const char *service, json_t *root);

/* Returns that for people; empty: there is none. */
const char *awaited_summary(const struct ctx *ctx, const json_t *root);

#endif
