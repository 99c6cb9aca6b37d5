/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/uv_stream.h"

#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/unshared_fd.h"
#include "core/os/fd.h"
#include "core/os/trust.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

/* Number of connections that may wait to be accepted. If one user of a unix socket can fill this,
 * nobody else can connect. The system lowers it to its own limit. */
#define BACKLOG 4096

/* Maximum number of connections accepted in one turn, so that a flood of them does not block
 * the loop. */
#define ACCEPT_MAX 64

/* How long a listener pauses if there are no descriptors left. */
#define REST_MS 200

/* The pause between two attempts to resolve the name of a listener. */
#define RESOLVE_MS 1000

struct blx__listener {
	struct blx__uv *uv;
	blx__accept_cb cb;
	void *data;
	int fd;
	bool is_inherited; /* another process may listen on the socket after this one */
	uv_poll_t poll;
	struct blx__timer rest;
	char address[BLX__ADDRESS_TEXT_SIZE];
	char *path; /* owned; of a unix socket, removed when the listener closes */
	/* While its name does not resolve, it has no socket, and poll is not initialized. */
	char text[BLX__ADDRESS_TEXT_SIZE];
	struct blx__lookup_req lookup;
	struct blx__timer retry;
};

static void on_connection(uv_poll_t *poll, int status, int events);

static void on_rested(struct blx__timer *timer)
{
	struct blx__listener *listener = timer->data;

	(void)uv_poll_start(&listener->poll, UV_READABLE, on_connection);
}

static void rest(struct blx__listener *listener)
{
	(void)uv_poll_stop(&listener->poll);
	(void)blx__timer_start_ms(&listener->uv->env, &listener->rest, REST_MS);
}

static void on_connection(uv_poll_t *poll, int status, int events)
{
	struct blx__listener *listener = poll->data;
	unsigned i;

	(void)status;
	(void)events;
	(void)blx__env_does(&listener->uv->env, "accept");
	/* The callback may close the listener. */
	for (i = 0; i < ACCEPT_MAX && !uv_is_closing((uv_handle_t *)poll); i++) {
		struct blx__stream *stream;
		int fd = blx__fd_unshared_accept(listener->fd);

		if (fd < 0 && (errno == EMFILE || errno == ENFILE || errno == ENOMEM ||
				      errno == ENOBUFS)) {
			rest(listener);
			return;
		}
		if (fd < 0) {
			return; /* none is left, or the peer has given up meanwhile */
		}
		if (listener->path == NULL) {
			blx__uv_socket_tune(fd);
		}
		stream = blx__uv_stream_accepted(listener->uv, fd);
		if (stream != NULL) {
			listener->cb(listener, stream, listener->data);
		}
	}
}

/* Returns 0 if a process answers at the unix socket. ECONNREFUSED: a dead process has left it. */
static int probe(const struct blx__address *address)
{
	int fd = blx__fd_socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK);
	int errnum;

	if (fd < 0) {
		return errno;
	}
	errnum = connect(fd, (const struct sockaddr *)&address->storage, address->len) == 0 ? 0
											    : errno;
	(void)close(fd);
	return errnum;
}

static int remove_stale(const struct blx__address *address, const char *text, blx_error *error)
{
	const char *path = ((const struct sockaddr_un *)&address->storage)->sun_path;
	struct stat info;
	int errnum;

	if (lstat(path, &info) != 0) {
		return 0;
	}
	if (!S_ISSOCK(info.st_mode)) {
		return blx__error_set(error, BLX_EINUSE,
			"listen at %s: the path exists, and is not a socket", text);
	}
	errnum = probe(address);
	if (errnum == EACCES) {
		return blx__error_set(error, BLX_EPERM,
			"listen at %s: the socket belongs to uid %u, and uid %u may not connect to "
			"it; remove it if its process has ended",
			text, (unsigned)info.st_uid, (unsigned)geteuid());
	}
	if (errnum != ECONNREFUSED) {
		return blx__error_set(
			error, BLX_EINUSE, "listen at %s: another process listens there", text);
	}
	(void)unlink(path);
	return 0;
}

/* Returns 0 or a value of errno. may_repeat: see blx__owner_give(). */
/* NOLINTNEXTLINE(misc-no-recursion): it repeats once */
static int bind_and_give(
	struct blx__listener *listener, const struct blx__address *address, bool may_repeat)
{
	const struct sockaddr_un *un = (const struct sockaddr_un *)&address->storage;
	struct blx__at at = {.fd = AT_FDCWD, .path = un->sun_path};
	int errnum;

	if (bind(listener->fd, (const struct sockaddr *)un, address->len) != 0) {
		return errno;
	}
	errnum = chmod(at.path, blx__socket_mode()) == 0 ? 0 : errno;
	if (blx__owner_give(listener->uv->data_dir.owner, at, S_IFSOCK) || !may_repeat ||
		unlink(at.path) != 0) {
		return errnum;
	}
	blx__unshared_close(listener->fd);
	listener->fd = blx__fd_unshared_socket(AF_UNIX);
	return listener->fd >= 0 ? bind_and_give(listener, address, false) : errno;
}

static int bind_unix(struct blx__listener *listener, const struct blx__address *address,
	const char *text, blx_error *error)
{
	int rv = remove_stale(address, text, error);
	int errnum = rv == 0 ? bind_and_give(listener, address, true) : 0;

	return errnum == 0 ? rv
			   : blx__error_set(error, blx__code_of_errno(errnum), "listen at %s: %s",
				     text, strerror(errnum));
}

static int bind_tcp(int fd, const struct blx__address *address, const char *text, blx_error *error)
{
	int on = 1;

	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
	if (bind(fd, (const struct sockaddr *)&address->storage, address->len) == 0) {
		return 0;
	}
	if (errno == EADDRINUSE) {
		return blx__error_set(error, BLX_EINUSE,
			"listen at %s: the address is taken by another process", text);
	}
	if (errno == EADDRNOTAVAIL) { /* it may come later, for example by DHCP */
		return blx__error_set(error, BLX_EUNAVAILABLE,
			"listen at %s: this host does not have that address; start again when it "
			"has, "
			"or see --listen",
			text);
	}
	return blx__error_set(error, errno == EACCES ? BLX_EPERM : BLX_EINVAL, "listen at %s: %s",
		text, strerror(errno));
}

static int listen_fd(struct blx__listener *listener, const struct blx__address *address,
	const char *text, blx_error *error)
{
	int rv;

	listener->fd = blx__fd_unshared_socket(address->storage.ss_family);
	if (listener->fd < 0) {
		return blx__error_set(error, BLX_EBUSY, "listen at %s: %s", text, strerror(errno));
	}
	rv = address->is_unix ? bind_unix(listener, address, text, error)
			      : bind_tcp(listener->fd, address, text, error);
	if (rv != 0) {
		return rv;
	}
	if (address->is_unix) {
		listener->path = blx__strdup(text + strlen("unix:"));
		if (listener->path == NULL) {
			return blx__error_set(
				error, BLX_ENOMEM, "listen at %s: out of memory", text);
		}
	}
	if (listen(listener->fd, BACKLOG) != 0) {
		return blx__error_set(error, BLX_EINUSE, "listen at %s: %s", text, strerror(errno));
	}
	blx__address_of_socket(listener->fd, listener->address);
	return 0;
}

/* Takes a socket that this process was started with, "fd:N", as systemd passes it. */
static int take_fd(struct blx__listener *listener, const char *text, blx_error *error)
{
	char *end;
	long fd = strtol(text + strlen("fd:"), &end, 10);
	int listens = 0;
	socklen_t len = sizeof listens;
	int flags;

	if (*end != '\0' || fd < 3 || fd > INT_MAX ||
		getsockopt((int)fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &len) != 0 || !listens) {
		return blx__error_set(error, BLX_EINVAL, "listen at %s: no listening socket", text);
	}
	listener->fd = (int)fd;
	listener->is_inherited = true;
	blx__unshared_add(listener->fd);
	flags = fcntl(listener->fd, F_GETFL);
	if (fcntl(listener->fd, F_SETFL, flags | O_NONBLOCK) != 0 ||
		fcntl(listener->fd, F_SETFD, FD_CLOEXEC) != 0) {
		return blx__error_set(error, BLX_EIO, "listen at %s: %s", text, strerror(errno));
	}
	blx__address_of_socket(listener->fd, listener->address);
	return 0;
}

static bool is_fd(const char *text)
{
	return strncmp(text, "fd:", 3) == 0;
}

static void listener_free(struct blx__listener *listener)
{
	if (listener->fd >= 0 && !listener->is_inherited) {
		/* A new child of the host may have a copy, which would keep the address in use. */
		(void)shutdown(listener->fd, SHUT_RDWR);
	}
	if (listener->fd >= 0) {
		blx__unshared_close(listener->fd);
	}
	blx__free(listener->path);
	blx__free(listener);
}

static int watch(struct blx__listener *listener, blx_error *error)
{
	if (uv_poll_init(&listener->uv->loop, &listener->poll, listener->fd) != 0) {
		return blx__error_set(
			error, BLX_EBUSY, "listen at %s: cannot be watched", listener->text);
	}
	listener->poll.data = listener;
	(void)uv_poll_start(&listener->poll, UV_READABLE, on_connection);
	return 0;
}

/* ---- names ---- */

static void log_resolved(const struct blx__listener *listener, const struct addrinfo *used)
{
	if (blx__address_on_loopback(used->ai_addr) &&
		strncmp(listener->text, "localhost", 9) != 0) {
		blx__log(BLX__LOG_WARN, "net",
			"listen at %s: of this host's addresses, the name resolves only to "
			"loopback, "
			"%s, which other hosts cannot reach; correct /etc/hosts and restart, or "
			"use --listen 0.0.0.0%s",
			listener->text, listener->address, strrchr(listener->address, ':'));
	} else {
		blx__log(BLX__LOG_INFO, "net", "listen at %s: that is %s", listener->text,
			listener->address);
	}
}

/* Listens at the first answer that is an address of this host. */
static int listen_found(
	struct blx__listener *listener, const struct addrinfo *found, blx_error *error)
{
	const struct addrinfo *at = NULL;
	blx_error why = BLX_ERROR_INIT;
	int rv = BLX_EUNAVAILABLE;

	while (rv != BLX_EINUSE && (at = blx__address_next(found, at)) != NULL) {
		struct blx__address address = {.len = at->ai_addrlen};

		memcpy(&address.storage, at->ai_addr, at->ai_addrlen);
		rv = listen_fd(listener, &address, listener->text, &why);
		rv = rv != 0 ? rv : watch(listener, &why);
		if (rv == 0) {
			log_resolved(listener, at);
			return 0;
		}
		if (listener->fd >= 0) {
			blx__unshared_close(listener->fd);
		}
		listener->fd = -1;
		listener->address[0] = '\0';
	}
	blx__error_copy(error, &why);
	return rv;
}

static void retry_later(struct blx__listener *listener)
{
	(void)blx__timer_start_ms(&listener->uv->env, &listener->retry, RESOLVE_MS);
}

static void on_resolved(
	struct blx__lookup_req *req, const struct addrinfo *found, const char *failure)
{
	struct blx__listener *listener = req->data;
	blx_error why = BLX_ERROR_INIT;

	if (failure != NULL) {
		retry_later(listener);
	} else if (listen_found(listener, found, &why) != 0) {
		blx__log(BLX__LOG_WARN, "net", "%s", why.message);
		(void)blx__timer_start_ms(&listener->uv->env, &listener->retry, 10UL * RESOLVE_MS);
	}
	blx__lookup_release(req);
}

static void on_retry(struct blx__timer *timer)
{
	struct blx__listener *listener = timer->data;
	struct blx__address address;

	listener->lookup = (struct blx__lookup_req){.cb = on_resolved, .data = listener};
	if (blx__address_parse(listener->text, &address, NULL) != 0 ||
		blx__lookup_start(&listener->uv->lookups, &address, &listener->lookup) != 0) {
		retry_later(listener);
	}
}

/* The first lookup may block, because the loop does not run yet. Later ones need a thread. */
static int listen_name(
	struct blx__listener *listener, const struct blx__address *address, blx_error *error)
{
	BLX__RESERVE_STDIO; /* the resolver opens files and sockets */
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE};
	struct addrinfo *found;
	int rv = getaddrinfo(address->host, address->port, &hints, &found);

	if (rv == 0) {
		rv = listen_found(listener, found, error);
		freeaddrinfo(found);
		return rv;
	}
	if (listener->uv->threads == BLX__UV_THREADS_NONE) {
		return blx__error_set(error, BLX_EUNAVAILABLE,
			"listen at %s: %s; start again when the name resolves", listener->text,
			gai_strerror(rv));
	}
	blx__log(BLX__LOG_WARN, "net", "listen at %s: %s; trying again until the name resolves",
		listener->text, gai_strerror(rv));
	retry_later(listener);
	return 0;
}

/* ---- the table ---- */

static int uv_net_listen(struct blx__net *net, const char *text, blx__accept_cb cb, void *data,
	struct blx__listener **ret_listener, blx_error *error)
{
	struct blx__listener *listener = blx__calloc(1, sizeof *listener);
	struct blx__address address;
	int rv = is_fd(text) ? 0 : blx__address_parse(text, &address, error);

	if (rv != 0 || listener == NULL) {
		blx__free(listener);
		return rv != 0 ? rv
			       : blx__error_set(
					 error, BLX_ENOMEM, "listen at %s: out of memory", text);
	}
	*listener = (struct blx__listener){.uv = net->impl, .cb = cb, .data = data, .fd = -1};
	blx__timer_init(&listener->rest, on_rested, listener);
	blx__timer_init(&listener->retry, on_retry, listener);
	(void)snprintf(listener->text, sizeof listener->text, "%s", text);
	if (!is_fd(text) && address.len == 0) {
		rv = listen_name(listener, &address, error);
	} else {
		rv = is_fd(text) ? take_fd(listener, text, error)
				 : listen_fd(listener, &address, text, error);
		rv = rv != 0 ? rv : watch(listener, error);
	}
	if (rv != 0) {
		listener_free(listener);
		return rv;
	}
	listener->uv->streams++;
	*ret_listener = listener;
	return 0;
}

static const char *uv_listener_address(struct blx__listener *listener)
{
	return listener->address;
}

static void uv_set_trust(struct blx__net *net, const struct blx__trust *trust)
{
	(void)net; /* it has no key */
	(void)trust;
}

static void on_listener_closed(uv_handle_t *handle)
{
	listener_free(handle->data);
}

static void uv_listener_close(struct blx__listener *listener)
{
	if (listener->path != NULL) {
		(void)unlink(listener->path);
	}
	blx__timer_stop(&listener->uv->env, &listener->rest);
	INVARIANT(listener->uv->streams > 0);
	listener->uv->streams--;
	if (listener->fd < 0) {
		blx__timer_stop(&listener->uv->env, &listener->retry);
		blx__lookup_release(&listener->lookup);
		listener_free(listener);
		return;
	}
	uv_close((uv_handle_t *)&listener->poll, on_listener_closed);
}

const struct blx__net_ops blx__uv_net_ops = {
	.listen = uv_net_listen,
	.listener_address = uv_listener_address,
	.set_trust = uv_set_trust,
	.listener_close = uv_listener_close,
	.connect = blx__uv_connect,
	.accept = blx__uv_accept,
	.write = blx__uv_write,
	.read_pause = blx__uv_read_pause,
	.far_end = blx__uv_far_end,
	.trip_ns = blx__uv_trip_ns,
	.stats = blx__uv_stats,
	.tune_far = blx__uv_tune_far,
	.close = blx__uv_close,
};
