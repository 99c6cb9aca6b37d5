/* SPDX-License-Identifier: Apache-2.0 */
/* Checks raft for changes of role, leader, configuration and commit index, and tells the parts. */
#include "cluster/group/impl.h"
#include "cluster/group/io/io.h"
#include "cluster/group/io/io_fetchers.h"
#include "cluster/group/membership/lost_key.h"
#include "cluster/group/membership/removed.h"
#include "cluster/group/version.h"
#include "cluster/group/voter_clocks.h"
#include "core/base/assert.h"
#include "core/base/log_event.h"

static void log_leader(struct blx__group *group)
{
	unsigned long long term = blx__group_term(group);
	const char *own = group->info.identity->name;
	char name[BLX__NAME_LEN_MAX + 32];

	(void)blx__group_member_name(group, group->info.leader, name, sizeof name);
	if (group->info.system != NULL) {
		/* One line in the cluster is enough: there may be many groups. */
		if (group->info.leader == group->info.identity->id) {
			blx__log(BLX__LOG_INFO, "group", "%s: leads group %u in term %llu", own,
				group->info.number, term);
		}
	} else if (group->info.leader != 0) {
		blx__log_event(BLX__LOGGED(LEADER, own, .peer = name, .term = term),
			"%s: term %llu: leader is %s", own, term, name);
	} else {
		blx__log_event(BLX__LOGGED(NO_LEADER, own, .term = term),
			"%s: term %llu: no leader", own, term);
	}
}

static void on_leader_changed(struct blx__group *group, uint64_t leader)
{
	PRE(leader != group->info.leader);

	group->info.leader = leader;
	group->counters.leader_changes++;
	group->counters.leaders_seen += leader != 0;
	group->info.leaderless_since_ns = leader != 0 ? 0 : blx__group_now_ns(group);
	log_leader(group);
}

static bool role_changed(struct blx__group *group)
{
	enum blx__raft_state role = blx__raft_state(group->info.raft);
	uint64_t term = blx__group_term(group);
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
	if (group->info.system == NULL) {
		blx__peers_configure(group->info.peers, latest, committed);
	}
	return true;
}

/* A member that has joined or was rebuilt may get the log from its beginning. The keys in those
 * configurations may have been replaced, and it would refuse the leader that has the later ones. */
static void initial_keys_check(struct blx__group *group)
{
	if (blx__peers_has_initial_keys(group->info.peers) &&
		blx__group_member(group, group->info.identity->id) != NULL &&
		(group->floor.index == 0 || !blx__io_is_below_floor(group->io))) {
		blx__peers_forget_initial_keys(group->info.peers);
	}
}

bool blx__group_poll(struct blx__group *group)
{
	uint64_t leader;
	bool changed;

	PRE(group->info.raft_started);

	blx__guard_poll(group->guard);
	blx__behind_apply(&group->behind, blx__raft_applied(group->info.raft));
	blx__commit_wait_poll(group);
	blx__compare_poll(group);
	changed = role_changed(group);
	if (group->info.system == NULL) {
		blx__lost_key_check(group);
		changed = blx__removed_check(group) || changed;
	}
	leader = blx__group_leader(group);
	if (leader != group->info.leader) {
		on_leader_changed(group, leader);
		changed = true;
	}
	if (changed && group->info.system == NULL) {
		blx__leader_time_tick(group);
	}
	changed = conf_check(group) || changed;
	if (group->info.system == NULL) {
		initial_keys_check(group);
	}
	if (blx__raft_committed(group->info.raft) != group->commit_seen) {
		group->commit_seen = blx__raft_committed(group->info.raft);
		blx__io_commit_notice(group->io);
		blx__group_wake_applying(group);
	}
	return changed;
}

void blx__group_check_reads(struct blx__group *group)
{
	blx__reads_on_change(&group->reads);
}

void blx__group_publish_role(struct blx__group *group)
{
	atomic_store(&group->is_leader, blx__group_is_leader(group));
	if (group->info.system == NULL) {
		blx__changes_poll(
			&group->changes); /* only it has requests that wait for a change */
	}
}

void blx__group_tick(struct blx__group *group)
{
	blx__contact_tick(group);
	blx__disk_tick(&group->disk);
	blx__commit_wait_tick(group);
	blx__io_prune(group->io);
	blx__fetchers_tick(group);
	if (group->info.system == NULL) {
		blx__disk_monitor_tick(group);
		blx__leader_time_tick(group);
		blx__silences_tick(group);
		blx__quiet_tick(group);
		blx__voter_clocks_tick(group);
		blx__group_version_tick(group);
	}
}

void blx__group_retry(struct blx__group *group)
{
	if (group->info.system == NULL) {
		blx__changes_poll(&group->changes);
		blx__joins_tick(&group->joins);
	}
	blx__reads_tick(&group->reads);
}
