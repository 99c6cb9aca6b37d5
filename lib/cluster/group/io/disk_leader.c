/* SPDX-License-Identifier: Apache-2.0 */
/* What a leader does about full disks: it refuses writes, or lets another member lead. */
#include "cluster/group/io/disk.h"

#include "cluster/group/impl.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/time.h"
#include "store/machine/command.h"
#include "store/machine/shard/ledger_command.h"

#include <inttypes.h>
#include <stdio.h>

/* In election timeouts: how long the leader commits nothing before it gives way; for how long
 * it gives way, at least and at most; the minimum time from one beginning to the next. */
#define STUCK_TIMEOUTS    2
#define MUTE_TIMEOUTS     3
#define MUTE_TIMEOUTS_MAX 12
#define MUTE_PAUSES       8

/* In election timeouts: the pause after a transfer; the longest pause after transfers for late
 * snapshots; how long after the end of a pause the next one is the shortest again. */
#define TRANSFER_TIMEOUTS    4
#define LATE_TIMEOUTS_MAX    1024
#define LATE_FORGET_TIMEOUTS 256
#define LATE_PAUSE_GROWTH    4

bool blx__disk_hands_over(struct blx__disk *disk)
{
	struct blx__group *group = disk->group;
	uint64_t now = blx__group_now_ns(group);
	uint64_t pause = TRANSFER_TIMEOUTS * blx__group_timeout_ns(group);
	uint64_t id;

	if (blx__raft_transferring(group->info.raft)) {
		return true;
	}
	if (disk->transfer_ns != 0 && now - disk->transfer_ns < pause) {
		return false; /* the last transfer failed */
	}
	id = blx__changes_best_voter(
		disk->group, disk->full ? blx__disk_is_full : blx__disk_is_unfit);
	if (id == 0 || !blx__guard_may_change(group->guard) ||
		blx__changes_transfer_begin(group, id) != 0) {
		return false;
	}
	disk->transfer_ns = now;
	blx__log(BLX__LOG_WARN, "node", "%s hands leadership over, as its disk is %s",
		group->info.identity->name, disk->full ? "full" : "slow");
	return true;
}

/* Under a load that no member keeps up with, leadership would circle for ever. Each new leader
 * restarts the fences, so no service would fail over. */
void blx__disk_on_late(struct blx__disk *disk, uint64_t now)
{
	uint64_t timeout = blx__group_timeout_ns(disk->group);
	uint64_t since = now - disk->transfer_ns;
	uint64_t pause = disk->late_pause_ns;

	if (since < pause || blx__raft_transferring(disk->group->info.raft) ||
		blx__disk_majority_is_slow(disk->group) || !blx__disk_hands_over(disk)) {
		return;
	}
	if (pause == 0 || since - pause >= LATE_FORGET_TIMEOUTS * timeout) {
		disk->late_pause_ns = TRANSFER_TIMEOUTS * timeout;
	} else if (pause < LATE_TIMEOUTS_MAX * timeout) {
		disk->late_pause_ns = pause * LATE_PAUSE_GROWTH;
	}
}

static bool is_reached(const struct blx__group *group, uint64_t id)
{
	return id == group->info.identity->id || blx__peers_connected(group->info.peers, id);
}

static bool has_space(const struct blx__member *member, void *data)
{
	return !blx__disk_is_full(data, member->id) && is_reached(data, member->id);
}

bool blx__disk_majority_is_full(struct blx__group *group, char *names, size_t size)
{
	const struct blx__members *members = blx__group_members(group);
	char name[BLX__NAME_LEN_MAX + 32];
	size_t len = 0;
	unsigned i;

	PRE(size > 0);

	names[0] = '\0';
	for (i = 0; i < members->count && len < size; i++) {
		const struct blx__member *member = &members->list[i];

		if (member->role == BLX__VOTER && blx__disk_is_full(group, member->id)) {
			len += (size_t)snprintf(names + len, size - len, "%s%s",
				len > 0 ? ", " : "",
				blx__group_member_name(group, member->id, name, sizeof name));
		}
	}
	return len > 0 && !blx__members_majority(members, has_space, group);
}

/* A vote would wait behind the entries for which a backlogged disk has no space. */
static bool can_vote(const struct blx__member *member, void *data)
{
	const struct blx__group *group = data;
	struct blx__speed_report disk = blx__disk_speed_of(group, member->id);

	return member->id != group->info.identity->id &&
	       blx__peers_connected(group->info.peers, member->id) && !disk.is_hung &&
	       !disk.is_backlogged;
}

/* A member that has more of the log than the others does not vote for them. The others must
 * therefore be a majority without it. */
static bool others_may_lead(const struct blx__disk *disk)
{
	return blx__members_majority(blx__group_members(disk->group), can_vote, disk->group);
}

/* Stays mute until the next leader commits. With its longer log this member would win a slow
 * election, and could then not even confirm a read. The time is limited, because the others may
 * not reach each other. */
static void prolong_mute(struct blx__disk *disk, uint64_t now)
{
	struct blx__group *group = disk->group;
	uint64_t limit = (MUTE_TIMEOUTS_MAX - MUTE_TIMEOUTS) * blx__group_timeout_ns(group);

	if (disk->mute_ns != 0 && now - disk->mute_ns < limit && others_may_lead(disk)) {
		blx__guard_mute(group->guard, MUTE_TIMEOUTS * group->info.opts.election_timeout_ms);
	}
}

/* Gives way to another leader if this one is stuck. Entries that a majority has no space for
 * are never committed, and neither is a delete after them that would free space. The logs of
 * the majority do not contain those entries, so another member can lead and accept deletes.
 * If no other member can lead, this one leads again and gives way less often. */
void blx__disk_give_way(struct blx__disk *disk, uint64_t now)
{
	struct blx__group *group = disk->group;
	uint64_t committed = blx__raft_committed(group->info.raft);
	uint64_t timeout = blx__group_timeout_ns(group);
	char names[256];

	if (committed != disk->stuck_at && disk->mute_ns != 0) {
		disk->mute_ns = 0;
		blx__guard_mute(group->guard, 1); /* the new leader may hand leadership back */
	}
	prolong_mute(disk, now);
	if (blx__raft_state(group->info.raft) != BLX__RAFT_LEADER || committed != disk->stuck_at ||
		blx__raft_last(group->info.raft) == committed) {
		disk->stuck_at = committed;
		disk->stuck_ns = now;
		return;
	}
	if (now - disk->stuck_ns < STUCK_TIMEOUTS * timeout ||
		(disk->mute_ns != 0 && now - disk->mute_ns < disk->mute_pause_ns) ||
		!others_may_lead(disk) ||
		!blx__disk_majority_is_full(disk->group, names, sizeof names)) {
		return;
	}
	disk->mute_pause_ns = disk->mute_ns == 0 ? MUTE_PAUSES * timeout : disk->mute_pause_ns * 2;
	disk->mute_ns = now;
	blx__log(BLX__LOG_WARN, "node",
		"%s lets another member lead: the disks of %s are full, and have no space for the "
		"entries after index %" PRIu64,
		group->info.identity->name, names, committed);
	blx__guard_mute(group->guard, MUTE_TIMEOUTS * group->info.opts.election_timeout_ms);
}

/* ---- which writes are accepted ---------------------------------------------------- */

static bool may_renew(const struct blx__member *member, void *data)
{
	return blx__disk_level_of(data, member->id) != BLX__DISK_EXHAUSTED &&
	       is_reached(data, member->id);
}

/* A full member that lags may have no space for the puts before the delete. */
static bool stores_deletes(const struct blx__member *member, void *data)
{
	struct blx__group *group = data;
	const struct blx__raft *raft = group->info.raft;

	if (blx__disk_level_of(group, member->id) != BLX__DISK_FULL) {
		return has_space(member, group);
	}
	return member->id == group->info.identity->id ||
	       (is_reached(group, member->id) &&
		       blx__raft_match(raft, member->id) >= blx__raft_committed(raft));
}

/* Returns 0 if a delete would be committed; BLX_EUNAVAILABLE: later; BLX_ENOSPC: not until there is
 * more space. */
static int delete_outlook(struct blx__group *group)
{
	const struct blx__members *members = blx__group_members(group);
	struct blx__raft *raft = group->info.raft;
	const struct blx__disk *disk = &group->disk;
	enum blx__disk_level own = blx__disk_level_of(group, group->info.identity->id);
	bool is_stuck = blx__raft_committed(raft) == disk->stuck_at &&
			blx__raft_last(raft) > disk->stuck_at &&
			blx__group_now_ns(group) - disk->stuck_ns > blx__group_timeout_ns(group);

	if (own == BLX__DISK_EXHAUSTED || !blx__members_majority(members, may_renew, group)) {
		return BLX_ENOSPC;
	}
	return own == BLX__DISK_RENEWING || is_stuck ||
			       !blx__members_majority(members, stores_deletes, group)
		       ? BLX_EUNAVAILABLE
		       : 0;
}

/* Such commands end what has begun, or trigger a snapshot. Their number is bounded. */
static bool is_upkeep(const struct blx__request *request)
{
	struct blx__command command;

	return blx__command_decode(request->body, request->body_len, &command) == 0 &&
	       command.kind == BLX__COMMAND_LEDGER && command.body_len > 0 &&
	       !blx__ledger_verb_has_txn(command.body[0]) && command.body[0] != BLX__VERB_CLOSE;
}

/* The rest of its time is for the answer. A member that has forwarded the write would otherwise
 * time out first, and not know the outcome. */
static bool may_wait(const struct blx__group *group, const struct blx__request *request)
{
	return (blx__group_now_ns(group) - request->since_ns) / BLX__NS_PER_MS <
	       request->timeout_ms / 2;
}

/* names: of a full majority; NULL: only this member is full. */
static int refuse(const struct blx__disk *disk, const char *names, const char *rest, blx_error *why)
{
	if (names == NULL) {
		return blx__error_set(why, BLX_ENOSPC, "%s; %s", disk->why.message, rest);
	}
	return blx__error_set(why, BLX_ENOSPC,
		"the disks of %s are full, so no majority can write; %s; %s", names, rest,
		disk->full ? disk->why.message : "free some space there");
}

static int check_full(struct blx__group *group, const struct blx__request *request,
	const char *names, blx_error *why)
{
	struct blx__disk *disk = &group->disk;
	bool frees = blx__command_frees(request->body, request->body_len);
	int outlook = delete_outlook(group);

	if (frees && (outlook == 0 || is_upkeep(request))) {
		return 0;
	}
	if (outlook == BLX_ENOSPC) {
		disk->wants_entry = true;
		return refuse(disk, names, "deletes have no space either; local reads work", why);
	}
	if (frees && may_wait(group, request)) {
		disk->is_holding = true;
		return BLX_EUNAVAILABLE;
	}
	return refuse(disk, names,
		outlook == 0 ? "deletes and reads work"
			     : "deletes wait for space in the log, but reads work",
		why);
}

int blx__disk_refusal(struct blx__group *group, const struct blx__request *request, blx_error *why)
{
	struct blx__disk *disk = &group->disk;
	bool is_exhausted = blx__group_system(group)->disk.level == BLX__DISK_EXHAUSTED;
	char names[256];
	bool is_majority = blx__disk_majority_is_full(group, names, sizeof names);
	int rv = 0;

	if (disk->full && (!is_majority || is_exhausted) && blx__disk_hands_over(disk)) {
		rv = BLX_EBUSY;
	} else if (disk->full || is_majority) {
		rv = check_full(group, request, is_majority ? names : NULL, why);
	}
	return rv != BLX_ENOSPC && disk->is_holding && !is_upkeep(request) ? BLX_EUNAVAILABLE : rv;
}

/* libraft takes a snapshot only after it has applied an entry. If one entry has not helped, a
 * second would only take the space of a vote. */
void blx__disk_leader_tick(struct blx__disk *disk)
{
	struct blx__group *group = disk->group;
	uint64_t index = blx__group_inside(group).meta->index;

	if (disk->wants_entry && disk->nudged_index != index && group->info.system == NULL) {
		disk->nudged_index = index;
		blx__guard_nudge(group->guard);
	}
	disk->wants_entry = false;
	disk->is_holding = false;
}
