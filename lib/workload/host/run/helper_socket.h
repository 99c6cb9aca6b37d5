/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A socket of blixard-helper. Each request is a connection, for which systemd starts a process. The
 * request is one line, and the answer any number of lines. Closing the connection cancels the
 * request. Loop thread only.
 */
#ifndef BLX_HOST_HELPER_SOCKET_H
#define BLX_HOST_HELPER_SOCKET_H

#include "core/base/buf.h"
#include "core/base/error.h"
#include "core/os/env.h"

#define BLX__HELPER_LINE_MAX 16384

struct blx__helper_talk;

struct blx__helper_socket {
	struct blx__env *env;
	const char *path; /* borrowed, like the next */
	const char *unit; /* that listens there, for messages */
	unsigned streams; /* that are open, or closing */
};

/* The strings are borrowed until the talk ends. */
struct blx__helper_request {
	const char *verb; /* both for messages */
	const char *name;
	uint64_t timeout_ms;
	/* Returns true for the last line, and then sets *error unless the request has succeeded. */
	bool (*take_line)(void *data, const void *line, size_t len, blx_error *error);
	/* The line, or the bytes of blx__helper_send(), are written. May be NULL. */
	void (*sent)(void *data);
	/* BLX_ECONNECT: the helper does not answer. After that and BLX_ETIMEOUT the work may have
	 * been done. */
	void (*done)(void *data, const blx_error *error);
	void *data;
};

/* Sends the line, and takes its memory also after an error. done() is then not called. It is never
 * called inside this function. */
int blx__helper_ask(struct blx__helper_socket *helper, const struct blx__helper_request *request,
	struct blx__buf *line, struct blx__helper_talk **ret_talk, blx_error *error);

/* For a verb that reads a stream: after sent(), append at least one byte to the buffer, and send
 * it. False: the buffer is out of memory. */
struct blx__buf *blx__helper_buffer(struct blx__helper_talk *talk);
bool blx__helper_send(struct blx__helper_talk *talk);

/* Lets the timeout of the request begin again. Each send does that too. */
void blx__helper_extend(struct blx__helper_talk *talk);

/* Ends the talk without done(). */
void blx__helper_hang_up(struct blx__helper_talk *talk);

#endif
