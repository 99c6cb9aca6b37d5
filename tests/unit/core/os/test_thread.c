/* SPDX-License-Identifier: Apache-2.0 */
/* Threads of the library: named, and without the signals of the host program. */
#include "core/os/thread.h"

#include "support/test.h"

#include <semaphore.h>

struct seen {
	sem_t go;
	sigset_t blocked;
};

static void *look(void *data)
{
	struct seen *seen = data;

	(void)sem_wait(&seen->go);
	(void)pthread_sigmask(SIG_SETMASK, NULL, &seen->blocked);
	return NULL;
}

Test(thread, runs_with_its_name_and_all_signals_blocked)
{
	struct seen seen;
	pthread_t thread;
	char name[16];
	int i;

	(void)sem_init(&seen.go, 0, 0);

	cr_assert_eq(blx__thread_start(&thread, "blixard-test", look, &seen), 0);

	cr_assert_eq(pthread_getname_np(thread, name, sizeof name), 0);
	cr_assert_str_eq(name, "blixard-test");
	(void)sem_post(&seen.go);
	cr_assert_eq(pthread_join(thread, NULL), 0);
	for (i = 1; i < 32; i++) {
		cr_assert(i == SIGKILL || i == SIGSTOP || sigismember(&seen.blocked, i), "%d", i);
	}
}

Test(thread, start_leaves_the_callers_signals_as_they_were)
{
	struct seen seen;
	sigset_t own;
	sigset_t after;
	pthread_t thread;

	(void)sem_init(&seen.go, 0, 1);
	(void)sigemptyset(&own);
	(void)sigaddset(&own, SIGUSR2);
	cr_assert_eq(pthread_sigmask(SIG_SETMASK, &own, NULL), 0);

	cr_assert_eq(blx__thread_start(&thread, "blixard-test", look, &seen), 0);

	cr_assert_eq(pthread_sigmask(SIG_SETMASK, NULL, &after), 0);
	cr_assert_eq(sigismember(&after, SIGUSR1), 0);
	cr_assert_eq(sigismember(&after, SIGUSR2), 1);
	cr_assert_eq(pthread_join(thread, NULL), 0);
}
