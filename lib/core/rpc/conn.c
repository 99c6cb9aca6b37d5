/* SPDX-License-Identifier: Apache-2.0 */
#include "core/rpc/conn_impl.h"

#include "core/base/assert.h"
#include "core/base/mem.h"

#include <stdio.h>
#include <string.h>

/* How much is written at once. After each piece it is known that the peer still reads, even if it
 * is slow. */
#define PIECE_MAX ((size_t)256 * 1024)

/* ---- the end ---- */

void blx__conn_end(struct blx__conn *conn, int code, const char *text)
{
	PRE(code < 0);

	if (conn->state == CLOSING) {
		return;
	}
	if (conn->why.code == 0) {
		(void)blx__error_set(&conn->why, code, "%s: %s", conn->peer, text);
	}
	conn->state = CLOSING;
	blx__timer_stop(conn->env, &conn->timer);
	conn->env->net->ops->close(conn->stream);
}

static void conn_free(struct blx__conn *conn)
{
	PRE(!conn->flush_post.queued);
	PRE(!conn->resume_post.queued);

	blx__inbox_finish(&conn->in);
	blx__outbox_finish(&conn->out[0]);
	blx__outbox_finish(&conn->out[1]);
	blx__buf_finish(&conn->claim);
	blx__free(conn);
}

static void on_free_post(struct blx__post *post)
{
	conn_free(post->data);
}

static void on_stream_close(struct blx__stream *stream, int status, const char *text, void *data)
{
	struct blx__conn *conn = data;

	(void)stream;
	if (status == BLX__ENOBODY) {
		conn->nobody = true;
		status = BLX_ECONNECT;
	}
	conn->stranger = status == BLX_EPERM && conn->state == CONNECTING;
	if (conn->why.code == 0 && status != 0) {
		(void)blx__error_set(&conn->why, status, "%s", text);
	}
	if (conn->why.code == 0) {
		(void)snprintf(conn->why.message, sizeof conn->why.message, "%.200s", text);
	}
	conn->state = CLOSING;
	blx__timer_stop(conn->env, &conn->timer);
	if (conn->cbs->on_close != NULL) {
		conn->cbs->on_close(conn, &conn->why, conn->data);
	}
	if (conn->flush_post.queued || conn->resume_post.queued) {
		blx__env_post(conn->env, &conn->free_post); /* after the posts that use conn */
	} else {
		conn_free(conn);
	}
}

bool blx__conn_was_refused(const struct blx__conn *conn)
{
	return conn->refused;
}

bool blx__conn_found_nobody(const struct blx__conn *conn)
{
	return conn->nobody;
}

bool blx__conn_found_stranger(const struct blx__conn *conn)
{
	return conn->stranger;
}

void blx__conn_close(struct blx__conn *conn)
{
	blx__conn_end(conn, BLX_ECANCELED, "closed");
}

/* ---- out ---- */

static void write_piece(struct blx__conn *conn)
{
	size_t len;
	const uint8_t *bytes = blx__outbox_at(&conn->out[1 - conn->filling], conn->sent, &len);

	PRE(conn->writing);

	conn->piece_len = len < PIECE_MAX ? len : PIECE_MAX;
	conn->sent_ns = blx__mono_ns(conn->env);
	conn->env->net->ops->write(conn->stream, bytes, conn->piece_len);
}

size_t blx__conn_queued(const struct blx__conn *conn)
{
	return conn->out[0].len + conn->out[1].len - conn->sent;
}

void blx__conn_flush(struct blx__conn *conn)
{
	struct blx__outbox *out = &conn->out[conn->filling];

	if (conn->writing || conn->state == CLOSING || conn->state == CONNECTING || out->len == 0) {
		return;
	}
	INVARIANT(conn->out[1 - conn->filling].len == 0); /* frames would change places */
	conn->writing = true;
	conn->filling = 1 - conn->filling;
	write_piece(conn);
}

static void on_flush_post(struct blx__post *post)
{
	blx__conn_flush(post->data);
}

static void on_stream_written(struct blx__stream *stream, void *data)
{
	struct blx__conn *conn = data;
	struct blx__outbox *out = &conn->out[1 - conn->filling];

	(void)stream;
	INVARIANT(conn->writing);
	conn->sent += conn->piece_len;
	if (conn->sent == out->len) {
		conn->writing = false;
		conn->sent = 0;
		blx__outbox_reset(out);
	} else if (conn->state != CLOSING) {
		write_piece(conn);
	}
	if (conn->cbs->on_sent != NULL) {
		conn->cbs->on_sent(conn, conn->data);
	}
	if (conn->writing) {
		return;
	}
	if (conn->state == LEAVING && conn->out[conn->filling].len == 0) {
		blx__conn_end(conn, BLX_ECANCELED, "closed");
		return;
	}
	blx__conn_flush(conn);
}

static void on_leave_late(struct blx__timer *timer)
{
	blx__conn_end(timer->data, BLX_ECANCELED, "closed before all was sent");
}

static int queue_frame(
	struct blx__conn *conn, const struct blx__frame *frame, const void *body, size_t body_len)
{
	size_t len = frame->len + body_len;

	if (len > BLX__FRAME_LEN_MAX) {
		return BLX_ETOOBIG;
	}
	if (blx__conn_queued(conn) + BLX__FRAME_HEADER_SIZE + len > conn->out_max) {
		return BLX_EBUSY;
	}
	if (!blx__outbox_add(&conn->out[conn->filling], frame, body, body_len)) {
		return BLX_ENOMEM;
	}
	if (!conn->flush_post.queued) { /* only this thread posts it, so that needs no lock */
		blx__env_post(conn->env, &conn->flush_post);
	}
	return 0;
}

int blx__conn_send2(struct blx__conn *conn, uint16_t kind, uint64_t id, const void *head,
	size_t head_len, const void *body, size_t body_len)
{
	struct blx__frame frame = {.kind = kind, .id = id, .payload = head, .len = head_len};

	if (conn->state != OPEN) {
		return BLX_ECONNECT;
	}
	return queue_frame(conn, &frame, body, body_len);
}

int blx__conn_send(struct blx__conn *conn, const struct blx__frame *frame)
{
	return conn->state == OPEN ? queue_frame(conn, frame, NULL, 0) : BLX_ECONNECT;
}

void blx__conn_limit(struct blx__conn *conn, size_t queue_max)
{
	PRE(queue_max >= BLX__FRAME_HEADER_SIZE + BLX__FRAME_LEN_MAX);

	conn->out_max = queue_max;
	conn->must_read = true;
}

void blx__conn_limit_in(struct blx__conn *conn, size_t in_max)
{
	PRE(in_max >= BLX__FRAME_LEN_HELLO_MAX);
	PRE(in_max <= BLX__FRAME_LEN_MAX);

	conn->in_max = in_max;
}

void blx__conn_leave(struct blx__conn *conn)
{
	if (conn->state != OPEN) {
		blx__conn_close(conn);
		return;
	}
	conn->state = LEAVING;
	blx__timer_stop(conn->env, &conn->timer);
	blx__timer_init(&conn->timer, on_leave_late, conn);
	if (blx__timer_start_ms(conn->env, &conn->timer, BLX__CONN_LEAVE_MS) != 0) {
		blx__conn_end(conn, BLX_ENOMEM, "out of memory");
	} else if (!conn->writing && conn->out[conn->filling].len == 0) {
		blx__conn_end(conn, BLX_ECANCELED, "closed");
	} else {
		blx__conn_flush(conn);
	}
}

void blx__conn_send_own(struct blx__conn *conn, uint16_t kind, const struct blx__buf *payload)
{
	struct blx__frame frame = {.kind = kind, .payload = payload->data, .len = payload->len};

	if (!blx__buf_ok(payload) || queue_frame(conn, &frame, NULL, 0) != 0) {
		blx__conn_end(conn, BLX_ENOMEM, "out of memory");
	}
}

void blx__conn_send_empty(struct blx__conn *conn, uint16_t kind)
{
	struct blx__buf none;

	blx__buf_init(&none);
	blx__conn_send_own(conn, kind, &none);
}

/* ---- in ---- */

static void on_whole_frame(struct blx__conn *conn, const struct blx__frame *frame)
{
	if (conn->state == LEAVING) {
		return; /* the owner expects no more frames */
	}
	if (frame->kind < BLX__FRAME_KIND_FIRST) {
		blx__conn_on_own(conn, frame);
	} else if (conn->state == OPEN) {
		conn->cbs->on_frame(conn, frame, conn->data);
	} else {
		blx__conn_end(conn, BLX_EPROTO, "a frame came before the handshake was over");
	}
}

static bool is_stopped(const struct blx__conn *conn)
{
	return conn->state == CLOSING || (conn->paused && conn->state == OPEN);
}

static size_t len_max(const struct blx__conn *conn)
{
	return conn->state == OPEN || conn->state == LEAVING ? conn->in_max
							     : BLX__FRAME_LEN_HELLO_MAX;
}

static void close_too_long(struct blx__conn *conn, size_t len)
{
	char text[96];

	(void)snprintf(
		text, sizeof text, "a frame of %zu bytes, more than %zu", len, len_max(conn));
	blx__conn_end(conn, BLX_EPROTO, text);
}

static void close_for_input(struct blx__conn *conn, int code)
{
	if (code == BLX_ETOOBIG) {
		close_too_long(conn, conn->in.too_long);
	} else if (code == BLX_EPROTO) {
		blx__conn_end(conn, code, "the received bytes are not a frame of this protocol");
	} else if (code == BLX_ECORRUPT) {
		blx__conn_end(conn, code, "a received frame is damaged");
	} else {
		blx__conn_end(conn, code, "out of memory");
	}
}

size_t blx__conn_buffered(const struct blx__conn *conn)
{
	return conn->in.kept.len;
}

static void report_input(struct blx__conn *conn, unsigned frames, size_t bytes)
{
	if (conn->state == OPEN && conn->cbs->on_input != NULL) {
		conn->cbs->on_input(conn, frames, bytes, conn->data);
	}
}

/* Passes on the complete frames until the connection is closed or paused. */
static void take_in(struct blx__conn *conn, const uint8_t *bytes, size_t len)
{
	struct blx__frame frame;
	int rv = 0;

	blx__inbox_put(&conn->in, bytes, len);
	while (rv == 0 && !is_stopped(conn)) {
		rv = blx__inbox_next(&conn->in, len_max(conn), &frame);
		if (rv == 0) {
			on_whole_frame(conn, &frame);
			report_input(conn, 1, 0);
		}
	}
	if (rv != 0 && rv != BLX_ENOENT) {
		close_for_input(conn, rv);
	} else if (conn->state != CLOSING && !blx__inbox_keep(&conn->in)) {
		close_for_input(conn, BLX_ENOMEM);
	}
	report_input(conn, 0, len);
}

/* Tells the sender of a frame that takes long to arrive that the link works. */
static void report_progress(struct blx__conn *conn)
{
	if (conn->heard_ns - conn->progress_ns >= BLX__CONN_PROGRESS_MS * BLX__NS_PER_MS) {
		conn->progress_ns = conn->heard_ns;
		blx__conn_send_empty(conn, KIND_PONG);
	}
}

static void on_stream_read(struct blx__stream *stream, const uint8_t *bytes, size_t len, void *data)
{
	struct blx__conn *conn = data;
	size_t kept = conn->in.kept.len;

	(void)stream;
	if (conn->state == CLOSING) {
		return;
	}
	conn->heard_ns = blx__mono_ns(conn->env);
	take_in(conn, bytes, len);
	if (conn->state == OPEN && kept > 0 && conn->in.kept.len == kept + len) {
		report_progress(conn);
	} else {
		conn->progress_ns = conn->heard_ns;
	}
}

/* Passes on what was kept while paused. */
static void on_resume_post(struct blx__post *post)
{
	struct blx__conn *conn = post->data;

	if (!is_stopped(conn)) {
		take_in(conn, NULL, 0);
	}
}

void blx__conn_pause(struct blx__conn *conn, bool pause)
{
	if (conn->paused == pause || conn->state == CLOSING) {
		return;
	}
	conn->paused = pause;
	conn->env->net->ops->read_pause(conn->stream, pause);
	if (!pause) {
		conn->heard_ns = blx__mono_ns(conn->env);
		blx__env_post(conn->env, &conn->resume_post);
	}
}

/* ---- making ---- */

static void on_stream_connect(struct blx__stream *stream, void *data)
{
	(void)stream;
	blx__conn_greet(data);
}

static const struct blx__stream_cbs stream_cbs = {
	.on_connect = on_stream_connect,
	.on_read = on_stream_read,
	.on_written = on_stream_written,
	.on_close = on_stream_close,
};

static struct blx__conn *conn_create(
	struct blx__env *env, const struct blx__conn_cbs *cbs, void *data, enum conn_state state)
{
	struct blx__conn *conn = blx__calloc(1, sizeof *conn);

	if (conn == NULL) {
		return NULL;
	}
	conn->env = env;
	conn->cbs = cbs;
	conn->data = data;
	conn->state = state;
	conn->out_max = BLX__CONN_QUEUE_MAX;
	conn->in_max = BLX__FRAME_LEN_MAX;
	blx__inbox_init(&conn->in);
	blx__buf_init(&conn->claim);
	blx__post_init(&conn->flush_post, on_flush_post, conn);
	blx__post_init(&conn->resume_post, on_resume_post, conn);
	blx__post_init(&conn->free_post, on_free_post, conn);
	blx__timer_init(&conn->timer, blx__conn_on_late, conn);
	blx_error_init(&conn->why);
	if (blx__timer_start_ms(env, &conn->timer, BLX__CONN_HANDSHAKE_MS) != 0) {
		blx__free(conn);
		return NULL;
	}
	return conn;
}

int blx__conn_connect(struct blx__env *env, const struct blx__dial *dial,
	const struct blx__conn_cbs *cbs, void *data, struct blx__conn **ret_conn, blx_error *error)
{
	struct blx__conn *conn = conn_create(env, cbs, data, CONNECTING);
	int rv;

	if (conn == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "connect %s: out of memory", dial->address);
	}
	conn->hello = *dial->hello;
	conn->secret = dial->secret;
	(void)snprintf(conn->peer, sizeof conn->peer, "%s", dial->address);
	rv = env->net->ops->connect(
		env->net, dial->address, dial->channel, &stream_cbs, conn, &conn->stream, error);
	if (rv != 0) {
		blx__timer_stop(env, &conn->timer);
		blx__free(conn);
		return rv;
	}
	*ret_conn = conn;
	return 0;
}

int blx__conn_accept(struct blx__env *env, struct blx__stream *stream,
	const struct blx__conn_cbs *cbs, void *data, struct blx__conn **ret_conn)
{
	struct blx__conn *conn = conn_create(env, cbs, data, AWAITING);

	if (conn == NULL) {
		env->net->ops->close(stream);
		return BLX_ENOMEM;
	}
	conn->stream = stream;
	(void)snprintf(conn->peer, sizeof conn->peer, "an incoming connection");
	*ret_conn = conn;
	env->net->ops->accept(stream, &stream_cbs, conn);
	return 0;
}

void blx__conn_set_secret(struct blx__conn *conn, const uint8_t *secret)
{
	PRE(conn->state == AWAITING);

	conn->secret = secret;
}

void blx__conn_set_cbs(struct blx__conn *conn, const struct blx__conn_cbs *cbs, void *data)
{
	conn->cbs = cbs;
	conn->data = data;
}

bool blx__conn_is_open(const struct blx__conn *conn)
{
	return conn->state == OPEN;
}

void blx__conn_far_end(struct blx__conn *conn, struct blx__far_end *ret_far_end)
{
	conn->env->net->ops->far_end(conn->stream, ret_far_end);
}

uint64_t blx__conn_heard_ns(const struct blx__conn *conn)
{
	return conn->heard_ns;
}

uint64_t blx__conn_trip_ns(struct blx__conn *conn)
{
	const struct blx__net_ops *ops = conn->env->net->ops;

	return conn->state == OPEN && ops->trip_ns != NULL ? ops->trip_ns(conn->stream) : 0;
}

bool blx__conn_stats(struct blx__conn *conn, struct blx__stream_stats *ret_stats)
{
	const struct blx__net_ops *ops = conn->env->net->ops;

	return conn->state == OPEN && ops->stats != NULL && ops->stats(conn->stream, ret_stats);
}

void blx__conn_tune_far(struct blx__conn *conn)
{
	const struct blx__net_ops *ops = conn->env->net->ops;

	if (conn->state == OPEN && ops->tune_far != NULL) {
		ops->tune_far(conn->stream);
	}
}
