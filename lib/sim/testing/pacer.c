/* SPDX-License-Identifier: Apache-2.0 */
#include "sim/testing/pacer.h"

#include "core/base/clock.h"
#include "core/os/process.h"
#include "core/base/assert.h"
#include "core/os/thread.h"
#include "core/os/tls/crypto.h"

#include <stddef.h>
#include <string.h>

static struct blx__pacer *pacer_of(struct blx__env *env)
{
	return blx__container_of(env, struct blx__pacer, env);
}

static uint64_t world_now_ns(const struct blx__pacer *pacer)
{
	return blx__client_now_ns() - pacer->offset_ns;
}

/* Call with the lock held. */
static void nudge(struct blx__pacer *pacer)
{
	pacer->is_nudged = true;
	(void)pthread_cond_signal(&pacer->nudged);
}

/* ---- what any thread may ask of the env ---- */

static uint64_t on_mono_ns(struct blx__env *env)
{
	struct blx__pacer *pacer = pacer_of(env);

	return sim_env_current() == pacer->host ? blx__mono_ns(&pacer->host->env)
						: pacer->host->mono_base_ns + world_now_ns(pacer);
}

int64_t blx__pacer_wall_ms(void)
{
	return blx__read_clock_ms(CLOCK_REALTIME);
}

static int64_t on_wall_ms(struct blx__env *env)
{
	return blx__pacer_wall_ms();
}

static uint64_t on_random_u64(struct blx__env *env)
{
	uint64_t number;

	blx__random_bytes(&number, sizeof number);
	return number;
}

static void on_post(struct blx__env *env, struct blx__post *post)
{
	struct blx__pacer *pacer = pacer_of(env);

	(void)pthread_mutex_lock(&pacer->lock);
	if (!post->queued) {
		post->queued = true;
		blx__list_push_back(&pacer->posts, &post->link);
		nudge(pacer);
	}
	(void)pthread_mutex_unlock(&pacer->lock);
}

/* ---- the thread ---- */

static struct blx__post *take_post(struct blx__pacer *pacer)
{
	struct blx__post *post = NULL;
	struct blx__list *link;

	(void)pthread_mutex_lock(&pacer->lock);
	link = blx__list_pop_front(&pacer->posts);
	if (link != NULL) {
		post = blx__container_of(link, struct blx__post, link);
		post->queued = false;
	}
	(void)pthread_mutex_unlock(&pacer->lock);
	return post;
}

/* Call with world_lock held. Returns the time of the next event. */
static uint64_t catch_up(struct blx__pacer *pacer)
{
	struct sim_world *world = pacer->host->world;
	uint64_t now_ns = world_now_ns(pacer);
	const struct blx__heap_item *next;
	struct blx__post *post;

	while (sim_world_step(world, now_ns)) {
	}
	while ((post = take_post(pacer)) != NULL) {
		sim_env_enter(pacer->host, false);
		post->cb(post);
		sim_env_leave(pacer->host);
	}
	next = blx__heap_min(&world->events);
	return next != NULL ? next->key : now_ns + SIM_S;
}

/* Returns whether the thread continues. */
static bool rest(struct blx__pacer *pacer, uint64_t until_ns)
{
	struct timespec until = blx__deadline(pacer->offset_ns + until_ns);
	bool is_ending;

	(void)pthread_mutex_lock(&pacer->lock);
	if (!pacer->is_nudged) {
		(void)pthread_cond_timedwait(&pacer->nudged, &pacer->lock, &until);
	}
	pacer->is_nudged = false;
	is_ending = pacer->is_ending;
	(void)pthread_mutex_unlock(&pacer->lock);
	return !is_ending;
}

static void *pacer_run(void *data)
{
	struct blx__pacer *pacer = data;
	uint64_t next_ns;

	do {
		(void)pthread_mutex_lock(&pacer->world_lock);
		next_ns = catch_up(pacer);
		(void)pthread_mutex_unlock(&pacer->world_lock);
	} while (rest(pacer, next_ns));
	return NULL;
}

static void pacer_finish(struct blx__pacer *pacer)
{
	(void)pthread_cond_destroy(&pacer->nudged);
	(void)pthread_mutex_destroy(&pacer->lock);
	(void)pthread_mutex_destroy(&pacer->world_lock);
}

int blx__pacer_start(struct blx__pacer *pacer, struct sim_env *host, blx_error *error)
{
	int rv;

	*pacer = (struct blx__pacer){.host = host,
		.env = host->env,
		.ops = *host->env.ops,
		.offset_ns = blx__client_now_ns() - host->world->now_ns};
	pacer->ops.mono_ns = on_mono_ns;
	pacer->ops.wall_ms = on_wall_ms;
	pacer->ops.random_u64 = on_random_u64;
	pacer->ops.post = on_post;
	pacer->env.ops = &pacer->ops;
	blx__list_init(&pacer->posts);
	(void)pthread_mutex_init(&pacer->world_lock, NULL);
	(void)pthread_mutex_init(&pacer->lock, NULL);
	blx__cond_init(&pacer->nudged);
	rv = blx__thread_start(&pacer->thread, "blixard-test", pacer_run, pacer);
	if (rv != 0) {
		pacer_finish(pacer);
		return blx__error_set(error, BLX_EBUSY, "create a test cluster: start a thread: %s",
			strerror(rv));
	}
	return 0;
}

void blx__pacer_stop(struct blx__pacer *pacer)
{
	(void)pthread_mutex_lock(&pacer->lock);
	pacer->is_ending = true;
	nudge(pacer);
	(void)pthread_mutex_unlock(&pacer->lock);
	(void)pthread_join(pacer->thread, NULL);
	pacer_finish(pacer);
}

void blx__pacer_enter(struct blx__pacer *pacer)
{
	PRE(sim_env_current() == NULL);

	(void)pthread_mutex_lock(&pacer->world_lock);
	(void)catch_up(pacer);
}

void blx__pacer_leave(struct blx__pacer *pacer)
{
	(void)pthread_mutex_unlock(&pacer->world_lock);
	(void)pthread_mutex_lock(&pacer->lock);
	nudge(pacer); /* the next event may be earlier now */
	(void)pthread_mutex_unlock(&pacer->lock);
}
