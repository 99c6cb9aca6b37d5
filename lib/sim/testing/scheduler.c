/* SPDX-License-Identifier: Apache-2.0 */
#include "sim/testing/scheduler.h"

#include "core/base/assert.h"
#include "core/base/mem.h"

#include <errno.h>
#include <stddef.h>

/* A thread runs within this time after a signal. */
#define WAKE_NS (20 * SIM_US)

/* The functions of the C library have no argument for this. */
static _Thread_local struct blx__strand *self;

/* ---- turns ---- */

static void await_turn(struct blx__strand *strand)
{
	while (sem_wait(&strand->turn) != 0) {
		INVARIANT(errno == EINTR);
	}
}

/* Lets another thread run until it waits or ends. */
static void give_turn(struct blx__strand *strand)
{
	PRE(strand != self);

	(void)sem_post(&strand->turn);
	await_turn(self);
}

static void on_wake(struct sim_event *event)
{
	struct blx__strand *strand = event->data;

	if (strand->host != NULL && sim_env_paused(strand->host)) {
		sim_event_at(strand->scheduler->world, event, strand->host->paused_until_ns);
	} else if (strand == &strand->scheduler->root) {
		strand->scheduler->is_root_due = true;
	} else {
		give_turn(strand);
	}
}

static void wake_soon(struct blx__strand *strand)
{
	struct blx__scheduler *scheduler = strand->scheduler;

	sim_event_after(
		scheduler->world, &strand->wake, 1 + blx__rng_below(&scheduler->rng, WAKE_NS));
}

/* Runs events and other threads until it is the turn of the root. */
static void drive(struct blx__scheduler *scheduler)
{
	PRE(scheduler->world->goes_on);

	while (!scheduler->is_root_due) {
		if (!sim_world_step(scheduler->world, BLX__NEVER)) {
			IMPOSSIBLE("all threads of a test cluster wait for ever");
		}
	}
	scheduler->is_root_due = false;
}

bool blx__scheduler_wait(const void *object, uint64_t until_ns)
{
	struct blx__scheduler *scheduler = self->scheduler;

	if (sim_env_current() != NULL) {
		return false;
	}
	self->waits_on = object;
	self->is_signaled = false;
	if (until_ns != BLX__NEVER) {
		sim_event_at(scheduler->world, &self->wake, until_ns);
	}
	if (self == &scheduler->root) {
		drive(scheduler);
	} else {
		give_turn(&scheduler->root);
	}
	self->waits_on = NULL;
	return self->is_signaled;
}

void blx__scheduler_signal(const void *object)
{
	struct blx__list *link;

	PRE(object != NULL);

	blx__list_foreach (link, &self->scheduler->strands) {
		struct blx__strand *strand = blx__container_of(link, struct blx__strand, link);

		if (strand->waits_on == object && !strand->is_signaled) {
			strand->is_signaled = true;
			wake_soon(strand);
		}
	}
}

void blx__scheduler_sleep(uint64_t ns)
{
	(void)blx__scheduler_wait(NULL, self->scheduler->world->now_ns + ns);
}

/* ---- threads ---- */

static void strand_init(struct blx__strand *strand, struct blx__scheduler *scheduler)
{
	*strand = (struct blx__strand){.scheduler = scheduler};
	(void)sem_init(&strand->turn, 0, 0);
	sim_event_init(&strand->wake, on_wake, strand);
	blx__list_push_back(&scheduler->strands, &strand->link);
}

static void strand_destroy(struct blx__strand *strand)
{
	blx__list_remove(&strand->link);
	(void)sem_destroy(&strand->turn);
	blx__free(strand);
}

static void *strand_run(void *data)
{
	struct blx__strand *strand = data;
	void *result;

	self = strand;
	await_turn(strand);
	result = strand->run(strand->data);
	strand->is_done = true;
	blx__scheduler_signal(strand);
	self = NULL;
	(void)sem_post(&strand->scheduler->root.turn);
	return result;
}

int blx__scheduler_spawn(blx__thread_create_fn create, pthread_t *ret_thread,
	const pthread_attr_t *attr, void *(*run)(void *), void *data)
{
	struct blx__strand *strand = blx__malloc(sizeof *strand);
	int rv;

	if (strand == NULL) {
		return EAGAIN;
	}
	strand_init(strand, self->scheduler);
	strand->host = blx__scheduler_host();
	strand->run = run;
	strand->data = data;
	rv = create(&strand->thread, attr, strand_run, strand);
	if (rv != 0) {
		strand_destroy(strand);
		return rv;
	}
	wake_soon(strand);
	*ret_thread = strand->thread;
	return 0;
}

static struct blx__strand *strand_find(pthread_t thread)
{
	struct blx__list *link;

	blx__list_foreach (link, &self->scheduler->strands) {
		struct blx__strand *strand = blx__container_of(link, struct blx__strand, link);

		if (pthread_equal(strand->thread, thread)) {
			return strand;
		}
	}
	return NULL;
}

void blx__scheduler_await(pthread_t thread)
{
	struct blx__strand *strand = strand_find(thread);

	if (strand == NULL) {
		return; /* it was started in real time */
	}
	while (!strand->is_done) {
		if (sim_env_current() == NULL) {
			(void)blx__scheduler_wait(strand, BLX__NEVER);
		} else {
			/* A callback blocks the loop, so each wait of the thread times out. */
			sim_event_cancel(self->scheduler->world, &strand->wake);
			give_turn(strand);
		}
	}
	strand_destroy(strand);
}

/* ---- the whole ---- */

void blx__scheduler_begin(struct blx__scheduler *scheduler, struct sim_world *world)
{
	PRE(self == NULL);

	*scheduler = (struct blx__scheduler){.world = world};
	sim_world_rng(world, "scheduler", 0, &scheduler->rng);
	blx__list_init(&scheduler->strands);
	strand_init(&scheduler->root, scheduler);
	scheduler->root.thread = pthread_self();
	self = &scheduler->root;
}

/* The thread of a lease that the program has not freed never gets a turn again. */
void blx__scheduler_end(struct blx__scheduler *scheduler)
{
	struct blx__list *link;

	PRE(self == &scheduler->root);

	while ((link = blx__list_pop_front(&scheduler->strands)) != NULL) {
		sim_event_cancel(
			scheduler->world, &blx__container_of(link, struct blx__strand, link)->wake);
	}
	(void)sem_destroy(&scheduler->root.turn);
	self = NULL;
}

struct blx__scheduler *blx__scheduler_current(void)
{
	return self != NULL ? self->scheduler : NULL;
}

bool blx__scheduler_is_root(void)
{
	return self != NULL && self == &self->scheduler->root;
}

void blx__scheduler_move(struct sim_env *host)
{
	self->host = host;
}

struct sim_env *blx__scheduler_host(void)
{
	return sim_env_current() != NULL ? sim_env_current() : self->host;
}
