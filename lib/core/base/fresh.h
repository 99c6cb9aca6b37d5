/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How current a replica must be to answer a read. The body of each read of the store begins
 * with this, so that a member can decide where to answer the read without decoding the rest.
 * Pure.
 */
#ifndef BLX_BASE_FRESH_H
#define BLX_BASE_FRESH_H

#include "core/base/buf.h"
#include "core/base/codec.h"

#include <stdint.h>

enum blx__fresh_mode {
	BLX__FRESH_LOCAL = 0,     /* the replica as it is */
	BLX__FRESH_CONFIRMED = 1, /* the replica has all acknowledged writes */
	BLX__FRESH_MAX_AGE = 2    /* as it is, if it was confirmed recently enough */
};

/* Zeroed: the replica as it is. */
struct blx__fresh {
	uint8_t mode;          /* enum blx__fresh_mode */
	uint64_t min_revision; /* the replica has reached this revision */
	uint64_t max_age_ms;   /* only with BLX__FRESH_MAX_AGE */
};

/* Returns whether any replica may answer at once, however old it is. */
static inline bool blx__fresh_is_any(const struct blx__fresh *fresh)
{
	return fresh->mode == BLX__FRESH_LOCAL && fresh->min_revision == 0;
}

/* This byte may follow in a barrier. It is then about all groups that matter
 * (shard/read/barrier.h), and waits for their locks. Without it, it is about the replica of one
 * group. */
#define BLX__BARRIER_WIDE 1

void blx__fresh_put(struct blx__buf *buf, const struct blx__fresh *fresh);

/* Makes the reader fail if the mode is unknown. Inline: each read is decoded several times. */
static inline struct blx__fresh blx__fresh_get(struct blx__reader *reader)
{
	struct blx__fresh fresh = {.mode = blx__get_u8(reader)};

	fresh.min_revision = blx__get_varint(reader);
	if (fresh.mode == BLX__FRESH_MAX_AGE) {
		fresh.max_age_ms = blx__get_varint(reader);
	}
	if (fresh.mode > BLX__FRESH_MAX_AGE) {
		reader->failed = true;
	}
	return fresh;
}

#endif
