/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the ready endpoints of services in their records. */
#ifndef BLX_OPS_DISCOVERY_ENDPOINTS_H
#define BLX_OPS_DISCOVERY_ENDPOINTS_H

#include "core/base/endpoint_text.h"

#include <blixard/discovery.h>
#include <blixard/service.h>
#include <jansson.h>
#include <stdbool.h>

struct blx_endpoints {
	json_t *rows; /* owned; objects with the fields of blx_endpoint */
	bool is_outdated;
};

/* When an outdated replica makes a search fail: with BLX_ENOQUORUM, or with BLX_EBUSY if the member
 * hears a leader. Each value includes those before it. docs/operate/network.md has the reasons. */
enum outdated_policy {
	REFUSE_NEVER = -1,
	/* It has not been current since the member started, so it is as old as the last snapshot.
	 */
	REFUSE_IF_UNSYNCED = 0,
	REFUSE_IF_LAGGING, /* a leader goes on without it, so other members know better */
	/* It has found the name, but no endpoint. What stops without a quorum, or moves away from a
	 * partition, does not count. */
	REFUSE_IF_UNSURE
};

/* Keeps the addresses of the members and the staleness of the replica for a moment, because only
 * the member's loop has them. One thread. Set the first two fields, and leave the others zero. */
struct resolver {
	blx_client *client; /* borrowed */
	enum outdated_policy policy;
	json_t *status; /* owned; NULL: not read yet */
	int64_t status_ms;
	blx_staleness staleness; /* as of the last search */
	int64_t staleness_until_ms;
};

void blx__resolver_finish(struct resolver *resolver);

/* As blx_endpoints_get(), with checked options. */
int blx__resolve(struct resolver *resolver, const char *name, const char *port_name,
	const blx_read_opts *opts, blx_endpoints **ret_endpoints, blx_error *error);

/* The same from the replica. An unknown name gives an empty list. */
int blx__resolve_any(struct resolver *resolver, const char *name, const char *port_name,
	blx_endpoints **ret_endpoints, blx_error *error);

/* i must be in range. */
blx_endpoint blx__endpoint_at(const blx_endpoints *endpoints, size_t i);

/* Returns the address of a node's services, from its labels or the members in the status. Empty: it
 * has no valid one. */
const char *blx__node_host(const char *name, const json_t *labels, const json_t *status,
	char ret_host[ENDPOINT_HOST_SIZE]);

/* Returns the list as Prometheus' HTTP service discovery takes it. NULL: out of memory. */
json_t *blx__endpoints_targets(const blx_endpoints *endpoints);

#endif
