/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/opts.h"
#include "core/base/thread_create.h"
#include "core/base/unshared_fd.h"
#include "ops/http/http_listen.h"
#include "ops/http/http_page.h"
#include "ops/http/http_routes.h"
#include "ops/http/http_stream.h"
#include "ops/http/http_tokens.h"

#include <blixard/http.h>
#include <errno.h>
#include <microhttpd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Each connection has a thread, because an answer may wait for silent members. */
#define CONNECTIONS_MAX         128u
#define CONNECTIONS_OF_HOST_MAX 32u
#define SILENCE_MAX_S           10u

struct blx_http {
	struct http_routes routes;
	char *address; /* owned */
	char *tokens;  /* owned; NULL: none */
	bool is_listening;
	int fd;    /* the listener, which daemon owns */
	char *key; /* owned; NULL: no encryption */
	struct MHD_Daemon *daemon;
};

static enum MHD_Result send_answer(
	struct MHD_Connection *connection, struct http_routes *routes, struct http_request *request)
{
	struct http_answer answer = blx__http_route(routes, request);
	struct MHD_Response *response = NULL;
	enum MHD_Result result;

	if (answer.body != NULL && answer.status == MHD_HTTP_OK &&
		strcmp(request->path, HTTP_STREAM_PATH) == 0) {
		response = blx__http_stream_create(routes, request, answer.body);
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
		(void)MHD_add_response_header(response, "Allow",
			strcmp(request->path, HTTP_ACT_PATH) == 0 ? "POST" : "GET, HEAD");
	}
	result = MHD_queue_response(connection, answer.status, response);
	MHD_destroy_response(response);
	return result;
}

/* Sets the query to NULL if a parameter is repeated, or would be cut or changed as a string. */
static enum MHD_Result add_parameter(void *data, enum MHD_ValueKind kind, const char *key,
	size_t key_len, const char *value, size_t value_len)
{
	const char *text = value != NULL ? value : "";
	json_t **query = data;

	if (strlen(key) != key_len || strlen(text) != value_len ||
		json_object_get(*query, key) != NULL ||
		json_object_set_new(*query, key, json_string(text)) != 0) {
		json_decref(*query);
		*query = NULL;
	}
	return *query != NULL ? MHD_YES : MHD_NO;
}

static const char *header_of(struct MHD_Connection *connection, const char *name)
{
	return MHD_lookup_connection_value(connection, MHD_HEADER_KIND, name);
}

/* Answers as soon as the headers are there. No body is read then, and the connection closes. */
static enum MHD_Result on_request(void *data, struct MHD_Connection *connection, const char *path,
	const char *method, const char *version, const char *body, size_t *body_len, void **state)
{
	struct http_request request = {method, path, header_of(connection, "Authorization"),
		.from = {header_of(connection, "Host"), header_of(connection, "Origin"),
			header_of(connection, "Sec-Fetch-Site")}};
	json_t *query = json_object();
	enum MHD_Result result;

	(void)MHD_get_connection_values_n(connection, MHD_GET_ARGUMENT_KIND, add_parameter, &query);
	request.query = query;
	result = send_answer(connection, data, &request);
	json_decref(query);
	return result;
}

static int check_tokens(const char *path, blx_error *error)
{
	struct http_visitor nobody;
	blx_error why = BLX_ERROR_INIT;

	return blx__http_token_check(path, path, "", &nobody, &why) == 0
		       ? 0
		       : blx__error_set(error, BLX_EINVAL, "http-tokens %s", why.message);
}

struct start {
	blx_http *http;
	int fd;
};

static void *start_run(void *data)
{
	const struct start *start = data;
	blx_http *http = start->http;
	static char only_tls_13[] = "NORMAL:-VERS-ALL:+VERS-TLS1.3";
	unsigned flags = MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_THREAD_PER_CONNECTION | MHD_USE_ITC;
	struct MHD_OptionItem options[] = {
		{MHD_OPTION_LISTEN_SOCKET, start->fd},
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

/* Takes over the socket. The server's threads inherit the capabilities of their creator.
 */
static struct MHD_Daemon *daemon_start(blx_http *http, int fd)
{
	struct start start = {.http = http, .fd = fd};
	void *daemon = NULL;
	pthread_t thread;

	if (blx__thread_create(&thread, NULL, start_run, &start) == 0) {
		(void)pthread_join(thread, &daemon);
	} else {
		(void)close(fd);
	}
	return daemon;
}

static int serve(blx_http *http, const char *key_file, blx_error *error)
{
	const char *why;
	int fd;

	if (http->tokens != NULL && check_tokens(http->tokens, error) != 0) {
		return BLX_EINVAL;
	}
	if (key_file != NULL && (http->key = blx__http_secret_read(key_file, &why)) == NULL) {
		return blx__error_set(error, BLX_EINVAL, "http-key %s: %s", key_file, why);
	}
	http->routes.is_plain = key_file == NULL && strncmp(http->address, "unix:", 5) != 0;
	if (http->tokens != NULL &&
		(http->routes.sampler = blx__sampler_create(http->routes.own)) == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "http %s: cannot start a thread", http->address);
	}
	why = key_file != NULL ? "the server does not start; does the file of http-key have a key "
				 "and its certificate?"
			       : "the server does not start";
	fd = blx__http_listen(http->address, http->key != NULL, &why);
	if (fd >= 0) {
		http->is_listening = true;
		http->daemon = daemon_start(http, fd);
	}
	if (http->daemon != NULL) {
		http->fd = fd;
		blx__unshared_add(fd);
	}
	if (http->daemon == NULL) {
		return blx__error_set(error, fd == HTTP_LISTEN_FAILED ? BLX_ECONNECT : BLX_EINVAL,
			"http %s: %s", http->address, why);
	}
	return 0;
}

int blx_http_start(
	blx_client *client, const blx_http_opts *opts, blx_http **ret_http, blx_error *error)
{
	blx_http_opts how;
	blx_http *http;
	int rv;

	BLX__ENTER(error);
	if (MHD_get_version() == NULL) { /* microhttpd_lazy.c */
		return blx__error_set(
			error, BLX_ENOSYS, "http: this host cannot load libmicrohttpd; install it");
	}
	if (BLX__OPTS(&how, opts, BLX_HTTP_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (client == NULL || how.address == NULL || ret_http == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "http: client, address or ret_http is NULL");
	}
	http = calloc(1, sizeof *http);
	if (http == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "http %s: out of memory", how.address);
	}
	http->address = strdup(how.address);
	http->tokens = how.tokens_file != NULL ? strdup(how.tokens_file) : NULL;
	blx__http_routes_init(&http->routes, client, http->tokens);
	rv = http->address == NULL || (how.tokens_file != NULL && http->tokens == NULL)
		     ? blx__error_set(error, BLX_ENOMEM, "http %s: out of memory", how.address)
		     : serve(http, how.key_file, error);
	if (rv != 0) {
		blx_http_free(http);
		return rv;
	}
	*ret_http = http;
	return 0;
}

void blx_http_free(blx_http *http)
{
	if (http == NULL) {
		return;
	}
	if (http->daemon != NULL) {
		blx__unshared_remove(http->fd);
		MHD_stop_daemon(http->daemon); /* waits for its threads */
	}
	blx__sampler_destroy(http->routes.sampler);
	if (http->is_listening) {
		blx__http_unlisten(http->address);
	}
	blx__http_secret_free(http->key);
	blx__http_routes_finish(&http->routes);
	free(http->address);
	free(http->tokens);
	free(http);
}
