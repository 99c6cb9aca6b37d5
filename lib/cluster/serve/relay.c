/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/serve/relay.h"

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/os/address.h"

#include <stdio.h>

static void forget(const struct blx__holder *holder, struct blx__request *request)
{
	struct blx__relay *relay = request->place;

	(void)holder;
	if (relay->reader == request) {
		relay->reader = NULL;
		blx__timer_stop(relay->env, &relay->wait);
	} else {
		INVARIANT(relay->writer == request);
		relay->writer = NULL;
	}
}

static const struct blx__holder holder = {.forget = forget};

static void hold(struct blx__relay *relay, struct blx__request **slot, struct blx__request *request)
{
	if (*slot != NULL) {
		blx__request_fail(*slot, BLX_ECANCELED, "a later request uses the channel");
	}
	*slot = request;
	blx__request_hold(request, BLX__REQUEST_WORKING, &request->desk->working, &holder, relay);
}

static void fail(const struct blx__relay *relay, struct blx__request *request)
{
	blx__request_fail(request, relay->failure.code, "%s", relay->failure.message);
}

static void fail_for_memory(struct blx__relay *relay)
{
	blx_error why = BLX_ERROR_INIT;

	(void)blx__error_set(&why, BLX_ENOMEM, "the member is out of memory");
	blx__relay_cut(relay, &why);
}

/* ---- from the helper --------------------------------------------------------------- */

static void answer_reader(struct blx__relay *relay)
{
	size_t len =
		relay->in.len < BLX__CHANNEL_PIECE_MAX ? relay->in.len : BLX__CHANNEL_PIECE_MAX;
	struct blx__response response = {.code = 0};
	struct blx__buf body;

	if (len == 0 && relay->failure.code != 0) {
		fail(relay, relay->reader);
		return;
	}
	blx__buf_init_sized(&body, len + 1);
	blx__put_u8(
		&body, relay->stream == NULL && relay->failure.code == 0 && len == relay->in.len);
	blx__buf_append(&body, relay->in.data, len);
	if (blx__buf_ok(&body)) {
		response.body = body.data;
		response.body_len = body.len;
		blx__request_finish(relay->reader, &response);
	} else {
		blx__request_fail(relay->reader, BLX_ENOMEM, "the member is out of memory");
	}
	blx__buf_finish(&body);
}

static void serve_reader(struct blx__relay *relay)
{
	if (relay->reader != NULL &&
		(relay->in.len > 0 || relay->stream == NULL || relay->failure.code != 0)) {
		answer_reader(relay);
	}
}

static void on_wait_over(struct blx__timer *timer)
{
	answer_reader(timer->data);
}

static void pace(struct blx__relay *relay)
{
	if (relay->stream != NULL && relay->was_connected && relay->failure.code == 0) {
		relay->env->net->ops->read_pause(
			relay->stream, relay->in.len >= BLX__CHANNEL_PIECE_MAX);
	}
}

static void on_read(struct blx__stream *stream, const uint8_t *bytes, size_t len, void *data)
{
	struct blx__relay *relay = data;

	(void)stream;
	if (relay->failure.code != 0) {
		return;
	}
	blx__buf_append(&relay->in, bytes, len);
	if (!blx__buf_ok(&relay->in)) {
		fail_for_memory(relay);
		return;
	}
	pace(relay);
	serve_reader(relay);
}

void blx__relay_read(
	struct blx__relay *relay, struct blx__request *request, const struct blx__channel_ask *ask)
{
	uint64_t passed = ask->offset - relay->in_offset;

	if (relay->in.len == 0 && relay->failure.code != 0) {
		fail(relay, request);
		return;
	}
	if (ask->offset < relay->in_offset || passed > relay->in.len) {
		blx__request_fail(request, BLX_EPROTO, "the channel has no bytes at this offset");
		return;
	}
	hold(relay, &relay->reader, request);
	blx__buf_consume(&relay->in, (size_t)passed);
	relay->in_offset = ask->offset;
	pace(relay);
	serve_reader(relay);
	if (relay->reader != NULL &&
		blx__timer_start_ms(relay->env, &relay->wait, ask->wait_ms) != 0) {
		answer_reader(relay);
	}
}

/* ---- to the helper ----------------------------------------------------------------- */

static void send_out(struct blx__relay *relay)
{
	relay->env->net->ops->write(relay->stream, relay->out.data, relay->out.len);
}

static void take_write(struct blx__relay *relay)
{
	struct blx__request *request = relay->writer;
	struct blx__channel_ask ask;
	uint64_t known;
	int rv = blx__channel_ask_get(request->body, request->body_len, &ask);

	INVARIANT(rv == 0); /* it was decoded before */
	INVARIANT(ask.offset <= relay->out_offset);

	known = relay->out_offset - ask.offset;
	if (known < ask.len) {
		blx__buf_append(&relay->out, ask.bytes + known, ask.len - (size_t)known);
		if (!blx__buf_ok(&relay->out)) {
			fail_for_memory(relay);
			return;
		}
		relay->out_offset += relay->out.len;
		send_out(relay);
	}
	blx__request_finish(request, &(struct blx__response){.code = 0});
}

static void serve_writer(struct blx__relay *relay)
{
	if (relay->writer == NULL) {
		return;
	}
	if (relay->failure.code != 0) {
		fail(relay, relay->writer);
	} else if (relay->stream == NULL) {
		blx__request_fail(relay->writer, BLX_ESESSION, "blixard-helper has ended");
	} else if (relay->out.len == 0) {
		take_write(relay);
	}
}

static void on_written(struct blx__stream *stream, void *data)
{
	struct blx__relay *relay = data;

	(void)stream;
	blx__buf_reset(&relay->out);
	serve_writer(relay);
}

void blx__relay_write(
	struct blx__relay *relay, struct blx__request *request, const struct blx__channel_ask *ask)
{
	if (ask->offset > relay->out_offset) {
		blx__request_fail(
			request, BLX_EPROTO, "the write would leave a gap in the channel");
	} else if (ask->offset + ask->len <= relay->out_offset) {
		blx__request_finish(request, &(struct blx__response){.code = 0});
	} else {
		hold(relay, &relay->writer, request);
		serve_writer(relay);
	}
}

/* ---- the connection ---------------------------------------------------------------- */

static void on_connect(struct blx__stream *stream, void *data)
{
	struct blx__relay *relay = data;

	(void)stream;
	relay->was_connected = true;
	if (relay->failure.code == 0) {
		send_out(relay);
	}
}

static void on_close(struct blx__stream *stream, int status, const char *text, void *data)
{
	struct blx__relay *relay = data;

	(void)stream;
	relay->stream = NULL;
	if (relay->failure.code == 0 && !relay->was_connected) {
		(void)blx__error_set(&relay->failure, BLX_ENOSYS,
			"blixard-helper is not available (%.120s); enable its socket there", text);
	} else if (relay->failure.code == 0 && status != 0) {
		(void)blx__error_set(
			&relay->failure, BLX_ESESSION, "blixard-helper has ended (%.120s)", text);
	}
	serve_reader(relay);
	serve_writer(relay);
}

void blx__relay_open(
	struct blx__relay *relay, struct blx__env *env, const char *path, struct blx__buf *line)
{
	static const struct blx__stream_cbs cbs = {.on_connect = on_connect,
		.on_read = on_read,
		.on_written = on_written,
		.on_close = on_close};
	char address[BLX__ADDRESS_TEXT_SIZE];

	PRE(line->len > 0);

	*relay = (struct blx__relay){.env = env, .failure = BLX_ERROR_INIT, .out = *line};
	blx__buf_init(line);
	blx__buf_init(&relay->in);
	blx__timer_init(&relay->wait, on_wait_over, relay);
	(void)snprintf(address, sizeof address, "unix:%s", path);
	/* A failure stays in relay->failure. */
	(void)env->net->ops->connect(
		env->net, address, NULL, &cbs, relay, &relay->stream, &relay->failure);
}

void blx__relay_cut(struct blx__relay *relay, const blx_error *why)
{
	PRE(why->code < 0);

	blx__error_copy(&relay->failure, why);
	blx__buf_finish(&relay->in);
	blx__buf_init(&relay->in);
	if (relay->stream != NULL) {
		relay->env->net->ops->close(relay->stream);
	}
	if (relay->reader != NULL) {
		fail(relay, relay->reader);
	}
	if (relay->writer != NULL) {
		fail(relay, relay->writer);
	}
}

void blx__relay_finish(struct blx__relay *relay)
{
	PRE(relay->stream == NULL);
	PRE(relay->reader == NULL && relay->writer == NULL);

	blx__buf_finish(&relay->in);
	blx__buf_finish(&relay->out);
}
