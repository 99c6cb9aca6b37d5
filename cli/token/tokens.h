/* SPDX-License-Identifier: Apache-2.0 */
/* What the verbs of tokens share with others. */
#ifndef BLX_CLI_TOKENS_H
#define BLX_CLI_TOKENS_H

#include <blixard/record.h>

struct ctx;

#define TOKEN_SIZE 4096

/* Copies the token. "-" reads it from standard input, because other users of the host can see the
 * arguments. Returns 0 or the exit code. */
int token_take(const struct ctx *ctx, char ret_token[TOKEN_SIZE]);

/* Reads it from standard input. */
int token_read(const struct ctx *ctx, char ret_token[TOKEN_SIZE]);

/* Makes a token with this name and role, and with the option --ttl, and prints it. */
int token_make(struct ctx *ctx, blx_token_opts *opts);

/* Deletes the child of the directory that the first word names. */
int tokens_remove_below(struct ctx *ctx, const char *dir);

#endif
