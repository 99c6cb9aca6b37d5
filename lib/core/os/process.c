/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/process.h"

#include "core/base/clock.h"
#include "core/base/time.h"

#include <stdatomic.h>
#include <stdbool.h>

/* Number of forks since the library was loaded. getpid() would detect a fork too, but it is a
 * system call and too slow for a local read. */
static atomic_uint forks;
static atomic_bool is_watched;
static pthread_once_t forks_once = PTHREAD_ONCE_INIT;

static void on_fork_child(void)
{
	(void)atomic_fetch_add(&forks, 1);
}

static void forks_watch(void)
{
	(void)pthread_atfork(NULL, NULL, on_fork_child);
	atomic_store_explicit(&is_watched, true, memory_order_release);
}

unsigned blx__forks(void)
{
	if (!atomic_load_explicit(&is_watched, memory_order_acquire)) {
		(void)pthread_once(&forks_once, forks_watch);
	}
	return atomic_load_explicit(&forks, memory_order_relaxed);
}

uint64_t blx__client_now_ns(void)
{
	return (uint64_t)blx__read_clock_ns(CLOCK_MONOTONIC);
}

struct timespec blx__deadline(uint64_t at_ns)
{
	return (struct timespec){.tv_sec = (time_t)(at_ns / BLX__NS_PER_S),
		.tv_nsec = (long)(at_ns % BLX__NS_PER_S)};
}

struct timespec blx__deadline_in(uint64_t ms)
{
	return blx__deadline(blx__client_now_ns() + ms * BLX__NS_PER_MS);
}

void blx__cond_init(pthread_cond_t *cond)
{
	pthread_condattr_t attr;

	(void)pthread_condattr_init(&attr);
	(void)pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
	(void)pthread_cond_init(cond, &attr);
	(void)pthread_condattr_destroy(&attr);
}
