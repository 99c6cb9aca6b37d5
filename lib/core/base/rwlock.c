/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/rwlock.h"

#include "core/base/assert.h"

#include <stdatomic.h>

_Static_assert(BLX__RWLOCK_SLOTS <= 32, "each slot has a bit");

void blx__rwlock_init(struct blx__rwlock *lock)
{
	unsigned i;

	*lock = (struct blx__rwlock){.open = 0};
	for (i = 0; i < BLX__RWLOCK_SLOTS; i++) {
		(void)pthread_mutex_init(&lock->slots[i].mutex, NULL);
	}
}

void blx__rwlock_finish(struct blx__rwlock *lock)
{
	unsigned i;

	for (i = 0; i < BLX__RWLOCK_SLOTS; i++) {
		(void)pthread_mutex_destroy(&lock->slots[i].mutex);
	}
}

void blx__rwlock_close_slots(struct blx__rwlock *lock)
{
	for (; lock->open != 0; lock->open &= lock->open - 1) {
		struct blx__rwlock_slot *slot = &lock->slots[__builtin_ctz(lock->open)];

		(void)pthread_mutex_lock(&slot->mutex);
		INVARIANT(slot->is_open);
		slot->is_open = false;
		(void)pthread_mutex_unlock(&slot->mutex);
	}
}

/* Threads get slots in turn, so that the threads of a pool have different ones. */
static unsigned slot_of_thread(void)
{
	static atomic_uint threads;
	static _Thread_local unsigned number; /* 0: none yet */

	if (number == 0) {
		number = atomic_fetch_add(&threads, 1) % BLX__RWLOCK_SLOTS + 1;
	}
	return number - 1;
}

struct blx__rwlock_slot *blx__rwlock_read_begin(struct blx__rwlock *lock)
{
	unsigned i = slot_of_thread();
	struct blx__rwlock_slot *slot = &lock->slots[i];

	(void)pthread_mutex_lock(&slot->mutex);
	if (!slot->is_open) {
		(void)pthread_mutex_unlock(&slot->mutex); /* for the order of the mutexes */
		blx__mutex_lock(&lock->mutex);
		(void)pthread_mutex_lock(&slot->mutex);
		slot->is_open = true;
		lock->open |= UINT32_C(1) << i;
		blx__mutex_unlock(&lock->mutex);
	}
	return slot;
}

void blx__rwlock_read_end(struct blx__rwlock_slot *slot)
{
	PRE(slot->is_open);

	(void)pthread_mutex_unlock(&slot->mutex);
}
