/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the pages of other sites from using an operator's browser. The token does that already: it
 * is no cookie, and a browser sends it only from the origin that it was typed at. These checks also
 * hold behind a proxy that adds a token to each request. Pure. */
#ifndef BLX_OPS_HTTP_ORIGIN_H
#define BLX_OPS_HTTP_ORIGIN_H

#include <stdbool.h>

/* Headers of a request; NULL: absent. */
struct http_origin {
	const char *host;
	const char *origin;
	const char *fetch_site; /* Sec-Fetch-Site */
};

/* Returns why the request is refused, or NULL. is_plain: the server listens on TCP without TLS, so
 * no certificate ties a name to it, and DNS can make any name lead to it. */
const char *blx__http_origin_fault(const struct http_origin *from, bool is_plain);

#endif
