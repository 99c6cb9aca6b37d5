/* SPDX-License-Identifier: Apache-2.0 */
#include "qmp.h"

#include "core/base/clock.h"
#include "core/base/mem.h"

#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define INPUT_MAX (1 << 20)
#define RETRY_MS  5

int64_t now_ms(void)
{
	return blx__read_clock_ms(CLOCK_MONOTONIC);
}

const char *text_of(const json_t *object, const char *field)
{
	const char *text = json_string_value(json_object_get(object, field));

	return text != NULL ? text : "";
}

int unix_connect(const char *path)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	(void)snprintf(address.sun_path, sizeof address.sun_path, "%s", path);
	if (fd >= 0 && connect(fd, (struct sockaddr *)&address, sizeof address) != 0) {
		int cause = errno;

		(void)close(fd);
		errno = cause;
		return -1;
	}
	return fd;
}

static int fail_late(struct qmp *qmp)
{
	return request_fail(qmp->request, BLX_ETIMEOUT,
		"QEMU does not answer; check that no other program holds its QMP socket");
}

static int fail_gone(struct qmp *qmp)
{
	return request_fail(qmp->request, BLX_ECONNECT, "QEMU has ended; see the unit's journal");
}

static int read_more(struct qmp *qmp)
{
	struct pollfd fds[] = {
		{.fd = qmp->fd, .events = POLLIN}, {.fd = qmp->request->in, .events = POLLRDHUP}};
	int64_t left_ms = qmp->deadline_ms - now_ms();
	ssize_t count;

	if (qmp->input_len == INPUT_MAX) {
		return request_fail(qmp->request, BLX_EPROTO, "QEMU sends a line without an end");
	}
	if (left_ms <= 0 || poll(fds, 2, (int)left_ms) <= 0) {
		return fail_late(qmp);
	}
	if (fds[1].revents != 0) {
		return request_wait(qmp->request, 0);
	}
	count = read(qmp->fd, qmp->input + qmp->input_len, INPUT_MAX - qmp->input_len);
	if (count <= 0) {
		return fail_gone(qmp);
	}
	qmp->input_len += (size_t)count;
	return 0;
}

/* *ret_line is NULL if the line is not JSON. */
static int read_line(struct qmp *qmp, json_t **ret_line)
{
	const char *end;
	size_t len;

	while ((end = memchr(qmp->input, '\n', qmp->input_len)) == NULL) {
		int rv = read_more(qmp);

		if (rv != 0) {
			return rv;
		}
	}
	len = (size_t)(end - qmp->input) + 1;
	*ret_line = json_loadb(qmp->input, len, 0, NULL);
	qmp->input_len -= len;
	memmove(qmp->input, qmp->input + len, qmp->input_len);
	return 0;
}

/* Skips events, and answers to an earlier connection that did not wait for them. */
static int read_answer(struct qmp *qmp, const char *command, const char *id)
{
	json_t *line = NULL;
	int rv = 0;

	while (rv == 0 && strcmp(text_of(line, "id"), id) != 0) {
		json_decref(line);
		line = NULL;
		rv = read_line(qmp, &line);
	}
	qmp->result = json_incref(json_object_get(line, "return"));
	if (rv == 0 && qmp->result == NULL) {
		rv = request_fail(qmp->request, BLX_EFAILED, "QEMU refuses %s: %s", command,
			text_of(json_object_get(line, "error"), "desc"));
	}
	json_decref(line);
	return rv;
}

/* A command is far smaller than the buffer of the socket. */
static int send_command(struct qmp *qmp, const json_t *command)
{
	char line[REQUEST_LINE_MAX];
	union {
		struct cmsghdr head;
		char bytes[CMSG_SPACE(sizeof(int))];
	} control = {.bytes = {0}};
	struct iovec part = {line, json_dumpb(command, line, sizeof line - 1, JSON_COMPACT)};
	struct msghdr packet = {.msg_iov = &part, .msg_iovlen = 1};

	if (part.iov_len == 0 || part.iov_len >= sizeof line) {
		return BLX_ENOMEM;
	}
	line[part.iov_len++] = '\n';
	if (qmp->fd_to_pass >= 0) {
		control.head.cmsg_len = CMSG_LEN(sizeof(int));
		control.head.cmsg_level = SOL_SOCKET;
		control.head.cmsg_type = SCM_RIGHTS;
		memcpy(CMSG_DATA(&control.head), &qmp->fd_to_pass, sizeof(int));
		packet.msg_control = &control;
		packet.msg_controllen = sizeof control;
		qmp->fd_to_pass = -1;
	}
	return sendmsg(qmp->fd, &packet, MSG_NOSIGNAL) == (ssize_t)part.iov_len ? 0
										: fail_gone(qmp);
}

int qmp_call(struct qmp *qmp, const char *command, const char *format, ...)
{
	static unsigned count;
	json_t *line;
	va_list args;
	char id[32];
	int rv = request_wait(qmp->request, 0);

	if (rv != 0) {
		return rv;
	}
	(void)snprintf(id, sizeof id, "%ld.%u", (long)getpid(), count++);
	va_start(args, format);
	line = json_pack("{s:s,s:s,s:o}", "execute", command, "id", id, "arguments",
		json_vpack_ex(NULL, 0, format != NULL ? format : "{}", args));
	va_end(args);
	json_decref(qmp->result);
	qmp->result = NULL;
	rv = send_command(qmp, line);
	json_decref(line);
	return rv != 0 ? rv : read_answer(qmp, command, id);
}

int qmp_give_fd(struct qmp *qmp, const char *name, int fd)
{
	int rv;

	qmp->fd_to_pass = fd;
	rv = qmp_call(qmp, "getfd", "{s:s}", "fdname", name);
	qmp->fd_to_pass = -1;
	(void)close(fd);
	return rv;
}

int qmp_optional(int rv)
{
	return rv == BLX_EFAILED ? 0 : rv;
}

static int connect_to(struct qmp *qmp, const char *path)
{
	int rv = 0;

	while (rv == 0 && (qmp->fd = unix_connect(path)) < 0) {
		if (errno != EAGAIN) {
			return request_fail(qmp->request,
				errno == ENOENT || errno == ECONNREFUSED ? BLX_ECONNECT : BLX_EPERM,
				"connect to QEMU at %s: %s; see the unit's journal", path,
				strerror(errno));
		}
		rv = now_ms() < qmp->deadline_ms ? request_wait(qmp->request, RETRY_MS)
						 : fail_late(qmp);
	}
	return rv;
}

int qmp_open(struct qmp *qmp, struct request *request, const char *path, int64_t deadline_ms)
{
	json_t *greeting = NULL;
	int rv;

	*qmp = (struct qmp){.request = request,
		.deadline_ms = deadline_ms,
		.fd = -1,
		.fd_to_pass = -1,
		.input = blx__malloc(INPUT_MAX)};
	rv = qmp->input != NULL ? connect_to(qmp, path) : BLX_ENOMEM;
	while (rv == 0 && json_object_get(greeting, "QMP") == NULL) {
		json_decref(greeting);
		greeting = NULL;
		rv = read_line(qmp, &greeting);
	}
	json_decref(greeting);
	return rv != 0 ? rv : qmp_call(qmp, "qmp_capabilities", NULL);
}

void qmp_close(struct qmp *qmp)
{
	if (qmp->fd >= 0) {
		(void)close(qmp->fd);
	}
	json_decref(qmp->result);
	blx__free(qmp->input);
	*qmp = (struct qmp){.fd = -1};
}
