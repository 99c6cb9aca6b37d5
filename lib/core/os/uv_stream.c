/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/uv_stream.h"

#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/unshared_fd.h"
#include "core/os/fd.h"
#include "core/os/tcp_far.h"
#include "core/os/tcp_stats.h"
#include "core/os/trust.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

/* If the peer does not acknowledge data for this time, it is gone. */
#define USER_TIMEOUT_MS 10000
#define KEEPALIVE_S     5

void blx__uv_socket_tune(int fd)
{
	int on = 1;
	int idle = KEEPALIVE_S;
	int interval = 2;
	int count = 3;
	unsigned timeout = USER_TIMEOUT_MS;

	/* The socket works without any of these options, so failures are ignored. */
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
	(void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle, sizeof idle);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval, sizeof interval);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &count, sizeof count);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout, sizeof timeout);
}

/* ---- the end ---------------------------------------------------------------------- */

static void stream_gone(struct blx__stream *stream)
{
	struct blx__uv *uv = stream->uv;

	PRE(stream->state == STREAM_CLOSED);
	INVARIANT(uv->streams > 0);

	(void)blx__env_does(&uv->env, "connection");
	/* A new child may still have a copy, and then close() alone does not end the connection. */
	if (stream->fd >= 0 && stream->forks != blx__unshared_forks()) {
		(void)shutdown(stream->fd, SHUT_RDWR);
	}
	if (stream->fd >= 0) {
		blx__unshared_close(stream->fd);
	}
	uv->streams--;
	if (stream->cbs != NULL && stream->cbs->on_close != NULL) {
		stream->cbs->on_close(stream, stream->status, stream->text, stream->data);
	}
	blx__free(stream);
}

static void on_poll_closed(uv_handle_t *handle)
{
	stream_gone(handle->data);
}

static void on_gone_post(struct blx__post *post)
{
	stream_gone(post->data);
}

/* Ends the stream. on_written must not be called after this: a queued written_post checks
 * the state and does nothing. It must have run before the stream is freed, which the order
 * of the posts ensures. */
static void stream_end(struct blx__stream *stream, int status)
{
	if (stream->state == STREAM_CLOSED) {
		return;
	}
	stream->state = STREAM_CLOSED;
	stream->status = status;
	stream->out = NULL;
	stream->found_next = NULL;
	blx__lookup_release(&stream->lookup);
	if (stream->has_poll) {
		(void)uv_poll_stop(&stream->poll);
	}
	blx__env_post(&stream->uv->env, &stream->gone_post);
}

/* Runs after a written_post that may be queued. */
static void on_ended(struct blx__post *post)
{
	struct blx__stream *stream = post->data;

	if (stream->has_poll) {
		uv_close((uv_handle_t *)&stream->poll, on_poll_closed);
	} else {
		on_gone_post(post);
	}
}

static void stream_fail(struct blx__stream *stream, const char *what, int errnum)
{
	(void)snprintf(stream->text, sizeof stream->text, "%s %s: %s", what, stream->peer,
		strerror(errnum));
	stream_end(stream, errnum == EACCES || errnum == EPERM ? BLX_EPERM
			   : errnum == ECONNREFUSED            ? BLX__ENOBODY
							       : BLX_ECONNECT);
}

void blx__uv_close(struct blx__stream *stream)
{
	if (stream->state != STREAM_CLOSED) {
		(void)snprintf(stream->text, sizeof stream->text, "%s: closed", stream->peer);
	}
	stream_end(stream, BLX_ECANCELED);
}

/* ---- watching -------------------------------------------------------------------- */

static void on_poll(uv_poll_t *poll, int status, int events);

static void watch(struct blx__stream *stream)
{
	int events = 0;

	if (stream->state == STREAM_CLOSED || !stream->has_poll) {
		return;
	}
	if (stream->state == STREAM_CONNECTING || stream->out_len > 0) {
		events |= UV_WRITABLE;
	}
	if (stream->state == STREAM_OPEN && stream->cbs != NULL && !stream->paused) {
		events |= UV_READABLE;
	}
	if (events == 0) {
		(void)uv_poll_stop(&stream->poll);
	} else {
		(void)uv_poll_start(&stream->poll, events, on_poll);
	}
}

static void on_written_post(struct blx__post *post)
{
	struct blx__stream *stream = post->data;

	if (stream->state == STREAM_OPEN && stream->out_told) {
		stream->out_told = false;
		INVARIANT(stream->out_len == 0);
		stream->out = NULL;
		stream->cbs->on_written(stream, stream->data);
	}
}

static void out_send(struct blx__stream *stream)
{
	bool waited = stream->out_len > 0;

	while (stream->out_len > 0) {
		ssize_t n =
			send(stream->fd, stream->out, stream->out_len, MSG_NOSIGNAL | MSG_DONTWAIT);

		if (n < 0 && errno == EINTR) {
			continue;
		}
		if (n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) {
			break;
		}
		if (n < 0) {
			stream_fail(stream, "send to", errno);
			return;
		}
		stream->out += n;
		stream->out_len -= (size_t)n;
	}
	if (waited && stream->out_len == 0) {
		stream->out_told = true;
		blx__env_post(&stream->uv->env, &stream->written_post);
	}
}

void blx__uv_write(struct blx__stream *stream, const uint8_t *bytes, size_t len)
{
	PRE(stream->out == NULL); /* one write at a time */
	PRE(len > 0);

	if (stream->state != STREAM_OPEN) {
		return; /* on_close will follow */
	}
	INVARIANT(stream->out_len == 0);
	stream->out = bytes;
	stream->out_len = len;
	out_send(stream);
	if (stream->out_len > 0) {
		watch(stream);
	}
}

/* Returns false if no data was available. */
static bool in_read(struct blx__stream *stream)
{
	ssize_t n;

	do {
		n = recv(stream->fd, stream->uv->read_buf, BLX__UV_READ_SIZE, MSG_DONTWAIT);
	} while (n < 0 && errno == EINTR);
	if (n > 0) {
		stream->cbs->on_read(stream, stream->uv->read_buf, (size_t)n, stream->data);
	} else if (n == 0) {
		(void)snprintf(
			stream->text, sizeof stream->text, "%s: closed by the peer", stream->peer);
		stream_end(stream, BLX_OK);
	} else if (errno != EAGAIN && errno != EWOULDBLOCK) {
		stream_fail(stream, "receive from", errno);
	} else {
		return false;
	}
	return true;
}

static void connect_next(struct blx__stream *stream, int errnum);

static void on_connected(struct blx__stream *stream)
{
	int errnum = 0;
	socklen_t len = sizeof errnum;

	(void)getsockopt(stream->fd, SOL_SOCKET, SO_ERROR, &errnum, &len);
	if (errnum != 0) {
		connect_next(stream, errnum);
		return;
	}
	stream->state = STREAM_OPEN;
	watch(stream);
	stream->cbs->on_connect(stream, stream->data);
}

/* libuv has stopped watching, and its status does not tell the cause. Reads first what the
 * peer sent before, such as the reason why it leaves. After that the system tells the cause. */
static void on_error(struct blx__stream *stream, int errnum)
{
	if (stream->out_len > 0 && stream->paused) {
		out_send(stream);
	} else if (!stream->paused && stream->cbs != NULL && in_read(stream)) {
		/* There may be more. */
	} else if (stream->state == STREAM_OPEN) {
		stream_fail(stream, "watch", errnum);
	}
	watch(stream);
}

static void on_poll(uv_poll_t *poll, int status, int events)
{
	struct blx__stream *stream = poll->data;

	(void)blx__env_does(&stream->uv->env, "connection");
	if (stream->state == STREAM_CONNECTING) {
		on_connected(stream);
		return;
	}
	if (status < 0) {
		on_error(stream, -status);
		return;
	}
	if ((events & UV_WRITABLE) != 0 && stream->out_len > 0) {
		out_send(stream);
		watch(stream);
	}
	if ((events & UV_READABLE) != 0 && stream->state == STREAM_OPEN && !stream->paused) {
		(void)in_read(stream);
	}
}

/* ---- connecting and accepting ---------------------------------------------------- */

static struct blx__stream *stream_create(struct blx__uv *uv)
{
	struct blx__stream *stream = blx__calloc(1, sizeof *stream);

	if (stream == NULL) {
		return NULL;
	}
	stream->uv = uv;
	stream->fd = -1;
	stream->forks = blx__unshared_forks();
	blx__post_init(&stream->written_post, on_written_post, stream);
	blx__post_init(&stream->gone_post, on_ended, stream);
	uv->streams++;
	return stream;
}

static int poll_init(struct blx__stream *stream)
{
	int rv = uv_poll_init(&stream->uv->loop, &stream->poll, stream->fd);

	PRE(!stream->has_poll);

	stream->has_poll = rv == 0;
	stream->poll.data = stream;
	return rv;
}

struct blx__stream *blx__uv_stream_accepted(struct blx__uv *uv, int fd)
{
	struct blx__stream *stream = stream_create(uv);

	if (stream == NULL) {
		blx__unshared_close(fd);
		return NULL;
	}
	stream->fd = fd;
	stream->state = STREAM_OPEN;
	(void)snprintf(stream->peer, sizeof stream->peer, "a client");
	if (poll_init(stream) != 0) {
		uv->streams--;
		blx__unshared_close(fd);
		blx__free(stream);
		return NULL;
	}
	return stream;
}

void blx__uv_accept(struct blx__stream *stream, const struct blx__stream_cbs *cbs, void *data)
{
	PRE(stream->cbs == NULL);

	stream->cbs = cbs;
	stream->data = data;
	watch(stream);
}

/* Makes a socket. If an attempt has failed before, the new socket replaces the old one under
 * the same number, by which libuv knows what it watches. Returns 0 or an errno. */
static int socket_make(struct blx__stream *stream, int family)
{
	int fd = blx__fd_unshared_socket(family);
	int errnum = 0;

	if (fd < 0) {
		return errno;
	}
	if (stream->fd < 0) {
		stream->fd = fd;
		return 0;
	}
	if (stream->has_poll) {
		(void)uv_poll_stop(&stream->poll);
	}
	if (dup3(fd, stream->fd, O_CLOEXEC) < 0) {
		errnum = errno;
	}
	blx__unshared_close(fd);
	return errnum;
}

/* Returns 0 if the attempt is under way, or else an errno. */
static int connect_try(struct blx__stream *stream, const struct sockaddr *address, socklen_t len)
{
	int rv = socket_make(stream, address->sa_family);

	if (rv != 0) {
		return rv;
	}
	if (address->sa_family != AF_UNIX) {
		blx__uv_socket_tune(stream->fd);
	}
	if (connect(stream->fd, address, len) != 0 && errno != EINPROGRESS) {
		return errno;
	}
	stream->state = STREAM_CONNECTING;
	if (!stream->has_poll) {
		rv = poll_init(stream);
	}
	watch(stream);
	return -rv;
}

/* Tries the addresses of a name one after the other, because a host with addresses of two
 * kinds may listen at only one kind. Reports the failure of the last one. */
static void connect_next(struct blx__stream *stream, int errnum)
{
	while (errnum != 0 && stream->found_next != NULL) {
		const struct addrinfo *found = stream->found_next;

		stream->found_next = found->ai_next;
		errnum = connect_try(stream, found->ai_addr, found->ai_addrlen);
	}
	if (errnum != 0) {
		stream_fail(stream, "connect", errnum);
	}
}

static void on_looked_up(
	struct blx__lookup_req *lookup, const struct addrinfo *found, const char *failure)
{
	struct blx__stream *stream = lookup->data;

	PRE(stream->state == STREAM_RESOLVING);

	(void)blx__env_does(&stream->uv->env, "connection");
	if (found == NULL) {
		(void)snprintf(
			stream->text, sizeof stream->text, "look up %s: %s", stream->peer, failure);
		stream_end(stream, BLX_ECONNECT);
		return;
	}
	stream->found_next = found;
	connect_next(stream, EADDRNOTAVAIL);
}

/* getaddrinfo() may wait for many seconds, and cannot be paused. */
static void refuse_name(struct blx__stream *stream)
{
	(void)snprintf(stream->text, sizeof stream->text,
		"connect %s: BLX_NODE_NO_THREADS cannot look up names; use a numeric address",
		stream->peer);
	if (!stream->uv->has_refused_name) { /* members retry often, and do not log why */
		stream->uv->has_refused_name = true;
		blx__log(BLX__LOG_ERROR, "net", "%s", stream->text);
	}
	stream_end(stream, BLX_ECONNECT);
}

static void look_up(struct blx__stream *stream)
{
	int rv;

	if (stream->uv->threads == BLX__UV_THREADS_NONE) {
		refuse_name(stream);
		return;
	}
	stream->lookup = (struct blx__lookup_req){.cb = on_looked_up, .data = stream};
	rv = blx__lookup_start(&stream->uv->lookups, &stream->address, &stream->lookup);
	if (rv != 0) {
		stream_fail(stream, "look up", rv);
	}
}

int blx__uv_connect(struct blx__net *net, const char *address, const struct blx__channel *channel,
	const struct blx__stream_cbs *cbs, void *data, struct blx__stream **ret_stream,
	blx_error *error)
{
	struct blx__address parsed;
	struct blx__stream *stream;
	int rv = blx__address_parse(address, &parsed, error);

	if (rv != 0) {
		return rv;
	}
	if (channel != NULL) {
		return blx__error_set(
			error, BLX_EPERM, "connect %s: there is no key to encrypt with", address);
	}
	stream = stream_create(net->impl);
	if (stream == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "connect %s: out of memory", address);
	}
	stream->cbs = cbs;
	stream->data = data;
	stream->address = parsed;
	(void)snprintf(stream->peer, sizeof stream->peer, "%s", address);
	*ret_stream = stream;
	if (parsed.len == 0) {
		look_up(stream);
		return 0;
	}
	rv = connect_try(stream, (const struct sockaddr *)&stream->address.storage, parsed.len);
	if (rv != 0) {
		/* Reported by on_close, like failures that take longer. */
		stream_fail(stream, "connect", rv);
	}
	return 0;
}

void blx__uv_read_pause(struct blx__stream *stream, bool pause)
{
	stream->paused = pause;
	watch(stream);
}

uint64_t blx__uv_trip_ns(struct blx__stream *stream)
{
	return blx__tcp_trip_ns(stream->fd);
}

bool blx__uv_stats(struct blx__stream *stream, struct blx__stream_stats *ret_stats)
{
	return blx__tcp_stats(stream->fd, ret_stats);
}

void blx__uv_tune_far(struct blx__stream *stream)
{
	blx__tcp_tune_far(stream->fd);
}

void blx__uv_far_end(struct blx__stream *stream, struct blx__far_end *ret_far_end)
{
	struct ucred cred;
	socklen_t len = sizeof cred;
	union {
		struct sockaddr any;
		struct sockaddr_un un;
		struct sockaddr_storage storage; /* ends the path with a NUL */
	} own = {.storage = {0}};
	socklen_t own_len = sizeof own;
	char address[BLX__ADDRESS_TEXT_SIZE];

	*ret_far_end = (struct blx__far_end){
		.kind = BLX__FAR_UNKNOWN, .is_scarce = blx__fd_is_scarce(stream->fd)};
	if (getsockname(stream->fd, &own.any, &own_len) == 0 && own.any.sa_family == AF_UNIX &&
		getsockopt(stream->fd, SOL_SOCKET, SO_PEERCRED, &cred, &len) == 0) {
		ret_far_end->kind = BLX__FAR_USER;
		ret_far_end->uid =
			blx__uid_is_proof(cred.uid, own.un.sun_path) ? cred.uid : BLX__UID_NONE;
		ret_far_end->pid = (uint32_t)cred.pid;
	} else {
		blx__address_of_peer(stream->fd, address);
		(void)snprintf(ret_far_end->address, sizeof ret_far_end->address, "%.55s", address);
	}
}
