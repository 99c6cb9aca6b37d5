/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/thread.h"

#include "core/base/assert.h"
#include "core/base/thread_create.h"
#include "core/os/fd.h"

#include <string.h>
#include <sys/resource.h>

#define NAME_LEN_MAX 15 /* the kernel's */

/* musl gives a thread 128 KiB, and the host may set any default. A larger default stays, because
 * the host's callbacks run on these threads. */
static void raise_stack_size(pthread_attr_t *attr)
{
	size_t size = 0;

	if (pthread_attr_getstacksize(attr, &size) != 0 || size < BLX__THREAD_STACK_MIN) {
		(void)pthread_attr_setstacksize(attr, BLX__THREAD_STACK_MIN);
	}
}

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
	pthread_attr_t attr;
	sigset_t before;
	int rv;

	PRE(strlen(name) <= NAME_LEN_MAX);

	rv = pthread_attr_init(&attr);
	if (rv != 0) {
		return rv;
	}
	raise_stack_size(&attr);
	blx__signals_block(&before);
	rv = blx__thread_create(thread, &attr, run, data);
	blx__signals_restore(&before);
	(void)pthread_attr_destroy(&attr);
	if (rv == 0) {
		BLX__RESERVE_STDIO; /* it writes to a file in /proc */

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
