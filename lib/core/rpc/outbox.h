/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns frames into the bytes of a stream. Frames are copied, except for large payloads that
 * several connections share, and for a shared frame that stays alone. All zero is an empty outbox.
 * Owned by a connection; loop thread only.
 */
#ifndef BLX_RPC_OUTBOX_H
#define BLX_RPC_OUTBOX_H

#include "core/base/buf.h"
#include "core/rpc/frame.h"

/* A shorter payload is copied, which costs less than a write of its own. */
#define BLX__OUTBOX_SHARED_MIN ((size_t)64 * 1024)

/* Further shared payloads in one outbox are copied, too. */
#define BLX__OUTBOX_SHARES_MAX 8

/* The payload of a frame for several connections. It is encoded and summed once. */
struct blx__payload {
	unsigned refs;
	uint32_t crc;
	size_t len;
	uint8_t *frame; /* owned: the header, and then the bytes */
	const uint8_t *bytes;
};

/* Takes over the memory of the buffer, and leaves it empty. The payload follows
 * BLX__FRAME_HEADER_SIZE unused bytes there, and crc is its CRC-32C. NULL: out of memory, now or
 * when the buffer was filled. */
struct blx__payload *blx__payload_create(
	struct blx__buf *buf, uint32_t crc, uint16_t kind, uint64_t id);
void blx__payload_unref(struct blx__payload *payload); /* NULL is allowed */

struct blx__outbox {
	size_t len; /* of all frames */
	struct blx__payload
		*sole; /* owned reference to the only frame, or NULL; the next frame copies it */
	struct blx__buf copied;
	struct blx__outbox_share {
		size_t at;                    /* it comes before this byte of copied */
		struct blx__payload *payload; /* owned reference */
	} shares[BLX__OUTBOX_SHARES_MAX];
	unsigned shares_count;
};

void blx__outbox_finish(struct blx__outbox *outbox);

/* Drops all frames, and keeps some memory for the next ones. */
void blx__outbox_reset(struct blx__outbox *outbox);

/* Appends a frame whose payload continues with rest. A shared payload has no rest. Returns false if
 * out of memory; nothing is changed then. */
bool blx__outbox_add(struct blx__outbox *outbox, const struct blx__frame *frame, const void *rest,
	size_t rest_len);

/* Returns the bytes from this offset on, as far as they are adjacent in memory: at least one.
 * Borrowed until the outbox is changed. */
const uint8_t *blx__outbox_at(const struct blx__outbox *outbox, size_t offset, size_t *ret_len);

#endif
