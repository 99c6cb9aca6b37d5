/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/address.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>

static int parse_unix(const char *path, struct blx__address *address, blx_error *error)
{
	struct sockaddr_un *un = (struct sockaddr_un *)&address->storage;
	size_t len = strlen(path);

	if (len == 0 || len >= sizeof un->sun_path) {
		return blx__error_set(error, BLX_EINVAL,
			"unix:%s: the path of a socket must be 1 to %zu bytes long", path,
			sizeof un->sun_path - 1);
	}
	un->sun_family = AF_UNIX;
	memcpy(un->sun_path, path, len + 1);
	address->len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len + 1);
	address->is_unix = true;
	return 0;
}

static bool parse_port(const char *text, unsigned *ret_port)
{
	char *end;
	unsigned long port;

	if (!isdigit((unsigned char)text[0])) {
		return false;
	}
	port = strtoul(text, &end, 10);
	if (*end != '\0' || port > 65535) {
		return false;
	}
	*ret_port = (unsigned)port;
	return true;
}

static void set_literal(struct blx__address *address, unsigned port)
{
	struct sockaddr_in *in = (struct sockaddr_in *)&address->storage;
	struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)&address->storage;

	if (inet_pton(AF_INET, address->host, &in->sin_addr) == 1) {
		in->sin_family = AF_INET;
		in->sin_port = htons((uint16_t)port);
		address->len = sizeof *in;
	} else if (inet_pton(AF_INET6, address->host, &in6->sin6_addr) == 1) {
		in6->sin6_family = AF_INET6;
		in6->sin6_port = htons((uint16_t)port);
		address->len = sizeof *in6;
	}
}

/* Brackets must contain an IPv6 address. Without brackets an IPv6 address cannot be told
 * from its port. */
static bool strip_brackets(const char **host, size_t *len)
{
	bool has_colon;

	if (*len >= 2 && (*host)[0] == '[' && (*host)[*len - 1] == ']') {
		(*host)++;
		*len -= 2;
		return memchr(*host, ':', *len) != NULL;
	}
	has_colon = *len > 0 && memchr(*host, ':', *len) != NULL;
	return !has_colon && (*len == 0 || memchr(*host, '[', *len) == NULL);
}

/* Other bytes are in no name and no address, and could not be shown. */
static bool is_printable(const char *host, size_t len)
{
	size_t i;

	for (i = 0; i < len; i++) {
		if (host[i] <= ' ' || host[i] >= 0x7f) { /* a char may be negative */
			return false;
		}
	}
	return true;
}

int blx__address_parse(const char *text, struct blx__address *ret_address, blx_error *error)
{
	struct blx__address address;
	const char *colon = strrchr(text, ':');
	const char *host = text;
	size_t host_len;
	unsigned port;
	int rv = 0;

	memset(&address, 0, sizeof address);
	if (strncmp(text, "unix:", 5) == 0) {
		rv = parse_unix(text + 5, &address, error);
		if (rv == 0) {
			*ret_address = address;
		}
		return rv;
	}
	host_len = colon != NULL ? (size_t)(colon - text) : 0;
	if (!strip_brackets(&host, &host_len) || host_len == 0 || host_len >= sizeof address.host ||
		!is_printable(host, host_len) || !parse_port(colon + 1, &port)) {
		return blx__error_set(error, BLX_EINVAL,
			"%.150s: an address is HOST:PORT, [IPV6]:PORT or unix:PATH", text);
	}
	memcpy(address.host, host, host_len);
	(void)snprintf(address.port, sizeof address.port, "%u", port);
	set_literal(&address, port);
	*ret_address = address;
	return 0;
}

bool blx__address_on_loopback(const struct sockaddr *address)
{
	const void *any = address;

	if (address->sa_family == AF_INET) {
		return ntohl(((const struct sockaddr_in *)any)->sin_addr.s_addr) >> 24 == 127;
	}
	return address->sa_family == AF_INET6 &&
	       IN6_IS_ADDR_LOOPBACK(&((const struct sockaddr_in6 *)any)->sin6_addr);
}

static const struct addrinfo *first_from(const struct addrinfo *at, bool on_loopback)
{
	while (at != NULL && blx__address_on_loopback(at->ai_addr) != on_loopback) {
		at = at->ai_next;
	}
	return at;
}

const struct addrinfo *blx__address_next(
	const struct addrinfo *found, const struct addrinfo *previous)
{
	bool on_loopback = previous != NULL && blx__address_on_loopback(previous->ai_addr);
	const struct addrinfo *next =
		first_from(previous != NULL ? previous->ai_next : found, on_loopback);

	return next != NULL || on_loopback ? next : first_from(found, true);
}

static void format(const struct sockaddr_storage *storage, char *ret_text)
{
	char host[INET6_ADDRSTRLEN] = "?";

	if (storage->ss_family == AF_UNIX) {
		(void)snprintf(ret_text, BLX__ADDRESS_TEXT_SIZE, "unix:%s",
			((const struct sockaddr_un *)storage)->sun_path);
	} else if (storage->ss_family == AF_INET) {
		const struct sockaddr_in *in = (const struct sockaddr_in *)storage;

		(void)inet_ntop(AF_INET, &in->sin_addr, host, sizeof host);
		(void)snprintf(ret_text, BLX__ADDRESS_TEXT_SIZE, "%s:%u", host,
			(unsigned)ntohs(in->sin_port));
	} else {
		const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)storage;

		(void)inet_ntop(AF_INET6, &in6->sin6_addr, host, sizeof host);
		(void)snprintf(ret_text, BLX__ADDRESS_TEXT_SIZE, "[%s]:%u", host,
			(unsigned)ntohs(in6->sin6_port));
	}
}

void blx__address_of_socket(int fd, char ret_text[BLX__ADDRESS_TEXT_SIZE])
{
	struct sockaddr_storage storage = {0};
	socklen_t len = sizeof storage;

	ret_text[0] = '\0';
	if (getsockname(fd, (struct sockaddr *)&storage, &len) == 0) {
		format(&storage, ret_text);
	}
}

void blx__address_of_peer(int fd, char ret_text[BLX__ADDRESS_TEXT_SIZE])
{
	struct sockaddr_storage storage = {0};
	socklen_t len = sizeof storage;

	ret_text[0] = '\0';
	if (getpeername(fd, (struct sockaddr *)&storage, &len) == 0) {
		format(&storage, ret_text);
	}
}
