/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The faults of libraft 0.22, and the cure of one that came with it.
 *
 * A write after a pause (found by measurement). At each tick, the leader takes a follower that has
 * not answered since the last tick for unreachable. It sends new entries only to followers that it
 * can reach; the others get them with the next heartbeat. But followers are asked only when a
 * heartbeat is due, which is not at every tick. So in a quiet cluster, a write takes up to a
 * heartbeat instead of a millisecond. Invariant: a follower that answered within the election
 * timeout is reachable. The guard moves the time from which libraft counts answers.
 */
#include "cluster/raft/guard_impl.h"

/* All but those that were fixed since 0.15. */
uint64_t blx__guard_faults(void)
{
	return ~(uint64_t)(BLX__CURE_QUORUM | BLX__CURE_CONTACT | BLX__CURE_ACK |
			   BLX__CURE_ACK_STORED | BLX__CURE_ACK_STALE | BLX__CURE_DRAIN |
			   BLX__CURE_COMMIT_LIMIT | BLX__CURE_INSTALL | BLX__CURE_CONF |
			   BLX__CURE_CANDIDACY | BLX__CURE_TRANSFEREE | BLX__CURE_TRANSFER |
			   BLX__CURE_AWAY | BLX__CURE_OWN_DISK);
}

void blx__guard_lead_result(struct blx__guard *guard, struct raft_message *message)
{
	blx__guard_deliver(guard, message);
}

/* libraft steps down if no majority has answered since election_timer_start, and that is an
 * election timeout ago. A new leader has its first election timeout to get answers. */
void blx__guard_contact_tick(struct blx__guard *guard)
{
	struct raft *raft = guard->raft;
	raft_time now = guard->inner->time(guard->inner);

	if (raft->state != RAFT_LEADER || !blx__guard_cures(guard, BLX__CURE_PAUSE)) {
		return;
	}
	if (guard->led_term != raft->current_term) {
		guard->led_term = raft->current_term;
		guard->led_ms = raft->election_timer_start;
	}
	raft->election_timer_start = now - guard->led_ms > raft->election_timeout
					     ? now - raft->election_timeout
					     : guard->led_ms;
}
