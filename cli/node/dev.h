/* SPDX-License-Identifier: Apache-2.0 */
/* The development member of "node run --dev": a cluster of one in a temporary directory. The name
 * of the directory depends only on the user and on TMPDIR, so other commands with --dev find it. */
#ifndef BLX_CLI_DEV_H
#define BLX_CLI_DEV_H

#include "ctx.h"

#define DEV_PATH_SIZE 128

struct dev {
	char dir[DEV_PATH_SIZE];
	char data_dir[DEV_PATH_SIZE];
	int dir_fd;  /* owned; its lock keeps a second member out */
	int port_fd; /* owned; reserves the member's port */
};

/* Returns the socket of this user's development member. The string is static. */
const char *dev_socket(void);
/* Returns whether the directory of that socket exists, and another user could have made it. */
bool dev_is_foreign(void);
/* For a client with --dev: refuses options that select another member, and a directory that another
 * user could have made. Returns 0, or the exit code after printing the error. */
int dev_check_client(const struct ctx *ctx);

/* Creates the directory and the cluster. Returns 0, or the
 * exit code after printing the error; then there is nothing to finish. */
int dev_init(struct dev *dev, const struct ctx *ctx);
/* Prints the commands to type next. */
void dev_greet(const struct ctx *ctx);
/* Removes the directory. */
void dev_finish(struct dev *dev, const struct ctx *ctx);

#endif
