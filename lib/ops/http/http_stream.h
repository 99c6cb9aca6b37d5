/* SPDX-License-Identifier: Apache-2.0 */
/* Server-sent events: the answers to the same request, one after the other. The token is checked
 * for each, and the first answer that fails ends the stream. */
#ifndef BLX_OPS_HTTP_STREAM_H
#define BLX_OPS_HTTP_STREAM_H

#include "ops/http/http_routes.h"

#include <microhttpd.h>

/* first: the body of the first answer, which the response takes over. NULL: out of memory. */
struct MHD_Response *blx__http_stream_create(
	struct http_routes *routes, const struct http_request *request, char *first);

#endif
