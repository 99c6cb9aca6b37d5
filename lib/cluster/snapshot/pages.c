/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/snapshot/pages.h"

#include "core/base/assert.h"
#include "core/base/crc32c.h"
#include "core/base/mem.h"

#include <blixard/error.h>
#include <string.h>

#define CAPACITY_MIN 64

struct blx__page_sum {
	uint32_t crc;
	bool is_recorded;
};

void blx__pages_finish(struct blx__pages *pages)
{
	blx__free(pages->sums);
	*pages = (struct blx__pages){.sums = NULL};
}

static int pages_grow(struct blx__pages *pages, size_t number)
{
	size_t capacity = 2 * number + CAPACITY_MIN;
	struct blx__page_sum *sums = blx__realloc(pages->sums, capacity * sizeof *sums);

	if (sums == NULL) {
		return BLX_ENOMEM;
	}
	memset(sums + pages->capacity, 0, (capacity - pages->capacity) * sizeof *sums);
	pages->sums = sums;
	pages->capacity = capacity;
	return 0;
}

int blx__pages_record(struct blx__pages *pages, const void *data, size_t len, uint64_t offset)
{
	size_t number;

	PRE(len > 0 && offset % len == 0);
	PRE(pages->page_size == 0 || pages->page_size == len);

	number = (size_t)(offset / len);
	if (number >= pages->capacity && pages_grow(pages, number) != 0) {
		return BLX_ENOMEM;
	}
	pages->page_size = len;
	pages->sums[number] =
		(struct blx__page_sum){.crc = blx__crc32c(0, data, len), .is_recorded = true};
	return 0;
}

bool blx__pages_match(const struct blx__pages *pages, const uint8_t *data, size_t len,
	uint64_t offset, uint64_t *ret_offset)
{
	size_t size = pages->page_size;
	size_t at;

	PRE(size > 0 && offset % size == 0);

	for (at = 0; at + size <= len; at += size) {
		uint64_t number = (offset + at) / size;

		if (number < pages->capacity && pages->sums[number].is_recorded &&
			pages->sums[number].crc != blx__crc32c(0, data + at, size)) {
			*ret_offset = offset + at;
			return false;
		}
	}
	return true;
}
