/* SPDX-License-Identifier: Apache-2.0 */
/* Leader and progress of the group. */
#include "cluster/group/impl.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/time.h"

bool blx__group_is_leader(const struct blx__group *group)
{
	return blx__group_is_running(group) &&
	       blx__raft_state(group->info.raft) == BLX__RAFT_LEADER;
}

bool blx__group_leads(const struct blx__group *group)
{
	bool ok = false;

	if (blx__group_is_leader(group) && !blx__group_system(group)->info.stopping) {
		(void)blx__guard_read_index(group->guard, &ok);
	}
	return ok;
}

int blx__group_send(
	struct blx__group *group, uint64_t id, uint16_t kind, const void *payload, size_t len)
{
	struct blx__frame frame = {
		.kind = kind, .id = group->info.number, .payload = payload, .len = len};

	return blx__io_send_frame(group->io, id, &frame);
}

/* Returns whether the leader was heard lately. libraft forgets a leader only when the member
 * becomes a candidate, which a member without a vote never does. */
static bool leader_is_heard(struct blx__group *group)
{
	uint64_t heard = atomic_load(&group->heard_ns);
	uint64_t limit = 2 * blx__group_timeout_ns(group);

	return heard != 0 && blx__group_now_ns(group) - heard < limit;
}

uint64_t blx__group_leader(struct blx__group *group)
{
	uint64_t id;

	if (!blx__group_is_running(group) || group->info.removed) {
		return 0;
	}
	if (blx__raft_state(group->info.raft) == BLX__RAFT_LEADER) {
		return group->info.identity->id;
	}
	id = blx__raft_leader(group->info.raft);
	return id != 0 && id != group->info.identity->id && leader_is_heard(group) ? id : 0;
}

static bool is_heard(const struct blx__member *member, void *data)
{
	struct blx__group *group = data;
	uint64_t limit = blx__group_timeout_ns(group);

	return member->id == group->info.identity->id ||
	       blx__group_now_ns(group) - blx__peers_heard_ns(group->info.peers, member->id) <
		       limit;
}

bool blx__group_has_contact(struct blx__group *group)
{
	PRE(blx__group_is_leader(group)); /* the others hear only their leader */

	return blx__members_majority(blx__group_members(group), is_heard, group);
}

bool blx__group_is_voter(struct blx__group *group)
{
	const struct blx__member *own = blx__group_member(group, group->info.identity->id);

	return own != NULL && own->role == BLX__VOTER;
}

bool blx__group_reaches(const struct blx__group *group, uint64_t id)
{
	return id == group->info.identity->id ||
	       (blx__peers_connected(group->info.peers, id) &&
		       blx__group_now_ns(group) - blx__peers_heard_ns(group->info.peers, id) <
			       blx__group_timeout_ns(group));
}

uint64_t blx__group_heard_ns(const struct blx__group *group, uint64_t id, uint64_t now_ns)
{
	return id == group->info.identity->id ? now_ns : blx__peers_heard_ns(group->info.peers, id);
}

uint32_t blx__group_format(const struct blx__group *group, uint64_t id)
{
	return id == group->info.identity->id ? blx__format()
					      : blx__peers_format(group->info.peers, id);
}

uint64_t blx__group_silence_ns(const struct blx__group *group, uint64_t now_ns)
{
	return now_ns - atomic_load(&group->heard_ns);
}

uint64_t blx__group_leader_age_ms(struct blx__group *group)
{
	uint64_t heard;

	if (atomic_load(&group->is_leader)) {
		return 0;
	}
	heard = atomic_load(&group->heard_ns);
	return heard == 0 ? UINT64_MAX : (blx__group_now_ns(group) - heard) / BLX__NS_PER_MS;
}

uint64_t blx__group_replica_age_ms(struct blx__group *group)
{
	/* In this order, because a message sets them in the other one. */
	uint64_t heard_ns = atomic_load(&group->heard_ns);
	uint64_t current_ns = blx__behind_current_ns(&group->behind, heard_ns);
	uint64_t broken_ns = atomic_load(&group->contact.broken_ns);
	bool is_leader = atomic_load(&group->is_leader);

	if (is_leader && broken_ns == 0) {
		return 0;
	}
	if (broken_ns != 0 && (is_leader || broken_ns < current_ns)) {
		current_ns = broken_ns;
	}
	return current_ns == 0 ? UINT64_MAX
			       : (blx__group_now_ns(group) - current_ns) / BLX__NS_PER_MS;
}

uint64_t blx__group_commit_wait_ms(struct blx__group *group)
{
	uint64_t since_ns =
		atomic_load_explicit(&group->commit_wait.stalled_ns, memory_order_relaxed);

	return since_ns == 0 ? 0 : (blx__group_now_ns(group) - since_ns) / BLX__NS_PER_MS;
}

uint64_t blx__group_age_ms(struct blx__group *group)
{
	uint64_t age_ms = blx__group_replica_age_ms(group);
	uint64_t wait_ms = blx__group_commit_wait_ms(group);

	return age_ms > wait_ms ? age_ms : wait_ms;
}

bool blx__group_is_past_replay(const struct blx__group *group)
{
	return blx__raft_applied(group->info.raft) > group->replayed;
}

bool blx__group_is_below_floor(const struct blx__group *group)
{
	return blx__io_is_below_floor(group->io);
}

struct blx__io_floor blx__group_last_entry(const struct blx__group *group)
{
	uint64_t last = blx__raft_last(group->info.raft);

	return (struct blx__io_floor){
		.term = last != 0 ? blx__guard_term_of(group->guard, last) : 0, .index = last};
}

void blx__group_hard_state(const struct blx__group *group, uint64_t *ret_term, uint64_t *ret_vote)
{
	blx__io_hard_state(group->io, ret_term, ret_vote);
}

/* A follower has caught up when it has applied all that the leader had committed when it was first
 * heard. A new leader may not know yet what is committed, so the follower also needs an entry of
 * the leader's term, which follows all of that. It may have answered from its own log before it
 * stopped, so it needs those entries too, unless they were truncated. A leader has caught up when
 * an entry of its own term is committed. */
bool blx__group_catch_up(struct blx__group *group)
{
	bool ok;

	if (group->info.caught_up || group->info.leader == 0) {
		return false;
	}
	if (blx__group_is_leader(group)) {
		(void)blx__guard_read_index(group->guard, &ok);
		group->info.caught_up = ok;
	} else {
		uint64_t applied = blx__raft_applied(group->info.raft);

		group->info.caught_up = group->leader_commit_heard &&
					applied >= group->catch_up_index &&
					blx__guard_term_of(group->guard, applied) ==
						blx__raft_term(group->info.raft);
	}
	return group->info.caught_up;
}

void blx__group_hear_commit(struct blx__group *group, uint64_t commit)
{
	if (!group->leader_commit_heard) {
		group->leader_commit_heard = true;
		if (commit > group->catch_up_index) {
			group->catch_up_index = commit;
		}
	}
}

void blx__group_log_cut(struct blx__group *group, uint64_t index)
{
	PRE(index > 0);

	if (!group->leader_commit_heard && group->catch_up_index >= index) {
		group->catch_up_index = index - 1;
	}
}

bool blx__changes_is_running(const struct blx__group *group)
{
	return group->changes.running;
}

bool blx__changes_are_committed(const struct blx__group *group)
{
	return blx__raft_conf_index(group->info.raft) <= blx__raft_committed(group->info.raft);
}

bool blx__changes_are_settled(const struct blx__group *group)
{
	return blx__guard_may_change(group->guard);
}

bool blx__changes_may_start(const struct blx__group *group)
{
	return blx__group_leads(group) && blx__changes_are_settled(group) &&
	       !group->changes.running;
}
