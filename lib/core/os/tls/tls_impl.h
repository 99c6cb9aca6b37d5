/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A stream of the TLS net, shared by tls.c and tls_stream.c.
 *
 *	dialed:   CONNECTING -> SHAKING -> OPEN -> CLOSED
 *	          CONNECTING -> PLAIN -> CLOSED
 *	accepted: NEW -> SHAKING -> OPEN -> CLOSED
 *	          NEW -> PLAIN -> CLOSED
 *	failed:   SHAKING -> ENDING -> CLOSED
 *	          OPEN -> ENDING -> CLOSED
 *
 * NEW: the first bytes have not come yet; they show whether the stream is encrypted. SHAKING: the
 * TLS handshake is under way, and the owner hears nothing yet. OPEN: the other end has proved who
 * it is. PLAIN: everything is passed on as it is. ENDING: the alert that tells the other end why is
 * being written. The owner still has its deadline. CLOSED: the stream below is closing, on_close
 * comes next. Each state may become CLOSED.
 */
#ifndef BLX_SYS_TLS_IMPL_H
#define BLX_SYS_TLS_IMPL_H

#include "core/base/buf.h"
#include "core/os/stream.h"
#include "core/os/tls/tls.h"
#include "core/os/tls/tls_codec.h"
#include "core/os/tls/tls_step.h"

#include <openssl/types.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Number of bytes that show whether a stream is encrypted. TLS begins with 0x16, 3, and a byte from
 * 1 to 4 (RFC 8446, 5.1). A plain stream begins with the length of a hello, little endian, which is
 * at most 4096 (rpc/frame.h). */
#define BLX__TLS_HEAD_LEN  3

#define BLX__TLS_PEER_SIZE 160

enum blx__tls_state {
	TLS_CONNECTING,
	TLS_NEW,
	TLS_SHAKING,
	TLS_OPEN,
	TLS_PLAIN,
	TLS_ENDING,
	TLS_CLOSED
};

struct blx__tls {
	struct blx__net net;
	struct blx__net *below; /* borrowed */
	struct blx__env *env;
	SSL_CTX *context; /* NULL: there is no key yet */
	struct blx__trust trust;
	struct blx__buf plain; /* decrypted bytes for the owner's on_read */
	unsigned streams;
	unsigned accepts;     /* handshakes that may begin now */
	uint64_t accepted_ns; /* when accepts was last increased */
};

struct blx__stream {
	struct blx__tls *tls;
	struct blx__stream *below;         /* NULL: closed, and only the step is left */
	const struct blx__stream_cbs *cbs; /* borrowed; NULL: not accepted yet */
	void *data;
	enum blx__tls_state state;
	struct blx__tls_codec codec;
	struct blx__tls_step *step;   /* has the codec, and nothing is read; NULL: none */
	struct blx__buf input;        /* received while NEW, or for the next step */
	struct blx__timer rest_timer; /* runs while the codec has input left */
	bool is_below_paused;
	bool is_paused;       /* by the owner */
	const uint8_t *bytes; /* borrowed from the owner: being written; NULL: nothing */
	size_t len;           /* of them, not encrypted yet */
	struct blx__buf sent; /* being written below */
	bool is_writing;
	char peer[BLX__TLS_PEER_SIZE]; /* for messages */
	int status;                    /* for on_close */
	char text[BLX__TLS_PEER_SIZE + 128];
};

/* Takes the context for new streams. BLX_ENOMEM: the previous one stays in use. */
int blx__tls_use(struct blx__tls *tls, SSL_CTX *context, bool has_ca);

/* NULL: out of memory. */
struct blx__stream *blx__tls_stream_accepted(
	struct blx__tls *tls, struct blx__stream *below, bool is_local);

/* The functions of the table. */
int blx__tls_connect(struct blx__net *net, const char *address, const struct blx__channel *channel,
	const struct blx__stream_cbs *cbs, void *data, struct blx__stream **ret_stream,
	blx_error *error);
void blx__tls_accept(struct blx__stream *stream, const struct blx__stream_cbs *cbs, void *data);
void blx__tls_write(struct blx__stream *stream, const uint8_t *bytes, size_t len);
void blx__tls_read_pause(struct blx__stream *stream, bool pause);
void blx__tls_far_end(struct blx__stream *stream, struct blx__far_end *ret_far_end);
uint64_t blx__tls_trip_ns(struct blx__stream *stream);
bool blx__tls_stats(struct blx__stream *stream, struct blx__stream_stats *ret_stats);
void blx__tls_tune_far(struct blx__stream *stream);
void blx__tls_close(struct blx__stream *stream);

#endif
