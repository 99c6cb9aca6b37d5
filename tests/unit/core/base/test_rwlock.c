/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/rwlock.h"

#include "support/test.h"

#include <sched.h>
#include <stdatomic.h>

#define THREADS (BLX__RWLOCK_SLOTS + 8) /* some share a slot */
#define TURNS   40
#define WRITES  4 /* of these turns */

static struct blx__rwlock lock;
static unsigned written; /* under the lock */
static atomic_uint disturbed;

static void *read_once(void *data)
{
	blx__rwlock_read_end(blx__rwlock_read_begin(&lock));
	return data;
}

Test(rwlock, a_reader_does_not_wait_for_another, .timeout = 20)
{
	struct blx__rwlock_slot *slot;
	pthread_t other;

	blx__rwlock_init(&lock);
	slot = blx__rwlock_read_begin(&lock);

	cr_assert_eq(pthread_create(&other, NULL, read_once, NULL), 0);
	cr_assert_eq(pthread_join(other, NULL), 0);

	blx__rwlock_read_end(slot);
	blx__rwlock_finish(&lock);
}

/* Gives other threads the processor, and notes whether one of them wrote. */
static void linger(void)
{
	unsigned before = written;

	(void)sched_yield();
	disturbed += *(volatile unsigned *)&written != before;
}

static void *read_and_write(void *data)
{
	unsigned i;

	for (i = 0; i < TURNS; i++) {
		if (i % (TURNS / WRITES) == 0) {
			blx__rwlock_write_begin(&lock);
			linger();
			written++;
			blx__rwlock_write_end(&lock);
		} else {
			struct blx__rwlock_slot *slot = blx__rwlock_read_begin(&lock);

			linger();
			blx__rwlock_read_end(slot);
		}
	}
	return data;
}

Test(rwlock, a_writer_excludes_readers_and_other_writers)
{
	pthread_t threads[THREADS];
	unsigned i;

	blx__rwlock_init(&lock);

	for (i = 0; i < THREADS; i++) {
		cr_assert_eq(pthread_create(&threads[i], NULL, read_and_write, NULL), 0);
	}
	for (i = 0; i < THREADS; i++) {
		cr_assert_eq(pthread_join(threads[i], NULL), 0);
	}

	cr_assert_eq(atomic_load(&disturbed), 0);
	cr_assert_eq(written, THREADS * WRITES);
	blx__rwlock_finish(&lock);
}
