/* SPDX-License-Identifier: Apache-2.0 */
/* What the verbs of shards share with each other and with those of the cluster. */
#ifndef BLX_CLI_SHARDS_H
#define BLX_CLI_SHARDS_H

#include <jansson.h>

struct ctx;

/* With --wait, waits until the shards are settled. */
void shards_wait(struct ctx *ctx);

/* Prints a line about the shards from the status of a member, if it has any. */
void shards_print_summary(const json_t *status);

#endif
