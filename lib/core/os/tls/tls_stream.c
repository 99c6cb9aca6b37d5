/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/tls/tls_impl.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/time.h"

#include <stdio.h>
#include <string.h>

/* A buffer that has grown larger than this is freed when it is empty. One for an encrypted chunk
 * stays: a leader fills one with each large entry, and new memory is seldom in the cache. */
#define BUFFER_KEPT (2 * BLX__TLS_CHUNK)

static const struct blx__net_ops *below_of(const struct blx__stream *stream)
{
	return stream->tls->below->ops;
}

/* ---- the end ---- */

static void stream_free(struct blx__stream *stream)
{
	PRE(stream->step == NULL);

	blx__tls_codec_finish(&stream->codec);
	blx__buf_finish(&stream->input);
	blx__buf_finish(&stream->sent);
	blx__free(stream);
}

static void set_closed(struct blx__stream *stream)
{
	stream->state = TLS_CLOSED;
	blx__timer_stop(stream->tls->env, &stream->rest_timer);
	if (stream->step != NULL) {
		blx__tls_step_cancel(stream->step);
	}
}

static void stream_close(struct blx__stream *stream)
{
	PRE(stream->state != TLS_CLOSED);

	set_closed(stream);
	below_of(stream)->close(stream->below);
}

static void stream_end(struct blx__stream *stream, int status, const char *text)
{
	PRE(stream->state != TLS_ENDING);

	stream->status = status;
	(void)snprintf(stream->text, sizeof stream->text, "%s: %s", stream->peer, text);
	stream_close(stream);
}

/* Closes when the alert is sent. If the owner was writing, the alert is lost. */
static void stream_fail(struct blx__stream *stream, const blx_error *why)
{
	if (!stream->is_writing) {
		stream_end(stream, why->code, why->message);
		return;
	}
	stream->state = TLS_ENDING;
	stream->status = why->code;
	(void)snprintf(stream->text, sizeof stream->text, "%s: %s", stream->peer, why->message);
}

static void on_below_close(struct blx__stream *below, int status, const char *text, void *data)
{
	struct blx__stream *stream = data;
	bool was_closed = stream->state == TLS_CLOSED || stream->state == TLS_ENDING;

	(void)below;
	set_closed(stream);
	INVARIANT(stream->tls->streams > 0);
	stream->tls->streams--;
	if (stream->cbs != NULL && stream->cbs->on_close != NULL) {
		stream->cbs->on_close(stream, was_closed ? stream->status : status,
			was_closed ? stream->text : text, stream->data);
	}
	stream->below = NULL;
	if (stream->step == NULL) {
		stream_free(stream);
	}
}

/* ---- writing ---- */

static void buffer_empty(struct blx__buf *buf)
{
	if (buf->cap > BUFFER_KEPT) {
		blx__buf_finish(buf);
		blx__buf_init(buf);
	} else {
		blx__buf_reset(buf);
	}
}

/* Writes what is encrypted, unless a write is under way. */
static void send_out(struct blx__stream *stream)
{
	struct blx__buf out = stream->codec.out;

	if (stream->is_writing || out.len == 0) {
		return;
	}
	INVARIANT(stream->sent.len == 0);
	stream->codec.out = stream->sent;
	stream->sent = out;
	stream->is_writing = true;
	below_of(stream)->write(stream->below, out.data, out.len);
}

/* Encrypts the next part of what the owner writes. Waits while a write is under way, so that
 * the memory is bounded. */
static void write_next(struct blx__stream *stream)
{
	size_t len = stream->len < BLX__TLS_CHUNK ? stream->len : BLX__TLS_CHUNK;

	if (stream->is_writing || stream->step != NULL) {
		return;
	}
	if (len > 0) {
		if (blx__tls_send(&stream->codec, stream->bytes, len) != 0) {
			stream_end(stream, BLX_ENOMEM, "out of memory");
			return;
		}
		stream->bytes += len;
		stream->len -= len;
	}
	send_out(stream);
}

/* A part of what the owner writes is sent, or a part of the handshake. */
static void on_part_written(struct blx__stream *stream)
{
	bool is_done = stream->bytes != NULL && stream->len == 0;

	INVARIANT(stream->is_writing);
	stream->is_writing = false;
	buffer_empty(&stream->sent);
	write_next(stream);
	if (is_done && stream->state == TLS_OPEN) {
		stream->bytes = NULL;
		stream->cbs->on_written(stream, stream->data);
	}
}

static void on_below_written(struct blx__stream *below, void *data)
{
	struct blx__stream *stream = data;

	(void)below;
	if (stream->state == TLS_PLAIN) {
		stream->bytes = NULL;
		stream->cbs->on_written(stream, stream->data);
	} else if (stream->state == TLS_ENDING) {
		stream_close(stream);
	} else if (stream->state != TLS_CLOSED) {
		on_part_written(stream);
	}
}

void blx__tls_write(struct blx__stream *stream, const uint8_t *bytes, size_t len)
{
	PRE(stream->bytes == NULL); /* one write at a time */
	PRE(len > 0);
	PRE(stream->state != TLS_CONNECTING && stream->state != TLS_SHAKING);

	if (stream->state == TLS_PLAIN) {
		stream->bytes = bytes;
		below_of(stream)->write(stream->below, bytes, len);
	} else if (stream->state == TLS_OPEN) {
		stream->bytes = bytes;
		stream->len = len;
		write_next(stream);
	}
}

/* ---- reading ---- */

/* Reads nothing while earlier input is being handled. That also keeps the end of the stream behind
 * an alert that came before it. */
static void update_pause(struct blx__stream *stream)
{
	bool has_rest = stream->state == TLS_OPEN && blx__tls_has_rest(&stream->codec);
	bool pause = stream->is_paused || stream->step != NULL || has_rest;

	if (pause != stream->is_below_paused) {
		stream->is_below_paused = pause;
		below_of(stream)->read_pause(stream->below, pause);
	}
	if (has_rest && !stream->is_paused &&
		blx__timer_start_ms(stream->tls->env, &stream->rest_timer, 0) != 0) {
		stream_end(stream, BLX_ENOMEM, "out of memory");
	}
}

/* Acts on the result of blx__tls_receive(). */
static void deliver(
	struct blx__stream *stream, int code, const struct blx__buf *plain, const blx_error *why)
{
	send_out(stream); /* the handshake, or why it failed */
	if (stream->state == TLS_SHAKING && stream->codec.is_open) {
		stream->state = TLS_OPEN;
		if (stream->codec.is_dialing) {
			stream->cbs->on_connect(stream, stream->data);
		}
	}
	if (plain->len > 0 && stream->state == TLS_OPEN) {
		stream->cbs->on_read(stream, plain->data, plain->len, stream->data);
	}
	if (stream->state == TLS_CLOSED) {
		return;
	}
	if (code != 0) {
		stream_fail(stream, why);
	} else if (stream->codec.is_ended) {
		stream_end(stream, BLX_OK, "closed by the peer");
	} else {
		update_pause(stream);
	}
}

static void decrypt(struct blx__stream *stream, const uint8_t *bytes, size_t len)
{
	struct blx__buf *plain = &stream->tls->plain;
	blx_error why = BLX_ERROR_INIT;

	blx__buf_reset(plain);
	deliver(stream, blx__tls_receive(&stream->codec, bytes, len, plain, &why), plain, &why);
}

static void on_rest(struct blx__timer *timer)
{
	struct blx__stream *stream = timer->data;

	if (stream->state == TLS_OPEN && !stream->is_paused) {
		decrypt(stream, NULL, 0);
	}
}

static void on_step(const struct blx__tls_result *result, void *data)
{
	struct blx__stream *stream = data;

	stream->step = NULL;
	if (stream->below == NULL) {
		stream_free(stream); /* its net may be gone, too */
	} else if (stream->state != TLS_CLOSED) {
		INVARIANT(stream->state == TLS_SHAKING);
		deliver(stream, result->code, &result->plain, &result->why);
	}
}

static void shake(struct blx__stream *stream)
{
	PRE(stream->step == NULL);

	stream->step = blx__tls_step_begin(
		stream->tls->env, &stream->codec, &stream->input, on_step, stream);
	if (stream->step == NULL) {
		stream_end(stream, BLX_ENOMEM, "out of memory");
	} else {
		update_pause(stream);
	}
}

static bool may_accept(struct blx__tls *tls)
{
	const uint64_t each_ns = BLX__NS_PER_S / BLX__TLS_ACCEPT_PER_S;
	uint64_t now_ns = blx__mono_ns(tls->env);
	uint64_t more = (now_ns - tls->accepted_ns) / each_ns;

	if (more >= BLX__TLS_ACCEPT_BURST - tls->accepts) {
		tls->accepts = BLX__TLS_ACCEPT_BURST;
		tls->accepted_ns = now_ns;
	} else {
		tls->accepts += (unsigned)more;
		tls->accepted_ns += more * each_ns;
	}
	if (tls->accepts == 0) {
		return false;
	}
	tls->accepts--;
	return true;
}

static void new_begin(struct blx__stream *stream)
{
	struct blx__tls *tls = stream->tls;
	bool is_encrypted = stream->input.data[0] == 0x16 && stream->input.data[2] != 0;

	if (is_encrypted && tls->context == NULL) {
		stream_end(stream, BLX_EPERM, "this member has no key.pem, so it cannot encrypt");
	} else if (is_encrypted && !may_accept(tls)) {
		stream_end(stream, BLX_EBUSY, "too many connections begin at once");
	} else if (is_encrypted) {
		stream->state = TLS_SHAKING;
		if (blx__tls_codec_init(&stream->codec, tls->context, NULL, &tls->trust) != 0) {
			stream_end(stream, BLX_ENOMEM, "out of memory");
		}
	} else if (tls->trust.plain || tls->context == NULL) {
		stream->state = TLS_PLAIN;
	} else {
		stream_end(stream, BLX_EPERM, "the other end does not encrypt");
	}
}

/* Collects the first bytes, until they show whether the stream is encrypted. */
static void read_first(struct blx__stream *stream, const uint8_t *bytes, size_t len)
{
	struct blx__buf *input = &stream->input;

	blx__buf_append(input, bytes, len);
	if (!blx__buf_ok(input)) {
		stream_end(stream, BLX_ENOMEM, "out of memory");
	} else if (input->len >= BLX__TLS_HEAD_LEN) {
		new_begin(stream);
	}
	if (stream->state == TLS_SHAKING) {
		shake(stream);
	} else if (stream->state == TLS_PLAIN) {
		stream->cbs->on_read(stream, input->data, input->len, stream->data);
		blx__buf_finish(input);
	}
}

static void on_below_read(struct blx__stream *below, const uint8_t *bytes, size_t len, void *data)
{
	struct blx__stream *stream = data;

	(void)below;
	if (stream->state == TLS_NEW) {
		read_first(stream, bytes, len);
	} else if (stream->state == TLS_PLAIN) {
		stream->cbs->on_read(stream, bytes, len, stream->data);
	} else if (stream->state == TLS_SHAKING) {
		blx__buf_append(&stream->input, bytes, len);
		shake(stream);
	} else if (stream->state == TLS_OPEN) {
		decrypt(stream, bytes, len);
	}
}

/* ---- making ---- */

static void on_below_connect(struct blx__stream *below, void *data)
{
	struct blx__stream *stream = data;

	(void)below;
	if (stream->state == TLS_CLOSED) {
		return;
	}
	INVARIANT(stream->state == TLS_CONNECTING);
	if (stream->codec.ssl != NULL) {
		stream->state = TLS_SHAKING;
		shake(stream);
	} else {
		stream->state = TLS_PLAIN;
		stream->cbs->on_connect(stream, stream->data);
	}
}

static const struct blx__stream_cbs below_cbs = {
	.on_connect = on_below_connect,
	.on_read = on_below_read,
	.on_written = on_below_written,
	.on_close = on_below_close,
};

static struct blx__stream *stream_create(
	struct blx__tls *tls, const char *peer, enum blx__tls_state state)
{
	struct blx__stream *stream = blx__calloc(1, sizeof *stream);

	if (stream != NULL) {
		stream->tls = tls;
		stream->state = state;
		blx__timer_init(&stream->rest_timer, on_rest, stream);
		blx__buf_init(&stream->input);
		blx__buf_init(&stream->sent);
		(void)snprintf(stream->peer, sizeof stream->peer, "%s", peer);
		tls->streams++;
	}
	return stream;
}

/* For a stream without a stream below. */
static void stream_destroy(struct blx__stream *stream)
{
	stream->tls->streams--;
	stream_free(stream);
}

int blx__tls_connect(struct blx__net *net, const char *address, const struct blx__channel *channel,
	const struct blx__stream_cbs *cbs, void *data, struct blx__stream **ret_stream,
	blx_error *error)
{
	struct blx__tls *tls = net->impl;
	struct blx__stream *stream;
	int rv;

	if (channel != NULL && tls->context == NULL) {
		return blx__error_set(
			error, BLX_EPERM, "connect %s: there is no key to encrypt with", address);
	}
	stream = stream_create(tls, address, TLS_CONNECTING);
	if (stream == NULL || (channel != NULL && blx__tls_codec_init(&stream->codec, tls->context,
							  channel, NULL) != 0)) {
		if (stream != NULL) {
			stream_destroy(stream);
		}
		return blx__error_set(error, BLX_ENOMEM, "connect %s: out of memory", address);
	}
	stream->cbs = cbs;
	stream->data = data;
	rv = tls->below->ops->connect(
		tls->below, address, NULL, &below_cbs, stream, &stream->below, error);
	if (rv != 0) {
		stream_destroy(stream);
		return rv;
	}
	*ret_stream = stream;
	return 0;
}

void blx__tls_accept(struct blx__stream *stream, const struct blx__stream_cbs *cbs, void *data)
{
	PRE(stream->cbs == NULL);

	stream->cbs = cbs;
	stream->data = data;
	below_of(stream)->accept(stream->below, &below_cbs, stream);
}

struct blx__stream *blx__tls_stream_accepted(
	struct blx__tls *tls, struct blx__stream *below, bool is_local)
{
	struct blx__stream *stream =
		stream_create(tls, "an incoming connection", is_local ? TLS_PLAIN : TLS_NEW);

	if (stream != NULL) {
		stream->below = below;
	}
	return stream;
}

void blx__tls_read_pause(struct blx__stream *stream, bool pause)
{
	stream->is_paused = pause;
	update_pause(stream);
}

void blx__tls_far_end(struct blx__stream *stream, struct blx__far_end *ret_far_end)
{
	struct blx__far_end below;

	below_of(stream)->far_end(stream->below, &below);
	*ret_far_end =
		stream->step == NULL && stream->codec.is_open ? stream->codec.far_end : below;
	memcpy(ret_far_end->address, below.address, sizeof below.address);
	ret_far_end->is_scarce = below.is_scarce;
}

static bool is_connected(const struct blx__stream *stream)
{
	return stream->state == TLS_OPEN || stream->state == TLS_PLAIN;
}

uint64_t blx__tls_trip_ns(struct blx__stream *stream)
{
	return is_connected(stream) && below_of(stream)->trip_ns != NULL
		       ? below_of(stream)->trip_ns(stream->below)
		       : 0;
}

bool blx__tls_stats(struct blx__stream *stream, struct blx__stream_stats *ret_stats)
{
	return is_connected(stream) && below_of(stream)->stats != NULL &&
	       below_of(stream)->stats(stream->below, ret_stats);
}

void blx__tls_tune_far(struct blx__stream *stream)
{
	if (is_connected(stream) && below_of(stream)->tune_far != NULL) {
		below_of(stream)->tune_far(stream->below);
	}
}

void blx__tls_close(struct blx__stream *stream)
{
	if (stream->state == TLS_CLOSED) {
		return;
	}
	if (stream->cbs == NULL) {
		below_of(stream)->accept(stream->below, &below_cbs, stream); /* for on_close */
	}
	if (stream->state == TLS_ENDING) {
		stream_close(stream);
		return;
	}
	if (stream->state == TLS_OPEN && !stream->is_writing) {
		blx__tls_send_end(&stream->codec);
		send_out(stream);
	}
	stream_end(stream, BLX_ECANCELED, "closed");
}
