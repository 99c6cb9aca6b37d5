/* SPDX-License-Identifier: Apache-2.0 */
#include "endpoint.h"

#include "qmp.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define CONNECT_MS 5000
#define ATTEMPT_MS 1500 /* long enough for one lost SYN */
#define PAUSE_MS   250

#define LETTERS    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

static bool is_ip(const char *text)
{
	struct in6_addr bytes = IN6ADDR_ANY_INIT;

	return (inet_pton(AF_INET, text, &bytes) == 1 || inet_pton(AF_INET6, text, &bytes) == 1) &&
	       !IN6_IS_ADDR_UNSPECIFIED(&bytes);
}

static bool is_name(const char *text)
{
	return text[strspn(text, LETTERS "0123456789._-")] == '\0' &&
	       strpbrk(text, LETTERS) != NULL;
}

static bool is_loopback(const char *ip)
{
	return strncmp(ip, "127.", 4) == 0 || strcmp(ip, "::1") == 0;
}

static bool format_ip(const struct addrinfo *at, char ret_ip[ENDPOINT_IP_SIZE])
{
	return getnameinfo(at->ai_addr, at->ai_addrlen, ret_ip, ENDPOINT_IP_SIZE, NULL, 0,
		       NI_NUMERICHOST) == 0;
}

static void close_quietly(int fd)
{
	int cause = errno;

	(void)close(fd);
	errno = cause;
}

/* ---- on the target -------------------------------------------------------------- */

/* Many systems map the host's own name to loopback first, which no other host can reach. */
static void choose(const struct addrinfo *found, struct endpoint *endpoint)
{
	char ip[ENDPOINT_IP_SIZE];

	for (; found != NULL; found = found->ai_next) {
		if (format_ip(found, ip) &&
			(endpoint->host[0] == '\0' ||
				(is_loopback(endpoint->host) && !is_loopback(ip) && is_ip(ip)))) {
			memcpy(endpoint->host, ip, sizeof ip);
		}
	}
}

static int read_ports(struct request *request, struct endpoint *endpoint)
{
	int64_t first = 0;
	int64_t last = 0;
	int rv = request_number(request, "last_port", UINT16_MAX, &last);

	if (rv == 0) {
		rv = request_number(request, "first_port", last, &first);
	}
	endpoint->first_port = (unsigned)first;
	endpoint->last_port = (unsigned)last;
	return rv;
}

int endpoint_resolve(struct request *request, struct endpoint *ret_endpoint)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	const char *text = request_text(request, "host");
	struct endpoint endpoint = {.port = "0", .nbd_port = "0"};
	struct addrinfo *found;
	char host[256] = "";
	int rv = read_ports(request, &endpoint);

	if (rv != 0) {
		return rv;
	}
	if (text != NULL) {
		(void)sscanf(text + (text[0] == '['), "%255[^]]", host);
	}
	if (getaddrinfo(host, NULL, &hints, &found) == 0) {
		choose(found, &endpoint);
		freeaddrinfo(found);
	}
	if (!is_ip(endpoint.host)) {
		return request_fail(request, BLX_EINVAL,
			"listen at \"%.80s\": not one address of this host; check the member's "
			"address",
			host);
	}
	if (is_loopback(endpoint.host) && is_name(host) && strcmp(host, "localhost") != 0) {
		(void)snprintf(endpoint.host, sizeof endpoint.host, "%.180s", host);
	}
	*ret_endpoint = endpoint;
	return 0;
}

void endpoint_format(const struct endpoint *endpoint, char ret_text[ENDPOINT_TEXT_SIZE])
{
	(void)snprintf(ret_text, ENDPOINT_TEXT_SIZE, "%s,%s,%s", endpoint->host, endpoint->port,
		endpoint->nbd_port);
}

/* For a name, returns the wildcard address that serves the most families. */
static const char *bound_ip(const struct endpoint *endpoint)
{
	int fd;

	if (is_ip(endpoint->host)) {
		return endpoint->host;
	}
	fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0) {
		return "0.0.0.0";
	}
	(void)close(fd);
	return "::";
}

void endpoint_uri(const struct endpoint *endpoint, char ret_uri[ENDPOINT_TEXT_SIZE])
{
	const char *ip = bound_ip(endpoint);

	(void)snprintf(ret_uri, ENDPOINT_TEXT_SIZE,
		strchr(ip, ':') != NULL ? "tcp:[%.45s]:%u,to=%u" : "tcp:%.45s:%u,to=%u", ip,
		endpoint->first_port, endpoint->last_port);
}

/* Returns a descriptor, or -1 and errno. */
static int listen_at(const struct addrinfo *at, struct endpoint *endpoint)
{
	int fd = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct sockaddr_storage bound;
	socklen_t len = sizeof bound;
	int yes = 1;
	int no = 0;

	if (fd < 0) {
		return -1;
	}
	/* The connections of an earlier migration may still be in TIME_WAIT. */
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
	(void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &no, sizeof no);
	if (bind(fd, at->ai_addr, at->ai_addrlen) != 0 || listen(fd, SOMAXCONN) != 0 ||
		getsockname(fd, (struct sockaddr *)&bound, &len) != 0 ||
		getnameinfo((struct sockaddr *)&bound, len, NULL, 0, endpoint->nbd_port,
			sizeof endpoint->nbd_port, NI_NUMERICSERV) != 0) {
		close_quietly(fd);
		return -1;
	}
	return fd;
}

int endpoint_listen(struct request *request, struct endpoint *endpoint, int *ret_fd)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST};
	const char *ip = bound_ip(endpoint);

	for (unsigned port = endpoint->first_port; port <= endpoint->last_port; port++) {
		struct addrinfo *at;
		char text[16];
		int cause;
		int fd;

		(void)snprintf(text, sizeof text, "%u", port);
		if (getaddrinfo(ip, text, &hints, &at) != 0) {
			return BLX_ENOMEM;
		}
		fd = listen_at(at, endpoint);
		cause = errno;
		freeaddrinfo(at);
		if (fd >= 0) {
			*ret_fd = fd;
			return 0;
		}
		if (cause != EADDRINUSE) {
			return request_fail(request, BLX_EFAILED,
				"listen at %s port %u: %s; check the member's address and its "
				"migration-ports",
				ip, port, strerror(cause));
		}
	}
	return request_fail(request, BLX_EFAILED,
		"listen at %s: the ports %u-%u are in use; widen the member's migration-ports", ip,
		endpoint->first_port, endpoint->last_port);
}

/* ---- on the source -------------------------------------------------------------- */

int endpoint_parse(struct request *request, struct endpoint *ret_endpoint)
{
	const char *text = request_text(request, "address");
	struct endpoint endpoint = {.host = ""};
	char more;

	if (text == NULL ||
		sscanf(text, "%180[^,],%5[0-9],%5[0-9]%c", endpoint.host, endpoint.port,
			endpoint.nbd_port, &more) != 3 ||
		!(is_ip(endpoint.host) || is_name(endpoint.host))) {
		return request_fail(request, BLX_EINVAL,
			"read request: \"address\" must be the answer to \"receive\"");
	}
	*ret_endpoint = endpoint;
	return 0;
}

/* Returns a blocking descriptor, or -1 and errno. Gives up when the member has gone. */
static int connect_once(const struct request *request, const struct addrinfo *at)
{
	int fd = socket(at->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	struct pollfd fds[] = {
		{.fd = fd, .events = POLLOUT}, {.fd = request->in, .events = POLLRDHUP}};
	int cause = ETIMEDOUT;
	socklen_t len = sizeof cause;

	if (fd < 0) {
		return -1;
	}
	if (connect(fd, at->ai_addr, at->ai_addrlen) != 0 && errno != EINPROGRESS) {
		cause = errno;
	} else if (poll(fds, 2, ATTEMPT_MS) > 0 && fds[0].revents != 0) {
		(void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &cause, &len);
	}
	if (cause != 0) {
		(void)close(fd);
		errno = cause;
		return -1;
	}
	(void)fcntl(fd, F_SETFL, 0);
	return fd;
}

/* Tries the addresses in turn. BLX_EUNAVAILABLE and errno: none has answered in time. */
static int connect_any(struct request *request, const struct addrinfo *found, int *ret_fd,
	char ret_ip[ENDPOINT_IP_SIZE])
{
	int64_t until_ms = now_ms() + CONNECT_MS;
	int rv = 0;

	for (const struct addrinfo *at = found; rv == 0;
		at = at->ai_next != NULL ? at->ai_next : found) {
		int fd = format_ip(at, ret_ip) ? connect_once(request, at) : -1;

		if (fd >= 0) {
			*ret_fd = fd;
			return 0;
		}
		rv = now_ms() < until_ms ? request_wait(request, PAUSE_MS) : BLX_EUNAVAILABLE;
	}
	return rv;
}

/* QEMU's own attempt would take minutes if a firewall drops it, and cannot be canceled. */
int endpoint_connect(struct request *request, const struct endpoint *endpoint, const char *port,
	int *ret_fd, char ret_ip[ENDPOINT_IP_SIZE])
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct addrinfo *found;
	int rv = getaddrinfo(endpoint->host, port, &hints, &found);

	if (rv != 0) {
		return request_fail(request, BLX_EFAILED, "resolve %.100s: %s", endpoint->host,
			gai_strerror(rv));
	}
	rv = connect_any(request, found, ret_fd, ret_ip);
	if (rv == BLX_EUNAVAILABLE) {
		(void)request_fail(request, rv,
			"connect to %s port %s: %s; a firewall must admit the target's "
			"migration-ports",
			ret_ip, port, strerror(errno));
	}
	freeaddrinfo(found);
	return rv;
}
