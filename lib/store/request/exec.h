/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The frames in a channel of the kind BLX__CHANNEL_EXEC. A frame is its type in one byte, the
 * length of its payload in four, and the payload. Pure.
 *
 * The client sends START, and blixard-helper answers with its usual line. Then both send frames
 * until EXIT, and the client closes the channel. A receiver skips the types that it does not know.
 *
 * The client sends no more input than the helper can keep. So a signal never waits behind input
 * that the command does not read.
 */
#ifndef BLX_REQUEST_EXEC_H
#define BLX_REQUEST_EXEC_H

#include <signal.h>
#include <stddef.h>
#include <stdint.h>

#define BLX__EXEC_SOCKET      "/run/blixard-exec.socket"

#define BLX__EXEC_HEAD_SIZE   5
#define BLX__EXEC_PAYLOAD_MAX ((size_t)64 * 1024)

/* The most input that the client has sent and TAKEN has not confirmed. */
#define BLX__EXEC_WINDOW (4 * BLX__EXEC_PAYLOAD_MAX)

/* The member ends a channel that has had no request for the first time. So the client sends a frame
 * after the second. */
#define BLX__EXEC_IDLE_MS 15000
#define BLX__EXEC_PING_MS 2000

/* The numbers go over the wire. */
enum blx__exec_frame {
	/* of the client */
	/* A size as in RESIZE; one byte, 1 for a terminal; $TERM and each word, with their NULs. */
	BLX__EXEC_START = 1,
	BLX__EXEC_INPUT = 2,
	BLX__EXEC_INPUT_END = 3,
	BLX__EXEC_RESIZE = 4, /* rows << 16 | columns, in four bytes */
	BLX__EXEC_SIGNAL = 5, /* one byte for blx__exec_signal() */
	BLX__EXEC_PING = 6,
	/* of blixard-helper */
	BLX__EXEC_OUTPUT = 16,
	BLX__EXEC_ERROR = 17,
	BLX__EXEC_TAKEN = 18, /* four bytes: how much more input the command has got */
	BLX__EXEC_EXIT =
		19 /* two bytes: the status, and 1 if the end of the service has caused it */
};

#define BLX__EXEC_START_STRINGS_AT 5

static inline void blx__exec_u32_encode(uint8_t to[4], uint32_t value)
{
	for (size_t i = 0; i < 4; i++) {
		to[i] = (uint8_t)(value >> 8 * i);
	}
}

static inline uint32_t blx__exec_u32_decode(const uint8_t from[4])
{
	return from[0] | (uint32_t)from[1] << 8 | (uint32_t)from[2] << 16 | (uint32_t)from[3] << 24;
}

static inline void blx__exec_head_encode(
	uint8_t to[BLX__EXEC_HEAD_SIZE], enum blx__exec_frame type, size_t len)
{
	to[0] = (uint8_t)type;
	blx__exec_u32_encode(to + 1, (uint32_t)len);
}

/* Returns the signal with this index; 0: there is none. Architectures number signals differently.
 */
static inline int blx__exec_signal(size_t index)
{
	static const int signals[] = {SIGHUP, SIGINT, SIGQUIT, SIGKILL, SIGTERM, SIGUSR1, SIGUSR2};

	return index < sizeof signals / sizeof signals[0] ? signals[index] : 0;
}

#endif
