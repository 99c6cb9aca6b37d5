/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a peer sends on a connection: u8 piece size, u8 flags, then the bytes of the stream. The
 * same bytes must give the same frames, however the network cuts them.
 */
#include "targets.h"

#include "core/base/codec.h"
#include "core/base/crc32c.h"
#include "core/base/mem.h"
#include "core/rpc/conn.h"
#include "core/rpc/proof.h"
#include "unit/cluster/wal/fake.h"

#include <string.h>

enum {
	DIALS = 1,
	REFUSES = 2,
	PAUSES = 4,
	PASSES_TIME = 8,
	HAS_SECRET = 16,
	FALLS_SILENT = 32, /* the peer does not close the stream after its last byte */
	READS_NOTHING = 64 /* the peer; no write ends */
};

#define SEED 1

static const uint8_t secret[BLX__SECRET_LEN] = "secret";

/* One connection, its stream, and what came out of it. */
struct line {
	struct fake fake;
	struct blx__net net;
	const struct blx__stream_cbs *cbs;
	void *data; /* for cbs */
	struct blx__post written_post;
	struct blx__post close_post;
	struct blx__conn *conn; /* NULL: closed */
	unsigned flags;
	bool paused;
	bool closing;
	int status;
	unsigned opened;
	unsigned closed;
	uint32_t crc; /* of all frames, and of the end */
};

static struct line *line_of(struct blx__stream *stream)
{
	return (struct line *)(void *)stream;
}

/* ---- the stream ---- */

static void on_written_post(struct blx__post *post)
{
	struct line *line = post->data;

	if (!line->closing) {
		line->cbs->on_written((struct blx__stream *)(void *)line, line->data);
	}
}

static void on_close_post(struct blx__post *post)
{
	struct line *line = post->data;

	line->cbs->on_close((struct blx__stream *)(void *)line, line->status, "", line->data);
}

static void end_stream(struct line *line, int status)
{
	if (!line->closing) {
		line->closing = true;
		line->status = status;
		blx__env_post(&line->fake.env, &line->close_post);
	}
}

static int stream_connect(struct blx__net *net, const char *address,
	const struct blx__channel *channel, const struct blx__stream_cbs *cbs, void *data,
	struct blx__stream **ret_stream, blx_error *error)
{
	struct line *line = net->impl;

	(void)address;
	(void)channel;
	(void)error;
	line->cbs = cbs;
	line->data = data;
	*ret_stream = (struct blx__stream *)(void *)line;
	return 0;
}

static void stream_accept(struct blx__stream *stream, const struct blx__stream_cbs *cbs, void *data)
{
	line_of(stream)->cbs = cbs;
	line_of(stream)->data = data;
}

static void stream_write(struct blx__stream *stream, const uint8_t *bytes, size_t len)
{
	(void)bytes;
	(void)len;
	if ((line_of(stream)->flags & READS_NOTHING) == 0) {
		blx__env_post(&line_of(stream)->fake.env, &line_of(stream)->written_post);
	}
}

static void stream_read_pause(struct blx__stream *stream, bool pause)
{
	line_of(stream)->paused = pause;
}

static void stream_close(struct blx__stream *stream)
{
	end_stream(line_of(stream), BLX_ECANCELED);
}

static void stream_far_end(struct blx__stream *stream, struct blx__far_end *ret_far_end)
{
	(void)stream;
	*ret_far_end = (struct blx__far_end){.kind = BLX__FAR_UNKNOWN};
}

static const struct blx__net_ops net_ops = {.connect = stream_connect,
	.far_end = stream_far_end,
	.accept = stream_accept,
	.write = stream_write,
	.read_pause = stream_read_pause,
	.close = stream_close};

/* ---- the owner of the connection ---- */

static void digest(struct line *line, const void *data, size_t len)
{
	line->crc = blx__crc32c(line->crc, data, len);
}

static void on_hello(struct blx__conn *conn, const struct blx__hello *hello, void *data)
{
	struct line *line = data;
	struct blx__hello own = {
		.major = BLX__HELLO_MAJOR, .role = BLX__ROLE_MEMBER, .id = 1, .name = "n1"};
	blx_error why = BLX_ERROR_INIT;

	FUZZ_HOLDS(line->opened++ == 0);
	FUZZ_HOLDS(strlen(hello->name) < sizeof hello->name);
	if ((line->flags & REFUSES) != 0) {
		(void)blx__error_set(&why, BLX_EPERM, "no");
		blx__conn_refuse(conn, &own, &why);
	} else {
		blx__conn_limit(conn, BLX__CONN_QUEUE_CLIENT_MAX);
		blx__conn_welcome(conn, &own);
	}
}

static void on_open(struct blx__conn *conn, const struct blx__hello *peer, void *data)
{
	struct line *line = data;

	(void)conn;
	(void)peer;
	FUZZ_HOLDS(line->opened++ == 0);
}

static void on_frame(struct blx__conn *conn, const struct blx__frame *frame, void *data)
{
	struct line *line = data;

	FUZZ_HOLDS(line->opened == 1);
	FUZZ_HOLDS(frame->kind >= BLX__FRAME_KIND_FIRST);
	digest(line, &frame->kind, sizeof frame->kind);
	digest(line, &frame->id, sizeof frame->id);
	digest(line, frame->payload, frame->len);
	if ((line->flags & PAUSES) != 0) {
		blx__conn_pause(conn, true);
	}
}

static void on_close(struct blx__conn *conn, const blx_error *why, void *data)
{
	struct line *line = data;

	(void)conn;
	FUZZ_HOLDS(line->closed++ == 0);
	digest(line, &why->code, sizeof why->code);
	line->conn = NULL;
}

static const struct blx__conn_cbs conn_cbs = {
	.on_hello = on_hello, .on_open = on_open, .on_frame = on_frame, .on_close = on_close};

/* ---- the run ---- */

static int line_begin(struct line *line, unsigned flags)
{
	struct blx__hello own = {.major = BLX__HELLO_MAJOR, .role = BLX__ROLE_CLIENT};
	struct blx__dial dial = {.address = "n2:1",
		.hello = &own,
		.secret = (flags & HAS_SECRET) != 0 ? secret : NULL};
	int rv;
	blx_error error = BLX_ERROR_INIT;

	*line = (struct line){.net = {.ops = &net_ops}, .flags = flags};
	fake_init(&line->fake, SEED);
	line->net.impl = line;
	line->fake.env.net = &line->net;
	blx__post_init(&line->written_post, on_written_post, line);
	blx__post_init(&line->close_post, on_close_post, line);
	if ((flags & DIALS) == 0) {
		rv = blx__conn_accept(&line->fake.env, (struct blx__stream *)(void *)line,
			&conn_cbs, line, &line->conn);
		if (rv == 0 && dial.secret != NULL) {
			blx__conn_set_secret(line->conn, secret);
		}
		return rv;
	}
	if (blx__conn_connect(&line->fake.env, &dial, &conn_cbs, line, &line->conn, &error) != 0) {
		return error.code;
	}
	line->cbs->on_connect((struct blx__stream *)(void *)line, line->data);
	return 0;
}

/* Passes the bytes on in memory of exactly their length. */
static void feed(struct line *line, const uint8_t *bytes, size_t len)
{
	uint8_t *piece = blx__memdup(bytes, len);

	if (piece != NULL) {
		line->cbs->on_read((struct blx__stream *)(void *)line, piece, len, line->data);
	}
	blx__free(piece);
	if ((line->flags & PASSES_TIME) != 0) {
		fake_advance_ms(&line->fake, BLX__CONN_PING_MS / 2);
	}
	do {
		if (line->conn != NULL && line->paused) {
			blx__conn_pause(line->conn, false);
		}
		fake_run(&line->fake);
	} while (line->conn != NULL && line->paused);
}

/* A connection must end by itself if its peer sends nothing. */
static void fall_silent(struct line *line)
{
	unsigned i;

	for (i = 0; i < 5 && !line->closing; i++) {
		fake_advance_ms(&line->fake, BLX__CONN_PING_MS);
		fake_run(&line->fake);
	}
	FUZZ_HOLDS(line->closing);
}

/* Returns a digest of all that came out. */
static uint32_t run_line(unsigned flags, const uint8_t *bytes, size_t len, size_t piece_max)
{
	struct line line;
	size_t at = 0;

	if (line_begin(&line, flags) == 0) {
		while (at < len && !line.closing) {
			size_t piece = len - at < piece_max ? len - at : piece_max;

			feed(&line, bytes + at, piece);
			at += piece;
		}
		if ((flags & FALLS_SILENT) != 0) {
			fall_silent(&line);
		}
		end_stream(&line, BLX_OK);
		fake_run(&line.fake);
		FUZZ_HOLDS(line.closed == 1);
	}
	fake_finish(&line.fake);
	return line.crc;
}

static void run(const uint8_t *data, size_t len)
{
	uint32_t whole;
	uint32_t pieces;

	if (len < 2) {
		return;
	}
	pieces = run_line(data[1], data + 2, len - 2, 1 + (size_t)data[0]);
	if ((data[1] & PASSES_TIME) == 0) {
		whole = run_line(data[1], data + 2, len - 2, len);
		FUZZ_HOLDS(whole == pieces);
	}
}

/* ---- mutations and seeds ---- */

/* The kinds of rpc/conn_impl.h. */
enum { HELLO = 1, WELCOME = 2, PING = 3, PONG = 4, CHALLENGE = 5, PROOF = 6 };

/* What was seen of a handshake in which both ends prove that they know the secret. */
struct handshake {
	struct blx__proof_context proof;
	struct blx__frame hello;
	uint8_t *welcome_proof; /* to be computed when the welcome is there */
};

static void handshake_begin(struct handshake *handshake, bool dials)
{
	struct blx__rng rng;
	uint64_t nonce[2];

	*handshake = (struct handshake){.welcome_proof = NULL};
	blx__rng_init(&rng, SEED); /* as the connection chooses its own */
	nonce[0] = blx__rng_u64(&rng);
	nonce[1] = blx__rng_u64(&rng);
	memcpy(dials ? handshake->proof.dials : handshake->proof.listens, nonce, sizeof nonce);
}

static void mend_proof(
	struct handshake *handshake, const struct blx__frame *frame, uint8_t *payload)
{
	if (frame->kind == HELLO) {
		handshake->hello = *frame;
	} else if (frame->kind == CHALLENGE && frame->len == BLX__NONCE_LEN) {
		memcpy(handshake->proof.listens, payload, BLX__NONCE_LEN);
	} else if (frame->kind == PROOF && frame->len == BLX__MAC_LEN) {
		handshake->welcome_proof = payload;
	} else if (frame->kind == PROOF && frame->len == BLX__NONCE_LEN + BLX__MAC_LEN) {
		memcpy(handshake->proof.dials, payload, BLX__NONCE_LEN);
		(void)blx__proof_make(secret, BLX__PROOF_DIALS, &handshake->proof,
			handshake->hello.payload, handshake->hello.len, payload + BLX__NONCE_LEN);
	} else if (frame->kind == WELCOME && handshake->welcome_proof != NULL) {
		(void)blx__proof_make(secret, BLX__PROOF_LISTENS, &handshake->proof, payload,
			frame->len, handshake->welcome_proof);
	}
}

static void mend_frame(uint8_t *header, const struct blx__frame *frame)
{
	blx__frame_header_make(header, frame, blx__crc32c(0, frame->payload, frame->len));
}

/* Walks through the frames. A length that goes beyond the end is cut. */
static void mend(uint8_t *data, size_t len)
{
	struct handshake handshake;
	size_t at = 2;

	if (len < 2) {
		return;
	}
	handshake_begin(&handshake, (data[1] & DIALS) != 0);
	while (at + BLX__FRAME_HEADER_SIZE <= len) {
		uint8_t *header = data + at;
		size_t left = len - at - BLX__FRAME_HEADER_SIZE;
		struct blx__frame frame = {.kind = blx__load_u16(header + 4),
			.id = blx__load_u64(header + 8),
			.payload = header + BLX__FRAME_HEADER_SIZE,
			.len = blx__load_u32(header)};

		frame.len = frame.len < left ? frame.len : left;
		mend_proof(&handshake, &frame, header + BLX__FRAME_HEADER_SIZE);
		mend_frame(header, &frame);
		at += BLX__FRAME_HEADER_SIZE + frame.len;
	}
	if (handshake.welcome_proof != NULL) { /* it came before what it proves */
		struct blx__frame proof = {
			.kind = PROOF, .payload = handshake.welcome_proof, .len = BLX__MAC_LEN};

		mend_frame(handshake.welcome_proof - BLX__FRAME_HEADER_SIZE, &proof);
	}
}

static void frame_put(struct blx__buf *buf, uint16_t kind, uint64_t id, const struct blx__buf *body)
{
	struct blx__frame frame = {.kind = kind, .id = id, .payload = body->data, .len = body->len};
	uint8_t header[BLX__FRAME_HEADER_SIZE];

	blx__frame_header_make(header, &frame, blx__crc32c(0, body->data, body->len));
	blx__buf_append(buf, header, sizeof header);
	blx__buf_append(buf, body->data, body->len);
}

/* A frame whose content mend() computes. */
static void frame_put_zeros(struct blx__buf *buf, uint16_t kind, size_t len)
{
	struct blx__buf zeros;

	blx__buf_init(&zeros);
	(void)blx__buf_grow(&zeros, len);
	frame_put(buf, kind, 0, &zeros);
	blx__buf_finish(&zeros);
}

static void seed_one(const char *name, uint8_t flags, const struct blx__hello *hello)
{
	struct blx__welcome welcome = {.hello = *hello};
	struct blx__buf stream;
	struct blx__buf body;
	uint64_t id;

	blx__buf_init(&stream);
	blx__buf_init(&body);
	blx__put_u8(&stream, 99);
	blx__put_u8(&stream, flags);
	if ((flags & DIALS) != 0 && (flags & HAS_SECRET) != 0) {
		frame_put_zeros(&stream, CHALLENGE, BLX__NONCE_LEN);
		frame_put_zeros(&stream, PROOF, BLX__MAC_LEN);
	}
	if ((flags & DIALS) != 0) {
		blx__welcome_put(&body, &welcome);
	} else {
		blx__hello_put(&body, hello);
	}
	frame_put(&stream, (flags & DIALS) != 0 ? WELCOME : HELLO, 0, &body);
	if ((flags & DIALS) == 0 && (flags & HAS_SECRET) != 0) {
		frame_put_zeros(&stream, PROOF, BLX__NONCE_LEN + BLX__MAC_LEN);
	}
	for (id = 1; id <= 3; id++) {
		frame_put(&stream, BLX__FRAME_KIND_FIRST + 3, id, &body);
	}
	blx__buf_reset(&body);
	frame_put(&stream, PING, 0, &body);
	frame_put(&stream, PONG, 0, &body);
	if (blx__buf_ok(&stream)) {
		mend(stream.data, stream.len);
	}
	fuzz_seed_buf(name, &stream);
	blx__buf_finish(&stream);
	blx__buf_finish(&body);
}

static void seed(void)
{
	struct blx__hello hello = {.major = BLX__HELLO_MAJOR,
		.role = BLX__ROLE_MEMBER,
		.id = 2,
		.instance = 3,
		.incarnation = 4,
		.time_ms = 5,
		.format = 1,
		.name = "n2"};
	struct blx__hello later = hello;

	later.major++;
	seed_one("accepts", 0, &hello);
	seed_one("accepts-later", 0, &later);
	seed_one("accepts-pausing", PAUSES, &hello);
	seed_one("accepts-proof", HAS_SECRET, &hello);
	seed_one("accepts-silent", FALLS_SILENT, &hello);
	seed_one("accepts-stalled", FALLS_SILENT | READS_NOTHING, &hello);
	seed_one("accepts-slowly", PASSES_TIME, &hello);
	seed_one("dials", DIALS, &hello);
	seed_one("dials-proof", DIALS | HAS_SECRET, &hello);
	seed_one("dials-slowly", DIALS | PASSES_TIME, &hello);
	seed_one("refuses", REFUSES, &hello);
}

const struct fuzz_target fuzz_conn = {
	.name = "conn", .run = run, .mend = mend, .seed = seed, .len_max = 4096};
