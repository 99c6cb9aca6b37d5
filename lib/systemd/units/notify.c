/* SPDX-License-Identifier: Apache-2.0 */
#include "systemd/units/notify.h"

#include "core/base/assert.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static void send_message(const char *path, const char *message)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	size_t len = strnlen(path, sizeof address.sun_path);
	int fd;

	if ((path[0] != '/' && path[0] != '@') || len == sizeof address.sun_path) {
		return;
	}
	memcpy(address.sun_path, path, len);
	if (path[0] == '@') {
		address.sun_path[0] = '\0'; /* the abstract namespace */
	}
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd >= 0) {
		(void)sendto(fd, message, strlen(message), MSG_NOSIGNAL,
			(const struct sockaddr *)&address,
			(socklen_t)(offsetof(struct sockaddr_un, sun_path) + len));
		(void)close(fd);
	}
}

void blx__manager_notify(const char *format, ...)
{
	const char *path = getenv("NOTIFY_SOCKET");
	char message[256];
	va_list args;
	int len;

	va_start(args, format);
	len = vsnprintf(message, sizeof message, format, args);
	va_end(args);
	POST(len > 0 && (size_t)len < sizeof message);
	if (path != NULL) {
		send_message(path, message);
	}
}
