/* SPDX-License-Identifier: Apache-2.0 */
/* The routes of the web page. They change with the page, and are no interface for programs. */
#ifndef BLX_OPS_HTTP_PAGE_H
#define BLX_OPS_HTTP_PAGE_H

#include "ops/http/http_routes.h"

#define HTTP_PAGE_PREFIX "/page/"
#define HTTP_ACT_PATH    "/page/act" /* the only route that writes, and the only one for POST */

/* client has the rights of the request's token. */
struct http_answer blx__http_page_answer(blx_client *client, const struct http_request *request);

#endif
