/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/deque.h"

#include "support/test.h"

/* Pops between the reservation and the push, as the history of changes does. */
static void slide_window(size_t width)
{
	struct blx__deque deque = {0};

	for (size_t next = 0; next < 40 * BLX__DEQUE_BLOCK; next++) {
		cr_assert(blx__deque_reserve(&deque, sizeof next));
		if (deque.count == width) {
			cr_assert_eq(
				*(size_t *)blx__deque_at(&deque, 0, sizeof next), next - width);
			blx__deque_pop(&deque);
		}
		*(size_t *)blx__deque_push(&deque, sizeof next) = next;
	}
	cr_assert_eq(deque.count, width);
	cr_assert(deque.blocks_capacity <= 16);
	blx__deque_finish(&deque);
}

Test(deque, a_sliding_window_keeps_its_order_in_bounded_memory)
{
	slide_window(1);
	slide_window(BLX__DEQUE_BLOCK);
	slide_window(3 * BLX__DEQUE_BLOCK + 1);
}

Test(deque, it_fills_again_after_it_has_freed_its_last_block)
{
	struct blx__deque deque = {0};

	for (size_t i = 0; i < 3 * BLX__DEQUE_BLOCK; i++) {
		cr_assert(blx__deque_reserve(&deque, sizeof i));
		*(size_t *)blx__deque_push(&deque, sizeof i) = i;
		cr_assert_eq(*(size_t *)blx__deque_at(&deque, 0, sizeof i), i);
		blx__deque_pop(&deque);
	}
	cr_assert_eq(deque.first, deque.end);
	blx__deque_finish(&deque);
}
