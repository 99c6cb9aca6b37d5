/* SPDX-License-Identifier: Apache-2.0 */
/* An IP address with a port, as the socket calls take it. */
#ifndef BLX_HOST_PROBE_ENDPOINT_H
#define BLX_HOST_PROBE_ENDPOINT_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>

union blx__endpoint {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

/* Parses an IP address, with or without "/PREFIX". The port is 0. */
bool blx__endpoint_parse(const char *address, union blx__endpoint *ret_endpoint);

socklen_t blx__endpoint_len(const union blx__endpoint *endpoint);
uint16_t blx__endpoint_port(const union blx__endpoint *endpoint);
union blx__endpoint blx__endpoint_with_port(union blx__endpoint endpoint, uint16_t port);

/* These ignore the port. */
bool blx__endpoint_is_same(const union blx__endpoint *a, const union blx__endpoint *b);
bool blx__endpoint_is_wildcard(const union blx__endpoint *endpoint);
/* Returns whether this host has the address now. Sends nothing. */
bool blx__endpoint_is_local(const union blx__endpoint *endpoint);

#endif
