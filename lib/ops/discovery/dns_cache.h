/* SPDX-License-Identifier: Apache-2.0 */
/* The source of the name server. It keeps what it has read for a moment, so that a flood of queries
 * for a name costs the member little. One thread. */
#ifndef BLX_OPS_DISCOVERY_DNS_CACHE_H
#define BLX_OPS_DISCOVERY_DNS_CACHE_H

#include "ops/discovery/dns_answer.h"
#include "ops/discovery/dns_names.h"

#include <blixard/record.h>

#define DNS_NAMES_KEPT 64

struct dns_name {
	char name[BLX_NAME_SIZE];
	int64_t until_ms;
	int code;
	blx_endpoints *endpoints; /* owned; NULL unless code is 0 */
};

/* Begin with all but the resolver's client zero. */
struct dns_cache {
	struct resolver resolver;
	struct dns_name names[DNS_NAMES_KEPT];
	struct dns_names others;
	json_t *hosts; /* owned; by host name: {"until_ms", "4", "6"} */
};

struct dns_source blx__dns_cache_source(struct dns_cache *cache);
void blx__dns_cache_finish(struct dns_cache *cache);

#endif
