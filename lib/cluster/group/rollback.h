/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Detects that this member's disk went back in time, as after the restore of an image.
 *
 * A committed entry that a member had on its disk never leaves its log, except for a snapshot. A
 * receipt names such an entry, and is kept elsewhere: in the memory of other members, which return
 * it with each new connection, and in the watermark file (group/watermark.h). A log that lacks the
 * entry of a receipt has gone back. The exception is a replica that was dropped or rebuilt, whose
 * floor covers the entry (group/io/io_meta.h).
 *
 * Such a member raises an alert and continues, because the leader sends the entries again. Until
 * then it votes only for candidates that have them. If the entries are lost in the whole group, the
 * replicas that still have them diverge (group/divergence.h). Loop thread only.
 */
#ifndef BLX_GROUP_ROLLBACK_H
#define BLX_GROUP_ROLLBACK_H

#include "cluster/group/clone_v5.h"
#include "cluster/group/io/io_meta.h"
#include "cluster/raft/members.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;
struct blx__reader;

struct blx__receipt {
	uint64_t id;                /* of a member; 0: the slot is free */
	struct blx__io_floor entry; /* term 0: only its index is known */
	struct blx__io_floor last;  /* the end of that member's log, if it has answered */
	bool has_answered;
};

/* Zeroed: no receipts. */
struct blx__rollback {
	struct blx__io_floor lost; /* a floor for this run: the newest entry that the log lost */
	bool is_detected;          /* in the system group: for any replica of this member */
	struct blx__clone_file clone_file; /* in the system group */
	struct blx__receipt receipts[BLX__MEMBERS_MAX];
};

/* Returns the last committed entry that is on this member's disk. Index 0: none. */
struct blx__io_floor blx__rollback_durable(const struct blx__group *group);

/* Keeps the receipt of another member. */
void blx__rollback_note(struct blx__group *group, uint64_t id, struct blx__io_floor entry);

/* Returns its receipt to a member that has connected. If entries are lost here, it also asks where
 * that member's log ends. Call before raft sends it anything. */
void blx__rollback_on_link(struct blx__group *group, uint64_t id);

/* Handles BLX__KIND_RECEIPT. */
void blx__rollback_on_frame(struct blx__group *group, uint64_t from, struct blx__reader *reader);

/* Compares the log with a receipt. source names its keeper, for the message. is_trusted: the
 * receipt may restrict this member's vote. Returns whether the log lacks the entry. */
bool blx__rollback_check(
	struct blx__group *group, struct blx__io_floor entry, const char *source, bool is_trusted);

/* Returns whether this log lacks the entry, and each other voter has said that its log does too. */
bool blx__rollback_is_lost_by_all(struct blx__group *group, struct blx__io_floor entry);

/* Logs an empty transaction. A copy of a member that is refused now lacks that entry, so it is
 * detected if it takes the original's place later, even in a cluster without other writes. */
void blx__rollback_outdate_copies(struct blx__group *system);

#endif
