/* SPDX-License-Identifier: Apache-2.0 */
#include "child.h"

#include "core/base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#define NOBODY         65534

#define FDS_MAX        256 /* far more than the helper opens */

#define POLL_MS        250
#define SILENCE_MAX_MS 120000

/* The largest usual dictionary of xz takes 64 MiB, and that of zstd 128 MiB. */
#define MEMORY_MAX ((rlim_t)512 << 20)

/* A sanitizer reserves far more. */
#ifdef __SANITIZE_THREAD__
#define IS_SANITIZED true
#else
#define IS_SANITIZED BLX__HAS_ASAN
#endif

/* ---- in the child ------------------------------------------------------------------ */

void child_send(struct record_head head, const void *body)
{
	if (!write_all(STDOUT_FILENO, &head, sizeof head) ||
		!write_all(STDOUT_FILENO, body, head.len)) {
		_exit(1);
	}
}

void child_fail(enum record_type type, const char *format, ...)
{
	char text[REQUEST_MESSAGE_MAX + 1];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	child_send(
		(struct record_head){.type = (uint16_t)type, .len = (uint32_t)strlen(text)}, text);
	_exit(1);
}

void child_confine(void)
{
	const struct rlimit none = {0, 0};
	const struct rlimit memory = {MEMORY_MAX, MEMORY_MAX};

	if (setrlimit(RLIMIT_NOFILE, &none) != 0 || setrlimit(RLIMIT_NPROC, &none) != 0 ||
		(!IS_SANITIZED && setrlimit(RLIMIT_DATA, &memory) != 0 && errno != EPERM)) {
		child_fail(
			RECORD_FAILURE, "limit the process for the archive: %s", strerror(errno));
	}
}

/* A helper that is not root has no privileges to drop. */
static void drop_privileges(int input_fd, int output_fd)
{
	if (dup2(input_fd, STDIN_FILENO) < 0 || dup2(output_fd, STDOUT_FILENO) < 0) {
		_exit(1);
	}
	for (int fd = STDERR_FILENO + 1; fd < FDS_MAX; fd++) {
		(void)close(fd);
	}
	if (chdir("/") != 0 || (geteuid() == 0 && (setgroups(0, NULL) != 0 || setgid(NOBODY) != 0 ||
							  setuid(NOBODY) != 0))) {
		child_fail(RECORD_FAILURE, "become the user nobody: %s", strerror(errno));
	}
	(void)prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L);
	(void)prctl(PR_SET_DUMPABLE, 0L); /* other processes of that user cannot trace it */
	(void)prctl(PR_SET_PDEATHSIG, (long)SIGKILL);
}

/* ---- in the helper ----------------------------------------------------------------- */

int child_start(
	struct child *child, void (*work)(const void *argument), const void *argument, int input_fd)
{
	int fds[2];
	pid_t pid;

	child->pid = 0;
	child->fd = -1;
	if (pipe2(fds, O_CLOEXEC) != 0) {
		return request_fail(
			child->program->request, BLX_EIO, "create a pipe: %s", strerror(errno));
	}
	pid = fork();
	if (pid == 0) {
		drop_privileges(input_fd, fds[1]);
		work(argument);
		child_send((struct record_head){.type = RECORD_END}, NULL);
		_exit(0);
	}
	if (pid < 0) {
		(void)request_fail(
			child->program->request, BLX_EIO, "start a process: %s", strerror(errno));
	}
	(void)close(fds[1]);
	child->fd = fds[0];
	child->pid = pid > 0 ? pid : 0;
	return pid > 0 ? 0 : BLX_EIO;
}

static int receive_all(const struct child *child, void *ret_bytes, size_t len)
{
	struct pollfd in = {.fd = child->fd, .events = POLLIN};
	unsigned silent_ms = 0;
	size_t done = 0;
	int rv = 0;

	while (rv == 0 && done < len) {
		bool is_ready = poll(&in, 1, POLL_MS) == 1;
		ssize_t count =
			is_ready ? read(child->fd, (char *)ret_bytes + done, len - done) : 0;

		silent_ms = is_ready ? 0 : silent_ms + POLL_MS;
		if (is_ready ? count <= 0 : silent_ms >= SILENCE_MAX_MS) {
			return request_fail(child->program->request, child->failure_code,
				"the process that reads the package has %s",
				is_ready ? "crashed" : "hung");
		}
		done += (size_t)count;
		rv = program_tell(child->program);
	}
	return rv;
}

int child_receive(struct child *child, struct record *ret_record)
{
	struct request *request = child->program->request;
	struct record_head *head = &ret_record->head;
	int rv = receive_all(child, head, sizeof *head);

	if (rv == 0 && head->len > PROGRAM_CHUNK) {
		rv = request_fail(request, BLX_EPROTO, "a record of the package is too long");
	}
	rv = rv != 0 ? rv : receive_all(child, ret_record->body, head->len);
	if (rv != 0) {
		return rv;
	}
	memset(ret_record->body + head->len, 0, 2);
	if (head->type == RECORD_FAILURE && head->size > 0) {
		(void)request_result(
			request, "retry_after", json_integer((json_int_t)(head->size & INT32_MAX)));
	}
	if (head->type == RECORD_FAILURE || head->type == RECORD_MISSING) {
		return request_fail(request,
			head->type == RECORD_FAILURE ? child->failure_code : BLX_ENOSYS, "%s",
			ret_record->body);
	}
	return 0;
}

void child_finish(struct child *child)
{
	if (child->fd >= 0) {
		(void)close(child->fd);
	}
	if (child->pid > 0) {
		(void)kill(child->pid, SIGKILL);
		(void)waitpid(child->pid, NULL, 0);
	}
}
