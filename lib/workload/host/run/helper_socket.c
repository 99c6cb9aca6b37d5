/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/helper_socket.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/os/address.h"
#include "core/os/stream.h"

#include <stdio.h>
#include <string.h>

/* The connection of a request. It may outlive the request. */
struct blx__helper_talk {
	struct blx__helper_socket *helper;
	struct blx__helper_request request;
	bool has_ended;
	struct blx__stream *stream;
	struct blx__timer timer;
	struct blx__buf out;
	struct blx__buf in; /* the line that is not complete yet */
};

static void talk_free(struct blx__helper_talk *talk)
{
	blx__timer_stop(talk->helper->env, &talk->timer);
	blx__buf_finish(&talk->out);
	blx__buf_finish(&talk->in);
	blx__free(talk);
}

/* on_close() follows, and frees the talk. */
void blx__helper_hang_up(struct blx__helper_talk *talk)
{
	struct blx__env *env = talk->helper->env;

	PRE(!talk->has_ended);

	talk->has_ended = true;
	blx__timer_stop(env, &talk->timer);
	env->net->ops->close(talk->stream);
}

static void finish(struct blx__helper_talk *talk, const blx_error *error)
{
	blx__helper_hang_up(talk);
	talk->request.done(talk->request.data, error);
}

static void fail(struct blx__helper_talk *talk, int code, const char *why)
{
	blx_error error = BLX_ERROR_INIT;

	(void)blx__error_set(
		&error, code, "%s %s: %s", talk->request.verb, talk->request.name, why);
	finish(talk, &error);
}

/* ---- the stream ----------------------------------------------------------------- */

static void on_connect(struct blx__stream *stream, void *data)
{
	struct blx__helper_talk *talk = data;

	if (!talk->has_ended) {
		talk->helper->env->net->ops->write(stream, talk->out.data, talk->out.len);
	}
}

static void on_read(struct blx__stream *stream, const uint8_t *bytes, size_t len, void *data)
{
	struct blx__helper_talk *talk = data;

	while (!talk->has_ended && len > 0) {
		const uint8_t *end = memchr(bytes, '\n', len);
		size_t part = end != NULL ? (size_t)(end - bytes) + 1 : len;
		blx_error error = BLX_ERROR_INIT;

		blx__buf_append(&talk->in, bytes, part);
		bytes += part;
		len -= part;
		if (!blx__buf_ok(&talk->in)) {
			fail(talk, BLX_ENOMEM, "out of memory");
		} else if (talk->in.len > BLX__HELPER_LINE_MAX) {
			fail(talk, BLX_EPROTO, "blixard-helper has sent a line that is too long");
		} else if (end != NULL && talk->request.take_line(talk->request.data, talk->in.data,
						  talk->in.len, &error)) {
			finish(talk, &error);
		} else if (end != NULL) {
			blx__buf_reset(&talk->in);
		}
	}
}

static void on_written(struct blx__stream *stream, void *data)
{
	struct blx__helper_talk *talk = data;

	blx__buf_reset(&talk->out);
	if (!talk->has_ended && talk->request.sent != NULL) {
		talk->request.sent(talk->request.data);
	}
}

struct blx__buf *blx__helper_buffer(struct blx__helper_talk *talk)
{
	PRE(!talk->has_ended && talk->out.len == 0);

	return &talk->out;
}

bool blx__helper_send(struct blx__helper_talk *talk)
{
	if (!blx__buf_ok(&talk->out)) {
		return false;
	}
	blx__helper_extend(talk);
	talk->helper->env->net->ops->write(talk->stream, talk->out.data, talk->out.len);
	return true;
}

void blx__helper_extend(struct blx__helper_talk *talk)
{
	PRE(!talk->has_ended);

	/* A timer that runs needs no memory. */
	(void)blx__timer_start_ms(talk->helper->env, &talk->timer, talk->request.timeout_ms);
}

static void on_close(struct blx__stream *stream, int status, const char *text, void *data)
{
	struct blx__helper_talk *talk = data;
	struct blx__helper_request request = talk->request;
	bool has_ended = talk->has_ended;
	blx_error error = BLX_ERROR_INIT;

	INVARIANT(talk->helper->streams > 0);
	talk->helper->streams--;
	(void)blx__error_set(&error, BLX_ECONNECT,
		"blixard-helper does not answer at %.80s (%.60s); see \"systemctl status %s\"",
		talk->helper->path, status != 0 && text != NULL ? text : "it has ended",
		talk->helper->unit);
	talk_free(talk);
	if (!has_ended) {
		request.done(request.data, &error);
	}
}

static void on_late(struct blx__timer *timer)
{
	fail(timer->data, BLX_ETIMEOUT, "blixard-helper has not answered in time");
}

int blx__helper_ask(struct blx__helper_socket *helper, const struct blx__helper_request *request,
	struct blx__buf *line, struct blx__helper_talk **ret_talk, blx_error *error)
{
	static const struct blx__stream_cbs cbs = {.on_connect = on_connect,
		.on_read = on_read,
		.on_written = on_written,
		.on_close = on_close};
	struct blx__net *net = helper->env->net;
	struct blx__helper_talk *talk = blx__calloc(1, sizeof *talk);
	char address[BLX__ADDRESS_TEXT_SIZE];
	int rv;

	if (talk == NULL) {
		blx__buf_finish(line);
		return blx__error_set(error, BLX_ENOMEM, "%s: out of memory", request->name);
	}
	*talk = (struct blx__helper_talk){.helper = helper, .request = *request, .out = *line};
	blx__timer_init(&talk->timer, on_late, talk);
	(void)snprintf(address, sizeof address, "unix:%s", helper->path);
	if (blx__timer_start_ms(helper->env, &talk->timer, request->timeout_ms) != 0) {
		rv = blx__error_set(error, BLX_ENOMEM, "%s: out of memory", request->name);
	} else {
		rv = net->ops->connect(net, address, NULL, &cbs, talk, &talk->stream, error);
	}
	if (rv != 0) {
		talk_free(talk);
		return rv;
	}
	helper->streams++;
	*ret_talk = talk;
	return 0;
}
