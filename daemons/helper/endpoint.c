/* SPDX-License-Identifier: Apache-2.0 */
#include "endpoint.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static bool is_ip(const char *text)
{
	struct in6_addr bytes = IN6ADDR_ANY_INIT;

	return (inet_pton(AF_INET, text, &bytes) == 1 || inet_pton(AF_INET6, text, &bytes) == 1) &&
	       !IN6_IS_ADDR_UNSPECIFIED(&bytes);
}

static bool is_loopback(const char *ip)
{
	return strncmp(ip, "127.", 4) == 0 || strcmp(ip, "::1") == 0;
}

/* Many systems map the host's own name to loopback first, which no other host can reach. */
static void choose(const struct addrinfo *found, struct endpoint *endpoint)
{
	char ip[sizeof endpoint->host];

	for (; found != NULL; found = found->ai_next) {
		if (getnameinfo(found->ai_addr, found->ai_addrlen, ip, sizeof ip, NULL, 0,
			    NI_NUMERICHOST) == 0 &&
			(endpoint->host[0] == '\0' ||
				(is_loopback(endpoint->host) && !is_loopback(ip) && is_ip(ip)))) {
			memcpy(endpoint->host, ip, sizeof ip);
		}
	}
}

int endpoint_resolve(struct request *request, struct endpoint *ret_endpoint)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	const char *text = request_text(request, "host");
	struct endpoint endpoint = {.port = "0", .nbd_port = "0"};
	struct addrinfo *found;
	char host[256] = "";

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
	*ret_endpoint = endpoint;
	return 0;
}

int endpoint_parse(struct request *request, struct endpoint *ret_endpoint)
{
	const char *text = request_text(request, "address");
	struct endpoint endpoint;
	char more;

	if (text == NULL ||
		sscanf(text, "%45[^,],%5[0-9],%5[0-9]%c", endpoint.host, endpoint.port,
			endpoint.nbd_port, &more) != 3 ||
		!is_ip(endpoint.host)) {
		return request_fail(request, BLX_EINVAL,
			"read request: \"address\" must be the answer to \"receive\"");
	}
	*ret_endpoint = endpoint;
	return 0;
}

void endpoint_format(const struct endpoint *endpoint, char ret_text[ENDPOINT_TEXT_SIZE])
{
	(void)snprintf(ret_text, ENDPOINT_TEXT_SIZE, "%s,%s,%s", endpoint->host, endpoint->port,
		endpoint->nbd_port);
}

void endpoint_uri(const struct endpoint *endpoint, char ret_uri[ENDPOINT_TEXT_SIZE])
{
	(void)snprintf(ret_uri, ENDPOINT_TEXT_SIZE,
		strchr(endpoint->host, ':') != NULL ? "tcp:[%s]:%s" : "tcp:%s:%s", endpoint->host,
		endpoint->port);
}

static bool listen_at(int fd, const struct addrinfo *at, struct endpoint *endpoint)
{
	struct sockaddr_storage bound;
	socklen_t len = sizeof bound;

	return bind(fd, at->ai_addr, at->ai_addrlen) == 0 && listen(fd, SOMAXCONN) == 0 &&
	       getsockname(fd, (struct sockaddr *)&bound, &len) == 0 &&
	       getnameinfo((struct sockaddr *)&bound, len, NULL, 0, endpoint->nbd_port,
		       sizeof endpoint->nbd_port, NI_NUMERICSERV) == 0;
}

int endpoint_listen_nbd(struct request *request, struct endpoint *endpoint, int *ret_fd)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST};
	struct addrinfo *at;
	int rv = 0;
	int fd;

	if (getaddrinfo(endpoint->host, "0", &hints, &at) != 0) {
		return BLX_ENOMEM;
	}
	fd = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd >= 0 && listen_at(fd, at, endpoint)) {
		*ret_fd = fd;
	} else {
		rv = request_fail(request, BLX_EFAILED,
			"listen at %s: %s; check the member's address", endpoint->host,
			strerror(errno));
		if (fd >= 0) {
			(void)close(fd);
		}
	}
	freeaddrinfo(at);
	return rv;
}
