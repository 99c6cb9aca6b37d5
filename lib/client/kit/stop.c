/* SPDX-License-Identifier: Apache-2.0 */
#include "client/kit/stop.h"

#include "core/os/fd.h"
#include "core/os/thread.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

/* A pipe without a writer has only POLLHUP. It counts as readable, because read() returns. */
static int events_of(int fd)
{
	struct pollfd entry = {.fd = fd, .events = POLLIN};

	return poll(&entry, 1, 0) > 0 ? entry.revents : 0;
}

static void *stop_run(void *data)
{
	struct blx__stop *stop = data;
	struct pollfd fds[] = {
		{.fd = stop->fd, .events = POLLIN}, {.fd = stop->quit_fd, .events = POLLIN}};

	while (poll(fds, 2, -1) <= 0) {
		/* the process was stopped and continued, or the kernel lacks memory */
	}
	if (fds[0].revents != 0) {
		atomic_store(&stop->is_due, true);
		blx__cancel_request(stop->cancel, BLX__CANCEL_NONE);
	}
	return NULL;
}

static void stop_attach(struct blx__stop *stop)
{
	stop->cancel = blx__cancel_current();
	if (stop->cancel == NULL) {
		stop->cancel = &stop->own;
		blx__cancel_init(&stop->own);
		blx__cancel_use(NULL); /* a forked child may have that of its parent */
		blx__cancel_use(&stop->own);
	}
	stop->outer = blx__cancel_swap_stop(&stop->is_due);
}

static void stop_detach(struct blx__stop *stop)
{
	(void)blx__cancel_swap_stop(stop->outer);
	if (stop->cancel == &stop->own) {
		blx__cancel_use(NULL);
		blx__cancel_finish(&stop->own);
	}
	(void)close(stop->quit_fd);
}

static int open_eventfd(void)
{
	BLX__RESERVE_STDIO;

	return blx__fd_raise(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC));
}

int blx__stop_begin(struct blx__stop *stop, int fd, blx_error *error)
{
	int events;

	stop->fd = fd;
	if (fd <= 0) {
		return 0;
	}
	events = events_of(fd);
	if ((events & POLLNVAL) != 0) {
		return blx__error_set(error, BLX_EINVAL, "stop_fd is %d, which is not open", fd);
	}
	if (events != 0) {
		return blx__error_set(
			error, BLX_ECANCELED, "the call was stopped: its stop_fd is readable");
	}
	stop->quit_fd = open_eventfd();
	if (stop->quit_fd < 0) {
		return blx__error_set(error, BLX_EBUSY, "poll stop_fd: out of file descriptors");
	}
	atomic_init(&stop->is_due, false);
	stop_attach(stop);
	if (blx__thread_start(&stop->thread, "blixard-stop", stop_run, stop) != 0) {
		stop_detach(stop);
		return blx__error_set(error, BLX_EBUSY, "poll stop_fd: cannot start a thread");
	}
	return 0;
}

void blx__stop_end(struct blx__stop *stop)
{
	if (stop->fd > 0) {
		(void)eventfd_write(stop->quit_fd, 1);
		(void)pthread_join(stop->thread, NULL);
		stop_detach(stop);
	}
}

bool blx__stop_is_due(const struct blx__stop *stop)
{
	return stop->fd > 0 && (atomic_load(&stop->is_due) || events_of(stop->fd) != 0);
}
