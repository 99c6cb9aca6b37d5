/* SPDX-License-Identifier: Apache-2.0 */
/* Stands in for http.c in a build without libmicrohttpd. */
#include "http.h"
#include "journal.h"

#include <blixard/library.h>

int http_start(const struct config *config, blx_node *node, struct http **ret_http)
{
	journal(BLX_LOG_ERROR, "http %s: this command was built without libmicrohttpd",
		config->http);
	return EXIT_USAGE;
}

void http_stop(struct http *http)
{
}
