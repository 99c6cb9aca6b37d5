/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/wal/places.h"

#include "core/base/array.h"
#include "core/base/assert.h"
#include "core/base/mem.h"

#include <string.h>

#define CAP_MIN 64

/* Makes room for one more place at the end. Moves the others only if that frees half the list. */
static int make_room(struct blx__wal_places *places)
{
	struct blx__wal_place *list = places->list;

	if (places->gone + places->count < places->cap) {
		return 0;
	}
	if (places->gone > places->count) {
		memmove(list, list + places->gone, places->count * sizeof *list);
		places->gone = 0;
		return 0;
	}
	return blx__array_grow(&places->list, &places->cap, sizeof *list, CAP_MIN) ? 0 : BLX_ENOMEM;
}

int blx__wal_places_add(
	struct blx__wal_places *places, uint64_t index, const struct blx__wal_place *place)
{
	if (index < places->first || index - places->first > places->count) {
		places->first = index;
	}
	places->count = (size_t)(index - places->first);
	if (make_room(places) != 0) {
		return BLX_ENOMEM;
	}
	INVARIANT(places->gone + places->count < places->cap);
	places->list[places->gone + places->count++] = *place;
	return 0;
}

void blx__wal_places_limit(struct blx__wal_places *places, uint64_t first, uint64_t next)
{
	uint64_t end = places->first + places->count;

	PRE(first <= next);

	first = first > places->first ? first : places->first;
	end = next < end ? next : end;
	if (first >= end) {
		places->gone = 0;
		places->count = 0;
		return;
	}
	places->gone += (size_t)(first - places->first);
	places->count = (size_t)(end - first);
	places->first = first;
}

const struct blx__wal_place *blx__wal_places_find(
	const struct blx__wal_places *places, uint64_t index)
{
	if (index < places->first || index - places->first >= places->count) {
		return NULL;
	}
	return &places->list[places->gone + (size_t)(index - places->first)];
}

void blx__wal_places_finish(struct blx__wal_places *places)
{
	blx__free(places->list);
	*places = (struct blx__wal_places){0};
}
