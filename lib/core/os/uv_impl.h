/* SPDX-License-Identifier: Apache-2.0 */
/* The internals of the production env, shared by the uv_*.c files. */
#ifndef BLX_SYS_UV_IMPL_H
#define BLX_SYS_UV_IMPL_H

#include "core/base/heap.h"
#include "core/base/list.h"
#include "core/os/data_dir.h"
#include "core/os/env.h"
#include "core/os/fiber.h"
#include "core/os/spare_fds.h"
#include "core/os/stalls.h"
#include "core/os/stream.h"
#include "core/os/uv_env.h"
#include "core/os/uv_lookup.h"

#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <uv.h>

/* A thread that runs works one after the other. It starts with the first work. In an env
 * without threads the loop runs them, and a work stays pending until it has ended. */
struct blx__worker {
	struct blx__uv *uv;
	pthread_t thread;
	pthread_mutex_t lock;
	/* Posted once for each work, and once to end the thread. A condition variable would take a
	 * third system call for each work: it relocks its mutex as if other threads waited. */
	sem_t wake;
	struct blx__list pending; /* under lock */
	bool started;             /* loop thread */
	struct blx__fiber *fiber; /* owned; for long works without a thread; may be NULL */
};

struct blx__uv {
	struct blx__env env;
	struct blx__net net;
	uv_loop_t loop;
	uv_async_t async;
	uv_prepare_t prepare;
	uv_check_t check;
	uv_idle_t idle;
	uv_timer_t timer;
	struct blx__heap timers;
	uint64_t armed_ns;      /* when the uv timer fires; UINT64_MAX: it does not run */
	struct blx__post rearm; /* starts it again after it fired; armed_ns is 0 until then */
	bool idling;
	enum blx__uv_threads threads;
	bool has_refused_name;
	bool lowers_priority; /* set before the first work */

	pthread_mutex_t lock;
	struct blx__list posts;    /* under lock */
	struct blx__list finished; /* under lock: works whose run() is over */
	bool woken;                /* under lock: the async handle was signalled */
	_Atomic uintptr_t running; /* the thread inside uv_run(); 0: none */
	atomic_bool stop;
	struct blx__worker workers[BLX__QUEUE_COUNT];

	_Atomic uint64_t busy_max_ns;
	struct blx__stalls stalls;

	struct blx__data_dir data_dir;
	struct blx__spare_fds spare;
	struct blx__lookups lookups;
	unsigned streams;  /* streams and listeners that still exist */
	uint8_t *read_buf; /* owned; one for all streams */
};

#define BLX__UV_READ_SIZE (256 * 1024)

static inline struct blx__uv *blx__uv_of(struct blx__env *env)
{
	return env->impl;
}

static inline bool blx__uv_on_loop_thread(struct blx__uv *uv)
{
	return atomic_load_explicit(&uv->running, memory_order_relaxed) ==
	       (uintptr_t)pthread_self();
}

/* Returns whether this thread may touch the loop: it runs the loop, or nobody does. */
static inline bool blx__uv_is_ours(struct blx__uv *uv)
{
	return blx__uv_on_loop_thread(uv) ||
	       atomic_load_explicit(&uv->running, memory_order_relaxed) == 0;
}

/* ANY THREAD. Makes the loop look at posts and finished works soon. */
void blx__uv_wake(struct blx__uv *uv);

void blx__uv_timers_init(struct blx__uv *uv);
int blx__uv_timer_start(struct blx__env *env, struct blx__timer *timer, uint64_t delay_ns);
void blx__uv_timer_stop(struct blx__env *env, struct blx__timer *timer);
/* Lets timers with slack join a turn that other work has begun. What they send goes out with the
 * answers of that turn. */
void blx__uv_timers_join(struct blx__uv *uv);

int blx__worker_init(struct blx__worker *worker, struct blx__uv *uv);
void blx__worker_submit(struct blx__worker *worker, struct blx__work *work, const char *name);
/* For an env without threads. Runs the first work, or a slice of it. Returns the work if it has
 * ended; the caller then calls its done(). */
struct blx__work *blx__worker_turn(struct blx__worker *worker);
/* Joins the thread. Nothing may be pending. */
void blx__worker_finish(struct blx__worker *worker);

extern const struct blx__net_ops blx__uv_net_ops;

/* Returns, once, the env in whose loop a fiber of this thread has just paused. NULL: the fiber has
 * other work than to wait for that loop. */
struct blx__env *blx__uv_take_paused(void);

#endif
