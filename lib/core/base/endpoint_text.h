/* SPDX-License-Identifier: Apache-2.0 */
/* The spelling of ports and endpoints, which records, templates and discovery share. Pure. */
#ifndef BLX_BASE_ENDPOINT_TEXT_H
#define BLX_BASE_ENDPOINT_TEXT_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#define BLX__ADDRESS_LABEL "service-address" /* of a node: the address of its services */

#define ENDPOINT_HOST_SIZE 256
#define ENDPOINT_TEXT_SIZE (ENDPOINT_HOST_SIZE + sizeof "[]:65535")

#define BLX__LOWER_CASE    "abcdefghijklmnopqrstuvwxyz"

/* Returns whether this is a name for SRV records (RFC 6335, section 5.1), in lower case. */
static inline bool blx__is_port_name(const char *name)
{
	size_t len = strspn(name, BLX__LOWER_CASE "0123456789-");

	return name[len] == '\0' && len <= 15 && strpbrk(name, BLX__LOWER_CASE) != NULL &&
	       name[0] != '-' && name[len - 1] != '-' && strstr(name, "--") == NULL;
}

/* Addresses end up in the configuration files of other programs. */
static inline bool blx__is_plain_host(const char *host)
{
	return host[strspn(host, BLX__LOWER_CASE "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.:_-")] ==
	       '\0';
}

/* Returns "HOST:PORT" or "[IPv6]:PORT"; for the port 0 only the address. */
static inline const char *blx__endpoint_text(
	const char *address, uint32_t port, char ret_text[ENDPOINT_TEXT_SIZE])
{
	bool is_ipv6 = strchr(address, ':') != NULL;

	if (port == 0) {
		return address;
	}
	(void)snprintf(ret_text, ENDPOINT_TEXT_SIZE, "%s%.255s%s:%u", is_ipv6 ? "[" : "", address,
		is_ipv6 ? "]" : "", (unsigned)(uint16_t)port);
	return ret_text;
}

/* Splits "HOST:PORT" or "[IPv6]:PORT". Returns the port, which is borrowed; NULL: there is none. */
static inline const char *blx__host_split(const char *address, char ret_host[ENDPOINT_HOST_SIZE])
{
	const char *colon = strrchr(address, ':');
	int brackets;

	ret_host[0] = '\0';
	if (colon == NULL || colon == address) {
		return NULL;
	}
	brackets = address[0] == '[' && colon[-1] == ']';
	(void)snprintf(ret_host, ENDPOINT_HOST_SIZE, "%.*s", (int)(colon - address) - 2 * brackets,
		address + brackets);
	return colon + 1;
}

#endif
