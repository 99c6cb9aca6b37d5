/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/sleep.h"

#include "cluster/group/impl.h"

static bool has_applied_all(const struct blx__group *group)
{
	uint64_t last = blx__raft_last(group->info.raft);

	return blx__raft_applied(group->info.raft) == last &&
	       blx__raft_stored(group->info.raft) == last && blx__guard_drained(group->guard);
}

bool blx__group_lead_asleep(struct blx__group *group)
{
	const struct blx__members *members = blx__group_members(group);
	unsigned i;

	if (!has_applied_all(group) || !blx__guard_may_change(group->guard) ||
		group->proposals.queued_count > 0 || !blx__group_has_contact(group)) {
		return false;
	}
	for (i = 0; i < members->count; i++) {
		uint64_t id = members->list[i].id;

		if (id != group->info.identity->id && blx__peers_connected(group->info.peers, id) &&
			blx__raft_match(group->info.raft, id) != blx__raft_last(group->info.raft)) {
			return false;
		}
	}
	blx__io_sleep(group->io);
	return true;
}

bool blx__group_follow_asleep(struct blx__group *group, uint64_t leader, uint64_t commit)
{
	if (blx__raft_leader(group->info.raft) == leader && has_applied_all(group) &&
		blx__raft_committed(group->info.raft) == commit) {
		/* The beat counts as a heartbeat. Otherwise the short times for which a candidate
		 * wakes this follower would add up to an election timeout. */
		if (!blx__io_is_asleep(group->io)) {
			blx__io_sleeping_leader(group->io, leader, commit);
		}
		blx__group_hear_leader(group, commit);
		blx__io_sleep(group->io);
		return true;
	}
	blx__io_wake(group->io);
	/* The last heartbeat may have come before the last entry was stored here. A learner starts
	 * no election, so nothing else would tell it of the commit before the next write. */
	blx__io_sleeping_leader(group->io, leader, commit);
	return false;
}

void blx__group_hear_asleep(struct blx__group *group, uint64_t now_ns)
{
	blx__contact_note(group, now_ns);
}

void blx__group_wake(struct blx__group *group)
{
	blx__io_wake(group->io);
}

bool blx__group_is_asleep(const struct blx__group *group)
{
	return blx__io_is_asleep(group->io);
}

uint64_t blx__group_wakes(const struct blx__group *system)
{
	return blx__io_wakes(system->io);
}
