/* SPDX-License-Identifier: Apache-2.0 */
/* Watches on connections of their own, beside a loop: idle ones, and ones that get each change. */
#ifndef BLX_BENCH_WATCHERS_H
#define BLX_BENCH_WATCHERS_H

#include "loop.h"

struct bench_watchers;

struct bench_heard {
	uint64_t events;
	double per_s;    /* for the caller to fill */
	unsigned failed; /* watches */
	uint32_t p50_us; /* from the put to the event */
	uint32_t p99_us;
};

/* Opens count watches, spread over the connections, which are borrowed. Each watches dir; or, with
 * idle, keys that nobody writes: half of them elsewhere, and half by a pattern within dir. Returns
 * NULL, and prints why, if it fails. */
struct bench_watchers *bench_watchers_open(const struct bench_api *api, void **connections,
	unsigned connections_count, unsigned count, const char *dir, bool idle);

/* Waits until each watch has had this many events, or has failed. Returns false after a minute. */
bool bench_watchers_wait(const struct bench_watchers *watchers, uint64_t events);

/* Closes them, and returns what they have heard. */
void bench_watchers_close(struct bench_watchers *watchers, struct bench_heard *ret_heard);

#endif
