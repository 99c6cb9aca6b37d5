/* SPDX-License-Identifier: Apache-2.0 */
/* The sockets and the thread of the name server. No peer can make it wait. */
#include "core/base/opts.h"
#include "ops/base/timeout.h"
#include "ops/discovery/dns_cache.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define QUERY_MAX   1232
#define STREAMS_MAX 64
#define STREAM_MS   10000 /* for each query and its answer */
#define TICK_MS     1000
#define BURST       32 /* datagrams before the streams have their turn */

enum { STOP, UDP, TCP, SOCKETS };

/* A connection. Each message in it follows its length of two bytes. */
struct stream {
	int fd; /* -1: unused */
	int64_t until_ms;
	uint8_t in[2 + QUERY_MAX];
	size_t in_len;
	uint8_t *out; /* owned; NULL: a query is being read */
	size_t out_len;
	size_t out_sent;
};

struct blx_dns {
	struct dns_cache cache;
	int fds[SOCKETS];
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

/* The answer has the control message of the query, so it comes from the address that was asked.
 * Returns false if no query waits. */
static bool datagram_serve(blx_dns *dns)
{
	_Alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(sizeof(struct in6_pktinfo))] = {0};
	struct sockaddr_storage peer;
	uint8_t query[QUERY_MAX];
	struct iovec bytes = {.iov_base = query, .iov_len = sizeof query};
	struct msghdr message = {.msg_name = &peer,
		.msg_namelen = sizeof peer,
		.msg_iov = &bytes,
		.msg_iovlen = 1,
		.msg_control = control,
		.msg_controllen = sizeof control};
	ssize_t len = recvmsg(dns->fds[UDP], &message, 0);

	if (len < 0) {
		return false;
	}
	bytes.iov_base = answer(dns, query, (size_t)len, false, &bytes.iov_len);
	if (bytes.iov_base != NULL) {
		(void)sendmsg(dns->fds[UDP], &message, 0);
	}
	free(bytes.iov_base);
	return true;
}

/* ---- TCP ------------------------------------------------------------------------ */

static void stream_close(struct stream *stream)
{
	if (stream->fd >= 0) {
		(void)close(stream->fd);
	}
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

/* Both return false if the stream has ended. */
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
		*stream = (struct stream){
			.fd = stream->fd, .until_ms = blx__timeout_clock_ms() + STREAM_MS};
	}
	return true;
}

static size_t stream_wants(const struct stream *stream)
{
	return stream->in_len < 2 ? 2 : 2 + (size_t)(stream->in[0] << 8 | stream->in[1]);
}

static bool stream_read(blx_dns *dns, struct stream *stream)
{
	ssize_t got = recv(
		stream->fd, stream->in + stream->in_len, stream_wants(stream) - stream->in_len, 0);
	uint8_t *wire;
	size_t len;

	if (got <= 0) {
		return got < 0 && (errno == EAGAIN || errno == EINTR);
	}
	stream->in_len += (size_t)got;
	if (stream->in_len < stream_wants(stream)) {
		return stream_wants(stream) <= sizeof stream->in;
	}
	wire = answer(dns, stream->in + 2, stream->in_len - 2, true, &len);
	stream->out = wire != NULL ? malloc(2 + len) : NULL;
	if (stream->out != NULL) {
		stream->out[0] = (uint8_t)(len >> 8);
		stream->out[1] = (uint8_t)len;
		memcpy(stream->out + 2, wire, len);
		stream->out_len = 2 + len;
	}
	free(wire);
	return stream->out != NULL && stream_write(stream);
}

static void stream_serve(blx_dns *dns, struct stream *stream, bool is_ready)
{
	bool goes_on = !is_ready ||
		       (stream->out != NULL ? stream_write(stream) : stream_read(dns, stream));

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
	for (size_t i = 0; i < STREAMS_MAX; i++) {
		const struct stream *stream = &dns->streams[i];

		fds[SOCKETS + i] = (struct pollfd){
			.fd = stream->fd, .events = stream->out != NULL ? POLLOUT : POLLIN};
		timeout_ms = stream->fd >= 0 ? TICK_MS : timeout_ms;
	}
	(void)poll(fds, SOCKETS + STREAMS_MAX, timeout_ms);
}

static void *serve(void *data)
{
	struct pollfd fds[SOCKETS + STREAMS_MAX];
	blx_dns *dns = data;

	for (await(dns, fds); fds[STOP].revents == 0; await(dns, fds)) {
		for (int i = 0; fds[UDP].revents != 0 && i < BURST && datagram_serve(dns); i++) {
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
	errnum = errnum != 0 ? errnum : pthread_create(&dns->thread, NULL, serve, dns);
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
	if (dns->has_thread) {
		(void)eventfd_write(dns->fds[STOP], 1);
		(void)pthread_join(dns->thread, NULL);
	}
	for (size_t i = 0; i < STREAMS_MAX; i++) {
		stream_close(&dns->streams[i]);
	}
	for (size_t i = 0; i < SOCKETS; i++) {
		if (dns->fds[i] >= 0) {
			(void)close(dns->fds[i]);
		}
	}
	blx__dns_cache_finish(&dns->cache);
	free(dns);
}
