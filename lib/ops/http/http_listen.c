/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/http/http_listen.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define UNIX "unix:"
#define TYPE (SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK)

static int listen_at(const struct sockaddr *address, socklen_t len, const char **ret_why)
{
	int fd = socket(address->sa_family, TYPE, 0);
	int on = 1;

	if (fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
		bind(fd, address, len) == 0 && listen(fd, SOMAXCONN) == 0) {
		return fd;
	}
	*ret_why = strerror(errno);
	if (fd >= 0) {
		(void)close(fd);
	}
	return HTTP_LISTEN_FAILED;
}

/* Removes a socket that a dead process has left, and nothing else. */
static void remove_stale(const struct sockaddr_un *address)
{
	int fd = socket(AF_UNIX, TYPE, 0);
	struct stat info;

	if (fd < 0) {
		return;
	}
	if (lstat(address->sun_path, &info) == 0 && S_ISSOCK(info.st_mode) &&
		connect(fd, (const struct sockaddr *)address, sizeof *address) != 0 &&
		errno == ECONNREFUSED) {
		(void)unlink(address->sun_path);
	}
	(void)close(fd);
}

static int listen_unix(const char *path, const char **ret_why)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int fd;

	if (path[0] != '/' || strlen(path) >= sizeof address.sun_path) {
		*ret_why = "the path must be absolute, and have at most 107 bytes";
		return HTTP_LISTEN_INVALID;
	}
	memcpy(address.sun_path, path, strlen(path));
	remove_stale(&address);
	fd = listen_at((const struct sockaddr *)&address, sizeof address, ret_why);
	if (fd >= 0) { /* as at a port, tokens decide */
		(void)!fchmodat(AT_FDCWD, path, 0666, AT_SYMLINK_NOFOLLOW);
	}
	return fd;
}

static bool is_loopback(const struct addrinfo *found)
{
	const struct sockaddr_in6 *in6 = (const void *)found->ai_addr;
	const struct sockaddr_in *in = (const void *)found->ai_addr;

	return found->ai_family == AF_INET6 ? IN6_IS_ADDR_LOOPBACK(&in6->sin6_addr)
					    : ntohl(in->sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
}

static int look_up(const char *address, struct addrinfo **ret_found, const char **ret_why)
{
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
	const char *colon = strrchr(address, ':');
	unsigned long port = colon != NULL ? strtoul(colon + 1, NULL, 10) : 0;
	char host[256];
	int brackets;
	int rv;

	if (port == 0 || port > 65535 || colon == address) {
		*ret_why = "the address must be HOST:PORT or unix:PATH";
		return HTTP_LISTEN_INVALID;
	}
	brackets = address[0] == '[' && colon[-1] == ']';
	(void)snprintf(host, sizeof host, "%.*s", (int)(colon - address) - 2 * brackets,
		address + brackets);
	rv = getaddrinfo(host, colon + 1, &hints, ret_found);
	if (rv != 0) {
		*ret_why = gai_strerror(rv);
		return HTTP_LISTEN_FAILED;
	}
	return 0;
}

int blx__http_listen(const char *address, bool is_encrypted, const char **ret_why)
{
	struct addrinfo *found;
	int fd = HTTP_LISTEN_INVALID;
	int rv;

	if (strncmp(address, UNIX, strlen(UNIX)) == 0) {
		return listen_unix(address + strlen(UNIX), ret_why);
	}
	rv = look_up(address, &found, ret_why);
	if (rv != 0) {
		return rv;
	}
	if (is_encrypted || is_loopback(found)) {
		fd = listen_at(found->ai_addr, found->ai_addrlen, ret_why);
	} else {
		*ret_why = "an address other than loopback needs --http-key";
	}
	freeaddrinfo(found);
	return fd;
}

void blx__http_unlisten(const char *address)
{
	if (strncmp(address, UNIX, strlen(UNIX)) == 0) {
		(void)unlink(address + strlen(UNIX));
	}
}
