/* SPDX-License-Identifier: Apache-2.0 */
/* IP addresses and networks in any spelling. Pure. */
#ifndef BLX_RECORD_NET_H
#define BLX_RECORD_NET_H

#include <stdbool.h>
#include <stdint.h>

/* An IP address with its network. */
struct blx__ip_net {
	uint8_t ip[16]; /* IPv4 is mapped */
	unsigned bits;  /* of ip that name the network; 128 without a prefix */
	bool is_v4;
};

/* Parses any IPv4 or IPv6 address, with or without "/PREFIX". */
bool blx__net_parse(const char *text, struct blx__ip_net *ret_net);

/* Returns whether the address is in the network. The address's own prefix does not count. */
bool blx__net_contains(const struct blx__ip_net *net, const struct blx__ip_net *address);

#endif
