/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The addresses of this host whose links are down or have no carrier. A probe of such an address
 * never leaves the host, so it would pass although no client arrives. For the prober's thread.
 */
#ifndef BLX_HOST_PROBE_DEAD_LINKS_H
#define BLX_HOST_PROBE_DEAD_LINKS_H

#include "workload/host/check/endpoint.h"

#include <ifaddrs.h>

/* Zeroed memory has read nothing. */
struct blx__dead_links {
	struct ifaddrs *all;           /* owned; NULL: unknown, so no link counts as dead */
	const struct ifaddrs *working; /* the last one of them whose uplinks were found to work */
	int64_t due_ms;                /* of the next read */
};

/* Returns the name of the interface that has the address, if no interface with a carrier has it.
 * Otherwise NULL. The name is valid until the next call. now_ms is monotonic. */
const char *blx__dead_links_find(
	struct blx__dead_links *links, const union blx__endpoint *address, int64_t now_ms);

void blx__dead_links_finish(struct blx__dead_links *links);

#endif
