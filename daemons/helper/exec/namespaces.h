/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Enters the namespaces of a service's main process.
 *
 * systemd makes the user namespace of PrivateUsers= as root. Any process can make one by itself,
 * and then arrange the files that a command of root loads. So a command enters no namespace that
 * belongs to a user namespace of the second kind.
 */
#ifndef BLX_HELPER_EXEC_NAMESPACES_H
#define BLX_HELPER_EXEC_NAMESPACES_H

#include <stdbool.h>

/* proc_fd is the directory of the process in /proc. The functions return false with errno. */

/* name is like "ns/net". EPERM: the process has made that namespace without privileges. */
bool namespace_enter(int proc_fd, const char *name);

/* Enters its mounts. lifts_noexec: the caller gets a copy of them in which it can run the host's
 * programs, in spite of NoExecPaths=. The service's mounts do not change. */
bool namespace_enter_mounts(int proc_fd, bool lifts_noexec);

/* Opens its user namespace, for setns(). -1: it has the caller's. EPERM: root has not made it. */
bool namespace_open_users(int proc_fd, int *ret_fd);

#endif
