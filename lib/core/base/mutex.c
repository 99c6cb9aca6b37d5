/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/mutex.h"

#include "core/base/assert.h"

#include <errno.h>
#include <linux/futex.h>
#include <stddef.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The mutex is held for some nanoseconds, and sleeping for it takes microseconds. */
#define SPINS 64

/* The result does not matter: a waiter reads the state again. */
static void futex(struct blx__mutex *mutex, int op, uint32_t value)
{
	int errnum = errno;

	(void)syscall(SYS_futex, &mutex->state, op, value, NULL, NULL, 0);
	errno = errnum;
}

void blx__mutex_wait(struct blx__mutex *mutex)
{
	unsigned i;

	for (i = 0; i < SPINS; i++) {
		if (blx__mutex_try(mutex)) {
			return;
		}
	}
	/* A thread that has slept cannot know whether it was the last, so it leaves the mark. */
	while (atomic_exchange_explicit(&mutex->state, BLX__MUTEX_CONTENDED,
		       memory_order_acquire) != BLX__MUTEX_FREE) {
		futex(mutex, FUTEX_WAIT_PRIVATE, BLX__MUTEX_CONTENDED);
	}
}

void blx__mutex_wake(struct blx__mutex *mutex, uint32_t former_state)
{
	PRE(former_state == BLX__MUTEX_CONTENDED); /* the caller held the mutex */

	futex(mutex, FUTEX_WAKE_PRIVATE, 1);
}
