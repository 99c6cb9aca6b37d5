/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The internals of a connection, shared by conn.c, by conn_hello.c, which has the handshake, and
 * by conn_proof.c, where members prove that they know the cluster's secret.
 */
#ifndef BLX_RPC_CONN_IMPL_H
#define BLX_RPC_CONN_IMPL_H

#include "core/base/buf.h"
#include "core/rpc/conn.h"
#include "core/rpc/inbox.h"
#include "core/rpc/outbox.h"
#include "core/rpc/proof.h"

/* Kinds of frames for the connection itself. */
#define KIND_HELLO     1
#define KIND_WELCOME   2
#define KIND_PING      3
#define KIND_PONG      4
#define KIND_CHALLENGE 5 /* the listening side's nonce */
#define KIND_PROOF     6 /* the dialing side's nonce and proof, or the listening side's proof */

#define PEER_SIZE      128

/*
 *	CONNECTING -> GREETING -> OPEN
 *	accepted: AWAITING -> ASKED -> OPEN
 *	          AWAITING -> PROVING -> ASKED
 *	AWAITING, ASKED, OPEN -> LEAVING -> CLOSING
 *	any of them -> CLOSING
 *
 * CONNECTING: the stream is not connected yet. GREETING: our hello is sent. AWAITING: the
 * peer's hello has not come yet. PROVING: the peer must show that it knows the secret. ASKED: the
 * owner decides on the hello. OPEN: frames go both ways. LEAVING: queued frames are being sent,
 * incoming frames are dropped. CLOSING: the stream is closed, on_close comes next.
 */
enum conn_state { CONNECTING, GREETING, AWAITING, PROVING, ASKED, OPEN, LEAVING, CLOSING };

struct blx__conn {
	struct blx__env *env;
	struct blx__stream *stream;
	const struct blx__conn_cbs *cbs;
	void *data;
	enum conn_state state;
	struct blx__hello hello; /* to send after connecting */
	const uint8_t *secret;   /* borrowed; NULL: no proof is needed */
	struct blx__proof_context proof;
	struct blx__buf claim; /* the peer's hello, or its proof, until it is checked */
	struct blx__inbox in;
	struct blx__outbox out[2]; /* one is being written, new frames go to the other */
	unsigned filling;
	size_t sent;      /* of the buffer that is being written */
	size_t piece_len; /* of the write under way */
	uint64_t sent_ns;
	size_t out_max;
	bool must_read; /* or the connection ends (BLX__CONN_STALL_MS) */
	size_t in_max;  /* of an incoming frame, after the handshake */
	bool writing;
	bool paused;
	bool refused;  /* by the peer, in its welcome */
	bool nobody;   /* listens at the address */
	bool stranger; /* does: this end did not accept its key */
	struct blx__post flush_post;
	struct blx__post resume_post;
	struct blx__post free_post;
	struct blx__timer timer; /* of the handshake, then of silence */
	uint64_t heard_ns;
	uint64_t progress_ns; /* when the incomplete frame began, or its last pong was sent */
	char peer[PEER_SIZE]; /* for messages: the dialled address, or the peer's own name */
	blx_error why;
};

/* ---- conn.c ---- */

/* Closes the connection. An earlier reason, such as a refusal, takes precedence. */
void blx__conn_end(struct blx__conn *conn, int code, const char *text);

/* Sends a frame of the connection itself. If there is no memory for it, the connection ends. */
void blx__conn_send_own(struct blx__conn *conn, uint16_t kind, const struct blx__buf *payload);
void blx__conn_send_empty(struct blx__conn *conn, uint16_t kind);

/* Writes the queued frames, if that is possible now. */
void blx__conn_flush(struct blx__conn *conn);

/* ---- conn_hello.c ---- */

/* Dialing side: the stream is connected. */
void blx__conn_greet(struct blx__conn *conn);

/* Handles a frame whose kind is below BLX__FRAME_KIND_FIRST. */
void blx__conn_on_own(struct blx__conn *conn, const struct blx__frame *frame);

/* Listening side: lets the owner decide on a hello. */
void blx__conn_ask(struct blx__conn *conn, const uint8_t *hello, size_t len);

/* The handshake takes too long. */
void blx__conn_on_late(struct blx__timer *timer);

/* ---- conn_proof.c ---- */

/* Listening side. Returns whether the sender of this hello must prove that it knows the secret,
 * and asks it to. */
bool blx__conn_needs_proof(struct blx__conn *conn, const struct blx__hello *hello);
void blx__conn_challenge(struct blx__conn *conn, const struct blx__frame *hello);

void blx__conn_on_challenge(struct blx__conn *conn, const struct blx__frame *frame);
void blx__conn_on_proof(struct blx__conn *conn, const struct blx__frame *frame);

/* Listening side: proves the same with the welcome. */
void blx__conn_prove_welcome(struct blx__conn *conn, const struct blx__buf *welcome);
/* Dialing side: returns whether the welcome proves the same, or need not. */
bool blx__conn_welcome_proved(const struct blx__conn *conn, const struct blx__frame *welcome);

#endif
