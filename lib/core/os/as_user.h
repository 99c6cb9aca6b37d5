/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Work in a user's own directory runs as that user, in a separate process. Links, fifos and
 * file systems that the user made therefore lead nowhere that the user could not go, and
 * block the caller no longer than the deadline. Blocks; never call it on the loop thread.
 */
#ifndef BLX_SYS_AS_USER_H
#define BLX_SYS_AS_USER_H

#include <stdint.h>

/* The directory that a user's service manager has for itself. */
#define BLX__USER_DIR "/run/user/%ld"

/* The deadline. No honest file system takes longer. */
#define BLX__AS_USER_MS 1000

/* Runs in the separate process and must be async-signal-safe. home_fd is the open home.
 * Returns 0 or more, or a negative errno. *ret_fd: a descriptor to pass to the caller; -1:
 * none. */
typedef int blx__as_user_fn(int home_fd, void *data, int *ret_fd);

/* Runs fn as the user, with the group of home, which must belong to the user. If this
 * process is not root's, fn runs as the process's own user. Returns what fn returned, or a
 * negative errno. -ETIMEDOUT: the deadline has passed. For some seconds after that, calls
 * for the same user fail with -ETIMEDOUT at once. ret_fd may be NULL. */
int blx__as_user(long uid, const char *home, blx__as_user_fn *fn, void *data, int *ret_fd);

#endif
