/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/data_gate.h"

#include "core/base/mem.h"
#include "core/os/fd.h"
#include "core/os/text_file.h"
#include "store/kv/json.h"
#include "store/record/service/data_dir.h"
#include "systemd/units/start_permit.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#define LINE_SIZE 8192
#define TIMEOUT_S 30

/* ---- what the member writes ----------------------------------------------------- */

static void declaration_path(
	const char *run_dir, const char *unit, char ret_path[BLX__START_PERMIT_PATH_SIZE])
{
	(void)snprintf(ret_path, BLX__START_PERMIT_PATH_SIZE, "%s/data-units/%s", run_dir, unit);
}

static bool is_declared(const char *run_dir, const char *unit)
{
	char path[BLX__START_PERMIT_PATH_SIZE];

	declaration_path(run_dir, unit, path);
	return access(path, F_OK) == 0;
}

int blx__data_gate_declare(const char *run_dir, const char *unit, bool has_data, blx_error *error)
{
	char path[BLX__START_PERMIT_PATH_SIZE];
	char dir[BLX__START_PERMIT_PATH_SIZE];
	int rv;

	declaration_path(run_dir, unit, path);
	if (!has_data) {
		(void)unlink(path);
	}
	if (!has_data || is_declared(run_dir, unit)) {
		return 0;
	}
	declaration_path(run_dir, "", dir);
	rv = blx__dir_make(dir, error);
	return rv != 0 ? rv : blx__file_replace(path, "", 0, error);
}

char *blx__data_gate_permit(const struct blx__unit_setup *setup)
{
	json_t *claim = json_pack("{s:s, s:s, s:s, s:i, s:s*}", "service", setup->service, "node",
		setup->node, "path", setup->parts.data_path, "kind", setup->parts.data_kind, "drbd",
		setup->parts.drbd);
	char *text = claim != NULL ? blx__json_text(claim, JSON_COMPACT) : NULL;

	json_decref(claim);
	return text;
}

/* ---- the check ------------------------------------------------------------------ */

static json_t *read_json(const char *path)
{
	BLX__CLEANUP_FREE char *text = blx__file_read(path, O_NOFOLLOW, LINE_SIZE);

	return text != NULL ? blx__json_loads(text, 0) : NULL;
}

static bool has_same(const json_t *a, const json_t *b, const char *key)
{
	return json_equal(json_object_get(a, key), json_object_get(b, key));
}

/* Returns the line for the helper; NULL: there is nothing to check by. A request of the helper
 * outlasts its declaration. The permit of a member of release 0.4 is empty. */
static char *request_of(const char *run_dir, const char *unit)
{
	char path[BLX__START_PERMIT_PATH_SIZE];
	BLX__CLEANUP_FREE char *text = NULL;
	json_t *permit;
	json_t *stamped;
	json_t *request;

	blx__permit_path(run_dir, BLX__PERMIT_DATA, unit, path);
	permit = read_json(path);
	(void)snprintf(path, sizeof path, BLX__DATA_RUN_DIR "/%s", unit);
	stamped = read_json(path);
	request = permit == NULL || (has_same(permit, stamped, "service") &&
					    has_same(permit, stamped, "path") &&
					    has_same(permit, stamped, "kind"))
			  ? stamped
			  : permit;
	if (json_object_set_new(request, "verb", json_string("survey")) == 0 &&
		json_object_set_new(request, "unit", json_string(unit)) == 0) {
		text = blx__json_text(request, JSON_COMPACT);
	}
	json_decref(permit);
	json_decref(stamped);
	return text != NULL ? blx__strjoin(text, "\n", "") : NULL;
}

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
	BLX__CLEANUP_FREE char *request = NULL;
	char answer[LINE_SIZE];
	size_t len = 0;
	int errnum;
	int fd;

	if (blx__permit_exists(run_dir, BLX__PERMIT_DATA, unit)) {
		request = request_of(run_dir, unit);
	}
	if (request == NULL) {
		return is_declared(run_dir, unit) ? blx__error_set(error, BLX_EPERM,
							    "%s: its member must check its data "
							    "first; see \"blixard svc status\"",
							    unit)
						  : 0;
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
