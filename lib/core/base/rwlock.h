/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A lock for one writer or many readers, whose readers do not slow each other down. With
 * pthread_rwlock_t they would, because all of them change one cache line.
 *
 * Each thread reads under the mutex of its own slot, while that slot is open. A writer closes
 * all open slots, and so waits for their readers. A reader opens its slot again under the
 * writers' mutex. Without readers, a writer pays for one mutex only.
 *
 * Not recursive: a thread must not take the lock while it holds it, even to read.
 */
#ifndef BLX_BASE_RWLOCK_H
#define BLX_BASE_RWLOCK_H

#include "core/base/assert.h"
#include "core/base/mutex.h"
#include "core/base/prefetch.h"

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

/* Further threads share slots, and take turns there. */
#define BLX__RWLOCK_SLOTS 32

struct blx__rwlock_slot {
	pthread_mutex_t mutex;
	bool is_open; /* under the slot's mutex; no writer holds the lock */
	uint8_t gap[BLX__CACHE_LINE];
};

struct blx__rwlock {
	struct blx__mutex mutex; /* of writers; taken before that of a slot */
	uint32_t open;           /* under the mutex; a bit for each open slot */
	uint8_t gap[BLX__CACHE_LINE];
	struct blx__rwlock_slot slots[BLX__RWLOCK_SLOTS];
};

void blx__rwlock_init(struct blx__rwlock *lock);
void blx__rwlock_finish(struct blx__rwlock *lock);

/* For blx__rwlock_write_begin(). */
void blx__rwlock_close_slots(struct blx__rwlock *lock);

static inline void blx__rwlock_write_begin(struct blx__rwlock *lock)
{
	blx__mutex_lock(&lock->mutex);
	if (lock->open != 0) {
		blx__rwlock_close_slots(lock);
	}
}

static inline void blx__rwlock_write_end(struct blx__rwlock *lock)
{
	PRE(lock->open == 0);

	blx__mutex_unlock(&lock->mutex);
}

/* Returns the slot to pass to blx__rwlock_read_end(). */
struct blx__rwlock_slot *blx__rwlock_read_begin(struct blx__rwlock *lock);
void blx__rwlock_read_end(struct blx__rwlock_slot *slot);

#endif
