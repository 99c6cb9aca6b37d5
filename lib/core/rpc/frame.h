/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A frame is the unit of transfer on a connection: a header of 24 bytes and a payload. The
 * header has u32 payload length, u16 kind, u16 flags 0, u64 id, u32 CRC-32C of the payload,
 * u32 CRC-32C of the header before it. Pure.
 */
#ifndef BLX_RPC_FRAME_H
#define BLX_RPC_FRAME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BLX__FRAME_HEADER_SIZE 24

/* Maximum length of a payload before a hello is accepted. */
#define BLX__FRAME_LEN_HELLO_MAX 4096

/* Maximum length afterwards. It has room for a transaction of the greatest size, a page, or
 * an AppendEntries with one such entry, and for what is around them. */
#define BLX__FRAME_LEN_MAX (8 * 1024 * 1024)

/* rpc/ uses the kinds below this itself. */
#define BLX__FRAME_KIND_FIRST 16

struct blx__frame {
	uint16_t kind;
	uint64_t id;            /* names a call; 0 if the frame belongs to no call */
	const uint8_t *payload; /* borrowed */
	size_t len;
	/* Holds the payload of a frame that is sent (rpc/outbox.h). Borrowed; may be NULL. */
	struct blx__payload *shared;
};

/* crc: of the payload, which may lie in several pieces. frame->payload is not read. */
void blx__frame_header_make(
	uint8_t header[BLX__FRAME_HEADER_SIZE], const struct blx__frame *frame, uint32_t crc);

/* Returns false if the bytes are not a header. The caller finds the payload and compares its
 * checksum. */
bool blx__frame_header_get(const uint8_t header[BLX__FRAME_HEADER_SIZE],
	struct blx__frame *ret_frame, uint32_t *ret_crc);

#endif
