/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/wal/extents.h"

#include "core/base/array.h"
#include "core/base/assert.h"
#include "core/base/error.h"
#include "core/base/mem.h"

#include <string.h>

int blx__wal_extents_push(struct blx__wal_extents *extents, uint64_t size)
{
	PRE(size > 0); /* 0 would count a segment on disk as none */

	if (!BLX__ARRAY_RESERVE(extents->sizes, extents->count, extents->cap, 16)) {
		return BLX_ENOMEM;
	}
	extents->sizes[extents->count++] = size;
	extents->total += size;
	return 0;
}

void blx__wal_extents_drop(struct blx__wal_extents *extents, uint64_t seq)
{
	size_t gone = 0;

	while (gone < extents->count && extents->first < seq) {
		INVARIANT(extents->sizes[gone] <= extents->total);
		extents->total -= extents->sizes[gone++];
		extents->first++;
	}
	if (gone > 0) {
		extents->count -= gone;
		memmove(extents->sizes, extents->sizes + gone,
			extents->count * sizeof *extents->sizes);
	}
	if (extents->count == 0) {
		POST(extents->total == 0);
	}
}

uint64_t blx__wal_extents_from(const struct blx__wal_extents *extents, uint64_t seq)
{
	uint64_t sum = 0;
	size_t i = seq > extents->first ? (size_t)(seq - extents->first) : 0;

	for (; i < extents->count; i++) {
		sum += extents->sizes[i];
	}
	POST(sum <= extents->total);
	return sum;
}

uint64_t blx__wal_extents_last(const struct blx__wal_extents *extents)
{
	return extents->count > 0 ? extents->sizes[extents->count - 1] : 0;
}

void blx__wal_extents_finish(struct blx__wal_extents *extents)
{
	blx__free(extents->sizes);
	*extents = (struct blx__wal_extents){0};
}
