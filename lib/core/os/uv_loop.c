/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/uv_loop.h"

#include "core/os/fd.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>

/* The descriptors of a first loop: epoll, an eventfd, the loop's pipe for signals, and the pipe of
 * the process. */
#define LOOP_FDS 6

static _Thread_local bool is_reserved_for_fork;

static void on_fork_prepare(void)
{
	is_reserved_for_fork = blx__stdio_reserve();
}

static void on_fork_done(void)
{
	blx__stdio_release(&is_reserved_for_fork);
}

/* libuv creates the pipe of the process again in each child, and asserts in exit() that the pipe's
 * descriptors are above 2. A child runs its handlers in the order of registration, so this must
 * follow the first uv_loop_init(). */
static void register_fork_handlers(void)
{
	(void)pthread_atfork(on_fork_prepare, on_fork_done, on_fork_done);
}

/* libuv aborts if it cannot create the pipe of the process. Returns 0 or a code of libuv. */
static int check_free_fds(void)
{
	int fds[LOOP_FDS];
	int count = 0;
	int rv;

	while (count < LOOP_FDS && (fds[count] = open("/", O_PATH | O_CLOEXEC)) >= 0) {
		count++;
	}
	rv = count < LOOP_FDS && (errno == EMFILE || errno == ENFILE) ? -errno : 0;
	while (count > 0) {
		(void)close(fds[--count]);
	}
	return rv;
}

int blx__uv_loop_init(uv_loop_t *loop)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	BLX__RESERVE_STDIO; /* libuv asserts that each descriptor that it closes is above 2 */
	int rv = check_free_fds();

	if (rv == 0) {
		rv = uv_loop_init(loop);
	}
	if (rv == 0) {
		(void)pthread_once(&once, register_fork_handlers);
	}
	return rv;
}
