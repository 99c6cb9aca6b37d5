/* SPDX-License-Identifier: Apache-2.0 */
/* Leader and progress of the group. */
#include "cluster/group/group.h"
#include "cluster/group/membership/lost_key.h"
#include "cluster/group/membership/removed.h"
#include "core/base/assert.h"
#include "core/base/log_event.h"
#include "core/base/time.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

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

static void log_leader(struct blx__group *group)
{
	unsigned long long term = blx__raft_term(group->raft);
	const char *own = group->identity->name;
	char name[BLX__NAME_LEN_MAX + 32];

	(void)blx__group_member_name(group, group->leader, name, sizeof name);
	if (group->system != NULL) {
		/* One line in the cluster is enough: there may be many groups. */
		if (group->leader == group->identity->id) {
			blx__log(BLX__LOG_INFO, "group", "%s: leads group %u in term %llu", own,
				group->number, term);
		}
	} else if (group->leader != 0) {
		blx__log_event(BLX__LOGGED(LEADER, own, .peer = name, .term = term),
			"%s: term %llu: leader is %s", own, term, name);
	} else {
		blx__log_event(BLX__LOGGED(NO_LEADER, own, .term = term),
			"%s: term %llu: no leader", own, term);
	}
}

static void on_leader_changed(struct blx__group *group, uint64_t leader)
{
	PRE(leader != group->leader);

	group->leader = leader;
	group->counters.leader_changes++;
	group->measures.leaders_seen += leader != 0;
	group->leaderless_since_ns = leader != 0 ? 0 : blx__mono_ns(group->env);
	log_leader(group);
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

static bool role_changed(struct blx__group *group)
{
	enum blx__raft_state role = blx__raft_state(group->raft);
	uint64_t term = blx__raft_term(group->raft);
	bool was_leader = group->role == BLX__RAFT_LEADER;
	bool changed = role != group->role || group->term != term;

	if (!changed) {
		return false;
	}
	if (role == BLX__RAFT_LEADER && (!was_leader || group->term != term)) {
		group->counters.elections_won++;
	}
	if (role != BLX__RAFT_CANDIDATE && group->measures.standing_term != 0) {
		group->measures.elections_lost += role != BLX__RAFT_LEADER;
		group->measures.standing_term = 0;
	}
	group->role = role;
	group->term = term;
	if (was_leader) {
		blx__proposals_on_lost(&group->proposals);
	}
	return true;
}

/* The peers need the latest configuration and the committed one, because the latest may be rolled
 * back. */
static bool conf_check(struct blx__group *group)
{
	const struct blx__members *latest = blx__group_members(group);
	const struct blx__members *committed = blx__group_committed(group);

	if (group->members_index == group->conf_seen &&
		group->committed_index == group->conf_committed_seen) {
		return false;
	}
	group->conf_seen = group->members_index;
	group->conf_committed_seen = group->committed_index;
	if (group->system == NULL) {
		blx__peers_configure(group->peers, latest, committed);
	}
	return true;
}

/* A member that has joined or was rebuilt may get the log from its beginning. The keys in those
 * configurations may have been replaced, and it would refuse the leader that has the later ones. */
static void initial_keys_check(struct blx__group *group)
{
	if (blx__peers_has_initial_keys(group->peers) &&
		blx__members_find(blx__group_members(group), group->identity->id) != NULL &&
		(group->floor.index == 0 || !blx__io_is_below_floor(group->io))) {
		blx__peers_forget_initial_keys(group->peers);
	}
}

bool blx__group_poll(struct blx__group *group)
{
	uint64_t leader;
	bool changed;

	PRE(group->raft_started);

	blx__guard_poll(group->guard);
	blx__behind_apply(&group->behind, blx__raft_applied(group->raft));
	blx__compare_poll(group);
	changed = role_changed(group);
	if (group->system == NULL) {
		blx__lost_key_check(group);
		changed = blx__removed_check(group) || changed;
	}
	leader = blx__group_leader(group);
	if (leader != group->leader) {
		on_leader_changed(group, leader);
		changed = true;
	}
	changed = conf_check(group) || changed;
	if (group->system == NULL) {
		initial_keys_check(group);
	}
	if (blx__raft_committed(group->raft) != group->commit_seen) {
		group->commit_seen = blx__raft_committed(group->raft);
		blx__io_commit_notice(group->io);
		blx__group_wake_applying(group);
	}
	return changed;
}

void blx__group_wake_applying(struct blx__group *group)
{
	struct blx__list *link;
	struct blx__list *tmp;
	uint64_t applied = blx__raft_applied(group->raft);

	blx__reads_applied(&group->reads, applied);
	blx__list_foreach_safe (link, tmp, &group->desk->applying) {
		struct blx__request *request = blx__container_of(link, struct blx__request, link);

		INVARIANT(request->state == BLX__REQUEST_APPLYING);
		if (request->index <= applied) {
			blx__group_answer(group, request);
		}
	}
}
