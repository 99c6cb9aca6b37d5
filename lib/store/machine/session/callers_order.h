/* SPDX-License-Identifier: Apache-2.0 */
/* Sessions in order of their last use: a list of slots, whose links are an array by slot. */
#ifndef BLX_MACHINE_CALLERS_ORDER_H
#define BLX_MACHINE_CALLERS_ORDER_H

#include <stddef.h>
#include <stdint.h>

/* No slot. */
#define BLX__CALLERS_NONE UINT32_MAX

struct blx__callers_links {
	uint32_t prev;
	uint32_t next;
};

struct blx__callers_order {
	struct blx__callers_links *links; /* owned; by slot */
	uint32_t oldest;
	uint32_t newest;
};

void blx__callers_order_init(struct blx__callers_order *order);
void blx__callers_order_finish(struct blx__callers_order *order);

/* Makes room for that many slots. BLX_ENOMEM. */
int blx__callers_order_grow(struct blx__callers_order *order, size_t slots);

/* Adds a slot as the newest. It must not be in the order. */
void blx__callers_order_add(struct blx__callers_order *order, uint32_t slot);

/* The slot must be in the order. */
void blx__callers_order_remove(struct blx__callers_order *order, uint32_t slot);

#endif
