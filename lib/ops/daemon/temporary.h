/* SPDX-License-Identifier: Apache-2.0 */
/* A cluster of one on loopback, in a directory that exists only while its daemon does. */
#ifndef BLX_OPS_DAEMON_TEMPORARY_H
#define BLX_OPS_DAEMON_TEMPORARY_H

#include "ops/daemon/config.h"

struct temporary {
	char dir[128]; /* empty: there is nothing to finish */
	int dir_fd;    /* owned; its lock keeps a second member out */
	int port_fd;   /* owned; reserves the member's port */
};

/* Creates the directory and the cluster, and sets the paths in config. Finish it also after a
 * failure. */
int blx__temporary_init(
	struct temporary *temporary, const char *dir, struct config *config, blx_error *error);
/* Removes the directory. config is the same. */
void blx__temporary_finish(struct temporary *temporary, const struct config *config);

#endif
