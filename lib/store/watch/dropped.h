/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Remembers in which directories a history has dropped changes, and up to which revision. A watch
 * that starts below the floor can then continue if none of these changes can have matched. Pure.
 *
 * The first components of a key are hashed, with a table for each depth. A bucket tells its
 * latest directory from all earlier ones, so it takes two others to make a watch end that could
 * have continued. Many keys at one depth do not fill the tables of the others.
 */
#ifndef BLX_WATCH_DROPPED_H
#define BLX_WATCH_DROPPED_H

#include "store/kv/pattern.h"

#define BLX__DROPPED_DEPTHS  3
#define BLX__DROPPED_BUCKETS 256

struct blx__dropped_bucket {
	uint32_t hash;     /* of the directory that lost a change last */
	uint64_t revision; /* of that change */
	uint64_t others;   /* the latest revision before that directory took the bucket */
};

/* Zeroed: nothing was dropped. */
struct blx__dropped {
	uint64_t unknown; /* any key may have changed up to this revision */
	struct blx__dropped_bucket (*tables)[BLX__DROPPED_BUCKETS]; /* owned; NULL: all are zero */
};

void blx__dropped_finish(struct blx__dropped *dropped);

/* Revisions must not decrease from one call to the next. Without memory, any key may have changed.
 */
void blx__dropped_add(
	struct blx__dropped *dropped, uint64_t revision, const uint8_t *key, size_t key_len);

/* Changes of unknown keys were dropped up to this revision. */
void blx__dropped_add_unknown(struct blx__dropped *dropped, uint64_t revision);

/* Returns false only if no dropped change of this revision or a later one matches the pattern. */
bool blx__dropped_may_match(
	const struct blx__dropped *dropped, const struct blx__pattern *pattern, uint64_t revision);

#endif
