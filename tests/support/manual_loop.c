/* SPDX-License-Identifier: Apache-2.0 */
#include "support/manual_loop.h"

#include "core/base/assert.h"
#include "core/base/error.h"

static struct manual_loop *loop_of(struct blx__env *env)
{
	return env->impl;
}

static uint64_t on_mono_ns(struct blx__env *env)
{
	return loop_of(env)->now_ns;
}

static int64_t on_wall_ms(struct blx__env *env)
{
	return (int64_t)(loop_of(env)->now_ns / 1000000);
}

static uint64_t on_random_u64(struct blx__env *env)
{
	return blx__rng_u64(&loop_of(env)->rng);
}

static int on_timer_start(struct blx__env *env, struct blx__timer *timer, uint64_t delay_ns)
{
	struct manual_loop *loop = loop_of(env);
	uint64_t due_ns = loop->now_ns + delay_ns;

	blx__heap_remove(&loop->timers, &timer->item);
	return blx__heap_insert(&loop->timers, &timer->item, due_ns) ? 0 : BLX_ENOMEM;
}

static void on_timer_stop(struct blx__env *env, struct blx__timer *timer)
{
	blx__heap_remove(&loop_of(env)->timers, &timer->item);
}

static void on_post(struct blx__env *env, struct blx__post *post)
{
	if (!post->queued) {
		post->queued = true;
		blx__list_push_back(&loop_of(env)->posts, &post->link);
	}
}

static void on_submit(struct blx__env *env, enum blx__queue queue, struct blx__work *work)
{
	PRE(queue == BLX__QUEUE_DISK);
	blx__list_push_back(&loop_of(env)->works, &work->link);
}

bool manual_loop_step(struct manual_loop *loop)
{
	struct blx__list *link = blx__list_pop_front(&loop->posts);

	if (link != NULL) {
		struct blx__post *post = blx__container_of(link, struct blx__post, link);

		post->queued = false;
		post->cb(post);
	} else if ((link = blx__list_pop_front(&loop->works)) != NULL) {
		struct blx__work *work = blx__container_of(link, struct blx__work, link);

		work->run(work);
		work->done(work);
	}
	return link != NULL;
}

bool manual_loop_fire(struct manual_loop *loop, uint64_t until_ns)
{
	struct blx__heap_item *first = blx__heap_min(&loop->timers);
	struct blx__timer *timer;

	if (first == NULL || first->key > until_ns) {
		return false;
	}
	timer = blx__container_of(first, struct blx__timer, item);
	loop->now_ns = first->key > loop->now_ns ? first->key : loop->now_ns;
	blx__heap_remove(&loop->timers, first);
	timer->cb(timer);
	return true;
}

void manual_loop_init(struct manual_loop *loop, uint64_t seed, struct blx__env *ret_env)
{
	*loop = (struct manual_loop){.ops = {.mono_ns = on_mono_ns,
					     .wall_ms = on_wall_ms,
					     .random_u64 = on_random_u64,
					     .timer_start = on_timer_start,
					     .timer_stop = on_timer_stop,
					     .post = on_post,
					     .submit = on_submit}};
	blx__heap_init(&loop->timers);
	blx__list_init(&loop->posts);
	blx__list_init(&loop->works);
	blx__rng_init(&loop->rng, seed);
	*ret_env = (struct blx__env){.ops = &loop->ops, .impl = loop};
}

void manual_loop_finish(struct manual_loop *loop)
{
	blx__heap_finish(&loop->timers);
}
