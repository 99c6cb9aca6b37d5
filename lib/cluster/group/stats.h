/* SPDX-License-Identifier: Apache-2.0 */
/* What a group tells about itself for the status and the metrics. Loop thread only. */
#ifndef BLX_GROUP_STATS_H
#define BLX_GROUP_STATS_H

#include <stdbool.h>
#include <stdint.h>

struct blx__group;
struct blx__metrics;

struct blx__counters {
	uint64_t proposals; /* writes packed into entries here */
	uint64_t entries;   /* entries proposed here */
	uint64_t applied_commands;
	uint64_t elections_won;
	uint64_t leader_changes; /* also to no leader */
	uint64_t leaders_seen;
	uint64_t forwarded;
	uint64_t read_rounds;
	uint64_t read_leases;
	uint64_t read_lease_reads; /* on the loop thread */
	uint64_t snapshots_taken;
	uint64_t snapshots_installed;
	uint64_t matches; /* in the system group: verdicts of compare.h that any replica has met */
};

const struct blx__counters *blx__group_counters(const struct blx__group *group);

/* The disk, as io/disk.h describes it. */
struct blx__disk_stats {
	bool is_full;
	bool is_low;
	bool is_late;    /* entries wait until the snapshot is written */
	bool is_lost;    /* the data directory was deleted or replaced */
	bool went_back;  /* rollback.h */
	const char *why; /* it is full; borrowed until the next event */
	uint64_t free_bytes;
	uint64_t low_below;
	uint64_t reserve_bytes;
	uint64_t snapshot_index; /* of the newest durable snapshot; 0: none */
};

struct blx__disk_stats blx__group_disk_stats(const struct blx__group *group);

void blx__group_metrics(struct blx__group *group, struct blx__metrics *out);

#endif
