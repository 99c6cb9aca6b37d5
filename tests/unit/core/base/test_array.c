/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/array.h"

#include "core/base/mem.h"
#include "support/test.h"

#include <stdint.h>

Test(array, it_doubles_only_when_it_is_full_and_keeps_its_items)
{
	unsigned *items = NULL;
	size_t cap = 0;

	for (unsigned i = 0; i < 13; i++) {
		cr_assert(BLX__ARRAY_RESERVE(items, i, cap, 3));
		cr_assert_eq(cap, i < 3 ? 3 : i < 6 ? 6 : i < 12 ? 12 : 24);
		items[i] = i;
	}
	for (unsigned i = 0; i < 13; i++) {
		cr_assert_eq(items[i], i);
	}
	blx__free(items);
}

Test(array, a_size_that_overflows_changes_nothing)
{
	uint64_t item;
	uint64_t *items = &item;
	size_t cap = SIZE_MAX / 16 + 1;

	cr_assert_not(blx__array_grow(&items, &cap, sizeof item, 1));
	cr_assert_eq(cap, SIZE_MAX / 16 + 1);
	cap = SIZE_MAX / 2 + 1;
	cr_assert_not(blx__array_grow(&items, &cap, 1, 1));
	cr_assert_eq(items, &item);
}
