/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A mutex for locks that each write takes several times and holds briefly. Without contention it
 * costs one atomic instruction each way, where pthread_mutex_t costs two calls and some fifty
 * instructions. It is the third mutex of Drepper, "Futexes Are Tricky".
 *
 * Zeroed memory is a free mutex, and it needs no cleanup. Not recursive.
 */
#ifndef BLX_BASE_MUTEX_H
#define BLX_BASE_MUTEX_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

enum { BLX__MUTEX_FREE = 0, BLX__MUTEX_HELD, BLX__MUTEX_CONTENDED /* a thread may sleep */ };

struct blx__mutex {
	_Atomic uint32_t state;
};

/* The slow halves of the functions below. */
__attribute__((cold)) void blx__mutex_wait(struct blx__mutex *mutex);
__attribute__((cold)) void blx__mutex_wake(struct blx__mutex *mutex, uint32_t former_state);

static inline bool blx__mutex_try(struct blx__mutex *mutex)
{
	uint32_t expected = BLX__MUTEX_FREE;

	return atomic_compare_exchange_strong_explicit(&mutex->state, &expected, BLX__MUTEX_HELD,
		memory_order_acquire, memory_order_relaxed);
}

static inline void blx__mutex_lock(struct blx__mutex *mutex)
{
	if (!blx__mutex_try(mutex)) {
		blx__mutex_wait(mutex);
	}
}

static inline void blx__mutex_unlock(struct blx__mutex *mutex)
{
	uint32_t state =
		atomic_exchange_explicit(&mutex->state, BLX__MUTEX_FREE, memory_order_release);

	if (state != BLX__MUTEX_HELD) {
		blx__mutex_wake(mutex, state);
	}
}

#endif
