/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Everything that a member knows of the outside world, as tables of functions: clock,
 * timers, randomness, work on other threads, files and byte streams. In production they are
 * implemented with libuv and POSIX (os/uv_env.c). The simulator implements them with a
 * virtual clock, disk and network, and runs the same code above.
 *
 * One env serves one loop thread. Every call is for that thread only, unless its comment
 * says otherwise. Callbacks run on that thread, never inside the call that asked for them.
 */
#ifndef BLX_SYS_ENV_H
#define BLX_SYS_ENV_H

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "core/base/heap.h"
#include "core/base/list.h"
#include "core/base/mem.h"
#include "core/base/time.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx__env;
struct blx__files;
struct blx__stalls;
struct blx__net;

/* A one-shot timer. The owner provides the memory. A stopped timer needs no other cleanup. */
struct blx__timer {
	struct blx__heap_item item;
	void (*cb)(struct blx__timer *timer);
	void *data;
	/* The timer may fire this much earlier or later, to share a wake-up of the loop with other
	 * work. Set it before each start that needs another value. */
	uint64_t slack_ns;
};

/* The slack of a timer that ticks is this part of its period. A tick that wakes the loop is late by
 * its slack, so it drifts until it meets the heartbeats, and then stays with them. */
#define BLX__TICK_SLACK_PART 8

/* A callback to run on the loop thread soon. Must stay valid until it has run. */
struct blx__post {
	struct blx__list link;
	void (*cb)(struct blx__post *post);
	void *data;
	bool queued;
};

/* Selects the thread that runs a work. Each queue is one thread, first in, first out. */
enum blx__queue {
	BLX__QUEUE_DISK = 0,  /* the log writer; nothing slow except its own writes */
	BLX__QUEUE_WORK = 1,  /* snapshots and the like; may take seconds, at a lower priority */
	BLX__QUEUE_READ = 2,  /* reads on behalf of others; may take seconds */
	BLX__QUEUE_HOST = 3,  /* work that users of this host can delay, by up to a second */
	BLX__QUEUE_SHORT = 4, /* steps of handshakes, and new huge pages; milliseconds each */
	BLX__QUEUE_COUNT = 5
};

/* run() runs on another thread, then done() on the loop thread, always. run() may touch only
 * what no other code touches until done(). */
struct blx__work {
	struct blx__list link;
	void (*run)(struct blx__work *work);
	void (*done)(struct blx__work *work);
	void *data;
};

struct blx__env_ops {
	/* Monotonic; jumps of the wall clock do not affect it. Any thread. */
	uint64_t (*mono_ns)(struct blx__env *env);
	/* Milliseconds since the epoch. Only for people and for entries' time stamps. Any
	 * thread. */
	int64_t (*wall_ms)(struct blx__env *env);
	/* Any thread. */
	uint64_t (*random_u64)(struct blx__env *env);
	/* Calls cb after delay_ns at the earliest, but for its slack. Restarts a running timer. */
	int (*timer_start)(struct blx__env *env, struct blx__timer *timer, uint64_t delay_ns);
	void (*timer_stop)(struct blx__env *env, struct blx__timer *timer);
	/* Runs post->cb on the loop thread, after the current callback. ANY THREAD. Does
	 * nothing if the post is queued already. */
	void (*post)(struct blx__env *env, struct blx__post *post);
	void (*submit)(struct blx__env *env, enum blx__queue queue, struct blx__work *work);
	/* Calls run for both at once, and waits. Any thread. NULL: there are no threads. */
	void (*run_two)(void *(*run)(void *), void *first, void *second);
};

struct blx__env {
	const struct blx__env_ops *ops;
	const struct blx__files *files; /* os/files.h */
	struct blx__net *net;           /* os/stream.h */
	struct blx__hash_key hash_key;  /* random, for tables whose keys clients choose */
	struct blx__stalls *stalls;     /* os/stalls.h; NULL: not measured */
	void *impl;
};

/* See blx__env_does(). */
const char *blx__stalls_next(struct blx__env *env, const char *doing);

/* Names the work that the loop does from now on, for the report of stalls (os/stalls.h). Returns
 * the previous name. Pass that when this work is done. doing: a constant; NULL: the loop waits. */
static inline const char *blx__env_does(struct blx__env *env, const char *doing)
{
	return env->stalls != NULL ? blx__stalls_next(env, doing) : NULL;
}

static inline uint64_t blx__mono_ns(struct blx__env *env)
{
	return env->ops->mono_ns(env);
}

static inline uint64_t blx__mono_ms(struct blx__env *env)
{
	return env->ops->mono_ns(env) / BLX__NS_PER_MS;
}

static inline int64_t blx__wall_ms(struct blx__env *env)
{
	return env->ops->wall_ms(env);
}

static inline uint64_t blx__random_u64(struct blx__env *env)
{
	return env->ops->random_u64(env);
}

static inline void blx__timer_init(
	struct blx__timer *timer, void (*cb)(struct blx__timer *timer), void *data)
{
	*timer = (struct blx__timer){.cb = cb, .data = data};
}

static inline int blx__timer_start_ms(
	struct blx__env *env, struct blx__timer *timer, uint64_t delay_ms)
{
	PRE(timer->cb != NULL); /* it is called much later, like those below */

	/* The conversion must not overflow. A timer of centuries never fires anyway. */
	return env->ops->timer_start(env, timer,
		delay_ms < INT64_MAX / BLX__NS_PER_MS ? delay_ms * BLX__NS_PER_MS : INT64_MAX);
}

static inline void blx__timer_stop(struct blx__env *env, struct blx__timer *timer)
{
	env->ops->timer_stop(env, timer);
}

static inline void blx__post_init(
	struct blx__post *post, void (*cb)(struct blx__post *post), void *data)
{
	*post = (struct blx__post){.cb = cb, .data = data};
	blx__list_init(&post->link);
}

static inline void blx__env_post(struct blx__env *env, struct blx__post *post)
{
	PRE(post->cb != NULL);

	env->ops->post(env, post);
}

static inline void blx__env_submit(
	struct blx__env *env, enum blx__queue queue, struct blx__work *work)
{
	PRE(work->run != NULL);
	PRE(work->done != NULL);

	env->ops->submit(env, queue, work);
}

#endif
