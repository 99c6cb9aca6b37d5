/* SPDX-License-Identifier: Apache-2.0 */
/* Performs the orders of operators, and the fences of other clusters. Loop thread only. */
#ifndef BLX_REGION_ORDERS_H
#define BLX_REGION_ORDERS_H

#include "cluster/region/pull.h"
#include "store/request/request.h"

struct blx__orders {
	/* Set by the member: whether all hosts have stopped their services. NULL: unknown. */
	bool (*is_halted)(void *data);
	void *data;
	struct blx__pull *pull; /* borrowed */
	struct blx__holder holder;
	struct blx__list proposed;  /* requests whose command is under way */
	struct blx__list switching; /* those that wait for the end of a switchover */
	struct blx__list demoting;  /* those that wait until no group takes writes */
};

void blx__orders_init(struct blx__orders *orders, struct blx__pull *pull);
void blx__orders_stop(struct blx__orders *orders);

/* Leader only: takes over a BLX__OP_REGION_ORDER or BLX__OP_REGION_FENCE request. */
void blx__orders_add(struct blx__orders *orders, struct blx__request *request);

/* Call after the replica may have changed, and on each tick. */
void blx__orders_poll(struct blx__orders *orders);

#endif
