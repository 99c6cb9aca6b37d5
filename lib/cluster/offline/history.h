/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a replica shows of its group's history, to compare replicas in a recovery.
 *
 * The newest log has all committed entries only if no disk went back. An old copy of a directory
 * may have led by its old voters, and so have the highest term of all. Pure.
 */
#ifndef BLX_OFFLINE_HISTORY_H
#define BLX_OFFLINE_HISTORY_H

#include "cluster/offline/salvage.h"

struct blx__history_entry;

/* Zeroed: there is no replica. */
struct blx__history {
	/* Owned. Their indexes ascend, with holes where only a snapshot is left. */
	struct blx__history_entry *entries;
	size_t count;
	struct blx__io_floor last;
	uint64_t commit; /* the entries up to this index are known to be committed */

	uint32_t voters;               /* a digest of those of the last configuration */
	uint64_t conf_index;           /* of the last configuration; 0: unknown */
	uint64_t committed_conf_index; /* 0: unknown */
};

/* replica is the result of blx__salvage_group() for that log, with an image. BLX_ENOMEM. */
int blx__history_init(struct blx__history *history, const struct blx__scavenged *log,
	unsigned group, const struct blx__salvage *replica);
void blx__history_finish(struct blx__history *history);

/* Returns whether the replica lacks a change of the voters that the other one has committed. */
bool blx__history_has_old_voters(
	const struct blx__history *history, const struct blx__history *other);

/* Returns whether the histories show that the replica lacks an entry that the other one has
 * committed, or that the two have different entries of one index and term. */
bool blx__history_lacks(const struct blx__history *history, const struct blx__history *other);

#endif
