/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The service that both orchestrators run. It answers each HTTP request with its version and its
 * process id, and does nothing in between.
 *
 * usage: bench-web PORT VERSION
 */
#include <arpa/inet.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

static void answer(int fd, const char *version)
{
	struct timeval patience = {.tv_sec = 1};
	char request[1024];
	char body[64];
	int len = snprintf(body, sizeof body, "%.32s %ld\n", version, (long)getpid());

	(void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
	if (read(fd, request, sizeof request) > 0) {
		(void)dprintf(fd,
			"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s", len,
			body);
	}
	(void)close(fd);
}

int main(int argc, char **argv)
{
	struct sockaddr_in address = {.sin_family = AF_INET};
	int listener = socket(AF_INET, SOCK_STREAM, 0);
	int on = 1;

	if (argc != 3) {
		(void)fputs("usage: bench-web PORT VERSION\n", stderr);
		return 2;
	}
	address.sin_port = htons((uint16_t)strtoul(argv[1], NULL, 10));
	if (listener < 0 || setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
		bind(listener, (struct sockaddr *)&address, sizeof address) != 0 ||
		listen(listener, 128) != 0) {
		perror("bench-web");
		return 1;
	}
	(void)signal(SIGPIPE, SIG_IGN);
	printf("version %s listens at %s\n", argv[2], argv[1]);
	(void)fflush(stdout);
	for (;;) {
		int fd = accept(listener, NULL, NULL);

		if (fd >= 0) {
			answer(fd, argv[2]);
		}
	}
}
