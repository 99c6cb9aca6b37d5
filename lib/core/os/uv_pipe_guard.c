/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/uv_pipe_guard.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

/* How many free numbers may become the pipe. A loop and other threads take some before it. */
#define FREE_COUNT 32

struct end {
	int fd;       /* the number that libuv will close */
	int saved_fd; /* a copy of the host's file at that number; -1: none */
	int fd_flags; /* of the host's descriptor */
};

/* After is_known is set, only a new child and exit() use the rest. */
static atomic_bool is_known;
static struct end ends[2];
static struct stat known_pipe;
static int free_fds[FREE_COUNT];
static int free_count;

/* Opens nothing, so that other threads lack no descriptor. */
static void note_free_fds(int limit)
{
	free_count = 0;
	for (int fd = 0; fd < limit && free_count < FREE_COUNT; fd++) {
		if (fcntl(fd, F_GETFD) < 0) {
			free_fds[free_count++] = fd;
		}
	}
}

static int above_ends(void)
{
	return (ends[0].fd > ends[1].fd ? ends[0].fd : ends[1].fd) + 1;
}

static bool is_end_of(int fd, const struct stat *pipe)
{
	struct stat info;

	return fstat(fd, &info) == 0 && info.st_dev == pipe->st_dev && info.st_ino == pipe->st_ino;
}

/* libuv's pipe is a lock: it blocks, and holds one byte. */
static bool is_read_end(int fd, struct stat *ret_pipe)
{
	int bytes = 0;

	return fstat(fd, ret_pipe) == 0 && S_ISFIFO(ret_pipe->st_mode) &&
	       (fcntl(fd, F_GETFL) & (O_ACCMODE | O_NONBLOCK)) == O_RDONLY &&
	       ioctl(fd, FIONREAD, &bytes) == 0 && bytes == 1;
}

/* Searches the numbers that were free, and then those of the pipe before. */
static bool find_pipe(void)
{
	int fds[FREE_COUNT + 2];
	int count = 0;

	for (; count < free_count; count++) {
		fds[count] = free_fds[count];
	}
	if (is_known) {
		fds[count++] = ends[0].fd;
		fds[count++] = ends[1].fd;
	}
	for (int i = 0; i < count; i++) {
		bool is_found = is_read_end(fds[i], &known_pipe);

		for (int j = 0; is_found && j < count; j++) {
			if (fds[j] != fds[i] && is_end_of(fds[j], &known_pipe)) {
				ends[0].fd = fds[i];
				ends[1].fd = fds[j];
				return true;
			}
		}
	}
	return false;
}

/* Returns whether the host has a file at one of the numbers. */
static bool save_host_files(void)
{
	for (struct end *end = ends; end < ends + 2; end++) {
		end->fd_flags = fcntl(end->fd, F_GETFD);
		end->saved_fd = end->fd_flags >= 0 && !is_end_of(end->fd, &known_pipe)
					? fcntl(end->fd, F_DUPFD_CLOEXEC, above_ends())
					: -1;
	}
	return ends[0].saved_fd >= 0 || ends[1].saved_fd >= 0;
}

static void restore_host_file(struct end end)
{
	if (end.saved_fd >= 0) {
		(void)dup3(end.saved_fd, end.fd, (end.fd_flags & FD_CLOEXEC) != 0 ? O_CLOEXEC : 0);
		(void)close(end.saved_fd);
	}
}

/* In the parent, closing a copy would release the host's record locks. A child has none. */
static void on_child_before_libuv(void)
{
	int errnum = errno;

	if (is_known) {
		(void)save_host_files();
		note_free_fds(above_ends());
	}
	errno = errnum;
}

/* The new pipe may have taken the numbers of the host's files. It then gives way, and the next fork
 * protects them again. */
static void on_child_after_libuv(void)
{
	struct end before[2] = {ends[0], ends[1]};
	int errnum = errno;

	if (is_known) {
		is_known = find_pipe();
		restore_host_file(before[0]);
		restore_host_file(before[1]);
	}
	errno = errnum;
}

/* Runs before the destructor of libuv, which then has nothing left to do. The library is never
 * unloaded, so the process is about to end. */
__attribute__((destructor)) static void on_exit_before_libuv(void)
{
	if (is_known && save_host_files()) {
		uv_library_shutdown();
		restore_host_file(ends[0]);
		restore_host_file(ends[1]);
	}
}

void blx__uv_pipe_guard_begin(void)
{
	(void)pthread_atfork(NULL, NULL, on_child_before_libuv);
	note_free_fds(INT_MAX);
}

void blx__uv_pipe_guard_end(void)
{
	(void)pthread_atfork(NULL, NULL, on_child_after_libuv);
	is_known = find_pipe();
}
