/* SPDX-License-Identifier: Apache-2.0 */
#include "owner.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

struct owner *owner_create(void)
{
	struct owner *owner = malloc(sizeof *owner);
	int end_fd = owner != NULL ? eventfd(0, EFD_CLOEXEC) : -1;
	pthread_condattr_t attributes;

	if (end_fd < 0) {
		free(owner);
		return NULL;
	}
	*owner = (struct owner){.references = 1, .epoll_fd = -1, .end_fd = end_fd};
	(void)pthread_mutex_init(&owner->mutex, NULL);
	(void)pthread_condattr_init(&attributes);
	(void)pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
	(void)pthread_cond_init(&owner->changed, &attributes);
	(void)pthread_condattr_destroy(&attributes);
	return owner;
}

void owner_ref(struct owner *owner)
{
	atomic_fetch_add(&owner->references, 1);
}

void owner_unref(struct owner *owner)
{
	if (atomic_fetch_sub(&owner->references, 1) > 1) {
		return;
	}
	if (owner->epoll_fd >= 0) {
		(void)close(owner->epoll_fd);
	}
	(void)close(owner->end_fd);
	(void)pthread_cond_destroy(&owner->changed);
	(void)pthread_mutex_destroy(&owner->mutex);
	free(owner);
}

void owner_lock(struct owner *owner)
{
	(void)pthread_mutex_lock(&owner->mutex);
}

void owner_unlock(struct owner *owner)
{
	(void)pthread_mutex_unlock(&owner->mutex);
}

bool thread_start(void *(*run)(void *data), void *data)
{
	pthread_t thread;
	sigset_t all;
	sigset_t before;
	int rv;

	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &before);
	rv = pthread_create(&thread, NULL, run, data);
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (rv == 0) {
		(void)pthread_detach(thread);
	}
	return rv == 0;
}

/* ---- handles -------------------------------------------------------------------- */

static void pointer_free(const struct owner *owner, enum handle_kind kind, void *pointer)
{
	if (kind == HANDLE_LOCK) {
		owner->blx.lock_free(pointer);
	} else if (kind == HANDLE_WATCH) {
		owner->blx.watch_free(pointer);
	} else {
		owner->blx.client_free(pointer);
	}
}

struct handle *owner_adopt(struct owner *owner, enum handle_kind kind, void *pointer)
{
	struct handle **first = &owner->handles[kind];
	struct handle *handle;

	owner_lock(owner);
	handle = owner->has_ended ? NULL : malloc(sizeof *handle);
	if (handle != NULL) {
		*handle = (struct handle){*first, first, kind, pointer};
		if (handle->next != NULL) {
			handle->next->link = &handle->next;
		}
		*first = handle;
	}
	owner_unlock(owner);
	if (handle == NULL) {
		pointer_free(owner, kind, pointer);
	}
	return handle;
}

void owner_disown(struct owner *owner, struct handle *handle)
{
	owner_lock(owner);
	*handle->link = handle->next;
	if (handle->next != NULL) {
		handle->next->link = handle->link;
	}
	owner_unlock(owner);
}

void handle_free(struct owner *owner, struct handle *handle)
{
	pointer_free(owner, handle->kind, handle->pointer);
	free(handle);
}
