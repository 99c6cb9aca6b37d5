/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/cancel.h"

#include "core/os/process.h"
#include "core/base/assert.h"

#include <errno.h>
#include <time.h>

/* The functions that a program calls have no argument for this. */
static _Thread_local struct blx__cancel *of_thread;

/* In a forked child, another thread may have held the lock at the fork. */
static struct blx__cancel *mine(void)
{
	return of_thread != NULL && of_thread->forks == blx__forks() ? of_thread : NULL;
}

void blx__cancel_init(struct blx__cancel *cancel)
{
	*cancel = (struct blx__cancel){.forks = blx__forks()};
	(void)pthread_mutex_init(&cancel->lock, NULL);
	blx__cond_init(&cancel->changed);
}

void blx__cancel_finish(struct blx__cancel *cancel)
{
	(void)pthread_cond_destroy(&cancel->changed);
	(void)pthread_mutex_destroy(&cancel->lock);
}

void blx__cancel_use(struct blx__cancel *cancel)
{
	PRE(cancel == NULL || of_thread == NULL);

	of_thread = cancel;
}

struct blx__cancel *blx__cancel_current(void)
{
	return mine();
}

const atomic_bool *blx__cancel_swap_stop(const atomic_bool *stop)
{
	struct blx__cancel *cancel = mine();
	const atomic_bool *before = NULL;

	if (cancel != NULL) {
		(void)pthread_mutex_lock(&cancel->lock);
		before = cancel->stop;
		cancel->stop = stop;
		(void)pthread_mutex_unlock(&cancel->lock);
	}
	return before;
}

/* Call with the lock held. */
static bool is_due(const struct blx__cancel *cancel)
{
	bool is_stopped = cancel->stop != NULL && atomic_load(cancel->stop);

	return (cancel->state != BLX__CANCEL_NONE || is_stopped) && cancel->held == 0;
}

/* Call with the lock held. */
static bool take(struct blx__cancel *cancel)
{
	bool due = is_due(cancel);

	if (due && cancel->state == BLX__CANCEL_ONCE) {
		cancel->state = BLX__CANCEL_NONE;
	}
	return due;
}

void blx__cancel_request(struct blx__cancel *cancel, enum blx__cancel_state state)
{
	(void)pthread_mutex_lock(&cancel->lock);
	if (cancel->state < state) {
		cancel->state = state;
	}
	if (is_due(cancel) && cancel->wait != NULL) {
		cancel->wait->wake(cancel->wait);
	}
	(void)pthread_cond_signal(&cancel->changed);
	(void)pthread_mutex_unlock(&cancel->lock);
}

/* ---- for waits of the calling thread ---- */

void blx__wait_begin(struct blx__wait *wait)
{
	struct blx__cancel *cancel = mine();

	if (cancel == NULL) {
		return;
	}
	(void)pthread_mutex_lock(&cancel->lock);
	INVARIANT(cancel->wait == NULL);
	cancel->wait = wait;
	if (is_due(cancel)) {
		wait->wake(wait);
	}
	(void)pthread_mutex_unlock(&cancel->lock);
}

void blx__wait_end(struct blx__wait *wait)
{
	struct blx__cancel *cancel = mine();

	if (cancel == NULL) {
		return;
	}
	(void)pthread_mutex_lock(&cancel->lock);
	INVARIANT(cancel->wait == wait);
	cancel->wait = NULL;
	(void)pthread_mutex_unlock(&cancel->lock);
}

bool blx__cancel_take(void)
{
	struct blx__cancel *cancel = mine();
	bool taken;

	if (cancel == NULL) {
		return false;
	}
	(void)pthread_mutex_lock(&cancel->lock);
	taken = take(cancel);
	(void)pthread_mutex_unlock(&cancel->lock);
	return taken;
}

bool blx__cancel_is_due(void)
{
	struct blx__cancel *cancel = mine();
	bool due;

	if (cancel == NULL) {
		return false;
	}
	(void)pthread_mutex_lock(&cancel->lock);
	due = is_due(cancel);
	(void)pthread_mutex_unlock(&cancel->lock);
	return due;
}

int blx__cancel_keep(int code)
{
	/* A stop flag and a closed client stay due by themselves. */
	if (code == BLX_ECANCELED && mine() != NULL && !blx__cancel_is_due()) {
		blx__cancel_request(mine(), BLX__CANCEL_ONCE);
	}
	return code;
}

int blx__pause(uint32_t ms, blx_error *error)
{
	struct timespec until = blx__deadline_in(ms);
	struct blx__cancel *cancel = mine();
	bool taken;
	int rv = 0;

	if (cancel == NULL) {
		while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, NULL) == EINTR) {
			/* a signal arrived */
		}
		return 0;
	}
	(void)pthread_mutex_lock(&cancel->lock);
	while (!is_due(cancel) && rv == 0) {
		rv = pthread_cond_timedwait(&cancel->changed, &cancel->lock, &until);
	}
	taken = take(cancel);
	(void)pthread_mutex_unlock(&cancel->lock);
	return taken ? blx__error_set(error, BLX_ECANCELED, "the call was canceled") : 0;
}

static void hold(int change)
{
	struct blx__cancel *cancel = mine();

	if (cancel != NULL) {
		(void)pthread_mutex_lock(&cancel->lock);
		INVARIANT(change > 0 || cancel->held > 0);
		cancel->held += (unsigned)change;
		(void)pthread_mutex_unlock(&cancel->lock);
	}
}

void blx__cancel_hold(void)
{
	hold(1);
}

void blx__cancel_release(void)
{
	hold(-1);
}
