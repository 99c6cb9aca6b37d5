/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/measures.h"

#include "cluster/group/impl.h"
#include "cluster/group/io/io_fetchers.h"
#include "cluster/group/version.h"
#include "core/base/time.h"

static void add_state(struct blx__group *group, struct blx__metrics *out)
{
	const struct blx__member *self = blx__group_member(group, group->info.identity->id);

	blx__metric_gauge(out, "has_leader", blx__group_leader(group) != 0,
		"1 if this member knows a leader.");
	blx__metric_gauge(out, "is_leader", blx__group_is_leader(group), "1 if this member leads.");
	blx__metric_gauge(out, "is_voter",
		self != NULL && self->role == BLX__VOTER && !group->info.removed,
		"1 if this member has a vote.");
	blx__metric_gauge(out, "is_caught_up", group->info.caught_up,
		"1 if this member has caught up since its start.");
	blx__metric_gauge(out, "replica_is_outdated",
		blx__currency_is_outdated(blx__group_currency(group)),
		"1 if no leader that can commit has confirmed this replica for four election "
		"timeouts, or since its start.");
	blx__metric_gauge(out, "commit_waiting_seconds",
		blx__group_commit_wait_ms(group) * BLX__NS_PER_MS,
		"For how long the cluster has been unable to commit. 0 until half an election "
		"timeout has passed.");
	blx__metric_gauge(out, "is_removed", group->info.removed,
		"1 if this member was removed from the cluster.");
	blx__metric_gauge(out, "term", blx__group_term(group), "The current term.");
	blx__metric_gauge(out, "commit_index", blx__raft_committed(group->info.raft),
		"Index of the last entry that is known to be committed.");
	blx__metric_gauge(out, "applied_index", blx__raft_applied(group->info.raft),
		"Index of the last applied entry.");
	blx__metric_gauge(out, "cluster_version", blx__group_version(group),
		"Version of the formats that all members support.");
	blx__metric_gauge(out, "election_timeout_seconds", blx__group_timeout_ns(group),
		"The election timeout of this member.");
}

static void add_elections(const struct blx__group *group, struct blx__metrics *out)
{
	const struct blx__measures *measures = &group->measures;

	blx__metric_counter(out, "elections_started_total", measures->elections_started,
		"Elections in which this member stood, after their pre-vote.");
	blx__metric_counter(out, "elections_won_total", group->counters.elections_won,
		"Times that this member became the leader.");
	blx__metric_counter(out, "elections_lost_total", measures->elections_lost,
		"Elections in which this member stood in vain.");
	blx__metric_counter(out, "pre_votes_refused_total", measures->pre_votes_refused,
		"Refusals that this member got in pre-votes.");
	blx__metric_counter(out, "leader_changes_total", group->counters.leaders_seen,
		"Times that this member found a leader, after it knew none or another.");
}

static void add_entries(const struct blx__group *group, struct blx__metrics *out)
{
	const struct blx__measures *measures = &group->measures;
	const struct blx__counters *counters = &group->counters;

	blx__metric_counter(out, "proposals_total", counters->proposals,
		"Writes that this member proposed as the leader.");
	blx__metric_counter(out, "entries_proposed_total", counters->entries,
		"Entries in which it packed them.");
	blx__metric_gauge(out, "proposals_waiting", group->proposals.queued_count,
		"Writes that wait for an entry.");
	blx__metric_counter(out, "commands_applied_total", counters->applied_commands,
		"Committed writes of all members that this member has applied.");
	blx__metric_counter(out, "read_rounds_total", counters->read_rounds,
		"Rounds to confirm the leader for linearizable reads.");
	blx__metric_histogram(out, "commit_duration_seconds", &measures->commits,
		"Time from the proposal of an entry to its commit, on the leader.");
	blx__metric_histogram(out, "apply_delay_seconds", &measures->apply_delays,
		"Time from when this member knows of a commit until it has applied the entry.");
	blx__metric_histogram(
		out, "apply_duration_seconds", &measures->applies, "Time to apply one entry.");
}

static void add_lags(struct blx__group *group, struct blx__metrics *out)
{
	const struct blx__members *members = blx__group_members(group);
	uint64_t committed = blx__raft_committed(group->info.raft);
	unsigned i;

	blx__metric_begin(out, BLX__GAUGE, "peer_lag_entries",
		"Committed entries that another member has not confirmed, by peer. Only on the "
		"leader.");
	for (i = 0; blx__group_is_leader(group) && i < members->count; i++) {
		const struct blx__member *member = &members->list[i];
		uint64_t match = blx__raft_match(group->info.raft, member->id);

		if (member->id != group->info.identity->id && member->role != BLX__SPARE) {
			blx__metric_value(out, BLX__LABELS("peer", member->name),
				match < committed ? (int64_t)(committed - match) : 0);
		}
	}
}

static void add_store(const struct blx__group *group, struct blx__metrics *out)
{
	struct blx__machine_stats stats;

	blx__machine_stats_get(group->info.machine, &stats);
	blx__metric_gauge(out, "revision", stats.revision, "Revision of this replica.");
	blx__metric_gauge(out, "store_keys", stats.keys, "Keys in the store.");
	blx__metric_gauge(out, "store_bytes", stats.bytes, "Bytes of keys, values and conditions.");
	blx__metric_gauge(
		out, "quota_keys", stats.quota_keys, "The setting quota.keys; 0: no limit.");
	blx__metric_gauge(
		out, "quota_bytes", stats.quota_bytes, "The setting quota.bytes; 0: no limit.");
	blx__metric_gauge(
		out, "sessions", stats.sessions, "Sessions of handles that have written.");
}

static void add_disk(const struct blx__group *group, struct blx__metrics *out)
{
	struct blx__wal_stats log;

	blx__wal_stats_get(group->info.wal, &log);
	blx__metric_histogram(out, "log_sync_duration_seconds", blx__wal_syncs(group->info.wal),
		"Time of a write to the log, until it is durable.");
	blx__metric_gauge(out, "log_waiting_seconds", blx__wal_waiting_ns(group->info.wal),
		"How long the write under way has taken so far. Grows while the disk hangs.");
	blx__metric_counter(
		out, "log_written_bytes_total", log.bytes_written, "Bytes written to the log.");
	blx__metric_gauge(out, "log_bytes", log.disk_bytes, "Disk space of the log.");
	blx__metric_gauge(out, "disk_free_bytes", group->disk.free_bytes,
		"Free space on the disk of the data directory.");
	blx__metric_gauge(out, "disk_is_low", group->disk.low, "1 if little space is left.");
	blx__metric_gauge(out, "disk_is_full", group->disk.full,
		"1 if this member accepts no writes for lack of space.");
	blx__metric_gauge(out, "disk_is_slow", group->monitor.own.report.is_slow,
		"1 if the disk is much slower than those of a majority, so that this member does "
		"not lead.");
	blx__metric_gauge(out, "data_dir_is_lost", group->disk.loss != NULL,
		"1 if the data directory was deleted or replaced, or a file in it. Only a sole "
		"voter keeps running.");
	blx__metric_counter(out, "snapshots_taken_total", group->counters.snapshots_taken,
		"Snapshots that this member wrote.");
	blx__metric_counter(out, "snapshots_installed_total", group->counters.snapshots_installed,
		"Snapshots that this member fetched, because it lagged.");
	blx__metric_gauge(out, "snapshot_fetches_in_a_row", blx__fetchers_in_a_row(group),
		"Snapshots that a replica here has begun to fetch since it was last current.");
}

void blx__group_metrics(struct blx__group *group, struct blx__metrics *out)
{
	add_state(group, out);
	add_elections(group, out);
	add_entries(group, out);
	add_lags(group, out);
	add_store(group, out);
	add_disk(group, out);
}

const struct blx__counters *blx__group_counters(const struct blx__group *group)
{
	return &group->counters;
}

struct blx__disk_stats blx__group_disk_stats(const struct blx__group *group)
{
	const struct blx__disk *disk = &group->disk;

	return (struct blx__disk_stats){.is_full = disk->full,
		.is_low = disk->low,
		.is_late = disk->late,
		.is_lost = disk->loss != NULL,
		.went_back = group->rollback.is_detected,
		.why = disk->why.message,
		.free_bytes = disk->free_bytes,
		.low_below = disk->low_below,
		.reserve_bytes = disk->reserve_bytes,
		.snapshot_index = blx__io_snapshot_index(group->io)};
}
