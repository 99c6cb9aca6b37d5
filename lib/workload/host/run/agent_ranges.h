/* SPDX-License-Identifier: Apache-2.0 */
/* Fills the templates of one service, and remembers whose endpoints they range over. */
#ifndef BLX_HOST_AGENT_RANGES_H
#define BLX_HOST_AGENT_RANGES_H

#include "workload/host/run/agent.h"

struct blx__service;

/* Zeroed: none. */
struct blx__agent_ranges {
	struct blx__agent_range {
		struct blx__endpoint_list *list; /* has this as a user */
		bool is_used;                    /* by the last fill */
	} * items;                               /* owned */
	size_t count;
	size_t cap;
};

/* Appends the delivery with its templates filled, and adds their ranges. BLX_EBUSY: the replica is
 * outdated, and some endpoints have never been read. Otherwise as blx__delivery_render(). */
int blx__agent_ranges_fill(struct blx__agent_ranges *ranges, struct blx__agent *agent,
	const struct blx__tree *tree, const struct blx__service *service,
	const struct blx__buf *delivery, struct blx__buf *to, blx_error *error);

/* Drops the ranges that the last fill has not used. */
void blx__agent_ranges_trim(struct blx__agent_ranges *ranges, struct blx__agent *agent);
void blx__agent_ranges_finish(struct blx__agent_ranges *ranges, struct blx__agent *agent);

/* Returns a number that changes with the endpoints. */
uint64_t blx__agent_ranges_digest(const struct blx__agent_ranges *ranges, struct blx__agent *agent,
	const struct blx__tree *tree);

#endif
