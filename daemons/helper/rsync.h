/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One pass of rsync through a tunnel. Each side starts its own rsync in its own directory, with
 * fixed arguments. The command line that rsync makes for its remote shell is discarded.
 */
#ifndef BLX_HELPER_RSYNC_H
#define BLX_HELPER_RSYNC_H

#include "tunnel.h"

/* Exit statuses of rsync that a directory in use may cause. */
#define RSYNC_PARTIAL  23
#define RSYNC_VANISHED 24

#define RSYNC_SIGNALED 128

struct rsync_outcome {
	int status;      /* its exit status, or RSYNC_SIGNALED and a signal */
	char cause[161]; /* the first line of its standard error */
};

/* BLX_ENOENT, with a remedy: this host has no rsync. */
int rsync_check(struct request *request);

/* These fail only if rsync cannot be run, or with the tunnel. bandwidth is in bytes a second; 0: no
 * limit. total is for the progress lines; 0: it sends none. Both sides need the same
 * keeps_numbers: whether owners keep their numbers instead of their names. */
int rsync_send(struct tunnel *tunnel, int dir_fd, bool keeps_numbers, int64_t bandwidth,
	int64_t total, struct rsync_outcome *ret_outcome);
int rsync_receive(
	struct tunnel *tunnel, int dir_fd, bool keeps_numbers, struct rsync_outcome *ret_outcome);

/* "blixard-helper rsh", the remote shell of the sending rsync. It hands its standard input and
 * output to the helper that has started that rsync, and exits. */
int rsync_rsh(void);

#endif
