/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A connection: checked frames over a stream, after a handshake with a deadline. Loop thread
 * only. The length that a header announces is accepted only up to a limit. If the peer
 * breaks a rule, the connection closes with BLX_EPROTO. If the checksum of a payload does
 * not match, it closes with BLX_ECORRUPT.
 *
 *	dialling side:  connect, hello ->, <- welcome: on_open
 *	listening side: <- hello: on_hello, blx__conn_welcome() ->: open
 *
 * With a secret: hello ->, <- challenge, proof ->, <- proof and welcome.
 *
 * Before the connection is open, no frame may be longer than BLX__FRAME_LEN_HELLO_MAX.
 * Frames sent while a write is under way, or within one turn of the loop, leave together. An
 * open connection pings a silent peer, and closes if no answer comes. While a long frame arrives
 * over a slow link, the receiver sends pongs unasked, because the sender's ping waits behind it.
 */
#ifndef BLX_RPC_CONN_H
#define BLX_RPC_CONN_H

#include "core/base/error.h"
#include "core/os/env.h"
#include "core/os/stream.h"
#include "core/rpc/frame.h"
#include "core/rpc/hello.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx__conn;

/* Time limit from the start of the stream to the end of the handshake. */
#define BLX__CONN_HANDSHAKE_MS 2000

/* After this time of silence the peer gets a ping. After three times this time the
 * connection closes. */
#define BLX__CONN_PING_MS 5000

/* Interval of the pongs of a receiver that gets bytes, but no whole frame. */
#define BLX__CONN_PROGRESS_MS 500

/* How long a peer with a limited queue may read nothing while frames wait for it. */
#define BLX__CONN_STALL_MS 15000

/* Time limit for sending what is queued when blx__conn_leave() is called. */
#define BLX__CONN_LEAVE_MS 1000

/* Maximum size of the queue, in bytes. It bounds the memory that a peer can take by not
 * reading. A member may lag by several AppendEntries of the greatest size, a client by two
 * answers. */
#define BLX__CONN_QUEUE_MAX        ((size_t)64 * 1024 * 1024)
#define BLX__CONN_QUEUE_CLIENT_MAX ((size_t)16 * 1024 * 1024)

struct blx__conn_cbs {
	/* Listening side. Answer with blx__conn_welcome() or blx__conn_refuse(), now or
	 * later. */
	void (*on_hello)(struct blx__conn *conn, const struct blx__hello *hello, void *data);
	/* Dialling side. The peer has accepted our hello. */
	void (*on_open)(struct blx__conn *conn, const struct blx__hello *peer, void *data);
	/* kind is BLX__FRAME_KIND_FIRST or greater. The payload is borrowed until return. */
	void (*on_frame)(struct blx__conn *conn, const struct blx__frame *frame, void *data);
	/* An open connection has handled a frame of any kind, or all bytes of one read. The owner
	 * may pause or close it. NULL: not of interest. */
	void (*on_input)(struct blx__conn *conn, unsigned frames, size_t bytes, void *data);
	/* Some queued bytes were sent. NULL: not of interest. */
	void (*on_sent)(struct blx__conn *conn, void *data);
	/* Called once, as the last callback. conn is freed after it. why is never NULL. Its
	 * code is BLX_OK if the peer closed, BLX_ECANCELED if this side closed, or else the
	 * cause, such as the code of a refusal. */
	void (*on_close)(struct blx__conn *conn, const blx_error *why, void *data);
};

/* What to connect to, and how. Everything but the secret is copied. */
struct blx__dial {
	const char *address;
	const struct blx__channel *channel; /* NULL: not encrypted */
	const struct blx__hello *hello;
	/* of the cluster (rpc/proof.h), if both ends must prove that they know it; NULL: none.
	 * Borrowed until the connection is closed. */
	const uint8_t *secret;
};

/* Fails at once only for the reasons of connect() in os/stream.h. */
int blx__conn_connect(struct blx__env *env, const struct blx__dial *dial,
	const struct blx__conn_cbs *cbs, void *data, struct blx__conn **ret_conn, blx_error *error);

/* Takes over an accepted stream. On failure the stream is closed. */
int blx__conn_accept(struct blx__env *env, struct blx__stream *stream,
	const struct blx__conn_cbs *cbs, void *data, struct blx__conn **ret_conn);

/* Listening side, right after the start: members must prove on a plain TCP stream that they know
 * the cluster's secret, before on_hello. Borrowed like that of struct blx__dial. */
void blx__conn_set_secret(struct blx__conn *conn, const uint8_t *secret);

void blx__conn_welcome(struct blx__conn *conn, const struct blx__hello *own);
/* Sends the reason, then closes. */
void blx__conn_refuse(struct blx__conn *conn, const struct blx__hello *own, const blx_error *why);

/* Replaces the callbacks. Must not be called from on_frame of the previous ones. */
void blx__conn_set_cbs(struct blx__conn *conn, const struct blx__conn_cbs *cbs, void *data);

bool blx__conn_is_open(const struct blx__conn *conn);

/* Copies the frame into the queue. BLX_ECONNECT: not open. BLX_EBUSY: the queue is full.
 * BLX_ETOOBIG, BLX_ENOMEM. */
int blx__conn_send(struct blx__conn *conn, const struct blx__frame *frame);

/* Sends a frame whose payload is head followed by body. This saves the caller a copy. */
int blx__conn_send2(struct blx__conn *conn, uint16_t kind, uint64_t id, const void *head,
	size_t head_len, const void *body, size_t body_len);

/* Replaces the limit BLX__CONN_QUEUE_MAX. A frame of the greatest length must fit. The connection
 * then also closes if the peer takes nothing of the queue for BLX__CONN_STALL_MS. */
void blx__conn_limit(struct blx__conn *conn, size_t queue_max);

/* Returns the number of bytes that wait to be sent. */
size_t blx__conn_queued(const struct blx__conn *conn);

/* Returns the number of received bytes that it keeps: of an incomplete frame, or while paused. */
size_t blx__conn_buffered(const struct blx__conn *conn);

/* Limits incoming frames to less than BLX__FRAME_LEN_MAX, for peers that send only short
 * ones. */
void blx__conn_limit_in(struct blx__conn *conn, size_t len_max);

/* Stops or resumes receiving frames. */
void blx__conn_pause(struct blx__conn *conn, bool pause);

/* For a connection that has received a hello. */
void blx__conn_far_end(struct blx__conn *conn, struct blx__far_end *ret_far_end);

/* Returns the shortest recent round trip of the network. 0: not open, or not known. */
uint64_t blx__conn_trip_ns(struct blx__conn *conn);

/* False: not open, or not known. */
bool blx__conn_stats(struct blx__conn *conn, struct blx__stream_stats *ret_stats);

/* Prepares an open connection for a long link. */
void blx__conn_tune_far(struct blx__conn *conn);

/* Asks the peer of an open connection for a sign of life. */
void blx__conn_ping(struct blx__conn *conn);

/* Returns when the last bytes came in; 0: never. */
uint64_t blx__conn_heard_ns(const struct blx__conn *conn);

/* Closes when all queued frames are sent, or after BLX__CONN_LEAVE_MS. Frames that come in
 * meanwhile are dropped. on_close follows with BLX_ECANCELED. */
void blx__conn_leave(struct blx__conn *conn);

/* For on_close: returns whether the peer refused our hello. The message of why is then the
 * peer's text. */
bool blx__conn_was_refused(const struct blx__conn *conn);

/* For on_close: returns whether the host answered that nobody listens at the address. */
bool blx__conn_found_nobody(const struct blx__conn *conn);

/* For on_close: returns whether the dialled end showed a key that this one does not accept. */
bool blx__conn_found_stranger(const struct blx__conn *conn);

/* Starts closing. Queued frames are lost. on_close follows. May be called twice. */
void blx__conn_close(struct blx__conn *conn);

#endif
