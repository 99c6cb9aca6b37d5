/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Serves the connections of a socket with Accept=no. systemd needs far longer to set up the sandbox
 * of a helper than the helper needs for a request, so one helper stays and forks for each request.
 */
#ifndef BLX_HELPER_LISTENER_H
#define BLX_HELPER_LISTENER_H

#include <stdbool.h>

/* Returns whether standard input is a listening socket. */
bool listener_is_given(void);

/* Returns only in a child, whose standard input and output are then a connection. The parent exits
 * when it has no child and has had no connection for an hour. If its program is replaced, it
 * executes the new one with argv. */
void listener_fork(char **argv);

#endif
