/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The bytes of one channel: a connection to blixard-helper, and the requests that read and write
 * it by offset. The relay keeps received bytes until a read names a later offset, and skips
 * written bytes that it has taken before. A repeated request therefore neither loses nor repeats
 * a byte. Loop thread only.
 */
#ifndef BLX_SERVE_RELAY_H
#define BLX_SERVE_RELAY_H

#include "core/os/stream.h"
#include "store/request/channel.h"
#include "store/request/request.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__relay {
	struct blx__env *env;       /* borrowed */
	struct blx__stream *stream; /* NULL: closed */
	bool was_connected;
	blx_error failure; /* code 0: none. Reads report it behind the received bytes */

	/* From the helper. The relay stops reading while this holds a full piece. */
	struct blx__buf in;
	uint64_t in_offset; /* of the first byte of in */

	/* To the helper: first the member's request, then one write at a time. */
	struct blx__buf out; /* empty: the next write may follow */
	uint64_t out_offset; /* bytes that were taken from the client */

	struct blx__request *reader; /* borrowed; waits for bytes. May be NULL */
	struct blx__request *writer; /* borrowed; waits until out is empty. May be NULL */
	struct blx__timer wait;      /* of the reader */
};

/* Connects to the socket at path, and sends the line. Takes the memory of line. Reads report a
 * failure. */
void blx__relay_open(
	struct blx__relay *relay, struct blx__env *env, const char *path, struct blx__buf *line);

/* Both take over the request, of which ask is the decoded body. It replaces a waiting request of
 * the same direction. */
void blx__relay_read(
	struct blx__relay *relay, struct blx__request *request, const struct blx__channel_ask *ask);
void blx__relay_write(
	struct blx__relay *relay, struct blx__request *request, const struct blx__channel_ask *ask);

/* Closes the connection and drops the received bytes. Waiting and later requests fail with why.
 * May be repeated. */
void blx__relay_cut(struct blx__relay *relay, const blx_error *why);

/* Call after blx__relay_cut(), when stream is NULL. */
void blx__relay_finish(struct blx__relay *relay);

#endif
