/* SPDX-License-Identifier: Apache-2.0 */
#include "watchers.h"

#include "clock.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Times that a watch keeps, as a sample of the whole run. It counts all events. */
#define TIMES   10000

#define WAIT_NS UINT64_C(60000000000)

/* Only the thread of its connection writes it. */
struct watcher {
	void *watch; /* owned */
	_Atomic uint64_t events;
	atomic_bool has_failed;
	unsigned seed;
	uint32_t *late_us; /* owned; NULL before the first event */
};

struct bench_watchers {
	const struct bench_api *api;
	struct watcher *all; /* owned */
	unsigned count;
};

/* Reservoir sampling (Vitter, 1985). A place from TIMES on means that the time is not kept. */
static uint64_t sample_place(struct watcher *watcher)
{
	uint64_t events = watcher->events;

	return events < TIMES ? events : (uint64_t)rand_r(&watcher->seed) % (events + 1);
}

static void on_event(const void *value, void *data)
{
	struct watcher *watcher = data;
	uint64_t place = sample_place(watcher);
	uint64_t put_ns;

	if (value == NULL) {
		watcher->has_failed = true;
		return;
	}
	memcpy(&put_ns, value, sizeof put_ns);
	if (watcher->late_us == NULL) {
		watcher->late_us = malloc(TIMES * sizeof *watcher->late_us);
	}
	if (watcher->late_us != NULL && place < TIMES) {
		watcher->late_us[place] = (uint32_t)((bench_ns() - put_ns) / 1000);
	}
	watcher->events++;
}

struct bench_watchers *bench_watchers_open(const struct bench_api *api, void **connections,
	unsigned connections_count, unsigned count, const char *dir, bool idle)
{
	struct bench_watchers *watchers = malloc(sizeof *watchers);
	char own[BENCH_PATH_SIZE];
	unsigned i;

	if (watchers == NULL) {
		return NULL;
	}
	*watchers = (struct bench_watchers){.api = api, .count = count};
	watchers->all = calloc(count + 1, sizeof *watchers->all);
	for (i = 0; watchers->all != NULL && i < count; i++) {
		struct watcher *watcher = &watchers->all[i];

		if (idle && i % 2 == 0) {
			(void)snprintf(own, sizeof own, "/idle/%u", i);
		} else {
			(void)snprintf(own, sizeof own, idle ? "%s/*/idle%u" : "%s", dir, i);
		}
		watcher->watch =
			api->watch(connections[i % connections_count], own, on_event, watcher);
		if (watcher->watch == NULL) {
			return NULL; /* and the program ends */
		}
	}
	return watchers;
}

bool bench_watchers_wait(const struct bench_watchers *watchers, uint64_t events)
{
	uint64_t until = bench_ns() + WAIT_NS;
	unsigned i = 0;

	while (i < watchers->count && bench_ns() < until) {
		if (watchers->all[i].events >= events || watchers->all[i].has_failed) {
			i++;
		} else {
			(void)usleep(1000);
		}
	}
	return i == watchers->count;
}

/* Returns the number of times that were kept, all together. */
static size_t gather(const struct bench_watchers *watchers, uint32_t *us)
{
	size_t total = 0;
	unsigned i;

	for (i = 0; i < watchers->count; i++) {
		const struct watcher *watcher = &watchers->all[i];
		size_t count = watcher->events < TIMES ? watcher->events : TIMES;

		if (us != NULL && watcher->late_us != NULL) {
			memcpy(us + total, watcher->late_us, count * sizeof *us);
		}
		total += count;
	}
	return total;
}

void bench_watchers_close(struct bench_watchers *watchers, struct bench_heard *ret_heard)
{
	size_t times;
	uint32_t *us;
	unsigned i;

	*ret_heard = (struct bench_heard){0};
	for (i = 0; i < watchers->count; i++) {
		watchers->api->unwatch(watchers->all[i].watch);
		ret_heard->events += watchers->all[i].events;
		ret_heard->failed += watchers->all[i].has_failed;
	}
	times = gather(watchers, NULL);
	us = malloc((times + 1) * sizeof *us);
	if (us != NULL) {
		(void)gather(watchers, us);
		ret_heard->p50_us = bench_permille(us, times, 500);
		ret_heard->p99_us = bench_permille(us, times, 990);
	}
	free(us);
	for (i = 0; i < watchers->count; i++) {
		free(watchers->all[i].late_us);
	}
	free(watchers->all);
	free(watchers);
}
