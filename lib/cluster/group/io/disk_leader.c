/* SPDX-License-Identifier: Apache-2.0 */
/* What a leader does about full disks: it refuses writes, or lets another member lead. */
#include "cluster/group/io/disk.h"

#include "cluster/group/impl.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/time.h"
#include "store/machine/command.h"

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
	id = blx__changes_best_voter(disk->group, blx__disk_is_full);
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
		!blx__disk_hands_over(disk)) {
		return;
	}
	if (pause == 0 || since - pause >= LATE_FORGET_TIMEOUTS * timeout) {
		disk->late_pause_ns = TRANSFER_TIMEOUTS * timeout;
	} else if (pause < LATE_TIMEOUTS_MAX * timeout) {
		disk->late_pause_ns = pause * LATE_PAUSE_GROWTH;
	}
}

static bool has_space(const struct blx__member *member, void *data)
{
	return !blx__disk_is_full(data, member->id);
}

bool blx__disk_majority_is_full(struct blx__group *group, char *names, size_t size)
{
	const struct blx__members *members = blx__group_members(group);
	char name[BLX__NAME_LEN_MAX + 32];
	size_t len = 0;
	unsigned i;

	PRE(size > 0);

	names[0] = '\0';
	if (blx__members_majority(members, has_space, group)) {
		return false;
	}
	for (i = 0; i < members->count && len < size; i++) {
		const struct blx__member *member = &members->list[i];

		if (member->role == BLX__VOTER && blx__disk_is_full(group, member->id)) {
			len += (size_t)snprintf(names + len, size - len, "%s%s",
				len > 0 ? ", " : "",
				blx__group_member_name(group, member->id, name, sizeof name));
		}
	}
	return true;
}

static bool is_connected(const struct blx__member *member, void *data)
{
	const struct blx__group *group = data;

	return member->id != group->info.identity->id &&
	       blx__peers_connected(group->info.peers, member->id);
}

/* A member that has more of the log than the others does not vote for them. The others must
 * therefore be a majority without it. */
static bool others_may_lead(const struct blx__disk *disk)
{
	return blx__members_majority(blx__group_members(disk->group), is_connected, disk->group);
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

int blx__disk_refusal(struct blx__group *group, const struct blx__request *request, blx_error *why)
{
	struct blx__disk *disk = &group->disk;
	char names[256];

	if (blx__disk_majority_is_full(group, names, sizeof names)) {
		if (blx__command_frees(request->body, request->body_len)) {
			return 0;
		}
		return blx__error_set(why, BLX_ENOSPC,
			"the disks of %s are full, so no majority can write%s%s; deletes "
			"and reads "
			"work",
			names, disk->full ? ": " : "; free some space there",
			disk->full ? disk->why.message : "");
	}
	if (!disk->full) {
		return 0;
	}
	if (blx__disk_hands_over(disk)) {
		return BLX_EBUSY;
	}
	return blx__command_frees(request->body, request->body_len)
		       ? 0
		       : blx__error_set(
				 why, BLX_ENOSPC, "%s; deletes and reads work", disk->why.message);
}
