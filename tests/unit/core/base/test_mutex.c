/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/mutex.h"

#include "support/test.h"

#include <errno.h>
#include <pthread.h>
#include <sched.h>

#define THREADS 8
#define TURNS   2000

static struct blx__mutex mutex;
static unsigned count; /* under the mutex */

static void *count_up(void *data)
{
	unsigned i;

	for (i = 0; i < TURNS; i++) {
		unsigned before;

		blx__mutex_lock(&mutex);
		before = count;
		if (i % 100 == 0) {
			(void)sched_yield(); /* the others fall asleep */
		}
		count = before + 1;
		blx__mutex_unlock(&mutex);
	}
	return data;
}

Test(mutex, threads_exclude_each_other_and_all_wake_up, .timeout = 60)
{
	pthread_t threads[THREADS];
	unsigned i;

	for (i = 0; i < THREADS; i++) {
		cr_assert_eq(pthread_create(&threads[i], NULL, count_up, NULL), 0);
	}
	for (i = 0; i < THREADS; i++) {
		cr_assert_eq(pthread_join(threads[i], NULL), 0);
	}
	cr_assert_eq(count, THREADS * TURNS);
	cr_assert(blx__mutex_try(&mutex));
}

static void *lock_once(void *ret_errnum)
{
	errno = EDOM;
	blx__mutex_lock(&mutex);
	blx__mutex_unlock(&mutex);
	*(int *)ret_errnum = errno;
	return NULL;
}

Test(mutex, a_sleeper_gets_the_mutex_and_keeps_its_errno, .timeout = 60)
{
	pthread_t other;
	int errnum = 0;

	blx__mutex_lock(&mutex);
	cr_assert_not(blx__mutex_try(&mutex));
	cr_assert_eq(pthread_create(&other, NULL, lock_once, &errnum), 0);
	while (atomic_load(&mutex.state) != BLX__MUTEX_CONTENDED) {
		(void)sched_yield();
	}
	blx__mutex_unlock(&mutex);
	cr_assert_eq(pthread_join(other, NULL), 0);
	cr_assert_eq(errnum, EDOM);
}
