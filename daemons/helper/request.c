/* SPDX-License-Identifier: Apache-2.0 */
#include "request.h"

#include "core/base/error.h"

#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define LOCK_POLL_MS 20

/* A peer that connects and sends nothing must not hold a process for ever. */
#define BYTE_TIMEOUT_MS 30000

int request_fail(struct request *request, int code, const char *format, ...)
{
	char message[REQUEST_MESSAGE_MAX + 1];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(message, sizeof message, format, args);
	va_end(args);
	return blx__error_set(&request->error, code, "%s", message);
}

/* Reads single bytes, because the bytes behind the line belong to a stream. */
static int read_line(struct request *request, char *ret_line, size_t *ret_len)
{
	struct pollfd in = {.fd = request->in, .events = POLLIN};

	for (size_t len = 0; len < REQUEST_LINE_MAX; len++) {
		if (poll(&in, 1, BYTE_TIMEOUT_MS) != 1 || read(in.fd, &ret_line[len], 1) != 1) {
			return request_fail(request, BLX_EPROTO, "read request: no complete line");
		}
		if (ret_line[len] == '\n') {
			*ret_len = len;
			return 0;
		}
	}
	return request_fail(
		request, BLX_ETOOBIG, "read request: more than %d bytes", REQUEST_LINE_MAX);
}

static void request_init(struct request *request, int in, int out)
{
	*request = (struct request){
		.in = in, .out = out, .results = json_object(), .error = BLX_ERROR_INIT};
}

static int parse_line(struct request *request, const char *line, size_t len)
{
	request->body = json_loadb(line, len, JSON_REJECT_DUPLICATES, NULL);
	if (!json_is_object(request->body)) {
		return request_fail(request, BLX_EPROTO, "read request: not a JSON object");
	}
	return 0;
}

int request_read(struct request *request, int in, int out)
{
	char line[REQUEST_LINE_MAX];
	size_t len = 0;
	int rv;

	request_init(request, in, out);
	rv = read_line(request, line, &len);
	return rv != 0 ? rv : parse_line(request, line, len);
}

int request_parse(struct request *request, const char *line, int out)
{
	request_init(request, -1, out);
	return parse_line(request, line, strlen(line));
}

void request_finish(struct request *request)
{
	json_decref(request->body);
	json_decref(request->results);
}

const char *request_text(const struct request *request, const char *field)
{
	return json_string_value(json_object_get(request->body, field));
}

int request_number(struct request *request, const char *field, int64_t max, int64_t *ret_number)
{
	const json_t *value = json_object_get(request->body, field);
	int64_t number = json_integer_value(value);

	if ((value != NULL && !json_is_integer(value)) || number < 0 || number > max) {
		return request_fail(request, BLX_EINVAL,
			"read request: \"%s\" must be an integer from 0 to %lld", field,
			(long long)max);
	}
	*ret_number = number;
	return 0;
}

int request_result(struct request *request, const char *field, json_t *value)
{
	return json_object_set_new(request->results, field, value) == 0 ? 0 : BLX_ENOMEM;
}

int request_results(struct request *request, json_t *fields)
{
	return json_object_update_new(request->results, fields) == 0 ? 0 : BLX_ENOMEM;
}

void make_printable(char *text)
{
	for (; *text != 0; text++) {
		if (*text < ' ' || *text > '~') {
			*text = '?';
		}
	}
}

bool write_all(int fd, const void *bytes, size_t len)
{
	for (size_t done = 0; done < len;) {
		ssize_t count = write(fd, (const char *)bytes + done, len - done);

		if (count < 0 && errno != EINTR) {
			return false;
		}
		done += count > 0 ? (size_t)count : 0;
	}
	return true;
}

/* Takes the object. */
static int send_line(const struct request *request, json_t *object)
{
	char line[REQUEST_LINE_MAX];
	size_t len = json_dumpb(object, line, sizeof line, JSON_COMPACT);

	json_decref(object);
	if (len == 0 || len >= sizeof line) {
		return len == 0 ? BLX_ENOMEM : BLX_ETOOBIG;
	}
	line[len] = '\n';
	return write_all(request->out, line, len + 1) ? 0 : BLX_ECANCELED;
}

int request_progress(struct request *request, json_t *value)
{
	return send_line(request, json_pack("{s:o}", "progress", value));
}

/* A message may quote paths and the output of programs, which need not be UTF-8. */
static json_t *answer_of(int code, const char *message)
{
	char text[REQUEST_MESSAGE_MAX + 1];

	(void)snprintf(text, sizeof text, "%s", message[0] != 0 ? message : blx_strerror(code));
	make_printable(text);
	return json_pack("{s:s,s:s}", "code", blx_err_name(code), "message", code != 0 ? text : "");
}

int request_answer(struct request *request, int code)
{
	json_t *answer;
	int rv;

	if (request->is_answered) {
		return 0;
	}
	request->is_answered = true;
	answer = answer_of(code, request->error.message);
	if (json_object_update_missing(answer, request->results) != 0) {
		json_decref(answer);
		answer = NULL;
	}
	rv = send_line(request, answer);
	if (rv == BLX_ETOOBIG || rv == BLX_ENOMEM) {
		(void)send_line(request, answer_of(rv, ""));
	}
	return rv;
}

int request_wait(struct request *request, int ms)
{
	struct pollfd in = {.fd = request->in, .events = POLLRDHUP};

	if (poll(&in, 1, ms) > 0) {
		return request_fail(request, BLX_ECANCELED, "the member has closed the connection");
	}
	return 0;
}

int request_lock(struct request *request, int fd, const char *path, int wait_ms)
{
	int rv = 0;

	for (int64_t waited_ms = 0; rv == 0 && flock(fd, LOCK_EX | LOCK_NB) != 0;
		waited_ms += LOCK_POLL_MS) {
		if (errno != EWOULDBLOCK) {
			return request_fail(request, BLX_EIO, "lock %s: %s", path, strerror(errno));
		}
		if (wait_ms >= 0 && waited_ms >= wait_ms) {
			return BLX_EBUSY;
		}
		rv = request_wait(request, LOCK_POLL_MS);
	}
	return rv;
}
