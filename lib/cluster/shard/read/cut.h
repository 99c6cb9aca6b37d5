/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes one image of all groups, for SQL and for backups. The member that has accepted the request
 * coordinates. Loop thread only.
 *
 *	1. PROBE  confirms a replica of each group. So a group without a quorum closes no gate.
 *	2. CLOSE  closes a gate in each group, and notes its ticket.
 *	3. PIN    pins an image of each group, at a confirmed replica (shard/read/cut_pins.h).
 *	4. OPEN   opens the gates. If one has not kept its ticket, the attempt is repeated.
 *	5. FETCH  copies the images that other members have pinned, one piece at a time.
 *	6. MERGE  joins the images, on a worker (machine/shard/merge.h).
 *
 * Each step begins when all groups have answered the one before. Let T be the moment at which step
 * 3 begins. The tickets show that each gate was closed from before T until after the last pin. Each
 * image has all that its group had committed at T. A closed gate refuses DECIDE, FORGET, FREEZE,
 * ARRIVE and MAP. Therefore:
 *
 *   - A transaction over several groups is decided before T, or after all pins. In the first case
 *     it was prepared before T, so each image has its part, prepared or applied. The home has the
 *     verdict of a prepared part, because it forgets a verdict only after all parts are finished.
 *     In the second case no image has an effect of it, or its verdict.
 *   - All images agree on which slots are frozen and which have arrived. Only RELEASE may pass, and
 *     it follows the arrival. So exactly one group counts for each slot.
 *   - The image of the system group has the map of T. It shows whether the cut has missed a group.
 *
 * The cut thus has every write that was acknowledged before its request, and none that began after
 * step 3. Each transaction is in it completely or not at all, and so is all that it has read.
 *
 * Gates do not stop writes to a single group. Of those that run during step 3, the cut has a prefix
 * of each group's log. It may have such a write, and lack an earlier one in another group. So a cut
 * is serializable, but not strictly. Writes that must stay together belong in one transaction.
 *
 * A member makes one cut at a time. It serves all requests that have come before its step 2. If the
 * coordinator dies, the leaders open the gates (shard/sweep.h), and the pins expire.
 *
 * Follower clusters get cuts of their own, in which no condition is checked. They continue with the
 * history of each group, which may yet keep a value whose conditions were due.
 */
#ifndef BLX_SHARD_CUT_H
#define BLX_SHARD_CUT_H

#include "cluster/shard/read/cut_pins.h"
#include "store/machine/region/region.h"

struct blx__cut;
struct blx__shards;

/* Takes back a request, with the image of its cut. The image is borrowed until return. */
typedef void (*blx__cut_cb)(struct blx__request *request, struct blx__image *image, void *data);

struct blx__cuts {
	struct blx__shards *shards; /* borrowed */
	blx__cut_cb cb;
	void *data;
	struct blx__cut_pins pins;

	struct blx__list wanted;          /* requests for the next attempt */
	struct blx__list round;           /* those of the attempt under way */
	struct blx__cut *cut;             /* owned; that attempt. NULL: none */
	struct blx__region_points points; /* of its images; for the callback */
	struct blx__timer timer;          /* for the next one */
	bool is_resting;                  /* the timer runs */
	blx_error setback;                /* why the last attempt has failed */
	atomic_bool cancel;               /* ANY THREAD */
};

void blx__cuts_init(struct blx__cuts *cuts, struct blx__shards *shards, struct blx__group *system,
	blx__cut_cb cb, void *data);

/* Ends all requests and pins, and cancels the attempt under way. */
void blx__cuts_stop(struct blx__cuts *cuts);
bool blx__cuts_idle(const struct blx__cuts *cuts);

/* Takes over a request. It fails with BLX_ENOQUORUM if a group has no leader. */
void blx__cuts_add(struct blx__cuts *cuts, struct blx__request *request);

/* Ends a request at its deadline, if it waits for a cut. Returns whether it has. */
bool blx__cuts_expire(struct blx__cuts *cuts, struct blx__request *request);

#endif
