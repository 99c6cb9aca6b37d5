/* SPDX-License-Identifier: Apache-2.0 */
/* The sockets that listen for TCP on a host at one moment. Pure. */
#ifndef BLX_HOST_PROBE_SERVERS_H
#define BLX_HOST_PROBE_SERVERS_H

#include "workload/host/check/endpoint.h"
#include "workload/host/check/owner.h"
#include "workload/host/check/published.h"

#include <stddef.h>

/* Further sockets are left out, so their ports count as free. */
#define BLX__SERVERS_MAX 1024

struct blx__server {
	union blx__endpoint bound;
	bool is_v6_only;
	uint64_t cgroup_id;              /* 0: not known */
	char name[BLX__OWNER_NAME_SIZE]; /* of its unit; empty: the owner is not known */
};

struct blx__servers {
	struct blx__endpoints published; /* at which the node's clients arrive */
	size_t count;
	struct blx__server list[BLX__SERVERS_MAX]; /* sorted by port */
};

/* Returns whether the socket gets what is sent to the address. Ignores the port. */
bool blx__server_covers(const struct blx__server *server, const union blx__endpoint *at);

void blx__servers_sort(struct blx__servers *servers);

/* Returns how many sockets have the port. They follow each other from *ret_first on. */
size_t blx__servers_find(const struct blx__servers *servers, uint16_t port, size_t *ret_first);

/* Returns whether the list has a socket with the same address, port and owner. */
bool blx__servers_have(const struct blx__servers *servers, const struct blx__server *server);

#endif
