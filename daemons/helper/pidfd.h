/* SPDX-License-Identifier: Apache-2.0 */
/* Waits for the end of a hypervisor, which is no child of the helper. */
#ifndef BLX_HELPER_PIDFD_H
#define BLX_HELPER_PIDFD_H

#include <stdbool.h>
#include <sys/types.h>

/* These return a pidfd, or -1 and errno. */
int pidfd_of(pid_t pid);
int pidfd_of_peer(int socket_fd);

/* Returns whether the process has ended. Waits for that at most ms, and only until the other end of
 * the connection is closed. connection may be -1. */
bool pidfd_wait(int pidfd, int connection, int ms);

#endif
