/* SPDX-License-Identifier: Apache-2.0 */
#include "migration/host/probe/prober.h"

#include "core/base/list.h"
#include "core/base/mem.h"
#include "core/os/address.h"
#include "core/os/fd.h"
#include "core/os/spare_fds.h"
#include "core/os/thread.h"
#include "migration/host/probe/http.h"
#include "store/record/net.h"

#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

/* 127.0.0.1, ::1 and the member's address. */
#define ADDRESSES_MAX 3

union endpoint {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
	struct sockaddr_storage storage;
};

struct blx__probe {
	struct blx__list link; /* in the queue, and then in the list of active probes */
	atomic_int holders;    /* the prober and the caller */
	atomic_bool is_done;
	struct blx__probe_request request;
	/* The rest belongs to the thread until is_done. */
	struct blx__probe_result result;
	struct blx__http_get get; /* has the socket of any probe; -1: none */
	bool is_connected;
	unsigned tries; /* addresses so far */
	int64_t deadline_ms;
};

struct blx__prober {
	pthread_t thread;
	int wake_fd;
	pthread_mutex_t lock; /* for the next two */
	struct blx__list queue;
	bool is_closing;
	/* The rest belongs to the thread. */
	union endpoint addresses[ADDRESSES_MAX];
	unsigned addresses_count;
	struct blx__list active;
	size_t active_count;
	size_t gets_count;
	struct blx__http_client *http; /* owned; NULL: not needed yet */
};

static int64_t now_ms(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static struct blx__probe *probe_of(struct blx__list *link)
{
	return blx__container_of(link, struct blx__probe, link);
}

static in_port_t *port_of(union endpoint *endpoint)
{
	return endpoint->any.sa_family == AF_INET ? &endpoint->v4.sin_port
						  : &endpoint->v6.sin6_port;
}

/* ---- a probe, on the thread ----------------------------------------------------- */

static void probe_close(struct blx__probe *probe)
{
	if (probe->get.fd >= 0) {
		(void)close(probe->get.fd);
	}
	probe->get.fd = -1;
}

/* The probe may be freed after this. */
static void probe_end(struct blx__prober *prober, struct blx__probe *probe,
	enum blx__probe_outcome outcome, const char *text)
{
	const struct blx__probe_request *request = &probe->request;

	if (probe->get.easy != NULL) {
		blx__http_get_end(prober->http, &probe->get);
		prober->gets_count--;
	}
	probe_close(probe);
	probe->result.outcome = outcome;
	(void)snprintf(probe->result.text, sizeof probe->result.text, "%s%.60s%sport %u: %.100s",
		request->kind != BLX__PROBE_TCP ? "GET " : "", request->path,
		request->kind != BLX__PROBE_TCP ? " at " : "", (unsigned)request->port, text);
	blx__list_remove(&probe->link);
	prober->active_count--;
	atomic_store(&probe->is_done, true);
	blx__probe_release(probe);
}

/* The definition of a VM chooses the address, so the probe must not reach beyond the link. */
static int limit_to_link(int fd, int family)
{
	static const int hops = 1;

	return family == AF_INET
		       ? setsockopt(fd, IPPROTO_IP, IP_TTL, &hops, sizeof hops)
		       : setsockopt(fd, IPPROTO_IPV6, IPV6_UNICAST_HOPS, &hops, sizeof hops);
}

/* Returns 0 or a value of errno. The binding fails unless the address is one of this host. */
static int probe_dial(struct blx__probe *probe, union endpoint to)
{
	socklen_t len = to.any.sa_family == AF_INET ? sizeof to.v4 : sizeof to.v6;
	int fd = blx__fd_socket(to.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC);

	probe->get.fd = fd;
	if (fd < 0 || blx__fd_is_scarce(fd)) {
		return fd < 0 ? errno : EMFILE;
	}
	*port_of(&to) = 0;
	if (probe->request.is_of_guest
			? limit_to_link(fd, to.any.sa_family) != 0
			: !blx__address_on_loopback(&to.any) && bind(fd, &to.any, len) != 0) {
		return errno;
	}
	*port_of(&to) = htons(probe->request.port);
	return connect(fd, &to.any, len) == 0 || errno == EINPROGRESS ? 0 : errno;
}

static union endpoint endpoint_of(const char *address)
{
	union endpoint to = {.storage = {0}};
	struct blx__ip_net net = {0};

	(void)blx__net_parse(address, &net);
	to.any.sa_family = net.is_v4 ? AF_INET : AF_INET6;
	if (net.is_v4) {
		memcpy(&to.v4.sin_addr, net.ip + 12, sizeof to.v4.sin_addr);
	} else {
		memcpy(&to.v6.sin6_addr, net.ip, sizeof to.v6.sin6_addr);
	}
	return to;
}

/* Tries the next address. */
static void probe_connect(struct blx__prober *prober, struct blx__probe *probe)
{
	const char *only = probe->request.address;

	while (probe->tries < (only[0] != '\0' ? 1 : prober->addresses_count)) {
		unsigned at =
			(probe->request.memory.address + probe->tries++) % prober->addresses_count;
		int rv;

		probe_close(probe);
		rv = probe_dial(probe, only[0] != '\0' ? endpoint_of(only) : prober->addresses[at]);
		if (rv == 0) {
			probe->result.memory.address = at;
			return;
		}
		if (rv == EMFILE || rv == ENFILE || rv == ENOMEM || rv == ENOBUFS) {
			probe_end(prober, probe, BLX__PROBE_LOST, "no socket is available");
			return;
		}
	}
	probe->result.memory.address = probe->request.memory.address;
	probe_end(prober, probe, BLX__PROBE_FAILED, "connection refused");
}

/* A socket that draws the very port that it dials connects to itself. A reset frees that port at
 * once for the service. */
static bool has_connected(const struct blx__probe *probe)
{
	static const struct linger reset = {.l_onoff = 1};
	union endpoint own = {.storage = {0}};
	socklen_t own_len = sizeof own;
	int cause = 0;
	socklen_t len = sizeof cause;

	if (getsockopt(probe->get.fd, SOL_SOCKET, SO_ERROR, &cause, &len) != 0 ||
		(cause != 0 && cause != ECONNRESET && cause != EPIPE) ||
		getsockname(probe->get.fd, &own.any, &own_len) != 0) {
		return false;
	}
	if (*port_of(&own) == htons(probe->request.port)) {
		(void)setsockopt(probe->get.fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
		return false;
	}
	return true;
}

static void probe_send(struct blx__prober *prober, struct blx__probe *probe)
{
	char address[BLX__ADDRESS_TEXT_SIZE] = "";

	probe->is_connected = true;
	if (probe->request.kind == BLX__PROBE_TCP) {
		(void)shutdown(probe->get.fd, SHUT_WR);
		return;
	}
	blx__address_of_peer(probe->get.fd, address);
	if (address[0] == '\0') {
		probe_end(prober, probe, BLX__PROBE_FAILED, "connection reset");
	} else if (blx__http_get_begin(prober->http, &probe->get, address, &probe->request)) {
		prober->gets_count++;
	} else {
		probe_end(prober, probe, BLX__PROBE_LOST, "out of memory");
	}
}

static void probe_continue(struct blx__prober *prober, struct blx__probe *probe)
{
	char greeting[1024];

	if (!probe->is_connected) {
		(has_connected(probe) ? probe_send : probe_connect)(prober, probe);
	} else if (probe->request.kind == BLX__PROBE_TCP) {
		(void)recv(
			probe->get.fd, greeting, sizeof greeting, 0); /* or close() would reset */
		probe->result.memory.has_reacted = true;
		probe_end(prober, probe, BLX__PROBE_PASSED, "");
	}
}

static void probe_expire(struct blx__prober *prober, struct blx__probe *probe)
{
	bool is_silent = probe->is_connected && probe->request.kind == BLX__PROBE_TCP &&
			 !probe->request.memory.has_reacted;
	char text[64];

	(void)snprintf(text, sizeof text, "no %s within %u ms",
		probe->is_connected ? "answer" : "connection", (unsigned)probe->request.timeout_ms);
	probe_end(prober, probe, is_silent ? BLX__PROBE_PASSED : BLX__PROBE_FAILED, text);
}

static void probe_start(struct blx__prober *prober, struct blx__probe *probe)
{
	const char *why = NULL;

	blx__list_push_back(&prober->active, &probe->link);
	prober->active_count++;
	if (probe->request.kind != BLX__PROBE_TCP && prober->http == NULL) {
		prober->http = blx__http_client_create(&why);
		if (prober->http == NULL) {
			probe_end(prober, probe, BLX__PROBE_IMPOSSIBLE, why);
			return;
		}
	}
	probe->deadline_ms = now_ms() + probe->request.timeout_ms;
	probe_connect(prober, probe);
}

/* ---- the thread ----------------------------------------------------------------- */

/* Starts the probes that wait. Returns false if the thread must end. */
static bool prober_admit(struct blx__prober *prober)
{
	for (;;) {
		struct blx__list *link = NULL;
		bool is_closing;

		(void)pthread_mutex_lock(&prober->lock);
		is_closing = prober->is_closing;
		if (!is_closing && prober->active_count < BLX__PROBES_MAX) {
			link = blx__list_pop_front(&prober->queue);
		}
		(void)pthread_mutex_unlock(&prober->lock);
		if (link == NULL) {
			return !is_closing;
		}
		probe_start(prober, probe_of(link));
	}
}

static void prober_wait(struct blx__prober *prober, int wait_ms)
{
	struct pollfd fds[BLX__PROBES_MAX + 1] = {{.fd = prober->wake_fd, .events = POLLIN}};
	int64_t now = now_ms();
	struct blx__list *at;
	struct blx__list *next;
	eventfd_t wakes;
	nfds_t count = 1;

	blx__list_foreach (at, &prober->active) {
		const struct blx__probe *probe = probe_of(at);
		int64_t left_ms = probe->deadline_ms > now ? probe->deadline_ms - now : 0;

		wait_ms = left_ms < wait_ms ? (int)left_ms : wait_ms;
		fds[count++] = (struct pollfd){
			.fd = probe->get.fd, .events = probe->is_connected ? POLLIN : POLLOUT};
	}
	(void)poll(fds, count, wait_ms);
	if (fds[0].revents != 0) {
		(void)eventfd_read(prober->wake_fd, &wakes);
	}
	count = 1;
	/* A probe expires only by a poll that began after its deadline, in case this thread was
	 * held up. A server that sends for ever gets the same time again. */
	blx__list_foreach_safe (at, next, &prober->active) {
		struct blx__probe *probe = probe_of(at);
		bool has_news = fds[count++].revents != 0;

		if (now >= probe->deadline_ms + (has_news ? probe->request.timeout_ms : 0) &&
			(!has_news || probe->get.easy != NULL)) {
			probe_expire(prober, probe);
		} else if (has_news) {
			probe_continue(prober, probe);
		}
	}
}

/* Returns the longest wait that the HTTP requests allow. */
static int prober_work(struct blx__prober *prober)
{
	char text[BLX__PROBE_TEXT_SIZE];
	enum blx__probe_outcome outcome;
	struct blx__http_get *get;
	int wait_ms;

	if (prober->gets_count == 0) {
		return INT_MAX;
	}
	wait_ms = blx__http_client_work(prober->http);
	while ((get = blx__http_client_next(prober->http, &outcome, text)) != NULL) {
		probe_end(prober, blx__container_of(get, struct blx__probe, get), outcome, text);
	}
	return prober->gets_count > 0 ? wait_ms : INT_MAX;
}

static void *prober_run(void *data)
{
	struct blx__prober *prober = data;
	int wait_ms = INT_MAX;

	while (prober_admit(prober)) {
		prober_wait(prober, wait_ms);
		wait_ms = prober_work(prober);
	}
	while (!blx__list_empty(&prober->active)) {
		probe_end(
			prober, probe_of(prober->active.next), BLX__PROBE_LOST, "the member stops");
	}
	blx__http_client_destroy(prober->http);
	return NULL;
}

/* ---- on the loop ---------------------------------------------------------------- */

static void prober_add_address(struct blx__prober *prober, const char *text, bool is_loopback)
{
	struct blx__address address;

	if (blx__address_parse(text, &address, NULL) == 0 && !address.is_unix && address.len > 0) {
		union endpoint *to = &prober->addresses[prober->addresses_count];

		to->storage = address.storage;
		prober->addresses_count += blx__address_on_loopback(&to->any) == is_loopback;
	}
}

static int make_wake_fd(void)
{
	BLX__RESERVE_STDIO;

	return blx__fd_raise(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
}

struct blx__prober *blx__prober_create(const char *own_address)
{
	struct blx__prober *prober = blx__calloc(1, sizeof *prober);

	if (prober == NULL) {
		return NULL;
	}
	prober->lock = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
	blx__list_init(&prober->queue);
	blx__list_init(&prober->active);
	prober_add_address(prober, "127.0.0.1:1", true);
	prober_add_address(prober, "[::1]:1", true);
	prober_add_address(prober, own_address, false);
	prober->wake_fd = make_wake_fd();
	if (prober->wake_fd >= 0 &&
		blx__thread_start(&prober->thread, "blx-checks", prober_run, prober) == 0) {
		return prober;
	}
	if (prober->wake_fd >= 0) {
		(void)close(prober->wake_fd);
	}
	blx__free(prober);
	return NULL;
}

void blx__prober_destroy(struct blx__prober *prober)
{
	struct blx__list *link;

	if (prober == NULL) {
		return;
	}
	(void)pthread_mutex_lock(&prober->lock);
	prober->is_closing = true;
	(void)pthread_mutex_unlock(&prober->lock);
	(void)eventfd_write(prober->wake_fd, 1);
	(void)pthread_join(prober->thread, NULL);
	while ((link = blx__list_pop_front(&prober->queue)) != NULL) {
		blx__probe_release(probe_of(link));
	}
	(void)close(prober->wake_fd);
	(void)pthread_mutex_destroy(&prober->lock);
	blx__free(prober);
}

struct blx__probe *blx__probe_begin(
	struct blx__prober *prober, const struct blx__probe_request *request)
{
	struct blx__probe *probe = blx__calloc(1, sizeof *probe);
	bool is_first;

	if (probe == NULL) {
		return NULL;
	}
	blx__list_init(&probe->link);
	atomic_init(&probe->holders, 2);
	atomic_init(&probe->is_done, false);
	probe->request = *request;
	probe->result.memory = request->memory;
	probe->get.fd = -1;
	(void)pthread_mutex_lock(&prober->lock);
	is_first = blx__list_empty(&prober->queue);
	blx__list_push_back(&prober->queue, &probe->link);
	(void)pthread_mutex_unlock(&prober->lock);
	if (is_first) {
		(void)eventfd_write(prober->wake_fd, 1);
	}
	return probe;
}

const struct blx__probe_result *blx__probe_result(const struct blx__probe *probe)
{
	return atomic_load(&probe->is_done) ? &probe->result : NULL;
}

void blx__probe_release(struct blx__probe *probe)
{
	if (probe != NULL && atomic_fetch_sub(&probe->holders, 1) == 1) {
		blx__free(probe);
	}
}
