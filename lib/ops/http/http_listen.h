/* SPDX-License-Identifier: Apache-2.0 */
/* The socket of the HTTP server. */
#ifndef BLX_OPS_HTTP_LISTEN_H
#define BLX_OPS_HTTP_LISTEN_H

#include <stdbool.h>

enum { HTTP_LISTEN_FAILED = -1, HTTP_LISTEN_INVALID = -2 };

/* Listens at "HOST:PORT", "[IPv6]:PORT" or "unix:PATH". Without encryption the host must be
 * loopback, because tokens would cross the network. Returns the socket, or one of the codes above
 * and a constant in *ret_why. */
int blx__http_listen(const char *address, bool is_encrypted, const char **ret_why);

/* Removes the file of a unix socket. */
void blx__http_unlisten(const char *address);

#endif
