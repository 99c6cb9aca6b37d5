/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Threads in virtual time. They are real threads, but only one of them runs at a time, and it runs
 * until it waits. The world's events decide which one is next, so a seed decides the order.
 *
 * The thread that calls blx__scheduler_begin() is the root. It runs the events while it waits, or
 * by sim_world_step(). Threads that it starts belong to the scheduler too. libc.c leads their waits
 * here.
 */
#ifndef BLX_TESTING_SCHEDULER_H
#define BLX_TESTING_SCHEDULER_H

#include "core/base/list.h"
#include "sim/world/env.h"

#include <pthread.h>
#include <semaphore.h>
#include <stdbool.h>
#include <stdint.h>

#define BLX__NEVER UINT64_MAX

struct blx__strand {
	struct blx__list link;
	struct blx__scheduler *scheduler; /* borrowed */
	struct sim_env *host;             /* borrowed; its pauses hold the thread. May be NULL */
	pthread_t thread;
	sem_t turn;
	struct sim_event wake;
	const void *waits_on; /* NULL: only on time, or not at all */
	bool is_signaled;
	bool is_done;
	void *(*run)(void *data);
	void *data;
};

struct blx__scheduler {
	struct sim_world *world; /* borrowed */
	struct blx__rng rng;     /* also for the random numbers of its threads */
	struct blx__list strands;
	struct blx__strand root;
	bool is_root_due; /* its wait has ended */
};

/* Puts the calling thread into virtual time, until it calls blx__scheduler_end(). */
void blx__scheduler_begin(struct blx__scheduler *scheduler, struct sim_world *world);
void blx__scheduler_end(struct blx__scheduler *scheduler);

/* Returns the scheduler of the calling thread. NULL: it is in real time. */
struct blx__scheduler *blx__scheduler_current(void);

/* Returns whether the calling thread is the root of a scheduler. */
bool blx__scheduler_is_root(void);

/* ---- for threads in virtual time ---- */

/* The calling thread, and those that it starts from now on, stand still while host is paused. */
void blx__scheduler_move(struct sim_env *host);

/* Returns the host that the calling code runs on. NULL: it is the test itself. */
struct sim_env *blx__scheduler_host(void);

/* Waits for a signal of the object, or until that time of the world. Returns whether there is a
 * signal. No time passes inside an event, so there it returns false at once. */
bool blx__scheduler_wait(const void *object, uint64_t until_ns);
void blx__scheduler_signal(const void *object);
void blx__scheduler_sleep(uint64_t ns);

typedef int (*blx__thread_create_fn)(
	pthread_t *thread, const pthread_attr_t *attr, void *(*run)(void *), void *data);

/* Like pthread_create(), which create is. */
int blx__scheduler_spawn(blx__thread_create_fn create, pthread_t *ret_thread,
	const pthread_attr_t *attr, void *(*run)(void *), void *data);

/* Waits until the function of the thread has returned. The caller joins the thread then. */
void blx__scheduler_await(pthread_t thread);

#endif
