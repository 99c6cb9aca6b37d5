/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the log knows of one group apart from the entries themselves: term and vote, the
 * snapshot, which entries are live, and in which segments they lie. The writer holds this
 * state as of the last batch. Recovery builds it from the records with the same functions.
 * Used by the thread that writes, and by the loop while no write is under way.
 */
#ifndef BLX_WAL_GROUP_H
#define BLX_WAL_GROUP_H

#include "cluster/wal/record.h"
#include "cluster/wal/wal.h"

/* The entries from index up to the next run's index lie in segment seq. */
struct blx__wal_run {
	uint64_t index;
	uint64_t seq;
};

struct blx__wal_group {
	uint64_t term;
	uint64_t vote;
	uint64_t first; /* the oldest entry that is needed */
	uint64_t next;  /* index of the next entry */
	bool has_snapshot;
	uint64_t snapshot_index;
	uint64_t snapshot_term;
	void *meta; /* owned; of the snapshot */
	size_t meta_len;
	struct blx__wal_run *runs; /* owned; both numbers ascend */
	size_t runs_count;
	size_t runs_cap;
};

void blx__wal_group_init(struct blx__wal_group *group);
void blx__wal_group_finish(struct blx__wal_group *group);

/* Notes that the entry at index was written to segment seq. BLX_ENOMEM. */
int blx__wal_group_append(struct blx__wal_group *group, uint64_t index, uint64_t seq);
void blx__wal_group_truncate(struct blx__wal_group *group, uint64_t index);
void blx__wal_group_hard_state(struct blx__wal_group *group, uint64_t term, uint64_t vote);
/* Copies the meta data, and leaves the entries as they are. BLX_ENOMEM. */
int blx__wal_group_set_snapshot(
	struct blx__wal_group *group, const struct blx__wal_snapshot *snapshot);
/* The same, and gives up the entries that the snapshot replaces. */
int blx__wal_group_snapshot(struct blx__wal_group *group, const struct blx__wal_snapshot *snapshot);

/* Returns whether the snapshot replaces the whole log. */
static inline bool blx__wal_snapshot_restarts(const struct blx__wal_snapshot *snapshot)
{
	return snapshot->keep_from == snapshot->index + 1;
}

/* Returns the oldest segment with an entry that is needed. If the group's log is empty,
 * returns otherwise. */
uint64_t blx__wal_group_oldest(const struct blx__wal_group *group, uint64_t otherwise);

size_t blx__wal_group_checkpoint_size(const struct blx__wal_group *group);
void blx__wal_group_checkpoint_put(
	const struct blx__wal_group *group, unsigned number, struct blx__wal_encoder *encoder);
/* Sets all but the runs. BLX_ECORRUPT, BLX_ENOMEM. */
int blx__wal_group_checkpoint_get(struct blx__wal_group *group, const uint8_t *data, size_t len);
/* Compares everything but the runs. Recovery checks with it that a checkpoint agrees with
 * the records before it. */
bool blx__wal_group_equal(const struct blx__wal_group *a, const struct blx__wal_group *b);

#endif
