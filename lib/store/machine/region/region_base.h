/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The merge base: the revision of each replicated key at a forced promotion or a recovery. Pure.
 *
 * A deletion leaves no trace, and the revisions of different groups have no order. Two states alone
 * therefore do not tell which cluster has changed a key since they parted. The base does. It is
 * stored as replicated values below /:fork, 16 bytes for each key, so each image has it.
 *
 *	head      u64 number of buckets, u8 enum blx__base_kind; for points, these
 *	0, 1, ... for each key of the bucket: u64 hash, u64 revision
 */
#ifndef BLX_MACHINE_REGION_BASE_H
#define BLX_MACHINE_REGION_BASE_H

#include "store/kv/tree.h"
#include "store/machine/region/region.h"

#define BLX__BASE_DIR ":fork"

/* Written by a recovery (offline/salvage.h). The base follows at the next revision. */
#define BLX__RECOVERY_NOTE_KEY ":config\0recovered"
#define BLX__RECOVERY_NOTE_LEN (sizeof BLX__RECOVERY_NOTE_KEY - 1)

/* These numbers are stored on disk. */
enum blx__base_kind {
	BLX__BASE_PLAIN = 0,  /* of one group */
	BLX__BASE_POINTS = 1, /* of a cut with known points */
	BLX__BASE_CUT = 2     /* of a cut without them */
};

struct blx__base {
	const struct blx__tree *tree; /* borrowed; it has the buckets */
	uint64_t buckets;
	uint8_t kind;
	struct blx__region_points points;
};

bool blx__base_key_is(const uint8_t *key, size_t len);

/* Gets a value of the base. All bytes are borrowed. */
typedef int blx__base_put_fn(void *data, struct blx__span key, struct blx__span value);

/* Makes the base of the tree. points: NULL unless the tree is a cut whose points are known. Returns
 * the first error of put, or BLX_ENOMEM. */
int blx__base_build(const struct blx__tree *tree, const struct blx__region_points *points,
	blx__base_put_fn *put, void *data);

/* Returns false unless the tree has a whole base that was written at this revision. */
bool blx__base_open(const struct blx__tree *tree, uint64_t revision, struct blx__base *ret_base);

/* Returns the revision that the key had. 0: it had no value. */
uint64_t blx__base_revision(const struct blx__base *base, const uint8_t *key, size_t len);

/* Returns whether the tree has a rule for shards. */
bool blx__base_has_shard_rules(const struct blx__tree *tree);

#endif
