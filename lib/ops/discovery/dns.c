/* SPDX-License-Identifier: Apache-2.0 */
/* The sockets and the thread of the name server. No peer can make it wait. */
#include "core/base/opts.h"
#include "core/base/thread_create.h"
#include "core/base/unshared_fd.h"
#include "ops/base/timeout.h"
#include "ops/discovery/dns_cache.h"
#include "ops/discovery/dns_forward.h"
#include "ops/discovery/dns_relay.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define STREAMS_MAX 64
#define STREAM_MS   10000 /* for each query and its answer */
#define TICK_MS     1000

enum { STOP, UDP, TCP, SOCKETS };

/* A connection. Each message in it follows its length of two bytes. */
struct stream {
	int fd; /* -1: unused */
	int64_t until_ms;
	uint8_t in[2 + DNS_QUERY_MAX];
	size_t in_len;
	struct dns_forward *forward; /* owned; NULL: no other server has the query */
	uint8_t *out;                /* owned; NULL: a query is being read */
	size_t out_len;
	size_t out_sent;
};

struct blx_dns {
	struct dns_cache cache;
	int fds[SOCKETS];
	struct dns_relay
		*relay; /* owned; NULL: the port is not DNS_PORT, so nothing is forwarded */
	struct stream streams[STREAMS_MAX];
	uint64_t answers;
	int64_t accept_ms; /* no connection is accepted before this time */
	pthread_t thread;
	bool has_thread;
};

/* The turn is scattered, because clients ask for A and AAAA in pairs. */
static uint8_t *answer(blx_dns *dns, const uint8_t *query, size_t len, bool is_tcp, size_t *ret_len)
{
	struct dns_source source = blx__dns_cache_source(&dns->cache);
	uint64_t turn = ++dns->answers * UINT64_C(0x9e3779b97f4a7c15);

	turn = (turn ^ turn >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
	return blx__dns_answer(&source, query, len, is_tcp, (size_t)(turn >> 40), ret_len);
}

/* ---- UDP ------------------------------------------------------------------------ */

/* Returns false if no query waits. */
static bool datagram_serve(blx_dns *dns)
{
	struct dns_datagram datagram;
	uint8_t *wire;
	size_t len;

	if (dns->relay != NULL ? !blx__dns_relay_receive(dns->relay, &datagram)
			       : !blx__dns_datagram_receive(dns->fds[UDP], &datagram)) {
		return false;
	}
	wire = answer(dns, datagram.query, datagram.len, false, &len);
	if (wire != NULL) {
		blx__dns_datagram_answer(dns->fds[UDP], &datagram.envelope, wire, len);
	}
	free(wire);
	return true;
}

/* ---- TCP ------------------------------------------------------------------------ */

static void stream_close(struct stream *stream)
{
	if (stream->fd >= 0) {
		(void)close(stream->fd);
	}
	blx__dns_forward_destroy(stream->forward);
	free(stream->out);
	*stream = (struct stream){.fd = -1};
}

/* A new connection replaces the oldest if there is no room. */
static void stream_accept(blx_dns *dns)
{
	int fd = accept4(dns->fds[TCP], NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	struct stream *oldest = dns->streams;

	if (fd < 0) { /* without descriptors, the socket would stay readable */
		dns->accept_ms = errno != EAGAIN && errno != ECONNABORTED
					 ? blx__timeout_clock_ms() + TICK_MS
					 : 0;
		return;
	}
	for (size_t i = 0; i < STREAMS_MAX; i++) {
		oldest = dns->streams[i].until_ms < oldest->until_ms ? &dns->streams[i] : oldest;
	}
	stream_close(oldest);
	oldest->fd = fd;
	oldest->until_ms = blx__timeout_clock_ms() + STREAM_MS;
}

/* These return false if the stream has ended. */
static bool stream_write(struct stream *stream)
{
	ssize_t len = send(stream->fd, stream->out + stream->out_sent,
		stream->out_len - stream->out_sent, MSG_NOSIGNAL);

	if (len < 0) {
		return errno == EAGAIN || errno == EINTR;
	}
	stream->out_sent += (size_t)len;
	if (stream->out_sent == stream->out_len) {
		free(stream->out);
		stream->out = NULL;
		stream->in_len = stream->out_sent = 0;
		stream->until_ms = blx__timeout_clock_ms() + STREAM_MS;
	}
	return true;
}

static size_t stream_wants(const struct stream *stream)
{
	return stream->in_len < 2 ? 2 : 2 + (size_t)(stream->in[0] << 8 | stream->in[1]);
}

static bool stream_answer(struct stream *stream, const uint8_t *wire, size_t len)
{
	stream->out = malloc(2 + len);
	if (stream->out == NULL) {
		return false;
	}
	stream->out[0] = (uint8_t)(len >> 8);
	stream->out[1] = (uint8_t)len;
	memcpy(stream->out + 2, wire, len);
	stream->out_len = 2 + len;
	return true;
}

static bool stream_route(
	const blx_dns *dns, const struct stream *stream, struct dns_route *ret_route)
{
	union dns_address peer = {.any.sa_family = AF_UNSPEC};
	union dns_address own = peer;

	return dns->relay != NULL && blx__dns_is_foreign(stream->in + 2, stream->in_len - 2) &&
	       getpeername(stream->fd, &peer.any, &(socklen_t){sizeof peer}) == 0 &&
	       getsockname(stream->fd, &own.any, &(socklen_t){sizeof own}) == 0 &&
	       blx__dns_route_find(&peer, &own, ret_route);
}

static bool stream_read(blx_dns *dns, struct stream *stream)
{
	ssize_t got = recv(
		stream->fd, stream->in + stream->in_len, stream_wants(stream) - stream->in_len, 0);
	struct dns_route route;
	bool has_answer;
	uint8_t *wire;
	size_t len;

	if (got <= 0) {
		return got < 0 && (errno == EAGAIN || errno == EINTR);
	}
	stream->in_len += (size_t)got;
	if (stream->in_len < stream_wants(stream)) {
		return stream_wants(stream) <= sizeof stream->in;
	}
	if (stream_route(dns, stream, &route)) {
		stream->forward =
			blx__dns_forward_create(&route, stream->in + 2, stream->in_len - 2, true);
		stream->until_ms += 2 * (int64_t)route.timeout_ms;
		return stream->forward != NULL;
	}
	wire = answer(dns, stream->in + 2, stream->in_len - 2, true, &len);
	has_answer = wire != NULL && stream_answer(stream, wire, len);
	free(wire);
	return has_answer && stream_write(stream);
}

static bool stream_forward(struct stream *stream, bool is_ready)
{
	size_t len;
	const uint8_t *wire = blx__dns_forward_step(stream->forward, is_ready, &len);
	bool has_answer;

	if (wire == NULL) {
		return true;
	}
	has_answer = stream_answer(stream, wire, len);
	blx__dns_forward_destroy(stream->forward);
	stream->forward = NULL;
	return has_answer && stream_write(stream);
}

static void stream_serve(blx_dns *dns, struct stream *stream, bool is_ready)
{
	bool goes_on = true;

	if (stream->forward != NULL) {
		goes_on = stream_forward(stream, is_ready);
	} else if (is_ready) {
		goes_on = stream->out != NULL ? stream_write(stream) : stream_read(dns, stream);
	}
	if (stream->fd >= 0 && (!goes_on || stream->until_ms <= blx__timeout_clock_ms())) {
		stream_close(stream);
	}
}

/* ---- the thread ----------------------------------------------------------------- */

static void await(const blx_dns *dns, struct pollfd fds[SOCKETS + STREAMS_MAX])
{
	bool accepts = dns->accept_ms <= blx__timeout_clock_ms();
	int timeout_ms = accepts ? -1 : TICK_MS;

	for (size_t i = 0; i < SOCKETS; i++) {
		fds[i] = (struct pollfd){
			.fd = i != TCP || accepts ? dns->fds[i] : -1, .events = POLLIN};
	}
	if (dns->relay != NULL) {
		fds[UDP].fd = blx__dns_relay_fd(dns->relay);
	}
	for (size_t i = 0; i < STREAMS_MAX; i++) {
		const struct stream *stream = &dns->streams[i];

		fds[SOCKETS + i] = (struct pollfd){
			.fd = stream->fd, .events = stream->out != NULL ? POLLOUT : POLLIN};
		timeout_ms = stream->fd >= 0 && timeout_ms < 0 ? TICK_MS : timeout_ms;
		if (stream->forward != NULL) {
			fds[SOCKETS + i] = blx__dns_forward_poll(stream->forward, &timeout_ms);
		}
	}
	(void)poll(fds, SOCKETS + STREAMS_MAX, timeout_ms);
}

static void *serve(void *data)
{
	struct pollfd fds[SOCKETS + STREAMS_MAX];
	blx_dns *dns = data;

	for (await(dns, fds); fds[STOP].revents == 0; await(dns, fds)) {
		for (int i = 0; fds[UDP].revents != 0 && i < DNS_BURST && datagram_serve(dns);
			i++) {
		}
		for (size_t i = 0; i < STREAMS_MAX; i++) {
			stream_serve(dns, &dns->streams[i], fds[SOCKETS + i].revents != 0);
		}
		if (fds[TCP].revents != 0) {
			stream_accept(dns);
		}
	}
	return NULL;
}

/* ---- start and stop ------------------------------------------------------------- */

static bool enable(int fd, int level, int option)
{
	static const int on = 1;

	return setsockopt(fd, level, option, &on, sizeof on) == 0;
}

/* Returns 0 or an errno. Only TCP may reuse the address: two servers could share it by UDP. */
static int sockets_open(blx_dns *dns, const struct addrinfo *at)
{
	int *fds = dns->fds;
	bool ok = (fds[STOP] = eventfd(0, EFD_CLOEXEC)) >= 0;

	ok = ok &&
	     (fds[UDP] = socket(at->ai_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)) >= 0;
	ok = ok &&
	     (fds[TCP] = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)) >= 0;
	ok = ok && (at->ai_family == AF_INET ? enable(fds[UDP], IPPROTO_IP, IP_PKTINFO)
					     : enable(fds[UDP], IPPROTO_IPV6, IPV6_RECVPKTINFO));
	ok = ok && bind(fds[UDP], at->ai_addr, at->ai_addrlen) == 0 &&
	     enable(fds[TCP], SOL_SOCKET, SO_REUSEADDR) &&
	     bind(fds[TCP], at->ai_addr, at->ai_addrlen) == 0 && listen(fds[TCP], SOMAXCONN) == 0;
	for (size_t i = 0; i < SOCKETS; i++) {
		blx__unshared_add(fds[i]);
	}
	return ok ? 0 : errno;
}

static int start(blx_dns *dns, const char *address, blx_error *error)
{
	struct addrinfo hints = {
		.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV};
	char host[ENDPOINT_HOST_SIZE];
	const char *port = blx__host_split(address, host);
	unsigned long number = port != NULL ? strtoul(port, NULL, 10) : 0;
	struct addrinfo *found;
	int errnum;

	if (number == 0 || number > UINT16_MAX || getaddrinfo(host, port, &hints, &found) != 0) {
		return blx__error_set(error, BLX_EINVAL,
			"dns %.100s: the address must be IP:PORT, such as 127.0.0.1:8600", address);
	}
	errnum = sockets_open(dns, found);
	freeaddrinfo(found);
	if (errnum == 0 && number == DNS_PORT) {
		errnum = blx__dns_relay_create(dns->fds[UDP], dns->fds[STOP], &dns->relay);
	}
	errnum = errnum != 0 ? errnum : blx__thread_create(&dns->thread, NULL, serve, dns);
	dns->has_thread = errnum == 0;
	return errnum == 0 ? 0
			   : blx__error_set(error, BLX_ECONNECT, "dns %.100s: %s%s", address,
				     strerror(errnum),
				     errnum == EACCES ? "; use a port above 1023" : "");
}

int blx_dns_start(blx_client *client, const blx_dns_opts *opts, blx_dns **ret_dns, blx_error *error)
{
	blx_dns_opts how;
	blx_dns *dns;
	int rv;

	BLX__ENTER(error);
	if (BLX__OPTS(&how, opts, BLX_DNS_OPTS_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	if (client == NULL || how.address == NULL || ret_dns == NULL) {
		return blx__error_set(error, BLX_EINVAL, "dns: client, address or ret_dns is NULL");
	}
	dns = calloc(1, sizeof *dns);
	if (dns == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "dns %.100s: out of memory", how.address);
	}
	dns->cache.resolver = (struct resolver){.client = client, .policy = REFUSE_IF_UNSURE};
	dns->fds[STOP] = dns->fds[UDP] = dns->fds[TCP] = -1;
	for (size_t i = 0; i < STREAMS_MAX; i++) {
		dns->streams[i].fd = -1;
	}
	rv = start(dns, how.address, error);
	if (rv != 0) {
		blx_dns_free(dns);
		return rv;
	}
	*ret_dns = dns;
	return 0;
}

void blx_dns_free(blx_dns *dns)
{
	if (dns == NULL) {
		return;
	}
	if (dns->fds[STOP] >= 0) {
		(void)eventfd_write(dns->fds[STOP], 1);
	}
	if (dns->has_thread) {
		(void)pthread_join(dns->thread, NULL);
	}
	blx__dns_relay_destroy(dns->relay);
	for (size_t i = 0; i < STREAMS_MAX; i++) {
		stream_close(&dns->streams[i]);
	}
	for (size_t i = 0; i < SOCKETS; i++) {
		if (dns->fds[i] >= 0) {
			blx__unshared_close(dns->fds[i]);
		}
	}
	blx__dns_cache_finish(&dns->cache);
	free(dns);
}
