/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/raft/names.h"

#include "core/base/assert.h"

#include <arpa/inet.h>
#include <blixard/error.h>
#include <ctype.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool blx__name_valid(const char *name)
{
	size_t len = name != NULL ? strlen(name) : 0;
	size_t i;

	if (len == 0 || len > BLX__NAME_LEN_MAX) {
		return false;
	}
	for (i = 0; i < len; i++) {
		unsigned char c = (unsigned char)name[i];

		if (c >= 0x80 || (!isalnum(c) && c != '-' && c != '_' && c != '.')) {
			return false;
		}
	}
	return name[0] != '.' && name[0] != '-';
}

/* Accepts a name, an IPv4 address, or an IPv6 address in brackets. Without brackets the last
 * part of an IPv6 address would pass for the port. */
static bool host_valid(const char *host, size_t len)
{
	char literal[INET6_ADDRSTRLEN + IF_NAMESIZE];
	const char *percent;
	struct in6_addr in6;

	if (host[0] != '[') {
		return memchr(host, ':', len) == NULL && memchr(host, ']', len) == NULL &&
		       memchr(host, '[', len) == NULL;
	}
	if (len < 2 || host[len - 1] != ']' || len - 2 >= sizeof literal) {
		return false;
	}
	memcpy(literal, host + 1, len - 2);
	literal[len - 2] = '\0';
	percent = strchr(literal, '%'); /* the interface of a link-local address follows */
	if (percent != NULL && percent[1] == '\0') {
		return false;
	}
	literal[strcspn(literal, "%")] = '\0';
	return inet_pton(AF_INET6, literal, &in6) == 1;
}

bool blx__address_valid(const char *address)
{
	size_t len = address != NULL ? strlen(address) : 0;
	const char *colon = len > 0 ? strrchr(address, ':') : NULL;
	char *end;
	unsigned long port;
	size_t i;

	if (colon == NULL || colon == address || len > BLX__ADDRESS_LEN_MAX ||
		!isdigit((unsigned char)colon[1])) {
		return false;
	}
	for (i = 0; i < len; i++) {
		unsigned char c = (unsigned char)address[i];

		if (c <= ' ' || c >= 0x7f || c == '@' || c == '#' || c == '/') {
			return false;
		}
	}
	if (!host_valid(address, (size_t)(colon - address))) {
		return false;
	}
	port = strtoul(colon + 1, &end, 10);
	return *end == '\0' && port > 0 && port <= 65535;
}

static bool is_unicast_v4(uint32_t ip)
{
	return ip != INADDR_ANY && ip != INADDR_BROADCAST && !IN_MULTICAST(ip);
}

/* No top-level domain is a number (RFC 1123, 2.1), so such a host is not a name. */
static bool ends_in_number(const char *host)
{
	const char *dot = strrchr(host, '.');

	return dot != NULL && dot[1] != '\0' && dot[1 + strspn(dot + 1, "0123456789")] == '\0';
}

const char *blx__address_fault(const char *address)
{
	static const char many[] = "must name one host, at which the others reach the member; a "
				   "wildcard is for \"node run --listen\"";
	char host[BLX__ADDRESS_LEN_MAX + 1];
	struct in6_addr in6;
	struct in_addr in;

	(void)snprintf(host, sizeof host, "%s", address + (address[0] == '['));
	host[strcspn(host, address[0] == '[' ? "%]" : ":")] = '\0';
	if (inet_pton(AF_INET6, host, &in6) != 1) {
		/* Like the resolver, this also takes short forms such as "0". */
		if (inet_aton(host, &in) != 0) {
			return is_unicast_v4(ntohl(in.s_addr)) ? NULL : many;
		}
		return ends_in_number(host) ? "an IPv4 address has four numbers from 0 to 255"
					    : NULL;
	}
	memcpy(&in, &in6.s6_addr[12], sizeof in);
	if (IN6_IS_ADDR_V4MAPPED(&in6)) {
		return is_unicast_v4(ntohl(in.s_addr)) ? NULL : many;
	}
	return IN6_IS_ADDR_UNSPECIFIED(&in6) || IN6_IS_ADDR_MULTICAST(&in6) ? many : NULL;
}

/* A host name may also start with "127.", so parse the whole address. */
static bool is_loopback_v4(const char *address)
{
	const char *colon = strrchr(address, ':');
	char host[INET_ADDRSTRLEN];
	struct in_addr in;

	if (strncmp(address, "127.", 4) != 0 || colon == NULL ||
		(size_t)(colon - address) >= sizeof host) {
		return false;
	}
	memcpy(host, address, (size_t)(colon - address));
	host[colon - address] = '\0';
	return inet_pton(AF_INET, host, &in) == 1;
}

bool blx__address_is_loopback(const char *address)
{
	return is_loopback_v4(address) || strncmp(address, "[::1]:", 6) == 0 ||
	       strncmp(address, "localhost:", 10) == 0;
}

struct blx__server_name blx__server_name_of(const char *name, const char *address)
{
	struct blx__server_name server = {0};

	PRE(strlen(name) < sizeof server.name);
	PRE(strlen(address) < sizeof server.address);

	memcpy(server.name, name, strlen(name));
	memcpy(server.address, address, strlen(address));
	return server;
}

/* Reads the pins after the '#'. Returns false if they are malformed. */
static bool pins_parse(const char *text, struct blx__pins *ret_pins)
{
	*ret_pins = (struct blx__pins){0};
	for (;;) {
		if (ret_pins->count == BLX__PINS_MAX ||
			!blx__pin_parse(text, &ret_pins->list[ret_pins->count])) {
			return false;
		}
		ret_pins->count++;
		text += BLX__PIN_TEXT_LEN;
		if (*text != ',') {
			return *text == '\0';
		}
		text++;
	}
}

int blx__server_parse(const char *text, struct blx__server_name *ret_server)
{
	struct blx__server_name server = {0};
	size_t name_len = strcspn(text, "@#");
	const char *address = text + name_len + 1;
	size_t address_len;

	if (text[name_len] != '@' || name_len > BLX__NAME_LEN_MAX) {
		return BLX_EINVAL;
	}
	address_len = strcspn(address, "#");
	if (address_len > BLX__ADDRESS_LEN_MAX) {
		return BLX_EINVAL;
	}
	memcpy(server.name, text, name_len);
	memcpy(server.address, address, address_len);
	if (!blx__name_valid(server.name) || !blx__address_valid(server.address) ||
		(address[address_len] == '#' &&
			!pins_parse(address + address_len + 1, &server.pins))) {
		return BLX_EINVAL;
	}
	*ret_server = server;
	return 0;
}

int blx__server_text(const struct blx__server_name *server, char *ret_text, size_t size)
{
	char pin[BLX__PIN_TEXT_SIZE];
	int len = snprintf(ret_text, size, "%s@%s", server->name, server->address);
	unsigned i;

	PRE(strpbrk(server->name, "@#") == NULL); /* blx__server_parse() ends the name there */
	PRE(server->pins.count <= BLX__PINS_MAX);

	for (i = 0; i < server->pins.count && len > 0 && (size_t)len < size; i++) {
		len += snprintf(ret_text + len, size - (size_t)len, "%c%s", i == 0 ? '#' : ',',
			blx__pin_text(&server->pins.list[i], pin));
	}
	return len > 0 && (size_t)len < size ? 0 : BLX_ETOOBIG;
}
