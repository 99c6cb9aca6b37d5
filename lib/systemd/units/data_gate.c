/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/data_gate.h"

#include "core/base/mem.h"
#include "core/os/fd.h"
#include "core/os/text_file.h"
#include "store/kv/json.h"
#include "store/record/service/data_dir.h"
#include "systemd/units/start_permit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#define LINE_SIZE 8192
#define TIMEOUT_S 30

/* Returns 0 or an errno. The helper closes the connection after its one line. */
static int ask(int fd, const char *request, char ret_answer[LINE_SIZE], size_t *ret_len)
{
	const struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = BLX__DATA_SOCKET};
	const struct timeval timeout = {.tv_sec = TIMEOUT_S};
	size_t len = 0;

	if (setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) != 0 ||
		setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) != 0 ||
		connect(fd, (const struct sockaddr *)&address, sizeof address) != 0 ||
		send(fd, request, strlen(request), MSG_NOSIGNAL) < 0) {
		return errno;
	}
	while (len < LINE_SIZE && memchr(ret_answer, '\n', len) == NULL) {
		ssize_t count = read(fd, ret_answer + len, LINE_SIZE - len);

		if (count == 0 || (count < 0 && errno != EINTR)) {
			return count == 0 ? ECONNRESET : errno == EAGAIN ? ETIMEDOUT : errno;
		}
		len += count > 0 ? (size_t)count : 0;
	}
	*ret_len = len;
	return 0;
}

static int judge_answer(const char *unit, const char *answer, size_t len, blx_error *error)
{
	bool nomem;
	json_t *root = blx__json_parse(answer, len, 0, &nomem);
	const json_t *refusal = json_object_get(root, "refusal");
	const char *why =
		json_string_value(json_object_get(root, refusal != NULL ? "why" : "message"));
	int rv =
		json_is_integer(refusal) && json_integer_value(refusal) == BLX__DATA_PASSES
			? 0
			: blx__error_set(error, BLX_EPERM, "%s: %s", unit,
				  why != NULL ? why
					      : "blixard-helper has sent a line that is not valid");

	json_decref(root);
	return rv;
}

int blx__data_gate_check(const char *run_dir, const char *unit, blx_error *error)
{
	char path[sizeof BLX__DATA_RUN_DIR + BLX_UNIT_NAME_SIZE];
	BLX__CLEANUP_FREE char *request = NULL;
	char answer[LINE_SIZE];
	size_t len = 0;
	int errnum;
	int fd;

	/* A request outlasts the declaration of the data, and the permit does not. */
	if (!blx__permit_exists(run_dir, BLX__PERMIT_DATA, unit)) {
		return 0;
	}
	(void)snprintf(path, sizeof path, BLX__DATA_RUN_DIR "/%s", unit);
	request = blx__file_read(path, 0, LINE_SIZE);
	if (request == NULL) {
		return 0;
	}
	fd = blx__fd_socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC);
	errnum = fd >= 0 ? ask(fd, request, answer, &len) : errno;
	if (fd >= 0) {
		(void)close(fd);
	}
	if (errnum != 0) {
		return blx__error_set(error, BLX_EPERM,
			"%s: check its data at " BLX__DATA_SOCKET ": %s; see \"systemctl status "
			"blixard-data.socket\", and whether its storage answers",
			unit, strerror(errnum));
	}
	return judge_answer(unit, answer, len, error);
}
