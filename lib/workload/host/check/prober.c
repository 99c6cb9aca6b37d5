/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/check/prober.h"

#include "core/base/list.h"
#include "core/base/mem.h"
#include "core/os/address.h"
#include "core/os/fd.h"
#include "core/os/thread.h"
#include "workload/host/check/probe.h"

#include <limits.h>
#include <poll.h>
#include <string.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

struct blx__prober {
	pthread_t thread;
	int wake_fd;
	pthread_mutex_t lock; /* for the next two */
	struct blx__list queue;
	bool is_closing;
	/* The rest belongs to the thread. */
	struct blx__probe_host host;
	struct blx__list active;
	size_t active_count;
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

/* ---- the thread ----------------------------------------------------------------- */

/* Returns what the next call for a probe needs. */
static struct blx__probe_host *prober_host(struct blx__prober *prober)
{
	prober->host.now_ms = now_ms();
	return &prober->host;
}

/* Hands the result over if the probe has ended. The probe may be freed after this. */
static void prober_settle(struct blx__prober *prober, struct blx__probe *probe)
{
	if (probe->has_ended) {
		blx__list_remove(&probe->link);
		prober->active_count--;
		atomic_store(&probe->is_done, true);
		blx__probe_release(probe);
	}
}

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
		blx__list_push_back(&prober->active, link);
		prober->active_count++;
		blx__probe_start(prober_host(prober), probe_of(link));
		prober_settle(prober, probe_of(link));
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
			blx__probe_expire(prober_host(prober), probe);
		} else if (has_news) {
			blx__probe_continue(prober_host(prober), probe);
		}
		prober_settle(prober, probe);
	}
}

/* Returns the longest wait that the HTTP requests allow. */
static int prober_work(struct blx__prober *prober)
{
	struct blx__http_answer answer;
	struct blx__http_get *get;
	int wait_ms;

	if (prober->host.gets_count == 0) {
		return INT_MAX;
	}
	wait_ms = blx__http_client_work(prober->host.http);
	while ((get = blx__http_client_next(prober->host.http, &answer)) != NULL) {
		struct blx__probe *probe = blx__container_of(get, struct blx__probe, get);

		blx__probe_take_answer(prober_host(prober), probe, &answer);
		prober_settle(prober, probe);
	}
	return prober->host.gets_count > 0 ? wait_ms : INT_MAX;
}

static void *prober_run(void *data)
{
	struct blx__prober *prober = data;
	int wait_ms = INT_MAX;

	blx__listeners_init(&prober->host.listeners);
	while (prober_admit(prober)) {
		prober_wait(prober, wait_ms);
		wait_ms = prober_work(prober);
	}
	while (!blx__list_empty(&prober->active)) {
		struct blx__probe *probe = probe_of(prober->active.next);

		blx__probe_end(&prober->host, probe, BLX__PROBE_LOST, "the member stops");
		prober_settle(prober, probe);
	}
	blx__listeners_finish(&prober->host.listeners);
	blx__published_finish(&prober->host.published);
	blx__dead_links_finish(&prober->host.dead_links);
	blx__http_client_destroy(prober->host.http);
	return NULL;
}

/* ---- on the loop ---------------------------------------------------------------- */

static void prober_take_address(struct blx__prober *prober, const char *text)
{
	struct blx__address address;
	union blx__endpoint member;

	if (blx__address_parse(text, &address, NULL) == 0 && !address.is_unix && address.len > 0) {
		memcpy(&member, &address.storage, sizeof member);
		if (!blx__address_on_loopback(&member.any) && !blx__endpoint_is_wildcard(&member)) {
			prober->host.member = member;
		}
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
	prober_take_address(prober, own_address);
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
		blx__free(probe->result.servers);
		blx__free(probe);
	}
}
