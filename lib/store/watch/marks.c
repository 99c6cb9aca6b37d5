/* SPDX-License-Identifier: Apache-2.0 */
#include "store/watch/marks.h"

#include "core/base/array.h"
#include "core/base/mem.h"

#include <string.h>

#define ROOM_MIN 64

void blx__marks_reset(struct blx__marks *marks, uint64_t ticket)
{
	blx__free(marks->list);
	*marks = (struct blx__marks){.floor = ticket};
}

size_t blx__marks_find(const struct blx__marks *marks, uint64_t revision)
{
	size_t low = 0;
	size_t high = marks->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (marks->list[middle].revision < revision) {
			low = middle + 1;
		} else {
			high = middle;
		}
	}
	return low;
}

/* Drops at least half or none, so that a mark is seldom copied. */
static bool make_room(struct blx__marks *marks, uint64_t revision)
{
	size_t old = blx__marks_find(marks, revision);

	if (old <= marks->count / 2) {
		if (marks->room < BLX__MARKS_MAX) {
			return blx__array_grow(
				&marks->list, &marks->room, sizeof *marks->list, ROOM_MIN);
		}
		old = marks->count / 2;
		marks->floor = marks->list[old - 1].ticket + 1;
	}
	marks->count -= old;
	memmove(marks->list, marks->list + old, marks->count * sizeof *marks->list);
	return true;
}

void blx__marks_add(
	struct blx__marks *marks, const struct blx__machine_mark *mark, uint64_t revision)
{
	if (marks->count < marks->room || make_room(marks, revision)) {
		marks->list[marks->count++] = *mark;
	} else {
		blx__marks_reset(marks, mark->ticket + 1);
	}
}
