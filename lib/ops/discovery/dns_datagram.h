/* SPDX-License-Identifier: Apache-2.0 */
/* A query that has come by UDP, with all that its answer needs. */
#ifndef BLX_OPS_DISCOVERY_DNS_DATAGRAM_H
#define BLX_OPS_DISCOVERY_DNS_DATAGRAM_H

#include "ops/discovery/dns_route.h"

#include <stdint.h>
#include <sys/socket.h>

#define DNS_QUERY_MAX 1232

/* Of the datagrams that a thread reads before its other sockets have their turn. */
#define DNS_BURST 32

/* The answer has the control message of the query, so it comes from the address that was asked. */
struct dns_envelope {
	union dns_address peer;
	socklen_t peer_len;
	_Alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(sizeof(struct in6_pktinfo))];
	size_t control_len;
};

struct dns_datagram {
	struct dns_envelope envelope;
	size_t len;
	uint8_t query[DNS_QUERY_MAX];
};

/* False: no query waits. */
bool blx__dns_datagram_receive(int fd, struct dns_datagram *ret_datagram);

void blx__dns_datagram_answer(
	int fd, struct dns_envelope *envelope, const uint8_t *answer, size_t len);

/* Returns the address that was asked, without its port. */
union dns_address blx__dns_datagram_target(const struct dns_envelope *envelope);

#endif
