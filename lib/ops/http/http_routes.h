/* SPDX-License-Identifier: Apache-2.0 */
/* What the HTTP server answers. Any thread; calls wait for the member, for some seconds at most. */
#ifndef BLX_OPS_HTTP_ROUTES_H
#define BLX_OPS_HTTP_ROUTES_H

#include "ops/dashboard/board.h"
#include "ops/dashboard/sampler.h"
#include "ops/http/http_origin.h"
#include "ops/http/http_tokens.h"

#include <blixard/blixard.h>
#include <pthread.h>

/* Its answer is one server-sent event. http_stream.h repeats the request. */
#define HTTP_STREAM_PATH "/api/stream"

struct http_answer {
	unsigned status;
	const char *type; /* a constant */
	char *body;       /* owned; NULL: out of memory */
};

/* Anyone may ask for a probe, so its result is reused for a moment. */
struct http_probe {
	pthread_mutex_t lock;
	int64_t until_ms;
	const char *fault; /* a constant; NULL: none */
};

struct http_routes {
	blx_client *own;         /* borrowed */
	const char *tokens;      /* borrowed; the file, read for each request. NULL: none */
	bool is_plain;           /* as for blx__http_origin_fault() */
	struct sampler *sampler; /* borrowed; set if there are tokens */
	struct http_probe live;
	struct http_probe ready;
};

void blx__http_routes_init(struct http_routes *routes, blx_client *own, const char *tokens);
void blx__http_routes_finish(struct http_routes *routes);

struct http_request {
	const char *method;
	const char *path;
	const char *authorization;  /* that header; may be NULL */
	struct board_counts counts; /* a stream keeps them from one answer to the next */
	struct http_origin from;
	const json_t *query; /* an object of strings; NULL: malformed */
	/* Set when the token is accepted. */
	enum http_role role;
	const struct http_routes *routes;
};

struct http_answer blx__http_route(struct http_routes *routes, struct http_request *request);

#endif
