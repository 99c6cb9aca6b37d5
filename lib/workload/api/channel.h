/* SPDX-License-Identifier: Apache-2.0 */
/* The client's end of a channel (request/channel.h), for the calls that open one. */
#ifndef BLX_KIT_CHANNEL_H
#define BLX_KIT_CHANNEL_H

#include "store/request/channel.h"

#include <blixard/channel.h>

/* Where a channel leads. */
struct blx__channel_to {
	const char *what; /* for messages: "open the console of"; a constant */
	const char *name;
	const char *node;
	uint64_t revision; /* of the record, which the node must know; 0: none */
	uint8_t kind;      /* this and the rest: as in struct blx__channel_spec */
	uint8_t flags;
	uint32_t number;
	uint64_t amount;
	const char *digest; /* NULL: none */
};

/* Opens the channel. The helper's first answer is still to be read. */
int blx__channel_open(blx_client *client, const struct blx__channel_to *to, uint64_t until_ns,
	blx_channel **ret_channel, blx_error *error);

/* Reads the helper's next answer, and returns its code. *ret_size is its field "size", or 0. Free
 * *ret_json with blx__free(). Both may be NULL. */
int blx__channel_answer(blx_channel *channel, uint64_t until_ns, uint64_t *ret_size,
	char **ret_json, blx_error *error);

/* The same for work of any length: the timeout begins again at each report of progress. */
int blx__channel_await(
	blx_channel *channel, uint32_t timeout_ms, uint64_t *ret_size, blx_error *error);

/* Reads exactly len bytes. BLX_ESESSION: the stream has ended before. */
int blx__channel_read_all(
	blx_channel *channel, void *bytes, size_t len, uint64_t until_ns, blx_error *error);

#endif
