/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/member/step_down.h"

#include "cluster/group/commit_wait.h"
#include "cluster/group/io/disk.h"
#include "cluster/group/io/disk_monitor.h"
#include "cluster/group/membership/changes.h"
#include "cluster/group/sleep.h"
#include "cluster/member/impl.h"
#include "cluster/shard/calm.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/log.h"
#include "core/rpc/conn.h"

/* In election timeouts: how long a leader with a sound disk waits for a commit, and the pause after
 * a transfer that has failed. */
#define STALLED_TIMEOUTS 2
#define RETRY_TIMEOUTS   2

/* A member that has died looks connected to the others, until their pings have gone unanswered. */
#define LINK_KNOWN_NS (5 * BLX__NS_PER_MS * BLX__CONN_PING_MS)

/* A cut looks like loss for a moment after its end, so links count only by this leader's term. */
#define LOSS_KNOWN_NS (BLX__LOSS_STREAK_MIN * BLX__LOSS_SAMPLE_NS)

struct candidacy {
	const struct blx__node *node; /* borrowed */
	struct blx__group *group;     /* borrowed */
	uint64_t index;               /* a voter that keeps up has stored this entry */
	uint64_t id;                  /* of the candidate */
};

static bool voter_keeps_up(const struct candidacy *candidacy, uint64_t id)
{
	struct blx__group *group = candidacy->group;

	return !blx__disk_is_unfit(group, id) && blx__group_reaches(group, id) &&
	       blx__raft_match(blx__group_raft(group), id) >= candidacy->index;
}

/* Returns whether the voter is cut off from this leader, but not from the candidate. */
static bool voter_is_behind_cut(const struct candidacy *candidacy, uint64_t id)
{
	const struct blx__group *system = candidacy->node->group;
	uint64_t now_ns = blx__group_now_ns(system);

	return now_ns - blx__group_heard_ns(system, id, now_ns) >= LINK_KNOWN_NS &&
	       blx__group_format(system, candidacy->id) >= BLX__FORMAT_LINKS;
}

static bool voter_has_link(const struct blx__member *voter, void *data)
{
	const struct candidacy *candidacy = data;
	const struct blx__node *node = candidacy->node;

	return voter->id == candidacy->id ||
	       blx__links_have(&node->links, node->group, candidacy->id, voter->id);
}

static bool voter_has_sound_link(const struct blx__member *voter, void *data)
{
	const struct candidacy *candidacy = data;
	const struct blx__node *node = candidacy->node;

	return voter->id == candidacy->id ||
	       (voter_has_link(voter, data) &&
		       !blx__links_are_lossy(&node->links, node->group, candidacy->id, voter->id));
}

static bool voter_helps_commit(const struct blx__member *voter, void *data)
{
	const struct candidacy *candidacy = data;

	return voter_has_link(voter, data) &&
	       (voter_keeps_up(candidacy, voter->id) ||
		       (voter->id != candidacy->id && voter_is_behind_cut(candidacy, voter->id)));
}

/* It need not keep up, which no voter does behind this leader's lossy links. */
static bool voter_helps_without_loss(const struct blx__member *voter, void *data)
{
	const struct candidacy *candidacy = data;

	return voter_has_sound_link(voter, data) &&
	       blx__group_reaches(candidacy->group, voter->id) &&
	       !blx__disk_is_unfit(candidacy->group, voter->id);
}

/* Returns the voter with the longest log among those that a majority helps. 0: none. If the group
 * has stalled, a voter keeps up only if it has stored all entries that wait: those of earlier terms
 * commit only with one of this term. */
static uint64_t successor_find(
	const struct blx__node *node, struct blx__group *group, blx__member_test helps)
{
	const struct blx__members *members = blx__group_members(group);
	struct blx__raft *raft = blx__group_raft(group);
	struct candidacy candidacy = {.node = node,
		.group = group,
		.index = blx__group_commit_wait_ms(group) != 0 ? blx__raft_last(raft)
							       : blx__raft_committed(raft)};
	uint64_t best = 0;

	for (unsigned i = 0; i < members->count; i++) {
		candidacy.id = members->list[i].id;
		if (members->list[i].role == BLX__VOTER && candidacy.id != node->identity.id &&
			helps(&members->list[i], &candidacy) &&
			blx__members_majority(members, helps, &candidacy) &&
			(best == 0 || blx__raft_match(raft, candidacy.id) >
					      blx__raft_match(raft, best))) {
			best = candidacy.id;
		}
	}
	return best;
}

/* Returns whether this leader reaches a majority only over lossy links. */
static bool needs_lossy_links(const struct blx__node *node, struct blx__group *group)
{
	const struct blx__members *members = blx__group_members(group);
	struct candidacy own = {.node = node, .group = group, .id = node->identity.id};

	return !blx__members_majority(members, voter_has_sound_link, &own) &&
	       blx__members_majority(members, voter_has_link, &own);
}

static void hand_over(struct blx__node *node, struct blx__replica *replica, blx__member_test helps,
	const char *cause)
{
	struct blx__group *group = replica->group;
	char name[BLX__NAME_LEN_MAX + 32];
	uint64_t successor;

	if (blx__group_now_ns(group) < replica->step_down_ns) {
		return;
	}
	successor = successor_find(node, group, helps);
	if (successor == 0) {
		return;
	}
	blx__group_wake(group);
	if (blx__changes_transfer_begin(group, successor) != 0) {
		return;
	}
	replica->step_down_ns =
		blx__group_now_ns(group) + RETRY_TIMEOUTS * blx__group_timeout_ns(group);
	blx__log(BLX__LOG_WARN, "node", "%s hands leadership of group %u over to %s, because %s",
		node->identity.name, replica->number,
		blx__group_member_name(node->group, successor, name, sizeof name), cause);
}

static void replica_step_down(struct blx__node *node, struct blx__replica *replica)
{
	struct blx__group *group = replica->group;
	struct blx__speed_report disk = blx__disk_speed_of(group, node->identity.id);

	PRE(blx__group_is_leader(group));

	if (disk.is_slow || blx__group_commit_wait_ms(group) * BLX__NS_PER_MS >=
				    STALLED_TIMEOUTS * blx__group_timeout_ns(group)) {
		hand_over(node, replica, voter_helps_commit,
			disk.is_hung   ? "its disk hangs"
			: disk.is_slow ? "its disk is slow"
				       : "it reaches no majority that can store entries");
	}
	if (replica->led_term != blx__group_term(group)) {
		replica->led_term = blx__group_term(group);
		replica->led_ns = blx__group_now_ns(group);
	}
	if (group == node->group && blx__group_now_ns(group) - replica->led_ns >= LOSS_KNOWN_NS &&
		needs_lossy_links(node, group)) {
		hand_over(node, replica, voter_helps_without_loss,
			"its links to the other voters lose packets");
	}
}

void blx__step_down_tick(struct blx__node *node)
{
	/* The groups of a calm member sleep, so none of them waits for a commit. */
	bool has_reason = blx__shards_are_on(&node->shards) &&
			  (!blx__calm_holds(&node->shards) ||
				  blx__disk_is_impaired(node->group, node->identity.id));

	for (unsigned i = 0; i < (has_reason ? BLX__GROUPS_MAX : 1); i++) {
		struct blx__replica *replica = blx__shards_replica(&node->shards, i);

		if (replica != NULL && blx__group_is_leader(replica->group)) {
			replica_step_down(node, replica);
		}
	}
}
