/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads all that is intact in a log, for the recovery of a cluster. It writes nothing, and goes on
 * after damage. A member must never run on the result: wal/recover.h is for that. Blocks.
 *
 * The head of a batch has a checksum of its own, and each record stores the checksum that the next
 * one continues. So the chain can be picked up after a damaged record or batch, and each record
 * that is taken has passed its checksum. Records are numbered, which shows how many are lost.
 *
 * Entries that a snapshot has replaced are kept while their segments exist, because that snapshot
 * may be damaged too.
 */
#ifndef BLX_WAL_SCAVENGE_H
#define BLX_WAL_SCAVENGE_H

#include "cluster/wal/group.h"
#include "cluster/wal/wal.h"
#include "core/base/groups.h"

/* What is left of the log of one group. */
struct blx__scavenged_group {
	/* Owned, with their data. Their indexes ascend, and may have holes. */
	struct blx__wal_entry *entries;
	size_t count;
	size_t cap;
	uint64_t next; /* the index after the last entry that the log is known to have had */

	/* Only its snapshot is set: that of the last record of one that was read. */
	struct blx__wal_group known;

	/* The entry that the mark names as committed. Index 0: none. */
	uint64_t commit_index;
	uint64_t commit_term;

	uint64_t lost_before; /* records that were lost when the end of this log was last known */
	/* The last entry that follows lost records and begins a term. These may have replaced the
	 * entries before it. 0: none. */
	uint64_t seam;
};

struct blx__scavenged {
	/* The caller sets these, or leaves member_id 0. They are then taken from the log. */
	uint8_t cluster_id[16];
	uint64_t member_id;

	bool is_found;      /* there is at least one intact record */
	bool has_mark;      /* so a lost end of the log would show (wal/mark.h) */
	uint64_t lost;      /* records */
	uint64_t explained; /* those of them that are known to be the entries in holes */
	struct blx__scavenged_group groups[BLX__GROUPS_MAX];
};

/* Fills in a zeroed log. Finish it even after an error. Damage is no error, nor is a missing
 * directory. BLX_ECLUSTER: a file is of another member. BLX_EVERSION, BLX_EPERM, BLX_ENOMEM. */
int blx__wal_scavenge(const struct blx__files *files, const char *dir, struct blx__scavenged *log,
	blx_error *error);
void blx__scavenged_finish(struct blx__scavenged *log);

/* Returns whether lost records may have been entries of the group after this index, besides those
 * that its holes show. */
bool blx__scavenged_is_in_doubt(const struct blx__scavenged *log, unsigned group, uint64_t after);

/* For scavenge.c: notes an intact record. BLX_ECORRUPT: it is malformed. BLX_EVERSION, BLX_ENOMEM.
 */
int blx__scavenged_add(struct blx__scavenged *log, const struct blx__wal_record *record);

#endif
