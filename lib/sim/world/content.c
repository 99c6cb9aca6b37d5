/* SPDX-License-Identifier: Apache-2.0 */
#include "sim/world/content.h"

#include "core/base/assert.h"
#include "sim/world/disk.h"
#include "sim/world/memory.h"

#include <string.h>

struct sim_content {
	size_t begin; /* the offset of bytes in the page */
	size_t end;
	uint8_t bytes[];
};

static bool sector_is_zero(const uint8_t *sector)
{
	static const uint8_t zeros[SIM_SECTOR];

	return memcmp(sector, zeros, SIM_SECTOR) == 0;
}

struct sim_content *sim_content_create(const uint8_t *bytes)
{
	static struct sim_content empty;
	struct sim_content *content;
	size_t begin = 0;
	size_t end = bytes != NULL ? SIM_PAGE : 0;

	while (begin < end && sector_is_zero(bytes + begin)) {
		begin += SIM_SECTOR;
	}
	if (begin == end) {
		return &empty;
	}
	while (sector_is_zero(bytes + end - SIM_SECTOR)) {
		end -= SIM_SECTOR;
	}
	content = sim_pages.alloc(sizeof *content + end - begin);
	if (content == NULL) {
		sim_memory_exhausted();
	}
	content->begin = begin;
	content->end = end;
	memcpy(content->bytes, bytes + begin, end - begin);
	return content;
}

void sim_content_destroy(struct sim_content *content)
{
	if (content != NULL && content->end > 0) {
		sim_pages.free(content);
	}
}

void sim_content_read(const struct sim_content *content, uint8_t *to, size_t len, size_t offset)
{
	size_t begin = content->begin > offset ? content->begin : offset;
	size_t end = content->end < offset + len ? content->end : offset + len;

	PRE(offset + len <= SIM_PAGE);

	if (begin >= end) {
		memset(to, 0, len);
		return;
	}
	memset(to, 0, begin - offset);
	memcpy(to + (begin - offset), content->bytes + (begin - content->begin), end - begin);
	memset(to + (end - offset), 0, offset + len - end);
}
