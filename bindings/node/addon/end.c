/* SPDX-License-Identifier: Apache-2.0 */
#include "end.h"

#include "call.h"

#include <sys/eventfd.h>
#include <time.h>

/* How long an end waits for the cluster. A worker's releases then continue in the background. */
#define END_WAIT_S 2

/* After the end, no other thread reads or changes the lists. */
static void handles_free(struct owner *owner, enum handle_kind kind)
{
	while (owner->handles[kind] != NULL) {
		struct handle *handle = owner->handles[kind];

		owner->handles[kind] = handle->next;
		handle_free(owner, handle);
	}
}

/* The locks go first, because a call may take as long as its timeout. */
static void *free_all(void *data)
{
	struct owner *owner = data;

	handles_free(owner, HANDLE_LOCK);
	handles_free(owner, HANDLE_WATCH);
	owner_lock(owner);
	while (owner->calls != NULL) {
		(void)pthread_cond_wait(&owner->changed, &owner->mutex);
	}
	owner_unlock(owner);
	handles_free(owner, HANDLE_CLIENT);

	owner_lock(owner);
	owner->is_freed = true;
	(void)pthread_cond_broadcast(&owner->changed);
	owner_unlock(owner);
	owner_unref(owner);
	return NULL;
}

static void calls_stop(struct owner *owner)
{
	for (struct call *call = owner->calls; call != NULL; call = call->next) {
		call_stop(call);
		call_answer(call, BLX_TRIGGER_FAIL);
	}
}

static bool is_freed(const struct owner *owner)
{
	return owner->is_freed;
}

static bool has_no_waits(const struct owner *owner)
{
	const struct call *call = owner->calls;

	while (call != NULL && call->stop_fd < 0) {
		call = call->next;
	}
	return call == NULL;
}

static void wait_briefly(struct owner *owner, bool (*is_done)(const struct owner *owner))
{
	struct timespec deadline;
	int rv = clock_gettime(CLOCK_MONOTONIC, &deadline);

	deadline.tv_sec += END_WAIT_S;
	owner_lock(owner);
	while (rv == 0 && !is_done(owner)) {
		rv = pthread_cond_timedwait(&owner->changed, &owner->mutex, &deadline);
	}
	owner_unlock(owner);
}

void owner_exit(struct owner *owner)
{
	owner_lock(owner);
	calls_stop(owner);
	owner_unlock(owner);
	wait_briefly(owner, has_no_waits);
}

void owner_end(struct owner *owner)
{
	owner_lock(owner);
	owner->has_ended = true;
	calls_stop(owner);
	owner_unlock(owner);
	(void)eventfd_write(owner->end_fd, 1);

	owner_ref(owner);
	if (!thread_start(free_all, owner)) {
		(void)free_all(owner);
	}
	wait_briefly(owner, is_freed);
	owner_unref(owner);
}
