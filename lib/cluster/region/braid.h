/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Joins the lanes of all groups (region/lane.h) into the one order in which a follower applies
 * them. Pure.
 *
 * A follower has a point in each group. Its data are all events up to these points, and all parts
 * of the transactions whose DECIDE is among them. A cut is such a state (shard/read/cut.h).
 * Prefixes alone would not do: groups finish parts in different orders, so under load no set of
 * prefixes may have only whole transactions. Each lane is passed in its order, by these rules:
 *
 *	DECIDE  waits until each other group has passed the PREPARE of its part, and has the FINISH
 *	        in its lane. The changes of all parts are then released as one transaction.
 *	FINISH  waits until the DECIDE is passed. Its changes are not released again.
 *	ARRIVE  waits until the source of the slots has passed its last change to them.
 *
 * A key's changes keep their order. A part is released between its PREPARE and its FINISH, where
 * its locks keep out all other changes of its keys, but for those of its batch, whose DECIDEs have
 * the same order. It may thus overtake only writes that were concurrent with it. A group changes a
 *key only after its arrival, which follows all changes at the source. The copies and purges of a
 *move are in no lane.
 *
 * Each event waits only for events that happened before it. So the earliest one that is not passed
 * can always go, once the groups have finished its parts and the lanes were read after that. If it
 * is behind a GAP, the events before that were passed, and the next lane begins there.
 *
 * A FINISH does not say where its DECIDE is. If the home's lane lacks that, it is either passed or
 * later than the lane. The horizons tell which: they are the ends of all groups, taken before any
 * lane was read. The DECIDE of a FINISH within the horizon had happened by then, so it is passed.
 * Its part may have come with a cut, which could not know its revision. The changes are therefore
 * sent as an amendment (machine/region/region.h), which corrects only that.
 */
#ifndef BLX_REGION_BRAID_H
#define BLX_REGION_BRAID_H

#include "cluster/region/lane.h"

struct blx__braid_event;

struct blx__braid_lane {
	bool is_read;
	struct blx__region_point horizon; /* set by the caller */
	struct blx__region_point end;
	struct blx__buf bytes;           /* owned */
	struct blx__braid_event *events; /* owned; they point into the bytes */
	size_t count;
	size_t next;
};

/* Zero it, and set the points. It is large: keep it on the heap. */
struct blx__braid {
	struct blx__region_points points; /* after all that was released */
	uint64_t revision;                /* the greatest of that */
	uint64_t left;                    /* transactions with changes that were not released */
	struct blx__braid_lane lanes[BLX__GROUPS_MAX];
	struct blx__braid_event **steps; /* owned; each DECIDE, followed by its FINISH events */
	unsigned turn;
};

void blx__braid_finish(struct blx__braid *braid);

/* Copies the encoded events of a group, from its point to this end. BLX_EPROTO, BLX_ENOMEM. */
int blx__braid_add(struct blx__braid *braid, unsigned group, struct blx__region_point end,
	struct blx__span events);

/* Call once, after the last lane was added. BLX_ENOMEM. */
int blx__braid_begin(struct blx__braid *braid);

/* Passes one event, and appends what that releases, as BLX__REGION_APPLY has it. BLX_ENOENT: all
 * events are passed, or wait. BLX_ETOOBIG: the next transaction is too large for a command. */
int blx__braid_next(struct blx__braid *braid, struct blx__buf *txns);

#endif
