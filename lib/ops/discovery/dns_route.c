/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/discovery/dns_route.h"

#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RESOLV_CONF "/etc/resolv.conf"
#define BLANKS      " \t\r\n"
#define LISTED_MAX  16

/* Of resolv.conf(5), in seconds. */
#define TIMEOUT_DEFAULT 5
#define TIMEOUT_MAX     30

/* A socket for both families reports an IPv4 address in this form too. */
static struct in6_addr ip_of(const union dns_address *address)
{
	struct in6_addr ip = {.s6_addr = {[10] = 0xff, [11] = 0xff}};

	if (address->any.sa_family != AF_INET) {
		return address->v6.sin6_addr;
	}
	memcpy(ip.s6_addr + 12, &address->v4.sin_addr, sizeof address->v4.sin_addr);
	return ip;
}

static bool is_same_ip(const union dns_address *a, const union dns_address *b)
{
	struct in6_addr ips[] = {ip_of(a), ip_of(b)};

	return memcmp(&ips[0], &ips[1], sizeof ips[0]) == 0;
}

/* An answer to either of these addresses never leaves the host, even if the address is forged. */
static bool is_of_this_host(const union dns_address *peer, const union dns_address *own)
{
	struct in6_addr ip = ip_of(peer);

	return IN6_IS_ADDR_LOOPBACK(&ip) ||
	       (IN6_IS_ADDR_V4MAPPED(&ip) && ip.s6_addr[12] == IN_LOOPBACKNET) ||
	       is_same_ip(peer, own);
}

/* Linux takes a target of 0.0.0.0 or :: for the loopback address. */
static void server_normalize(union dns_address *server)
{
	static const struct in6_addr any4 = {.s6_addr = {[10] = 0xff, [11] = 0xff}};
	struct in6_addr ip = ip_of(server);

	if (IN6_IS_ADDR_UNSPECIFIED(&ip)) {
		server->v6.sin6_addr = in6addr_loopback;
	} else if (memcmp(&ip, &any4, sizeof ip) == 0) {
		server->v4 = (struct sockaddr_in){.sin_family = AF_INET,
			.sin_port = htons(DNS_PORT),
			.sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	}
}

static bool server_parse(const char *word, union dns_address *ret_server)
{
	struct addrinfo hints = {
		.ai_socktype = SOCK_DGRAM, .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV};
	struct addrinfo *found;

	if (word == NULL || getaddrinfo(word, "53", &hints, &found) != 0) {
		return false;
	}
	memcpy(ret_server, found->ai_addr, found->ai_addrlen);
	freeaddrinfo(found);
	server_normalize(ret_server);
	return true;
}

/* The different servers of the file, in its order. */
struct servers {
	union dns_address all[LISTED_MAX];
	size_t count;
};

/* False: the list has it already, or is full. */
static bool servers_add(struct servers *servers, const union dns_address *server)
{
	for (size_t i = 0; i < servers->count; i++) {
		if (is_same_ip(&servers->all[i], server)) {
			return false;
		}
	}
	if (servers->count == LISTED_MAX) {
		return false;
	}
	servers->all[servers->count++] = *server;
	return true;
}

static void options_parse(char **rest, struct dns_route *route)
{
	static const char name[] = "timeout:";

	for (char *word; (word = strtok_r(NULL, BLANKS, rest)) != NULL;) {
		if (strncmp(word, name, strlen(name)) == 0) {
			long seconds = strtol(word + strlen(name), NULL, 10);

			seconds = seconds < 1 ? 1 : seconds;
			route->timeout_ms =
				1000 * (int)(seconds < TIMEOUT_MAX ? seconds : TIMEOUT_MAX);
		}
	}
}

/* The servers before the member have had their turn. Each counts only at its first line, so a query
 * only moves down the file, and a member with several addresses there never asks in a circle. */
bool blx__dns_route_find(
	const union dns_address *peer, const union dns_address *own, struct dns_route *ret_route)
{
	FILE *file = is_of_this_host(peer, own) ? fopen(RESOLV_CONF, "re") : NULL;
	struct dns_route route = {.timeout_ms = 1000 * TIMEOUT_DEFAULT};
	struct servers listed = {.count = 0};
	bool is_after = false;
	char *line = NULL;
	size_t size = 0;

	if (file == NULL) {
		return false;
	}
	while (getline(&line, &size, file) >= 0) {
		union dns_address server;
		const char *key;
		char *rest;

		line[strcspn(line, "#;")] = '\0';
		key = strchr(BLANKS, line[0]) == NULL ? strtok_r(line, BLANKS, &rest) : "";
		if (strcmp(key, "options") == 0) {
			options_parse(&rest, &route);
		} else if (strcmp(key, "nameserver") != 0 ||
			   !server_parse(strtok_r(NULL, BLANKS, &rest), &server) ||
			   !servers_add(&listed, &server)) {
			continue;
		} else if (is_same_ip(&server, own)) {
			is_after = true;
		} else if (is_after && route.count < DNS_SERVERS_MAX) {
			route.servers[route.count++] = server;
		}
	}
	free(line);
	(void)fclose(file);
	*ret_route = route;
	return route.count > 0;
}
