/* SPDX-License-Identifier: Apache-2.0 */
/* One thread waits for the descriptors of all watches and locks of an environment. Node-API has no
 * call for that, and the ABI of node's libuv is not part of it. */
#include "functions.h"
#include "owner.h"

#include <errno.h>
#include <sys/epoll.h>
#include <unistd.h>

#define EVENTS_MAX 64

static void *poller_run(void *data)
{
	struct owner *owner = data;
	struct epoll_event events[EVENTS_MAX];

	for (bool has_ended = false; !has_ended;) {
		int count = epoll_wait(owner->epoll_fd, events, EVENTS_MAX, -1);

		owner_lock(owner);
		has_ended = owner->has_ended;
		for (int i = 0; !has_ended && i < count; i++) {
			(void)napi_call_threadsafe_function(
				owner->on_readable, events[i].data.ptr, napi_tsfn_nonblocking);
		}
		owner_unlock(owner);
	}
	owner_unref(owner);
	return NULL;
}

static bool poller_start(struct owner *owner)
{
	struct epoll_event end = {.events = EPOLLIN};

	owner->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	if (owner->epoll_fd < 0) {
		return false;
	}
	owner_ref(owner);
	if (epoll_ctl(owner->epoll_fd, EPOLL_CTL_ADD, owner->end_fd, &end) == 0 &&
		thread_start(poller_run, owner)) {
		return true;
	}
	(void)close(owner->epoll_fd);
	owner->epoll_fd = -1;
	owner_unref(owner);
	return false;
}

/* The kernel forgets a descriptor when its handle closes it. */
static int poller_arm(struct owner *owner, int fd, void *record)
{
	struct epoll_event event = {.events = EPOLLIN | EPOLLONESHOT, .data.ptr = record};

	if (owner->epoll_fd < 0 && !poller_start(owner)) {
		return BLX_EBUSY;
	}
	return epoll_ctl(owner->epoll_fd, EPOLL_CTL_MOD, fd, &event) == 0 ||
			       (errno == ENOENT &&
				       epoll_ctl(owner->epoll_fd, EPOLL_CTL_ADD, fd, &event) == 0)
		       ? 0
		       : BLX_EBUSY;
}

/* Has the listener run once when the watch has work, or when the lock is lost. Returns a code. */
static napi_value await_readable(struct js *js)
{
	const struct library *blx = &js->owner->blx;
	struct handle *handle = js_get_pointer(js, "record");
	int fd;

	if (handle == NULL) {
		return NULL;
	}
	fd = handle->kind == HANDLE_LOCK ? blx->lock_fd(handle->pointer)
					 : blx->watch_fd(handle->pointer);
	return js_number(js, fd < 0 ? fd : poller_arm(js->owner, fd, handle));
}

void poller_deliver(napi_env env, napi_value listener, void *context, void *data)
{
	struct js js = {.env = env, .has_failed = env == NULL};
	napi_value record = js_bigint(&js, (uintptr_t)data);
	napi_value self = js_null(&js);

	if (!js.has_failed) {
		(void)napi_call_function(env, self, listener, 1, &record, NULL);
	}
}

const struct function poller_functions[] = {{"awaitReadable", await_readable}, {NULL, NULL}};
