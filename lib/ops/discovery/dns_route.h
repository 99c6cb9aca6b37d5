/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides where a query for another zone goes. A member that /etc/resolv.conf names gets all
 * queries of its host, and some resolvers, such as those of dig and Node.js, take a refusal as
 * final. So the member asks the servers that follow it in that file. It does so only for programs
 * of its own host, and so is no open resolver.
 */
#ifndef BLX_OPS_DISCOVERY_DNS_ROUTE_H
#define BLX_OPS_DISCOVERY_DNS_ROUTE_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>

#define DNS_PORT        53 /* resolv.conf cannot name another */
#define DNS_SERVERS_MAX 3  /* as many as the C library asks */

union dns_address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

struct dns_route {
	union dns_address servers[DNS_SERVERS_MAX];
	size_t count;
	int timeout_ms; /* after which a program gives the member up */
};

/* Reads the file for a query from peer to the address own, at DNS_PORT. False: the member must not
 * forward it, or knows no server. */
bool blx__dns_route_find(
	const union dns_address *peer, const union dns_address *own, struct dns_route *ret_route);

#endif
