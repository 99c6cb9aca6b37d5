/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/discovery/dns_forward.h"

#include "ops/base/timeout.h"

#include <errno.h>
#include <ldns/ldns.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MESSAGE_MAX 65535

/* Both buffers begin with the length of two bytes that a message has on TCP. */
struct dns_forward {
	struct dns_route route;
	size_t next; /* the server to ask after this one */
	bool is_tcp;
	int fd; /* connected, so it has a random port and hears only that server; -1: none is left
		 */
	bool is_sent;
	int64_t until_ms;
	uint8_t *in; /* owned; NULL: nothing has arrived */
	size_t in_len;
	size_t len;
	uint8_t query[];
};

enum progress { PENDING, ANSWERED, FAILED };

static bool is_transient(int errnum)
{
	return errnum == EAGAIN || errnum == EINTR;
}

/* A new socket has room for the whole query. */
static enum progress query_send(struct dns_forward *forward)
{
	size_t skipped = forward->is_tcp ? 0 : 2;
	size_t len = 2 + forward->len - skipped;

	forward->is_sent =
		send(forward->fd, forward->query + skipped, len, MSG_NOSIGNAL) == (ssize_t)len;
	return forward->is_sent ? PENDING : FAILED;
}

static bool server_connect(struct dns_forward *forward, const union dns_address *server)
{
	int type = forward->is_tcp ? SOCK_STREAM : SOCK_DGRAM;
	socklen_t len = server->any.sa_family == AF_INET ? sizeof server->v4 : sizeof server->v6;

	forward->fd = socket(server->any.sa_family, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	return forward->fd >= 0 &&
	       (connect(forward->fd, &server->any, len) == 0 || errno == EINPROGRESS) &&
	       (forward->is_tcp || query_send(forward) == PENDING);
}

static void server_leave(struct dns_forward *forward)
{
	if (forward->fd >= 0) {
		(void)close(forward->fd);
	}
	forward->fd = -1;
	forward->is_sent = false;
	forward->in_len = 0;
}

/* The last server is asked before the program gives the member up. Otherwise a dead server would
 * cost the program its timeout twice. */
static void server_ask_next(struct dns_forward *forward)
{
	const struct dns_route *route = &forward->route;

	server_leave(forward);
	while (forward->next < route->count &&
		!server_connect(forward, &route->servers[forward->next++])) {
		server_leave(forward);
	}
	forward->until_ms = blx__timeout_clock_ms();
	if (forward->fd >= 0) {
		forward->until_ms += forward->next < route->count
					     ? route->timeout_ms * 4 / 5 / (int)(route->count - 1)
					     : route->timeout_ms;
	}
}

static bool is_answer(const struct dns_forward *forward)
{
	return forward->in_len >= 2 + LDNS_HEADER_SIZE && LDNS_QR_WIRE(forward->in + 2) != 0 &&
	       LDNS_ID_WIRE(forward->in + 2) == LDNS_ID_WIRE(forward->query + 2);
}

static enum progress datagram_receive(struct dns_forward *forward)
{
	ssize_t got = recv(forward->fd, forward->in + 2, MESSAGE_MAX, 0);

	if (got < 0) {
		return is_transient(errno) ? PENDING : FAILED;
	}
	forward->in_len = 2 + (size_t)got;
	return is_answer(forward) ? ANSWERED : PENDING;
}

static enum progress stream_receive(struct dns_forward *forward)
{
	ssize_t got = recv(
		forward->fd, forward->in + forward->in_len, 2 + MESSAGE_MAX - forward->in_len, 0);

	if (got <= 0) {
		return got < 0 && is_transient(errno) ? PENDING : FAILED;
	}
	forward->in_len += (size_t)got;
	if (forward->in_len < 2 || forward->in_len < 2U + ldns_read_uint16(forward->in)) {
		return PENDING;
	}
	forward->in_len = 2U + ldns_read_uint16(forward->in);
	return is_answer(forward) ? ANSWERED : FAILED;
}

static enum progress server_serve(struct dns_forward *forward)
{
	if (!forward->is_sent) {
		return query_send(forward);
	}
	forward->in = forward->in != NULL ? forward->in : malloc(2 + MESSAGE_MAX);
	if (forward->in == NULL) {
		return FAILED;
	}
	return forward->is_tcp ? stream_receive(forward) : datagram_receive(forward);
}

struct dns_forward *blx__dns_forward_create(
	const struct dns_route *route, const uint8_t *query, size_t len, bool is_tcp)
{
	struct dns_forward *forward = malloc(sizeof *forward + 2 + len);

	if (forward != NULL) {
		*forward = (struct dns_forward){
			.route = *route, .is_tcp = is_tcp, .fd = -1, .len = len};
		ldns_write_uint16(forward->query, (uint16_t)len);
		memcpy(forward->query + 2, query, len);
		server_ask_next(forward);
	}
	return forward;
}

void blx__dns_forward_destroy(struct dns_forward *forward)
{
	if (forward != NULL) {
		server_leave(forward);
		free(forward->in);
		free(forward);
	}
}

struct pollfd blx__dns_forward_poll(const struct dns_forward *forward, int *timeout_ms)
{
	int64_t left_ms = forward->until_ms - blx__timeout_clock_ms();

	if (*timeout_ms < 0 || left_ms < *timeout_ms) {
		*timeout_ms = left_ms > 0 ? (int)left_ms : 0;
	}
	return (struct pollfd){.fd = forward->fd, .events = forward->is_sent ? POLLIN : POLLOUT};
}

const uint8_t *blx__dns_forward_step(struct dns_forward *forward, bool is_ready, size_t *ret_len)
{
	enum progress progress = is_ready && forward->fd >= 0 ? server_serve(forward) : PENDING;
	uint8_t *failure = forward->query + 2;

	if (progress == ANSWERED) {
		*ret_len = forward->in_len - 2;
		return forward->in + 2;
	}
	if (progress == FAILED || forward->until_ms <= blx__timeout_clock_ms()) {
		server_ask_next(forward);
	}
	if (forward->fd >= 0) {
		return NULL;
	}
	LDNS_QR_SET(failure);
	LDNS_RA_SET(failure);
	LDNS_AD_CLR(failure);
	LDNS_RCODE_SET(failure, LDNS_RCODE_SERVFAIL);
	*ret_len = forward->len;
	return failure;
}
