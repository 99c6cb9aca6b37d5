/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/quiet.h"

#include "cluster/group/impl.h"
#include "cluster/group/io/io_fetchers.h"
#include "core/base/time.h"

/* The log is quiet after this time. The leader waits longer before it makes all members take their
 * snapshots, so that they know by then that one is due. */
#define QUIET_MS 3000
#define NUDGE_MS 5000

/* A group whose entries take this much memory has a snapshot when the log is quiet. */
#define QUIET_BYTES (1024 * 1024)

/* A snapshot that failed for lack of space is not tried again before the next write: each attempt
 * takes a block of the log. A second snapshot of the same state would free nothing. */
static bool is_due(struct blx__group *group)
{
	struct blx__machine_stats stats;

	blx__machine_stats_get(group->info.machine, &stats);
	return group->disk.retry_ns == 0 && stats.index > blx__io_recorded_file(group->io) &&
	       blx__disk_snapshot_due(&group->disk, stats.bytes) && !blx__fetchers_postpone(group);
}

/* Such a follower may only lack the entry that triggers its snapshot, and no put brings one. */
static bool has_full_follower(struct blx__group *group)
{
	const struct blx__members *members = blx__group_members(group);

	for (unsigned i = 0; blx__group_is_leader(group) && i < members->count; i++) {
		uint64_t id = members->list[i].id;

		if (id != group->info.identity->id &&
			blx__disk_level_of(group, id) == BLX__DISK_FULL) {
			return true;
		}
	}
	return false;
}

void blx__quiet_tick(struct blx__group *group)
{
	struct blx__quiet *quiet = &group->quiet;
	uint64_t now = blx__group_now_ns(group);
	struct blx__wal_stats log;
	uint64_t passed_ms;

	blx__wal_stats_get(group->info.wal, &log);
	if (quiet->since_ns == 0 || log.bytes_written != quiet->written) {
		*quiet = (struct blx__quiet){.written = log.bytes_written, .since_ns = now};
		return;
	}
	passed_ms = (now - quiet->since_ns) / BLX__NS_PER_MS;
	quiet->is = passed_ms >= QUIET_MS;
	if (passed_ms >= NUDGE_MS && has_full_follower(group)) {
		group->disk.wants_entry = true;
	}
	if (!quiet->is || !is_due(group)) {
		return;
	}
	/* libraft looks only after it has applied an entry. */
	blx__raft_set_snapshot_due(group->info.raft, true);
	if (passed_ms >= NUDGE_MS) {
		blx__guard_nudge(group->guard);
	}
}

bool blx__quiet_is_since(const struct blx__group *system, uint64_t time_ns)
{
	return !system->disk.full && system->quiet.since_ns <= time_ns;
}

bool blx__quiet_wants_entry(struct blx__group *group, bool may_write)
{
	if (group->info.system != NULL) {
		group->quiet.is = group->info.system->quiet.is && group->log_bytes >= QUIET_BYTES;
	}
	if (!may_write || (group->info.system == NULL && group->quiet.is) ||
		!blx__io_idle(group->io) || blx__disk_snapshot_waits(&group->disk) ||
		!blx__disk_snapshot_due(&group->disk, 0) || blx__fetchers_postpone(group)) {
		return false;
	}
	group->snapshot_wanted = true;
	blx__raft_set_snapshot_due(group->info.raft, true); /* the entry may be a new leader's */
	return true;
}
