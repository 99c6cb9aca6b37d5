/* SPDX-License-Identifier: Apache-2.0 */
/* What the verbs of tokens share with others. */
#ifndef BLX_CLI_TOKENS_H
#define BLX_CLI_TOKENS_H

#include <blixard/record.h>

struct ctx;

/* Returns --token. "-" reads it from standard input, because other users of the host can see the
 * arguments. */
const char *token_take(const struct ctx *ctx);

/* Reads it from standard input. */
const char *token_read(const struct ctx *ctx);

/* Makes a token with this name and role, and with the option --ttl, and prints it. */
int token_make(struct ctx *ctx, blx_token_opts *opts);

/* Deletes the child that the first word names. The data of the verb is the directory. */
int tokens_remove_below(struct ctx *ctx);

#endif
