/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/thread_create.h"

#include <linux/capability.h>
#include <semaphore.h>
#include <stdbool.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

struct caps {
	struct __user_cap_header_struct header;
	struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3];
};

struct start {
	void *(*run)(void *);
	void *data;
	sem_t is_settled;
};

static bool keeps_caps(void)
{
	return prctl(PR_GET_KEEPCAPS, 0UL, 0UL, 0UL, 0UL) > 0;
}

/* A process that can become root again gets its permitted capabilities back then, and needs them in
 * all threads. */
static bool has_spare_caps(struct caps *ret_caps)
{
	const struct __user_cap_data_struct *sets = ret_caps->sets;
	uid_t real = 0;
	uid_t effective = 0;
	uid_t saved = 0;

	*ret_caps = (struct caps){.header.version = _LINUX_CAPABILITY_VERSION_3};
	return getresuid(&real, &effective, &saved) == 0 && real != 0 && effective != 0 &&
	       saved != 0 && prctl(PR_GET_SECCOMP, 0UL, 0UL, 0UL, 0UL) <= 0 &&
	       syscall(SYS_capget, &ret_caps->header, ret_caps->sets) == 0 &&
	       (sets[0].permitted != sets[0].effective || sets[1].permitted != sets[1].effective);
}

static void *settle_and_run(void *data)
{
	struct start *start = data;
	void *(*run)(void *) = start->run;
	void *run_data = start->data;
	struct caps caps;

	(void)prctl(PR_SET_KEEPCAPS, 0UL, 0UL, 0UL, 0UL);
	if (has_spare_caps(&caps)) {
		caps.sets[0].permitted = caps.sets[0].effective;
		caps.sets[1].permitted = caps.sets[1].effective;
		(void)syscall(SYS_capset, &caps.header, caps.sets);
	}
	(void)sem_post(&start->is_settled); /* ends the life of start */
	return run(run_data);
}

int blx__thread_create(
	pthread_t *ret_thread, const pthread_attr_t *attr, void *(*run)(void *), void *data)
{
	struct start start = {.run = run, .data = data};
	struct caps caps;
	int rv;

	if (!keeps_caps() && !has_spare_caps(&caps)) {
		return pthread_create(ret_thread, attr, run, data);
	}
	(void)sem_init(&start.is_settled, 0, 0);
	rv = pthread_create(ret_thread, attr, settle_and_run, &start);
	while (rv == 0 && sem_wait(&start.is_settled) != 0) {
		/* A signal has arrived. */
	}
	(void)sem_destroy(&start.is_settled);
	return rv;
}
