/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The TLS connection between the two helpers that copy a directory. Each direction is a series of
 * streams. A stream is a series of frames, each behind its length in two bytes, and ends with an
 * empty frame. Every wait ends with BLX_ECANCELED when the member has gone, and with BLX_ECONNECT
 * when the connection is lost.
 */
#ifndef BLX_HELPER_TUNNEL_H
#define BLX_HELPER_TUNNEL_H

#include "psk.h"

#include "core/base/buf.h"

#include <openssl/ssl.h>

#define TUNNEL_FRAME_MAX (16384 - 2) /* so that a frame is one record of TLS */

struct tunnel_frame {
	uint8_t bytes[2 + TUNNEL_FRAME_MAX];
	size_t len;  /* of what bytes has */
	size_t done; /* how much of that was passed on */
};

struct tunnel {
	struct request *request; /* borrowed */
	int fd;                  /* owned */
	SSL *ssl;                /* owned */
	uint8_t psk[PSK_SIZE];
	short wanted; /* the events of fd that TLS waits for */
	struct tunnel_frame in;
	struct tunnel_frame out;
};

/* Takes the connected socket. Call tunnel_close() also after a failure. */
int tunnel_open(struct tunnel *tunnel, struct request *request, int fd, const uint8_t psk[PSK_SIZE],
	bool is_server);
void tunnel_close(struct tunnel *tunnel);

/* For long work between two streams: fails if the member or the peer has gone. */
int tunnel_check(struct tunnel *tunnel);

/* These pass one whole stream. tunnel_read() appends it to the buffer. */
int tunnel_write(struct tunnel *tunnel, const void *bytes, size_t len);
int tunnel_read(struct tunnel *tunnel, struct blx__buf *buf);

/* The same for a JSON object. tunnel_send() takes it; NULL gives BLX_ENOMEM. */
int tunnel_send(struct tunnel *tunnel, json_t *message);
int tunnel_receive(struct tunnel *tunnel, json_t **ret_message);

/* The ends of a program whose input and output are one stream in each direction. */
struct tunnel_relay {
	int from;  /* its output; the relay closes it at its end, and sets it to -1 */
	int to;    /* its input; likewise */
	int other; /* on_other() is called when this is readable; -1: none */
	int (*on_other)(struct tunnel_relay *relay);
	void *data;
};

/* Returns when both streams have ended. */
int tunnel_relay(struct tunnel *tunnel, struct tunnel_relay *relay);

#endif
