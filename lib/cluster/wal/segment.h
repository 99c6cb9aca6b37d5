/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The files of the log: wal-<sequence number>.seg. A file without a header of its own number
 * is a segment that was prepared but not begun. There is at most one, the newest. All calls
 * block and are for the thread that writes.
 */
#ifndef BLX_WAL_SEGMENT_H
#define BLX_WAL_SEGMENT_H

#include "core/base/error.h"
#include "core/os/files.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* "wal-", 20 digits, ".seg" */
#define BLX__WAL_NAME_SIZE 32

/* A segment file has this name until it is complete. */
#define BLX__WAL_TMP_NAME "next.tmp"

struct blx__wal_segment {
	struct blx__file *file; /* owned; NULL: none */
	uint64_t seq;
	size_t size;
};

void blx__wal_segment_name(uint64_t seq, char ret_name[BLX__WAL_NAME_SIZE]);
/* Parses the number from the name of a segment file. Returns false for any other name. */
bool blx__wal_segment_parse(const char *name, uint64_t *ret_seq);

/* Returns NULL if out of memory. Free with blx__free(). */
char *blx__wal_segment_path(const char *dir, uint64_t seq);

/* Opens a segment for writing records. Writes bypass the page cache and are durable when
 * they return. */
int blx__wal_segment_open(const struct blx__files *files, const char *dir, uint64_t seq,
	struct blx__wal_segment *ret_segment, blx_error *error);
void blx__wal_segment_close(struct blx__wal_segment *segment);

/* Memory aligned to 4096 bytes, as needed for writes that bypass the page cache. */
struct blx__wal_mem {
	void *raw;     /* owned */
	uint8_t *data; /* in raw */
	size_t cap;
};

/* Makes the memory at least this large. Its content is undefined afterwards. BLX_ENOMEM. */
int blx__wal_mem_reserve(struct blx__wal_mem *mem, size_t size);
void blx__wal_mem_finish(struct blx__wal_mem *mem);

#endif
