/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The clock, the waits and the random numbers of the C library, for threads in virtual time.
 * Handles use these on the threads of their callers, and not through an env. The linker leads the
 * calls of this library here (--wrap in meson.build). Those of the program are not affected.
 */
#include "sim/testing/scheduler.h"

#include <errno.h>
#include <poll.h>
#include <sys/types.h>
#include <time.h>

/* The monotonic clock at the beginning of a world. 0 often means "never". */
#define MONO_BASE_NS (1000 * SIM_S)

/* How often a thread checks descriptors for which it waits. */
#define POLL_NS (5 * SIM_MS)

#define WRAP(type, name, ...)                                                                      \
	type __real_##name(__VA_ARGS__);                                                           \
	type __wrap_##name(__VA_ARGS__);                                                           \
	type __wrap_##name(__VA_ARGS__)

static bool is_real(void)
{
	return blx__scheduler_current() == NULL;
}

static uint64_t ns_of(const struct timespec *time)
{
	return (uint64_t)time->tv_sec * SIM_S + (uint64_t)time->tv_nsec;
}

/* All deadlines of the library are of the monotonic clock. */
static uint64_t world_time_of(const struct timespec *deadline)
{
	return ns_of(deadline) > MONO_BASE_NS ? ns_of(deadline) - MONO_BASE_NS : 0;
}

/* ---- time ---- */

WRAP(int, clock_gettime, clockid_t clock, struct timespec *ret_time)
{
	uint64_t ns;

	if (is_real()) {
		return __real_clock_gettime(clock, ret_time);
	}
	ns = blx__scheduler_current()->world->now_ns +
	     (clock == CLOCK_REALTIME ? SIM_WALL_BASE_MS * SIM_MS : MONO_BASE_NS);
	*ret_time =
		(struct timespec){.tv_sec = (time_t)(ns / SIM_S), .tv_nsec = (long)(ns % SIM_S)};
	return 0;
}

WRAP(int, nanosleep, const struct timespec *time, struct timespec *ret_left)
{
	if (is_real()) {
		return __real_nanosleep(time, ret_left);
	}
	blx__scheduler_sleep(ns_of(time));
	return 0;
}

WRAP(int, clock_nanosleep, clockid_t clock, int flags, const struct timespec *time,
	struct timespec *ret_left)
{
	if (is_real()) {
		return __real_clock_nanosleep(clock, flags, time, ret_left);
	}
	if ((flags & TIMER_ABSTIME) != 0) {
		(void)blx__scheduler_wait(NULL, world_time_of(time));
	} else {
		blx__scheduler_sleep(ns_of(time));
	}
	return 0;
}

/* Descriptors are real, and make no event of the world. A wait without limit would keep the turn.
 */
WRAP(int, poll, struct pollfd *fds, nfds_t count, int timeout_ms)
{
	int rv;

	if (is_real() || timeout_ms >= 0) {
		return __real_poll(fds, count, timeout_ms);
	}
	while ((rv = __real_poll(fds, count, 0)) == 0) {
		blx__scheduler_sleep(POLL_NS);
	}
	return rv;
}

/* ---- mutexes and conditions ---- */

/* The owner may be waiting for its turn. A cache holds its mutex while it opens its watch again. */
WRAP(int, pthread_mutex_lock, pthread_mutex_t *mutex)
{
	int rv;

	if (is_real() || sim_env_current() != NULL) {
		return __real_pthread_mutex_lock(mutex);
	}
	while ((rv = pthread_mutex_trylock(mutex)) == EBUSY) {
		blx__scheduler_sleep(SIM_MS);
	}
	return rv;
}

static int cond_wait(pthread_cond_t *cond, pthread_mutex_t *mutex, uint64_t until_ns)
{
	bool is_signaled;

	(void)pthread_mutex_unlock(mutex);
	is_signaled = blx__scheduler_wait(cond, until_ns);
	(void)pthread_mutex_lock(mutex);
	return is_signaled ? 0 : ETIMEDOUT;
}

WRAP(int, pthread_cond_wait, pthread_cond_t *cond, pthread_mutex_t *mutex)
{
	return is_real() ? __real_pthread_cond_wait(cond, mutex)
			 : cond_wait(cond, mutex, BLX__NEVER);
}

WRAP(int, pthread_cond_timedwait, pthread_cond_t *cond, pthread_mutex_t *mutex,
	const struct timespec *deadline)
{
	return is_real() ? __real_pthread_cond_timedwait(cond, mutex, deadline)
			 : cond_wait(cond, mutex, world_time_of(deadline));
}

WRAP(int, pthread_cond_signal, pthread_cond_t *cond)
{
	if (!is_real()) {
		blx__scheduler_signal(cond);
	}
	return __real_pthread_cond_signal(cond);
}

WRAP(int, pthread_cond_broadcast, pthread_cond_t *cond)
{
	if (!is_real()) {
		blx__scheduler_signal(cond);
	}
	return __real_pthread_cond_broadcast(cond);
}

/* ---- threads ---- */

WRAP(int, pthread_create, pthread_t *ret_thread, const pthread_attr_t *attr, void *(*run)(void *),
	void *data)
{
	return is_real() ? __real_pthread_create(ret_thread, attr, run, data)
			 : blx__scheduler_spawn(__real_pthread_create, ret_thread, attr, run, data);
}

WRAP(int, pthread_join, pthread_t thread, void **ret_result)
{
	if (!is_real()) {
		blx__scheduler_await(thread);
	}
	return __real_pthread_join(thread, ret_result);
}

/* A real loop would never give up its turn. Real handles and members are refused this way. */
struct uv_loop_s;
WRAP(int, uv_loop_init, struct uv_loop_s *loop)
{
	return is_real() ? __real_uv_loop_init(loop) : -ENOTSUP;
}

/* ---- random numbers ---- */

static void fill(uint8_t *bytes, size_t len)
{
	for (size_t i = 0; i < len; i++) {
		bytes[i] = (uint8_t)blx__rng_u64(&blx__scheduler_current()->rng);
	}
}

WRAP(ssize_t, getrandom, void *ret_bytes, size_t len, unsigned flags)
{
	if (is_real()) {
		return __real_getrandom(ret_bytes, len, flags);
	}
	fill(ret_bytes, len);
	return (ssize_t)len;
}

WRAP(int, getentropy, void *ret_bytes, size_t len)
{
	if (is_real()) {
		return __real_getentropy(ret_bytes, len);
	}
	fill(ret_bytes, len);
	return 0;
}
