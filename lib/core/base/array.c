/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/array.h"

#include "core/base/assert.h"
#include "core/base/mem.h"

#include <stdint.h>
#include <string.h>

bool blx__array_grow(void *items_ptr, size_t *cap, size_t item_size, size_t first_cap)
{
	size_t grown_cap = *cap == 0 ? first_cap : 2 * *cap;
	void *items;

	PRE(item_size > 0 && first_cap > 0);

	if (grown_cap < *cap || grown_cap > SIZE_MAX / item_size) {
		return false;
	}
	memcpy((void *)&items, items_ptr, sizeof items);
	items = blx__realloc(items, grown_cap * item_size);
	if (items == NULL) {
		return false;
	}
	memcpy(items_ptr, (const void *)&items, sizeof items);
	*cap = grown_cap;
	return true;
}
