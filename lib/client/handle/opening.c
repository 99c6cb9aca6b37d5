/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/opening.h"

#include "core/os/process.h"
#include "core/base/assert.h"

#include <stddef.h>

static void on_cancel(struct blx__wait *wait)
{
	struct blx__opening *opening = blx__container_of(wait, struct blx__opening, wait);

	(void)pthread_mutex_lock(&opening->lock);
	opening->is_canceled = true;
	(void)pthread_cond_signal(&opening->ended);
	(void)pthread_mutex_unlock(&opening->lock);
}

void blx__opening_init(struct blx__opening *opening)
{
	*opening = (struct blx__opening){.wait = {.wake = on_cancel}};
	blx_error_init(&opening->why);
	(void)pthread_mutex_init(&opening->lock, NULL);
	blx__cond_init(&opening->ended);
}

void blx__opening_finish(struct blx__opening *opening)
{
	(void)pthread_mutex_destroy(&opening->lock);
	(void)pthread_cond_destroy(&opening->ended);
}

void blx__opening_end(struct blx__opening *opening, const blx_error *why)
{
	(void)pthread_mutex_lock(&opening->lock);
	if (!opening->has_ended) {
		opening->has_ended = true;
		blx__error_copy(&opening->why, why);
		(void)pthread_cond_signal(&opening->ended);
	}
	(void)pthread_mutex_unlock(&opening->lock);
}

/* Returns the result. Call under the lock. */
static int result(const struct blx__opening *opening, const char *address, uint32_t timeout_ms,
	blx_error *error)
{
	if (opening->has_ended) {
		if (opening->why.code != 0) {
			blx__error_copy(error, &opening->why);
		}
		return opening->why.code;
	}
	return opening->is_canceled ? blx__error_set(error, BLX_ECANCELED,
					      "open %s: the call was canceled", address)
				    : blx__error_set(error, BLX_ETIMEOUT,
					      "open %s: no member answered within %u ms", address,
					      (unsigned)timeout_ms);
}

int blx__opening_wait(
	struct blx__opening *opening, const char *address, uint32_t timeout_ms, blx_error *error)
{
	struct timespec until = blx__deadline_in(timeout_ms);
	int waited = 0;
	int rv;

	blx__wait_begin(&opening->wait);
	(void)pthread_mutex_lock(&opening->lock);
	while (!opening->has_ended && !opening->is_canceled && waited == 0) {
		waited = pthread_cond_timedwait(&opening->ended, &opening->lock, &until);
	}
	rv = result(opening, address, timeout_ms, error);
	(void)pthread_mutex_unlock(&opening->lock);
	blx__wait_end(&opening->wait);
	if (rv == BLX_ECANCELED) {
		(void)blx__cancel_take();
	}
	return rv;
}
