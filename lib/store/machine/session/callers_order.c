/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/session/callers_order.h"

#include "core/base/assert.h"
#include "core/base/error.h"
#include "core/base/mem.h"

void blx__callers_order_init(struct blx__callers_order *order)
{
	*order = (struct blx__callers_order){
		.oldest = BLX__CALLERS_NONE, .newest = BLX__CALLERS_NONE};
}

void blx__callers_order_finish(struct blx__callers_order *order)
{
	blx__free(order->links);
	blx__callers_order_init(order);
}

void blx__callers_order_remove(struct blx__callers_order *order, uint32_t slot)
{
	struct blx__callers_links *links = &order->links[slot];

	if (links->prev != BLX__CALLERS_NONE) {
		INVARIANT(order->links[links->prev].next == slot); /* the slot is in the order */
		order->links[links->prev].next = links->next;
	} else {
		INVARIANT(order->oldest == slot);
		order->oldest = links->next;
	}
	if (links->next != BLX__CALLERS_NONE) {
		INVARIANT(order->links[links->next].prev == slot);
		order->links[links->next].prev = links->prev;
	} else {
		INVARIANT(order->newest == slot);
		order->newest = links->prev;
	}
}

void blx__callers_order_add(struct blx__callers_order *order, uint32_t slot)
{
	PRE(order->newest != slot); /* a slot that follows itself has no end */

	order->links[slot] =
		(struct blx__callers_links){.prev = order->newest, .next = BLX__CALLERS_NONE};
	if (order->newest != BLX__CALLERS_NONE) {
		order->links[order->newest].next = slot;
	} else {
		order->oldest = slot;
	}
	order->newest = slot;
}

int blx__callers_order_grow(struct blx__callers_order *order, size_t slots)
{
	struct blx__callers_links *links = blx__realloc(order->links, slots * sizeof *links);

	if (links == NULL) {
		return BLX_ENOMEM;
	}
	order->links = links;
	return 0;
}
