/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which slots a group holds, and how far a move has got there. This is part of the replicated
 * state, and alone decides whether the group performs a request. The system group also holds every
 * key that no prefix covers. Pure.
 *
 * The tree may have keys that the group does not hold: copies that are arriving, and what has left
 * and is not purged yet. Readers must leave them out.
 */
#ifndef BLX_MACHINE_HOLDINGS_H
#define BLX_MACHINE_HOLDINGS_H

#include "store/kv/path.h"
#include "store/kv/txn.h"
#include "store/machine/quota.h"
#include "store/machine/shard/shard_map.h"

/* Zeroed: those of a group that has never seen a shard. */
struct blx__holdings {
	unsigned count;
	struct blx__slice slices[BLX__SHARDS_MAX];

	/* At its source: the slots are frozen. At its target: they are being copied. */
	struct blx__slot_move move;
	union {
		/* At the target: identifies the attempt to copy them; a later one is greater. */
		uint64_t run;
		uint64_t frozen_revision; /* at the source: of the freeze, or a later change to them
					   */
	};
	union {
		uint64_t part;      /* at the target: the number of parts of that attempt so far */
		uint64_t is_sealed; /* at the source: 1 after a FREEZE with BLX__RUN_SEALED */
	};

	uint64_t done;          /* the id of the last move that has ended here */
	uint64_t done_revision; /* the target's revision when its slots arrived */
	uint64_t arrived;       /* the id of the last move that has ended here as its target */

	bool is_dirty;            /* keys that are not held may be below the next field */
	struct blx__prefix purge; /* only if is_dirty */
	struct blx__key purged;   /* the purge continues at this key */

	struct blx__quota limit; /* this group's part of the quotas */

	/* No leader of the group follows a map with a lower version (plan/leaving.h). It never
	 * decreases, and is 0 below cluster version 6. */
	uint64_t map_floor;
};

void blx__holdings_put(struct blx__buf *buf, const struct blx__holdings *holdings);
bool blx__holdings_get(const void *data, size_t len, struct blx__holdings *ret_holdings);

/* Returns the index of the slice with the prefix of this key, or of that prefix. count: none. */
unsigned blx__holdings_find(const struct blx__holdings *holdings, const uint8_t *key, size_t len);
unsigned blx__holdings_find_prefix(
	const struct blx__holdings *holdings, const struct blx__prefix *prefix);

enum blx__custody {
	BLX__CUSTODY_HELD = 0,
	BLX__CUSTODY_FROZEN, /* the value does not change here any more, but may at the target */
	BLX__CUSTODY_NONE
};

enum blx__custody blx__holdings_custody(
	const struct blx__holdings *holdings, unsigned group, const uint8_t *key, size_t len);

/* Returns the revision to report for a read at or below the key, in a group that has this one.
 * While the key is frozen, the target may change it with smaller revisions than the group's. A
 * watch that starts after the group's revision would miss these changes. */
uint64_t blx__holdings_revision(
	const struct blx__holdings *holdings, const uint8_t *key, size_t len, uint64_t revision);

/* Returns the length of <prefix>/<x> in the key. 0: none of the prefixes covers it. */
size_t blx__holdings_shard_len(
	const struct blx__holdings *holdings, const uint8_t *key, size_t len);

/* As blx__prefix_lock(). 0: none of the prefixes covers the key. */
uint64_t blx__holdings_lock(const struct blx__holdings *holdings, const uint8_t *key, size_t len);

/* Returns the slice of the services. NULL: none. */
const struct blx__slice *blx__holdings_services(const struct blx__holdings *holdings);

/* Returns whether the system group, whose holdings these are, serves the records of all services.
 */
bool blx__holdings_have_all_services(const struct blx__holdings *holdings);

/* Returns whether the group holds the key and everything below it. is_stale_ok: frozen slots count.
 */
bool blx__holdings_have_tree(const struct blx__holdings *holdings, unsigned group,
	const uint8_t *key, size_t len, bool is_stale_ok);

/* Returns 0 if the group holds the key, or has frozen it. Otherwise returns the length of a key
 * that it begins with, and below which the group holds nothing either. */
size_t blx__holdings_foreign_len(
	const struct blx__holdings *holdings, unsigned group, const uint8_t *key, size_t len);

/* Refuses a line that concerns several slots: BLX_EINVAL. These are conditions that cross the
 * border of <prefix>/<x>, and lines about a whole subtree that has the prefix in it. */
int blx__prefix_check_line(
	const struct blx__prefix *prefix, const struct blx__txn_line *line, blx_error *error);

/* Returns an item whose conditions cross such a border. kept: the items with conditions. NULL:
 * none, so the slots of the prefix may move. */
const struct blx__item *blx__prefix_obstacle(
	const struct blx__prefix *prefix, const struct blx__tree *kept);

/* Returns a record of the system group's tree that keeps the slots of services there: a migration
 * that is not in the slot of its service. NULL: none, or the prefix is another one. */
const struct blx__item *blx__services_obstacle(
	const struct blx__prefix *prefix, const struct blx__tree *tree);

#endif
