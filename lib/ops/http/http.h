/* SPDX-License-Identifier: Apache-2.0 */
/* The HTTP server of "node run": probes, metrics, JSON and the page. It has its own threads. */
#ifndef BLX_CLI_HTTP_H
#define BLX_CLI_HTTP_H

#include "config.h"
#include "exit.h"

#include <blixard/node.h>

struct http;

/* Borrows both. Returns an exit code, after logging why it cannot serve: EXIT_USAGE if a restart
 * would not help. */
int http_start(const struct config *config, blx_node *node, struct http **ret_http);
void http_stop(struct http *http); /* NULL is allowed */

#endif
