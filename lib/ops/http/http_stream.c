/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/http/http_stream.h"

#include <openssl/crypto.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#define BLOCK_BYTES 32768

struct stream {
	struct http_routes *routes; /* borrowed */
	struct http_request request;
	char *authorization; /* owned */
	char *event;         /* owned */
	size_t sent;
};

static void stream_free(void *data)
{
	struct stream *stream = data;

	if (stream->authorization != NULL) {
		OPENSSL_cleanse(stream->authorization, strlen(stream->authorization));
	}
	free(stream->authorization);
	free(stream->event);
	free(stream);
}

/* May wait: the connection has a thread of its own. */
static ssize_t on_read(void *data, uint64_t position, char *to, size_t room)
{
	struct stream *stream = data;
	size_t len;

	if (stream->event[stream->sent] == '\0') {
		struct http_answer answer;

		(void)poll(NULL, 0, BOARD_PAUSE_MS);
		answer = blx__http_route(stream->routes, &stream->request);
		if (answer.status != MHD_HTTP_OK || answer.body == NULL) {
			free(answer.body);
			return MHD_CONTENT_READER_END_OF_STREAM;
		}
		free(stream->event);
		stream->event = answer.body;
		stream->sent = 0;
	}
	len = strnlen(stream->event + stream->sent, room);
	memcpy(to, stream->event + stream->sent, len);
	stream->sent += len;
	return (ssize_t)len;
}

struct MHD_Response *blx__http_stream_create(
	struct http_routes *routes, const struct http_request *request, char *first)
{
	struct stream *stream = calloc(1, sizeof *stream);
	struct MHD_Response *response = NULL;

	if (stream == NULL) {
		return NULL;
	}
	stream->routes = routes;
	stream->authorization = strdup(request->authorization);
	stream->request = (struct http_request){
		"GET", HTTP_STREAM_PATH, stream->authorization, request->counts};
	if (stream->authorization != NULL) {
		response = MHD_create_response_from_callback(
			MHD_SIZE_UNKNOWN, BLOCK_BYTES, on_read, stream, stream_free);
	}
	if (response == NULL) {
		stream_free(stream);
		return NULL;
	}
	stream->event = first;
	return response;
}
