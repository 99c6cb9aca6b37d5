/* SPDX-License-Identifier: Apache-2.0 */
#include "http.h"

#include "http_listen.h"
#include "http_routes.h"
#include "http_stream.h"
#include "http_tokens.h"
#include "journal.h"

#include <microhttpd.h>
#include <stdlib.h>
#include <string.h>

/* Each connection has a thread, because an answer may wait for silent members. */
#define CONNECTIONS_MAX         128u
#define CONNECTIONS_OF_HOST_MAX 32u
#define SILENCE_MAX_S           10u

struct http {
	struct http_routes routes;
	const char *address; /* borrowed; NULL: it does not listen */
	char *key;           /* owned; NULL: no encryption */
	struct MHD_Daemon *daemon;
};

static enum MHD_Result send_answer(
	struct MHD_Connection *connection, struct http_routes *routes, struct http_request *request)
{
	struct http_answer answer = http_route(routes, request);
	struct MHD_Response *response = NULL;
	enum MHD_Result result;

	if (answer.body != NULL && answer.status == MHD_HTTP_OK &&
		strcmp(request->path, HTTP_STREAM_PATH) == 0) {
		response = http_stream_create(routes, request, answer.body);
	} else if (answer.body != NULL) {
		response = MHD_create_response_from_buffer(
			strlen(answer.body), answer.body, MHD_RESPMEM_MUST_FREE);
	}
	if (response == NULL) {
		free(answer.body);
		return MHD_NO; /* closes the connection */
	}
	(void)MHD_add_response_header(response, "Content-Type", answer.type);
	(void)MHD_add_response_header(response, "Cache-Control", "no-store");
	(void)MHD_add_response_header(response, "X-Content-Type-Options", "nosniff");
	(void)MHD_add_response_header(response, "Content-Security-Policy",
		"default-src 'self'; img-src data:; form-action 'none'; frame-ancestors 'none'");
	if (answer.status == MHD_HTTP_UNAUTHORIZED) {
		(void)MHD_add_response_header(response, "WWW-Authenticate", "Bearer");
	} else if (answer.status == MHD_HTTP_METHOD_NOT_ALLOWED) {
		(void)MHD_add_response_header(response, "Allow", "GET, HEAD");
	}
	result = MHD_queue_response(connection, answer.status, response);
	MHD_destroy_response(response);
	return result;
}

/* Answers as soon as the headers are there. No body is read then, and the connection closes. */
static enum MHD_Result on_request(void *data, struct MHD_Connection *connection, const char *path,
	const char *method, const char *version, const char *body, size_t *body_len, void **state)
{
	struct http_request request = {method, path,
		MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Authorization")};

	return send_answer(connection, data, &request);
}

/* Returns NULL after logging why. */
static char *secret_of(const char *option, const char *path)
{
	const char *why;
	char *text = http_secret_read(path, &why);

	if (text == NULL) {
		journal(BLX_LOG_ERROR, "%s %s: %s", option, path, why);
	}
	return text;
}

static bool tokens_are_valid(const char *path)
{
	char *text = secret_of("http-tokens", path);
	struct http_visitor nobody;
	unsigned line;

	if (text == NULL) {
		return false;
	}
	line = http_token_find(text, "", &nobody);
	http_secret_free(text);
	if (line != 0) {
		journal(BLX_LOG_ERROR,
			"http-tokens %s:%u: a line has a token of at least %d characters that does "
			"not begin with \"/\", perhaps the absolute path of credentials, and a "
			"newline",
			path, line, HTTP_TOKEN_LEN_MIN);
	}
	return line == 0;
}

/* Takes over the socket. */
static struct MHD_Daemon *daemon_start(struct http *http, int fd)
{
	static char only_tls_13[] = "NORMAL:-VERS-ALL:+VERS-TLS1.3";
	unsigned flags = MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_THREAD_PER_CONNECTION | MHD_USE_ITC;
	struct MHD_OptionItem options[] = {
		{MHD_OPTION_LISTEN_SOCKET, fd},
		{MHD_OPTION_CONNECTION_LIMIT, CONNECTIONS_MAX},
		{MHD_OPTION_PER_IP_CONNECTION_LIMIT, CONNECTIONS_OF_HOST_MAX},
		{MHD_OPTION_CONNECTION_TIMEOUT, SILENCE_MAX_S},
		{http->key != NULL ? MHD_OPTION_HTTPS_MEM_KEY : MHD_OPTION_END, 0, http->key},
		{MHD_OPTION_HTTPS_MEM_CERT, 0, http->key},
		{MHD_OPTION_HTTPS_PRIORITIES, 0, only_tls_13},
		{MHD_OPTION_END},
	};

	return MHD_start_daemon(http->key != NULL ? flags | MHD_USE_TLS : flags, 0, NULL, NULL,
		on_request, &http->routes, MHD_OPTION_ARRAY, options, MHD_OPTION_END);
}

static int serve(struct http *http, const struct config *config)
{
	const char *why = config->http_key != NULL ? "the server does not start; does the file of "
						     "http-key have a key and its certificate?"
						   : "the server does not start";
	int fd;

	if (config->http_tokens != NULL && !tokens_are_valid(config->http_tokens)) {
		return EXIT_USAGE;
	}
	if (config->http_key != NULL &&
		(http->key = secret_of("http-key", config->http_key)) == NULL) {
		return EXIT_USAGE;
	}
	fd = http_listen(config->http, http->key != NULL, &why);
	if (fd >= 0) {
		http->address = config->http;
		http->daemon = daemon_start(http, fd);
	}
	if (http->daemon == NULL) {
		journal(BLX_LOG_ERROR, "http %s: %s", config->http, why);
		return fd == HTTP_LISTEN_FAILED ? EXIT_FAILED : EXIT_USAGE;
	}
	return EXIT_OK;
}

int http_start(const struct config *config, blx_node *node, struct http **ret_http)
{
	struct http *http = calloc(1, sizeof *http);
	int rv;

	if (http == NULL) {
		journal(BLX_LOG_ERROR, "http %s: out of memory", config->http);
		return EXIT_FAILED;
	}
	http_routes_init(&http->routes, node, config->http_tokens);
	rv = serve(http, config);
	if (rv != EXIT_OK) {
		http_stop(http);
		return rv;
	}
	*ret_http = http;
	return EXIT_OK;
}

void http_stop(struct http *http)
{
	if (http == NULL) {
		return;
	}
	if (http->daemon != NULL) {
		MHD_stop_daemon(http->daemon); /* waits for its threads */
	}
	if (http->address != NULL) {
		http_unlisten(http->address);
	}
	http_secret_free(http->key);
	http_routes_finish(&http->routes);
	free(http);
}
