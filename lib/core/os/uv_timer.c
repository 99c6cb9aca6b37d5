/* SPDX-License-Identifier: Apache-2.0 */
/* The timers of the production env. */
#include "core/base/assert.h"
#include "core/base/time.h"
#include "core/os/uv_impl.h"

/* libuv counts whole milliseconds, so it may wake the loop just too early, and then once more. From
 * this delay on, a timer is rather a millisecond late. */
#define ROUNDED_UP_MS 50

static void on_timer(uv_timer_t *timer);

/* One uv timer serves all timers. It fires with the earliest or a little before, and is then
 * started again. This is cheap for callers that start and stop many timers that never fire. */
static void timer_arm(struct blx__uv *uv)
{
	struct blx__heap_item *first = blx__heap_min(&uv->timers);
	uint64_t now;
	uint64_t delay;

	if (first == NULL || first->key >= uv->armed_ns) {
		return;
	}
	now = uv_hrtime();
	delay = first->key > now ? (first->key - now + BLX__NS_PER_MS - 1) / BLX__NS_PER_MS : 0;
	uv->armed_ns = first->key;
	uv_update_time(&uv->loop);
	(void)uv_timer_start(&uv->timer, on_timer, delay + (delay >= ROUNDED_UP_MS), 0);
}

static void on_rearm(struct blx__post *post)
{
	struct blx__uv *uv = post->data;

	uv->armed_ns = UINT64_MAX;
	timer_arm(uv);
}

/* Returns the first timer if it may fire. Its key is the latest time for that. */
static struct blx__timer *timer_due(struct blx__uv *uv, uint64_t now)
{
	struct blx__heap_item *first = blx__heap_min(&uv->timers);
	struct blx__timer *timer;

	if (first == NULL) {
		return NULL;
	}
	timer = blx__container_of(first, struct blx__timer, item);
	return first->key <= now + 2 * timer->slack_ns ? timer : NULL;
}

/* Leaves it to a post to start the uv timer again. If a callback started it without a delay, libuv
 * 1.44 would fire it again before it reads any socket. */
static void timers_run(struct blx__uv *uv, uint64_t now)
{
	struct blx__timer *due;

	uv->armed_ns = 0;
	while ((due = timer_due(uv, now)) != NULL) {
		(void)blx__env_does(&uv->env, "timer");
		blx__heap_remove(&uv->timers, &due->item);
		due->cb(due);
	}
	blx__env_post(&uv->env, &uv->rearm);
}

static void on_timer(uv_timer_t *timer)
{
	timers_run(timer->data, uv_hrtime());
}

void blx__uv_timers_join(struct blx__uv *uv)
{
	uint64_t now = uv->stalls.since_ns; /* recent enough, and read already */
	const struct blx__timer *due = timer_due(uv, now);

	if (due != NULL && due->slack_ns > 0) {
		timers_run(uv, now);
	}
}

int blx__uv_timer_start(struct blx__env *env, struct blx__timer *timer, uint64_t delay_ns)
{
	struct blx__uv *uv = blx__uv_of(env);
	uint64_t from = uv_hrtime() + timer->slack_ns;
	uint64_t due = delay_ns < UINT64_MAX - from ? from + delay_ns : UINT64_MAX;

	PRE(blx__uv_is_ours(uv));
	PRE(timer->slack_ns <= delay_ns / 2); /* or it could fire again and again in one turn */

	blx__heap_remove(&uv->timers, &timer->item);
	if (!blx__heap_insert(&uv->timers, &timer->item, due)) {
		return BLX_ENOMEM;
	}
	timer_arm(uv);
	return 0;
}

void blx__uv_timer_stop(struct blx__env *env, struct blx__timer *timer)
{
	PRE(blx__uv_is_ours(blx__uv_of(env)));

	blx__heap_remove(&blx__uv_of(env)->timers, &timer->item);
}

void blx__uv_timers_init(struct blx__uv *uv)
{
	blx__heap_init(&uv->timers);
	uv->armed_ns = UINT64_MAX;
	blx__post_init(&uv->rearm, on_rearm, uv);
}
