/* SPDX-License-Identifier: Apache-2.0 */
/* The development member of "node run --dev": a cluster of one in a temporary directory. The name
 * of the directory depends only on the user and on TMPDIR, so other commands with --dev find it. */
#ifndef BLX_CLI_DEV_H
#define BLX_CLI_DEV_H

#include "ctx.h"

#define DEV_PATH_SIZE 128

/* Returns the socket of this user's development member. The string is static. */
const char *dev_socket(void);
/* Returns whether the directory of that socket exists, and another user could have made it. */
bool dev_is_foreign(void);
/* For a client with --dev: refuses options that select another member, and a directory that another
 * user could have made. */
void dev_check_client(const struct ctx *ctx);

/* For the member: checks the options, finds its directory, and defers signals. */
void dev_prepare(const struct ctx *ctx, char ret_dir[DEV_PATH_SIZE]);
/* Prints the commands to type next. */
void dev_greet(const struct ctx *ctx);

#endif
