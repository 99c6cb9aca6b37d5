/* SPDX-License-Identifier: Apache-2.0 */
/* Leader and progress of the group. */
#include "cluster/group/group.h"
#include "core/base/assert.h"
#include "core/base/time.h"

bool blx__group_is_leader(const struct blx__group *group)
{
	return group->raft_started && !group->failed && !group->closing &&
	       blx__raft_state(group->raft) == BLX__RAFT_LEADER;
}

int blx__group_send(
	struct blx__group *group, uint64_t id, uint16_t kind, const void *payload, size_t len)
{
	struct blx__frame frame = {
		.kind = kind, .id = group->number, .payload = payload, .len = len};

	return blx__peers_send_frame(group->peers, id, &frame);
}

/* Returns whether the leader was heard lately. libraft forgets a leader only when the member
 * becomes a candidate, which a member without a vote never does. */
static bool leader_is_heard(struct blx__group *group)
{
	uint64_t heard = atomic_load(&group->heard_ns);
	uint64_t limit = 2 * (uint64_t)group->opts.election_timeout_ms * BLX__NS_PER_MS;

	return heard != 0 && blx__mono_ns(group->env) - heard < limit;
}

uint64_t blx__group_leader(struct blx__group *group)
{
	uint64_t id;

	if (!group->raft_started || group->failed || group->closing || group->removed) {
		return 0;
	}
	id = blx__raft_leader(group->raft);
	if (id == 0 || id == group->identity->id) {
		return blx__group_is_leader(group) ? group->identity->id : 0;
	}
	return leader_is_heard(group) ? id : 0;
}

static bool is_heard(const struct blx__member *member, void *data)
{
	struct blx__group *group = data;
	uint64_t limit = (uint64_t)group->opts.election_timeout_ms * BLX__NS_PER_MS;

	return member->id == group->identity->id ||
	       blx__mono_ns(group->env) - blx__peers_heard_ns(group->peers, member->id) < limit;
}

bool blx__group_has_contact(struct blx__group *group)
{
	PRE(blx__group_is_leader(group)); /* the others hear only their leader */

	return blx__members_majority(blx__group_members(group), is_heard, group);
}

uint64_t blx__group_leader_age_ms(struct blx__group *group)
{
	uint64_t heard;

	if (atomic_load(&group->is_leader)) {
		return 0;
	}
	heard = atomic_load(&group->heard_ns);
	return heard == 0 ? UINT64_MAX : (blx__mono_ns(group->env) - heard) / BLX__NS_PER_MS;
}

uint64_t blx__group_age_ms(struct blx__group *group)
{
	/* In this order, because a message sets them in the other one. */
	uint64_t heard_ns = atomic_load(&group->heard_ns);
	uint64_t current_ns = blx__behind_current_ns(&group->behind, heard_ns);

	if (atomic_load(&group->is_leader)) {
		return 0;
	}
	return current_ns == 0 ? UINT64_MAX
			       : (blx__mono_ns(group->env) - current_ns) / BLX__NS_PER_MS;
}

void blx__group_hear_leader(struct blx__group *group, uint64_t commit)
{
	struct blx__behind_mark mark = {.commit = commit, .at_ns = blx__mono_ns(group->env)};

	if (commit > blx__raft_applied(group->raft)) {
		blx__behind_hear(&group->behind, &mark, atomic_load(&group->heard_ns));
	}
	atomic_store(&group->heard_ns, mark.at_ns);
}

/* A follower has caught up when it has applied two things: all that the leader had committed
 * when it was first heard, and all that was in this member's own log at start and not
 * truncated since. The second matters because the member may have answered from those entries
 * before it stopped, and a new leader may not know yet that they are committed. A leader has
 * caught up when an entry of its own term is committed. */
bool blx__group_catch_up(struct blx__group *group)
{
	bool ok;

	if (group->caught_up || group->leader == 0) {
		return false;
	}
	if (blx__group_is_leader(group)) {
		(void)blx__guard_read_index(group->guard, &ok);
		group->caught_up = ok;
	} else {
		group->caught_up = group->leader_commit_heard &&
				   blx__raft_applied(group->raft) >= group->catch_up_index;
	}
	return group->caught_up;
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
