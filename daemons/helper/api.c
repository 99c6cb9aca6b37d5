/* SPDX-License-Identifier: Apache-2.0 */
#include "api.h"

#include "pidfd.h"
#include "verbs.h"

#include "core/base/assert.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define PATH_SIZE 108

/* Firecracker has no power button. */
static const struct api {
	const char *hypervisor;
	const char *option;
	const char *button;
	const char *body;
} apis[] = {
	{"cloud-hypervisor", "--api-socket", "/api/v1/vm.power-button", ""},
	{"firecracker", "--api-sock", "/actions", "{\"action_type\":\"SendCtrlAltDel\"}"},
};

/* The option's value is PATH or path=PATH. A socket that is given as fd=N has no path. */
static const struct api *api_find(const struct runner *runner, char ret_path[PATH_SIZE])
{
	for (size_t i = 0; i < sizeof apis / sizeof apis[0]; i++) {
		const char *value = runner_option(runner, apis[i].option);

		if (strcmp(runner->facts.hypervisor, apis[i].hypervisor) == 0 &&
			strncmp(value, "fd=", 3) != 0 &&
			(sscanf(value, "path=%107[^,]", ret_path) == 1 ||
				sscanf(value, "%107[^,]", ret_path) == 1)) {
			return &apis[i];
		}
	}
	return NULL;
}

bool api_is_offered(const struct runner *runner)
{
	char path[PATH_SIZE];

	return api_find(runner, path) != NULL;
}

/* The answer does not matter: a hypervisor that refuses, as before the boot, is asked again. */
static void api_press(const struct api *api, int fd)
{
	char request[256];
	int len = snprintf(request, sizeof request,
		"PUT %s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %zu\r\n\r\n%s", api->button,
		strlen(api->body), api->body);

	(void)send(fd, request, (size_t)len, MSG_NOSIGNAL);
}

/* Unread bytes would reset the connection, which the hypervisor logs as an error. */
static void api_close(int fd)
{
	char answer[1024];

	if (fd >= 0) {
		(void)recv(fd, answer, sizeof answer, MSG_DONTWAIT);
		(void)close(fd);
	}
}

int api_shutdown(struct vm *vm, const struct runner *runner, int64_t deadline_ms)
{
	char path[PATH_SIZE];
	const struct api *api = api_find(runner, path);
	int fd;
	int process;
	int rv = 0;

	PRE(api != NULL);

	fd = unix_connect(path);
	process = fd >= 0 ? pidfd_of_peer(fd) : -1;
	if (process < 0) {
		api_close(fd);
		return BLX_ECONNECT;
	}
	/* The check follows each connect, so the button is never that of a successor. */
	while (rv == 0 && !pidfd_wait(process, -1, 0)) {
		int64_t left_ms = deadline_ms - now_ms();

		if (left_ms <= 0) {
			rv = request_fail(vm->request, BLX_ETIMEOUT,
				"shutdown %s: not done in time; see the unit's journal", vm->name);
		} else if ((rv = request_wait(vm->request, 0)) == 0) {
			api_press(api, fd);
			(void)pidfd_wait(process, vm->request->in,
				left_ms < PRESS_AGAIN_MS ? (int)left_ms : PRESS_AGAIN_MS);
			api_close(fd);
			fd = unix_connect(path);
		}
	}
	api_close(fd);
	(void)close(process);
	return rv;
}
