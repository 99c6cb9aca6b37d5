/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The order in which services get a place when several need one, including those of a lost
 * node. service.c decides by it, and what_if.c predicts by it.
 *
 * Services that can be given away earlier come first: shared ones at once, others the sooner
 * the less time they have to stop. A service that becomes free later is therefore later in the
 * order, and several looks that each see some of the services give the same result as one look
 * that sees all. Then the largest service comes first, and then the name decides. A service
 * that must be together with another, or be spread, and found no place, is tried again first
 * whenever another service gets a place. Pure.
 */
#ifndef BLX_PLAN_ORDER_H
#define BLX_PLAN_ORDER_H

#include "store/record/service/definition.h"
#include "store/record/table/structs.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__order {
	int64_t rank; /* blx__order_rank(), or BLX__ORDER_LAST */
	int64_t cpu;
	int64_t memory;
	const char *name;
};

/* The rank of everything that the leader does not move by itself. */
#define BLX__ORDER_LAST INT64_MAX

/* Returns how long the host lets the service stop, and so how long the leader waits for it. */
int64_t blx__stop_agreed_ms(const struct blx__service *service);

/* stop_ms: the agreed time to stop. */
int64_t blx__order_rank(bool shared, int64_t stop_ms);

/* As strcmp(). */
int blx__order_compare(const struct blx__order *a, const struct blx__order *b);
/* The same without the names, for a caller that knows their order. */
int blx__order_compare_figures(const struct blx__order *a, const struct blx__order *b);

/* True if a constraint of that kind (enum blx__constraint_kind) depends on where other services
 * are, so that it may hold once another service has a place. */
bool blx__order_waits(int kind);

#endif
