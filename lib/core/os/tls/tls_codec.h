/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One end of a TLS connection without input and output: bytes from the other end go in, and
 * bytes for it come out. The owner sends what is in `out` after each call, also after a
 * failure, because that may be an alert that says why.
 */
#ifndef BLX_SYS_TLS_CODEC_H
#define BLX_SYS_TLS_CODEC_H

#include "core/base/buf.h"
#include "core/base/error.h"
#include "core/os/stream.h"
#include "core/os/tls/tls_context.h"

#include <openssl/bio.h>
#include <openssl/types.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A call decrypts about this many records. One read may bring 10,000, of 2 us each. */
#define BLX__TLS_RECORDS_MAX 64

/* Maximum number of handshake messages on an open connection, such as KeyUpdate. Each takes 30 us,
 * and this library sends none. */
#define BLX__TLS_UPDATES_MAX 16

struct blx__tls_codec {
	SSL *ssl;           /* owned */
	BIO_METHOD *method; /* owned; how OpenSSL reads and writes here */
	struct blx__tls_judge judge;
	struct blx__trust trust;     /* accepting side */
	struct blx__channel channel; /* dialing side */
	bool is_dialing;
	bool is_open;      /* the handshake is over: the other end has proved who it is */
	bool is_ended;     /* the other end has closed its direction */
	bool is_stranger;  /* the key of the other end was refused */
	const uint8_t *in; /* received, not read yet; borrowed during a call, or in rest */
	size_t in_len;
	struct blx__buf rest; /* input that an earlier call has left */
	unsigned records;     /* read in this call, after the handshake */
	unsigned updates;
	size_t body_left;    /* length of the last record, less what was read since its header */
	struct blx__buf out; /* encrypted, to be sent */
	struct blx__far_end far_end; /* complete if is_open */
};

/* channel: what the dialing side asks for; NULL on the accepting side. trust: who may connect;
 * NULL on the dialing side. Both are copied. The memory must not move. BLX_ENOMEM. */
int blx__tls_codec_init(struct blx__tls_codec *codec, SSL_CTX *context,
	const struct blx__channel *channel, const struct blx__trust *trust);

/* A zeroed codec is allowed. */
void blx__tls_codec_finish(struct blx__tls_codec *codec);

/* Decrypts the received bytes, and appends the result to plain. The dialing side begins with a call
 * without bytes. After an error, only blx__tls_codec_finish() may follow. */
int blx__tls_receive(struct blx__tls_codec *codec, const uint8_t *bytes, size_t len,
	struct blx__buf *plain, blx_error *error);

/* Returns whether blx__tls_receive() has left input. The next call must then be without bytes. */
static inline bool blx__tls_has_rest(const struct blx__tls_codec *codec)
{
	return codec->in_len > 0;
}

/* Encrypts the bytes. Only if is_open. BLX_ENOMEM. */
int blx__tls_send(struct blx__tls_codec *codec, const uint8_t *bytes, size_t len);

/* Closes this direction. Only if is_open. */
void blx__tls_send_end(struct blx__tls_codec *codec);

#endif
