/* SPDX-License-Identifier: Apache-2.0 */
#include "sys/thread.h"

#include "base/assert.h"

#include <string.h>
#include <sys/resource.h>

#define NAME_LEN_MAX 15 /* the kernel's */

void blx__signals_block(sigset_t *ret_before)
{
	sigset_t all;

	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, ret_before);
}

void blx__signals_restore(const sigset_t *before)
{
	(void)pthread_sigmask(SIG_SETMASK, before, NULL);
}

int blx__thread_start(pthread_t *thread, const char *name, void *(*run)(void *), void *data)
{
	sigset_t before;
	int rv;

	PRE(strlen(name) <= NAME_LEN_MAX);

	blx__signals_block(&before);
	rv = pthread_create(thread, NULL, run, data);
	blx__signals_restore(&before);
	if (rv == 0) {
		(void)pthread_setname_np(*thread, name);
	}
	return rv;
}

void blx__thread_run_two(void *(*run)(void *), void *first, void *second)
{
	pthread_t thread;
	int rv = blx__thread_start(&thread, "blixard-second", run, second);

	(void)run(first);
	if (rv == 0) {
		(void)pthread_join(thread, NULL);
	} else {
		(void)run(second);
	}
}

/* Linux keeps the nice value for each thread, and derives the priority at the disk from it. Only
 * the I/O scheduler BFQ heeds that. The idle class of ioprio_set() could starve the snapshot that
 * the log waits for. */
void blx__thread_lower_priority(void)
{
	(void)setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0) + BLX__THREAD_NICE_STEPS);
}
