/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/fd.h"

#include "core/base/assert.h"
#include "core/base/unshared_fd.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

#define STDIO_COUNT 3

/* Threads share the placeholders, and the last one to release closes them. */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static unsigned reservations;            /* under mutex */
static bool is_placeholder[STDIO_COUNT]; /* under mutex */

static bool is_disabled; /* set only in a process with one thread */

static void lock(void)
{
	(void)pthread_mutex_lock(&mutex);
}

static void unlock(void)
{
	(void)pthread_mutex_unlock(&mutex);
}

static void register_fork_handlers(void)
{
	(void)pthread_atfork(lock, unlock, unlock);
}

/* poll() reports a placeholder as closed, too. A thread thus never relies on the placeholders of
 * another thread without a reservation of its own. */
static bool is_stdio_open(void)
{
	struct pollfd fds[STDIO_COUNT] = {{.fd = 0}, {.fd = 1}, {.fd = 2}};

	return poll(fds, STDIO_COUNT, 0) >= 0 &&
	       ((fds[0].revents | fds[1].revents | fds[2].revents) & POLLNVAL) == 0;
}

/* Opens the root directory, because a chroot may lack /dev/null. */
static void open_placeholders(void)
{
	int fd;

	while ((fd = open("/", O_PATH | O_CLOEXEC)) >= 0 && fd < STDIO_COUNT) {
		is_placeholder[fd] = true;
	}
	if (fd >= 0) {
		(void)close(fd);
	}
}

/* Leaves a number alone if the host has put a file of its own there meanwhile. */
static void close_placeholders(void)
{
	int fd;

	for (fd = 0; fd < STDIO_COUNT; fd++) {
		int flags = is_placeholder[fd] ? fcntl(fd, F_GETFL) : -1;

		if (flags >= 0 && (flags & O_PATH) != 0) {
			(void)close(fd);
		}
		is_placeholder[fd] = false;
	}
}

bool blx__stdio_reserve(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	int errnum = errno;
	bool is_needed = !is_disabled && !is_stdio_open();

	(void)pthread_once(&once, register_fork_handlers);
	if (is_needed) {
		lock();
		reservations++;
		open_placeholders();
		unlock();
	}
	errno = errnum;
	return is_needed;
}

void blx__stdio_release(const bool *reserved)
{
	int errnum = errno;

	if (*reserved) {
		lock();
		INVARIANT(reservations > 0);
		if (--reservations == 0) {
			close_placeholders();
		}
		unlock();
	}
	errno = errnum;
}

void blx__stdio_disable(void)
{
	is_disabled = true;
}

int blx__fd_raise(int fd)
{
	int raised;
	int errnum;

	if (fd < 0 || fd >= STDIO_COUNT) {
		return fd;
	}
	raised = fcntl(fd, F_DUPFD_CLOEXEC, STDIO_COUNT);
	errnum = errno;
	(void)close(fd);
	errno = errnum;
	return raised;
}

int blx__fd_open(const char *path, int flags, mode_t mode)
{
	BLX__RESERVE_STDIO;

	return blx__fd_raise(open(path, flags, mode));
}

int blx__fd_openat(int dir_fd, const char *path, int flags, mode_t mode)
{
	BLX__RESERVE_STDIO;

	return blx__fd_raise(openat(dir_fd, path, flags, mode));
}

DIR *blx__fd_opendir(int dir_fd, const char *path, int flags)
{
	int fd = blx__fd_openat(dir_fd, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC | flags, 0);
	DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;

	if (dir == NULL && fd >= 0) {
		int saved = errno;

		(void)close(fd);
		errno = saved;
	}
	return dir;
}

int blx__fd_socket(int family, int type)
{
	BLX__RESERVE_STDIO;

	return blx__fd_raise(socket(family, type, 0));
}

static int stream_make(int family)
{
	return blx__fd_raise(socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
}

int blx__fd_unshared_socket(int family)
{
	BLX__RESERVE_STDIO;

	return blx__unshared_create(stream_make, family);
}

static int stream_accept(int listener_fd)
{
	return blx__fd_raise(accept4(listener_fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC));
}

int blx__fd_unshared_accept(int listener_fd)
{
	BLX__RESERVE_STDIO;

	return blx__unshared_create(stream_accept, listener_fd);
}
