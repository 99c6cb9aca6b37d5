/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The checksums of the pages that SQLite has passed to the disk. The CRC of a snapshot is computed
 * from its file, so it would also cover bytes that something else has written there.
 */
#ifndef BLX_SNAPSHOT_PAGES_H
#define BLX_SNAPSHOT_PAGES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx__page_sum;

/* A zeroed struct has no pages. */
struct blx__pages {
	struct blx__page_sum *sums; /* owned; by the number of the page */
	size_t capacity;
	size_t page_size; /* 0 until the first page */
};

void blx__pages_finish(struct blx__pages *pages);

/* Records a page, which may replace an earlier one. All have the same len. BLX_ENOMEM. */
int blx__pages_record(struct blx__pages *pages, const void *data, size_t len, uint64_t offset);

/* Returns whether the whole pages in data are as recorded, or else the offset of the first that
 * differs. A page that was never recorded is unused, and may hold anything. offset must be that of
 * a page. */
bool blx__pages_match(const struct blx__pages *pages, const uint8_t *data, size_t len,
	uint64_t offset, uint64_t *ret_offset);

#endif
