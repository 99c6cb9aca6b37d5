/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A web server for health checks. It answers 500 while the file exists, and otherwise 200. It feeds
 * systemd's watchdog.
 *
 * usage: serve ADDRESS PORT FILE
 */
#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

static void answer(int fd, const char *file)
{
	char request[1024];

	if (read(fd, request, sizeof request) > 0) {
		(void)dprintf(fd, "HTTP/1.1 %s\r\nContent-Length: 3\r\n\r\nhi\n",
			access(file, F_OK) == 0 ? "500 Sick" : "200 OK");
	}
	(void)close(fd);
}

int main(int argc, char **argv)
{
	struct sockaddr_in address = {.sin_family = AF_INET};
	struct pollfd listener = {.fd = socket(AF_INET, SOCK_STREAM, 0), .events = POLLIN};
	int on = 1;

	if (argc != 4 || inet_pton(AF_INET, argv[1], &address.sin_addr) != 1) {
		fprintf(stderr, "usage: serve ADDRESS PORT FILE\n");
		return 2;
	}
	address.sin_port = htons((uint16_t)strtoul(argv[2], NULL, 10));
	if (listener.fd < 0 ||
		setsockopt(listener.fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
		bind(listener.fd, (struct sockaddr *)&address, sizeof address) != 0 ||
		listen(listener.fd, 1024) != 0) {
		perror("serve");
		return 1;
	}
	(void)sd_notify(0, "READY=1");
	for (;;) {
		int fd = poll(&listener, 1, 200) > 0 ? accept(listener.fd, NULL, NULL) : -1;

		if (fd >= 0) {
			answer(fd, argv[3]);
		}
		(void)sd_notify(0, "WATCHDOG=1");
	}
}
