/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BLX_BENCH_LOOPBACK_H
#define BLX_BENCH_LOOPBACK_H

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Connects to "127.0.0.1:PORT". Returns a blocking socket with TCP_NODELAY, or -1. */
static inline int bench_connect_loopback(const char *address)
{
	static const char host[] = "127.0.0.1:";
	struct sockaddr_in to = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int fd;

	if (strncmp(address, host, strlen(host)) != 0) {
		return -1;
	}
	to.sin_port = htons((uint16_t)strtoul(address + strlen(host), NULL, 10));
	fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd >= 0 && (setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)) != 0 ||
			       connect(fd, (struct sockaddr *)&to, sizeof to) != 0)) {
		(void)close(fd);
		return -1;
	}
	return fd;
}

#endif
