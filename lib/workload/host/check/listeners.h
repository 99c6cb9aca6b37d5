/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Asks the kernel who listens at a port of this host, by sock_diag(7). From Linux 5.8 on, it tells
 * any process the control group of each socket. For the prober's thread.
 */
#ifndef BLX_HOST_PROBE_LISTENERS_H
#define BLX_HOST_PROBE_LISTENERS_H

#include "workload/host/check/endpoint.h"
#include "workload/host/check/owner.h"
#include "workload/host/check/servers.h"

struct blx__listeners {
	int fd;                    /* -1: the host does not tell */
	const char *mount;         /* a constant */
	struct blx__server *named; /* owned; the last list, which saves searches for owners */
	size_t named_count;
};

/* The owners that were searched for during one run of a unit. Ids are never reused; 0: none. */
struct blx__owner_memory {
	uint64_t unit_id;
	uint64_t other_id;
	enum blx__owner other;
	char other_name[BLX__OWNER_NAME_SIZE];
};

/* All is false if nobody listens, or if the owner is not known. */
struct blx__listening {
	bool is_own;           /* the unit accepts connections at the address */
	bool is_taken;         /* only others do */
	bool is_own_elsewhere; /* the unit accepts them only at other addresses */
	char taker[BLX__OWNER_NAME_SIZE];
};

void blx__listeners_init(struct blx__listeners *listeners);
void blx__listeners_finish(struct blx__listeners *listeners);

/* Returns who listens for TCP at the address and its port. */
struct blx__listening blx__listeners_find(struct blx__listeners *listeners,
	const union blx__endpoint *at, const char *unit, struct blx__owner_memory *memory);

/* Returns whether a UDP socket with that port may be the unit's. */
bool blx__listeners_may_use_udp(struct blx__listeners *listeners, uint16_t port, const char *unit,
	struct blx__owner_memory *memory);

/* Lists all sockets that listen for TCP; none if the host does not tell. */
void blx__listeners_list(struct blx__listeners *listeners, struct blx__servers *servers);

#endif
