/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the IP addresses of this host at which clients arrive, from the address that discovery
 * gives out for the node. For the prober's thread.
 *
 * A name is resolved by a thread of its own, so that a slow resolver delays no probe, except that
 * the first answer is awaited for a moment.
 */
#ifndef BLX_HOST_PROBE_PUBLISHED_H
#define BLX_HOST_PROBE_PUBLISHED_H

#include "workload/host/check/endpoint.h"
#include "store/record/table/structs.h"

#define BLX__PUBLISHED_MAX 4

struct blx__endpoints {
	union blx__endpoint list[BLX__PUBLISHED_MAX];
	unsigned count;
};

/* Zeroed memory has resolved nothing. */
struct blx__published {
	char name[BLX__DETAIL_MAX];
	struct blx__endpoints resolved; /* by the last lookup that has succeeded */
	struct blx__lookup *lookup;     /* shared with its thread; NULL: none is in flight */
	int64_t due_ms;                 /* of the next lookup */
};

/* Returns the addresses of this host that address stands for. There are none if it is a wildcard,
 * belongs to another machine, or is a name that does not resolve. now_ms is monotonic. */
struct blx__endpoints blx__published_find(
	struct blx__published *published, const char *address, int64_t now_ms);

/* Does not wait for a lookup in flight. */
void blx__published_finish(struct blx__published *published);

#endif
