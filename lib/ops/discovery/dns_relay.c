/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/discovery/dns_relay.h"

#include "core/base/thread_create.h"
#include "ops/discovery/dns_answer.h"
#include "ops/discovery/dns_forward.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

/* Each takes a descriptor. A further query is dropped, and its program repeats it. */
#define PENDING_MAX 512

enum { STOP, UDP, SOCKETS };
enum { READER, WRITER };

struct pending {
	struct dns_envelope envelope;
	struct dns_forward *forward; /* owned */
};

struct dns_relay {
	struct pollfd fds[SOCKETS + PENDING_MAX];
	struct pending pending[PENDING_MAX];
	size_t count;
	int own[2]; /* the queries for the server's own thread */
	pthread_t thread;
};

static void query_take(struct dns_relay *relay, const struct dns_datagram *datagram)
{
	union dns_address target = blx__dns_datagram_target(&datagram->envelope);
	struct dns_route route;

	if (!blx__dns_is_foreign(datagram->query, datagram->len) ||
		!blx__dns_route_find(&datagram->envelope.peer, &target, &route)) {
		(void)send(relay->own[WRITER], datagram,
			offsetof(struct dns_datagram, query) + datagram->len, MSG_NOSIGNAL);
	} else if (relay->count < PENDING_MAX) {
		struct pending *pending = &relay->pending[relay->count];

		pending->envelope = datagram->envelope;
		pending->forward =
			blx__dns_forward_create(&route, datagram->query, datagram->len, false);
		relay->count += pending->forward != NULL;
	}
}

/* From the last one down, because that takes the place of one that has ended. */
static void pending_serve(struct dns_relay *relay)
{
	for (size_t i = relay->count; i-- > 0;) {
		struct pending *pending = &relay->pending[i];
		size_t len;
		const uint8_t *answer = blx__dns_forward_step(
			pending->forward, relay->fds[SOCKETS + i].revents != 0, &len);

		if (answer != NULL) {
			blx__dns_datagram_answer(
				relay->fds[UDP].fd, &pending->envelope, answer, len);
			blx__dns_forward_destroy(pending->forward);
			*pending = relay->pending[--relay->count];
		}
	}
}

static void await(struct dns_relay *relay)
{
	int timeout_ms = -1;

	for (size_t i = 0; i < relay->count; i++) {
		relay->fds[SOCKETS + i] =
			blx__dns_forward_poll(relay->pending[i].forward, &timeout_ms);
	}
	(void)poll(relay->fds, SOCKETS + relay->count, timeout_ms);
}

static void *serve(void *data)
{
	struct dns_relay *relay = data;
	struct dns_datagram datagram;

	for (await(relay); relay->fds[STOP].revents == 0; await(relay)) {
		pending_serve(relay);
		for (int i = 0; relay->fds[UDP].revents != 0 && i < DNS_BURST &&
				blx__dns_datagram_receive(relay->fds[UDP].fd, &datagram);
			i++) {
			query_take(relay, &datagram);
		}
	}
	return NULL;
}

static void relay_free(struct dns_relay *relay)
{
	for (size_t i = 0; i < relay->count; i++) {
		blx__dns_forward_destroy(relay->pending[i].forward);
	}
	(void)close(relay->own[READER]);
	(void)close(relay->own[WRITER]);
	free(relay);
}

int blx__dns_relay_create(int udp_fd, int stop_fd, struct dns_relay **ret_relay)
{
	struct dns_relay *relay = calloc(1, sizeof *relay);
	int errnum;

	if (relay == NULL) {
		return ENOMEM;
	}
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, relay->own) !=
		0) {
		errnum = errno;
		free(relay);
		return errnum;
	}
	relay->fds[STOP] = (struct pollfd){.fd = stop_fd, .events = POLLIN};
	relay->fds[UDP] = (struct pollfd){.fd = udp_fd, .events = POLLIN};
	errnum = blx__thread_create(&relay->thread, NULL, serve, relay);
	if (errnum != 0) {
		relay_free(relay);
		return errnum;
	}
	*ret_relay = relay;
	return 0;
}

void blx__dns_relay_destroy(struct dns_relay *relay)
{
	if (relay != NULL) {
		(void)pthread_join(relay->thread, NULL);
		relay_free(relay);
	}
}

int blx__dns_relay_fd(const struct dns_relay *relay)
{
	return relay->own[READER];
}

bool blx__dns_relay_receive(struct dns_relay *relay, struct dns_datagram *ret_datagram)
{
	return recv(relay->own[READER], ret_datagram, sizeof *ret_datagram, 0) > 0;
}
