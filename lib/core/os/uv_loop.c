/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/uv_loop.h"

#include "core/os/fd.h"
#include "core/os/uv_pipe_guard.h"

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

/* The first loop makes the pipe of the process, and registers libuv's fork handler. */
static void init_libuv(void)
{
	uv_loop_t loop;

	blx__uv_pipe_guard_begin();
	if (uv_loop_init(&loop) == 0) {
		(void)uv_loop_close(&loop);
	}
	blx__uv_pipe_guard_end();
	/* libuv creates the pipe again in each child, and asserts in exit() that its descriptors
	 * are above 2. So the placeholders must outlast libuv's handler. */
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
		(void)pthread_once(&once, init_libuv);
		rv = uv_loop_init(loop);
	}
	return rv;
}
