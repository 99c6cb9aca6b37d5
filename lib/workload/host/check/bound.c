/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/check/bound.h"

#include "core/os/fd.h"
#include "workload/host/check/endpoint.h"

#include <arpa/inet.h>
#include <errno.h>
#include <unistd.h>

/* Unlike a list of the listeners, this also finds the local end of a connection. SO_REUSEADDR
 * ignores what a stopped server has left in TIME_WAIT, but would let UDP sockets share the port. */
static bool is_refused(int family, int type, uint16_t port)
{
	union blx__endpoint any = {.v4 = {.sin_family = AF_INET, .sin_port = htons(port)}};
	int fd = blx__fd_socket(family, type | SOCK_CLOEXEC);
	int reuses = type == SOCK_STREAM;
	bool is;

	if (fd < 0) {
		return false;
	}
	if (family == AF_INET6) {
		any.v6 = (struct sockaddr_in6){.sin6_family = AF_INET6, .sin6_port = htons(port)};
	}
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &reuses, sizeof reuses);
	is = bind(fd, &any.any, blx__endpoint_len(&any)) != 0 && errno == EADDRINUSE;
	(void)close(fd);
	return is;
}

bool blx__port_is_bound(uint16_t port)
{
	return is_refused(AF_INET, SOCK_STREAM, port) || is_refused(AF_INET6, SOCK_STREAM, port) ||
	       is_refused(AF_INET, SOCK_DGRAM, port) || is_refused(AF_INET6, SOCK_DGRAM, port);
}

/* The member's unit forbids netlink, so it cannot list the addresses. */
bool blx__address_is_foreign(const char *address)
{
	union blx__endpoint at = {.v4 = {.sin_family = AF_INET}};
	bool is;
	int fd;

	if (inet_pton(AF_INET, address, &at.v4.sin_addr) != 1) {
		at.v6 = (struct sockaddr_in6){.sin6_family = AF_INET6};
		if (inet_pton(AF_INET6, address, &at.v6.sin6_addr) != 1) {
			return false;
		}
	}
	fd = blx__fd_socket(at.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC);
	if (fd < 0) {
		return false;
	}
	is = bind(fd, &at.any, blx__endpoint_len(&at)) != 0 && errno == EADDRNOTAVAIL;
	(void)close(fd);
	return is;
}
