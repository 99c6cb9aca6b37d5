/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One query on its way to the servers of a route (dns_route.h). The query and the answer pass
 * unchanged, by the protocol that the program has chosen, and nothing is cached. Any answer counts,
 * also a refusal, so the program decides as it would without the member. Nothing here blocks.
 */
#ifndef BLX_OPS_DISCOVERY_DNS_FORWARD_H
#define BLX_OPS_DISCOVERY_DNS_FORWARD_H

#include "ops/discovery/dns_route.h"

#include <poll.h>
#include <stdint.h>

struct dns_forward;

/* The query must have a whole header. NULL: out of memory. */
struct dns_forward *blx__dns_forward_create(
	const struct dns_route *route, const uint8_t *query, size_t len, bool is_tcp);
/* NULL is allowed. */
void blx__dns_forward_destroy(struct dns_forward *forward);

/* Returns what to wait for, and lowers *timeout_ms of poll() to the time of the next step. */
struct pollfd blx__dns_forward_poll(const struct dns_forward *forward, int *timeout_ms);

/* Call after each poll(). Returns the answer, which the forward owns: SERVFAIL if no server has
 * answered. NULL: it is still pending. */
const uint8_t *blx__dns_forward_step(struct dns_forward *forward, bool is_ready, size_t *ret_len);

#endif
