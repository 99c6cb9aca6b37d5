/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A stream of the production env, shared by uv_stream.c and uv_listen.c: a non-blocking
 * socket that libuv watches. The code reads and writes the socket itself, because libuv
 * writes without MSG_NOSIGNAL. A peer that is gone must not send SIGPIPE to a host program
 * that does not expect it.
 *
 *	RESOLVING -> CONNECTING -> OPEN -> CLOSED
 *	             accepted ------^
 *
 * RESOLVING: the host name is being looked up. CONNECTING: the system connects to the
 * addresses of the name, one after the other, until one answers. OPEN: callbacks for reading
 * and writing come. CLOSED: on_close comes next and is last.
 */
#ifndef BLX_SYS_UV_STREAM_H
#define BLX_SYS_UV_STREAM_H

#include "core/os/address.h"
#include "core/os/uv_impl.h"

enum blx__uv_stream_state { STREAM_RESOLVING, STREAM_CONNECTING, STREAM_OPEN, STREAM_CLOSED };

struct blx__stream {
	struct blx__uv *uv;
	enum blx__uv_stream_state state;
	const struct blx__stream_cbs *cbs; /* borrowed; NULL: accepted, but accept() was not
					    * called yet */
	void *data;
	int fd; /* -1: none yet */
	uv_poll_t poll;
	bool has_poll;
	bool paused;
	const uint8_t *out; /* borrowed: being written */
	size_t out_len;
	bool out_told; /* all is written, on_written is posted */
	struct blx__post written_post;
	struct blx__post gone_post; /* for a CLOSED stream without a libuv handle */
	struct blx__lookup_req lookup;
	const struct addrinfo *found_next; /* borrowed from lookup: not tried yet */
	unsigned forks;                    /* blx__unshared_forks() at its creation */
	struct blx__address address;
	char peer[BLX__ADDRESS_TEXT_SIZE]; /* the address as given */
	int status;                        /* for on_close */
	char text[BLX__ADDRESS_TEXT_SIZE + 96];
};

/* Makes a stream from a connected socket. Takes fd, and closes it on failure. */
struct blx__stream *blx__uv_stream_accepted(struct blx__uv *uv, int fd);

int blx__uv_connect(struct blx__net *net, const char *address, const struct blx__channel *channel,
	const struct blx__stream_cbs *cbs, void *data, struct blx__stream **ret_stream,
	blx_error *error);
void blx__uv_accept(struct blx__stream *stream, const struct blx__stream_cbs *cbs, void *data);
void blx__uv_write(struct blx__stream *stream, const uint8_t *bytes, size_t len);
void blx__uv_read_pause(struct blx__stream *stream, bool pause);
void blx__uv_far_end(struct blx__stream *stream, struct blx__far_end *ret_far_end);
uint64_t blx__uv_trip_ns(struct blx__stream *stream);
bool blx__uv_stats(struct blx__stream *stream, struct blx__stream_stats *ret_stats);
void blx__uv_tune_far(struct blx__stream *stream);
void blx__uv_close(struct blx__stream *stream);

/* For TCP: sends small frames at once and notices a peer that is gone. */
void blx__uv_socket_tune(int fd);

#endif
