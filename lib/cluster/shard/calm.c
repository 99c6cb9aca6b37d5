/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/calm.h"

#include "cluster/group/contact.h"
#include "cluster/group/quiet.h"
#include "cluster/group/sleep.h"
#include "cluster/shard/beat.h"
#include "cluster/shard/replica.h"

/* Election timeouts before a member is calm. A part that was left is resolved after two. */
#define CALM_TIMEOUTS 3

/* A calm member runs one of this many ticks. The planner's period divides it. */
#define CALM_TICKS 30

void blx__calm_end(struct blx__shards *shards)
{
	shards->is_calm = false;
	shards->is_stirred = true;
}

static bool all_sleep(const struct blx__shards *shards)
{
	unsigned i;

	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		const struct blx__replica *replica = shards->replicas[i];

		if (replica != NULL && (replica->phase != BLX__REPLICA_RUNNING ||
					       !blx__group_is_asleep(replica->group))) {
			return false;
		}
	}
	return true;
}

bool blx__calm_holds(const struct blx__shards *shards)
{
	return shards->is_calm && shards->wakes == blx__group_wakes(shards->system);
}

/* Visits the replicas only if one may have changed: by waking up, or in the last tick. */
static bool still_sleep(struct blx__shards *shards)
{
	if (blx__calm_holds(shards) && shards->ticks % CALM_TICKS != 1) {
		return true;
	}
	shards->wakes = blx__group_wakes(shards->system);
	return all_sleep(shards);
}

bool blx__calm_skips_tick(struct blx__shards *shards)
{
	const struct blx__group *system = shards->system;
	uint64_t now = blx__group_now_ns(system);

	/* After a pause each replica must confirm that it is current, and needs its ticks for that.
	 */
	if (blx__beat_note_overdue(shards) || shards->is_stirred ||
		blx__contact_woke_ns(system) > shards->stirred_ns ||
		!blx__quiet_is_since(system, shards->stirred_ns) || !still_sleep(shards)) {
		shards->is_stirred = false;
		shards->stirred_ns = now;
	}
	shards->is_calm = now - shards->stirred_ns > CALM_TIMEOUTS * blx__shards_timeout_ns(shards);
	return shards->is_calm && shards->ticks % CALM_TICKS != 0;
}
