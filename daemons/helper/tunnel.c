/* SPDX-License-Identifier: Apache-2.0 */
#include "tunnel.h"

#include "qmp.h"

#include "core/base/assert.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define AGAIN 1

/* The target serves one connection at a time, so a stranger's must end soon. The source waits for
 * several of these. */
#define ACCEPT_MS  5000
#define CONNECT_MS 60000

#define STREAM_MAX ((size_t)2 << 30) /* the digests of 67 million files */

static int lose(struct tunnel *tunnel)
{
	return request_fail(
		tunnel->request, BLX_ECONNECT, "the connection to the other host was lost");
}

/* Takes the result of a call of TLS. Returns 0, AGAIN or a code. */
static int result_of(struct tunnel *tunnel, int result)
{
	int cause = result == 1 ? SSL_ERROR_NONE : SSL_get_error(tunnel->ssl, result);

	if (cause == SSL_ERROR_WANT_READ || cause == SSL_ERROR_WANT_WRITE) {
		tunnel->wanted |= cause == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT;
		return AGAIN;
	}
	ERR_clear_error();
	return cause == SSL_ERROR_NONE ? 0 : lose(tunnel);
}

/* Waits for what TLS wants, or for one of the further descriptors, which follow the first two. */
static int await(struct tunnel *tunnel, struct pollfd *fds, size_t count, int ms)
{
	fds[0] = (struct pollfd){.fd = tunnel->request->in, .events = POLLRDHUP};
	fds[1] = (struct pollfd){
		.fd = tunnel->wanted != 0 ? tunnel->fd : -1, .events = tunnel->wanted};
	tunnel->wanted = 0;
	(void)poll(fds, count, ms);
	return fds[0].revents != 0 ? request_wait(tunnel->request, 0) : 0;
}

int tunnel_check(struct tunnel *tunnel)
{
	struct pollfd peer = {.fd = tunnel->fd, .events = POLLRDHUP};

	return poll(&peer, 1, 0) > 0 ? lose(tunnel) : request_wait(tunnel->request, 0);
}

/* ---- the handshake -------------------------------------------------------------- */

static unsigned give_psk(SSL *ssl, const char *identity, unsigned char *ret_psk, unsigned size)
{
	const struct tunnel *tunnel = SSL_get_app_data(ssl);

	PRE(size >= PSK_SIZE);

	memcpy(ret_psk, tunnel->psk, PSK_SIZE);
	return PSK_SIZE;
}

static unsigned offer_psk(SSL *ssl, const char *hint, char *ret_identity, unsigned identity_size,
	unsigned char *ret_psk, unsigned size)
{
	(void)snprintf(ret_identity, identity_size, "blixard");
	return give_psk(ssl, ret_identity, ret_psk, size);
}

/* No certificate is trusted, so only the pre-shared key can prove the peer. */
static SSL *make_ssl(bool is_server)
{
	SSL_CTX *context = SSL_CTX_new(is_server ? TLS_server_method() : TLS_client_method());
	SSL *ssl = NULL;

	if (context != NULL && SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1 &&
		SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256") == 1 &&
		SSL_CTX_set_num_tickets(context, 0) == 1) {
		if (is_server) {
			SSL_CTX_set_psk_server_callback(context, give_psk);
		} else {
			SSL_CTX_set_psk_client_callback(context, offer_psk);
			SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
		}
		SSL_CTX_set_read_ahead(context, 1);
		ssl = SSL_new(context);
	}
	SSL_CTX_free(context);
	return ssl;
}

/* Either side may be silent for hours while it reads files, so only TCP can find a dead peer. */
static void tune(int fd)
{
	static const struct {
		int level;
		int name;
		int value;
	} options[] = {{SOL_SOCKET, SO_KEEPALIVE, 1}, {IPPROTO_TCP, TCP_NODELAY, 1},
		{IPPROTO_TCP, TCP_KEEPIDLE, 10}, {IPPROTO_TCP, TCP_KEEPINTVL, 5},
		{IPPROTO_TCP, TCP_KEEPCNT, 4}};

	for (size_t i = 0; i < sizeof options / sizeof options[0]; i++) {
		(void)setsockopt(fd, options[i].level, options[i].name, &options[i].value,
			sizeof options[i].value);
	}
	(void)fcntl(fd, F_SETFL, O_NONBLOCK);
}

int tunnel_open(struct tunnel *tunnel, struct request *request, int fd, const uint8_t psk[PSK_SIZE],
	bool is_server)
{
	int64_t until_ms = now_ms() + (is_server ? ACCEPT_MS : CONNECT_MS);
	struct pollfd fds[2];
	int rv;

	*tunnel = (struct tunnel){.request = request, .fd = fd, .ssl = make_ssl(is_server)};
	memcpy(tunnel->psk, psk, PSK_SIZE);
	tune(fd);
	if (tunnel->ssl == NULL || SSL_set_fd(tunnel->ssl, fd) != 1 ||
		SSL_set_app_data(tunnel->ssl, tunnel) != 1) {
		return BLX_ENOMEM;
	}
	while ((rv = result_of(tunnel, (is_server ? SSL_accept : SSL_connect)(tunnel->ssl))) ==
			AGAIN &&
		now_ms() < until_ms) {
		if (await(tunnel, fds, 2, 1000) != 0) {
			return BLX_ECANCELED;
		}
	}
	return rv == 0 ? 0
		       : request_fail(request, BLX_ECONNECT,
				 "the TLS handshake with the other host has failed; migrate again");
}

void tunnel_close(struct tunnel *tunnel)
{
	SSL_free(tunnel->ssl);
	(void)close(tunnel->fd);
}

/* ---- frames --------------------------------------------------------------------- */

static void frame_seal(struct tunnel_frame *frame, size_t len)
{
	PRE(len <= TUNNEL_FRAME_MAX);

	frame->bytes[0] = (uint8_t)(len >> 8);
	frame->bytes[1] = (uint8_t)len;
	frame->len = 2 + len;
}

/* Sends the frame out, and empties it. Returns 0, AGAIN or a code. */
static int flush(struct tunnel *tunnel)
{
	size_t count;
	int rv = result_of(
		tunnel, SSL_write_ex(tunnel->ssl, tunnel->out.bytes, tunnel->out.len, &count));

	tunnel->out.len = rv == 0 ? 0 : tunnel->out.len;
	return rv;
}

/* Completes the frame in, unless it is complete. Returns 0, AGAIN or a code. */
static int fill(struct tunnel *tunnel)
{
	struct tunnel_frame *in = &tunnel->in;

	for (;;) {
		size_t size = 2 + (in->len >= 2 ? (size_t)in->bytes[0] << 8 | in->bytes[1] : 0);
		size_t count = 0;
		int rv;

		if (size > sizeof in->bytes) {
			return lose(tunnel);
		}
		if (in->len == size) {
			return 0;
		}
		rv = result_of(tunnel,
			SSL_read_ex(tunnel->ssl, in->bytes + in->len, size - in->len, &count));
		if (rv != 0) {
			return rv;
		}
		in->len += count;
		in->done = 2;
	}
}

static int complete(struct tunnel *tunnel, int (*step)(struct tunnel *tunnel))
{
	struct pollfd fds[2];
	int rv;

	while ((rv = step(tunnel)) == AGAIN) {
		if (await(tunnel, fds, 2, -1) != 0) {
			return BLX_ECANCELED;
		}
	}
	return rv;
}

/* ---- whole streams -------------------------------------------------------------- */

int tunnel_write(struct tunnel *tunnel, const void *bytes, size_t len)
{
	size_t done = 0;
	size_t part;
	int rv;

	do {
		part = len - done < TUNNEL_FRAME_MAX ? len - done : TUNNEL_FRAME_MAX;
		if (part > 0) {
			memcpy(tunnel->out.bytes + 2, (const uint8_t *)bytes + done, part);
		}
		frame_seal(&tunnel->out, part);
		done += part;
		rv = complete(tunnel, flush);
	} while (rv == 0 && part > 0);
	return rv;
}

int tunnel_read(struct tunnel *tunnel, struct blx__buf *buf)
{
	size_t part;

	do {
		int rv = complete(tunnel, fill);

		if (rv != 0) {
			return rv;
		}
		part = tunnel->in.len - 2;
		blx__buf_append(buf, tunnel->in.bytes + 2, part);
		tunnel->in.len = 0;
		if (!blx__buf_ok(buf) || buf->len > STREAM_MAX) {
			return BLX_ENOMEM;
		}
	} while (part > 0);
	return 0;
}

int tunnel_send(struct tunnel *tunnel, json_t *message)
{
	char *text = json_dumps(message, JSON_COMPACT);
	int rv = text != NULL ? tunnel_write(tunnel, text, strlen(text)) : BLX_ENOMEM;

	free(text);
	json_decref(message);
	return rv;
}

int tunnel_receive(struct tunnel *tunnel, json_t **ret_message)
{
	struct blx__buf text;
	json_t *message = NULL;
	int rv;

	blx__buf_init(&text);
	rv = tunnel_read(tunnel, &text);
	if (rv == 0 && text.len > 0) {
		message = json_loadb((const char *)text.data, text.len, 0, NULL);
	}
	blx__buf_finish(&text);
	if (rv == 0 && !json_is_object(message)) {
		json_decref(message);
		return request_fail(tunnel->request, BLX_EPROTO,
			"the other host has sent no JSON object; install the same release on both");
	}
	if (rv == 0) {
		*ret_message = message;
	}
	return rv;
}

/* ---- the streams of a program --------------------------------------------------- */

static void close_end(int *fd)
{
	if (*fd >= 0) {
		(void)close(*fd);
		*fd = -1;
	}
}

/* Returns 0 if it has passed something on, AGAIN, or a code. */
static int relay_out(struct tunnel *tunnel, struct tunnel_relay *relay)
{
	ssize_t count;

	if (tunnel->out.len > 0) {
		return flush(tunnel);
	}
	if (relay->from < 0) {
		return AGAIN;
	}
	count = read(relay->from, tunnel->out.bytes + 2, TUNNEL_FRAME_MAX);
	if (count < 0 && (errno == EAGAIN || errno == EINTR)) {
		return AGAIN;
	}
	if (count <= 0) {
		close_end(&relay->from);
	}
	frame_seal(&tunnel->out, count > 0 ? (size_t)count : 0);
	return 0;
}

/* Likewise. Discards what a program that has ended cannot take. */
static int relay_in(struct tunnel *tunnel, struct tunnel_relay *relay)
{
	struct tunnel_frame *in = &tunnel->in;
	int rv = relay->to >= 0 ? fill(tunnel) : AGAIN;
	ssize_t count;

	if (rv != 0) {
		return rv;
	}
	if (in->len == 2) {
		close_end(&relay->to);
		in->len = 0;
		return 0;
	}
	count = write(relay->to, in->bytes + in->done, in->len - in->done);
	if (count < 0 && (errno == EAGAIN || errno == EINTR)) {
		return AGAIN;
	}
	in->done = count >= 0 ? in->done + (size_t)count : in->len;
	in->len = in->done < in->len ? in->len : 0;
	return 0;
}

static bool has_whole_frame(const struct tunnel_frame *in)
{
	return in->len > 2 && in->len == 2 + ((size_t)in->bytes[0] << 8 | in->bytes[1]);
}

int tunnel_relay(struct tunnel *tunnel, struct tunnel_relay *relay)
{
	int rv = 0;

	(void)fcntl(relay->from, F_SETFL, O_NONBLOCK);
	(void)fcntl(relay->to, F_SETFL, O_NONBLOCK);
	while (rv == 0 && (relay->from >= 0 || relay->to >= 0 || tunnel->out.len > 0)) {
		int sent = relay_out(tunnel, relay);
		int got = sent >= 0 ? relay_in(tunnel, relay) : sent;
		struct pollfd fds[5] = {
			[2] = {.fd = tunnel->out.len == 0 ? relay->from : -1, .events = POLLIN},
			[3] = {.fd = has_whole_frame(&tunnel->in) ? relay->to : -1,
				.events = POLLOUT},
			[4] = {.fd = relay->other, .events = POLLIN}};

		rv = got < 0 ? got : await(tunnel, fds, 5, sent == AGAIN && got == AGAIN ? -1 : 0);
		if (rv == 0 && fds[4].revents != 0) {
			rv = relay->on_other(relay);
		}
	}
	close_end(&relay->from);
	close_end(&relay->to);
	return rv;
}
