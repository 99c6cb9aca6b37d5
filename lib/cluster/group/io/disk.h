/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Disk space of a member: the limit of the log, the reserve for a snapshot, and what happens
 * when the disk is full.
 *
 * The log may take `log-bytes` on disk, or twice the size of the state if that is more. On a
 * small disk the limit is a quarter of the space available. A snapshot is due when half of
 * the limit has been written since the last one, counted in blocks; it allows old log
 * segments to be removed. The file `reserve` holds space for the next snapshot, so that the member
 * can still write it if another program fills the disk.
 *
 * While a snapshot is being written the log may take twice its limit. Beyond that the member
 * accepts no entries until the snapshot is written: a follower lags, and a leader transfers
 * leadership. If no other member can lead, writes wait. On a disk with much space, the log keeps
 * these segments for recycling until writing pauses.
 *
 * A leader postpones its snapshot while a member catches up from the last one (io_fetchers.h). Its
 * log may then grow by four times the limit, as long as that much is free.
 *
 * All groups of a member share the log and its limit. Each takes a snapshot when the log has grown
 * by that much, whichever group wrote it. Only the system group looks at the disk and reports it.
 *
 * A member is full when its log has no space for another entry (wal/wal.h), or when the snapshots
 * of a larger state might not fit (disk_budget.h). A follower whose log is full takes AppendEntries
 * without their entries, so the leader sees a follower that lags. Reads, elections and snapshots
 * continue. Deletes continue too: part of the last segment is reserved for them, and snapshots
 * renew it. Members report to each other what they can still store. A full leader transfers
 * leadership to a voter that is not full. A leader appends no write that no majority can store: it
 * lets a delete wait for the snapshots, and otherwise refuses the write with BLX_ENOSPC. Members
 * check the disk regularly and resume by themselves when there is space.
 */
#ifndef BLX_GROUP_DISK_H
#define BLX_GROUP_DISK_H

#include "cluster/group/io/disk_budget.h"
#include "cluster/wal/wal.h"
#include "core/base/error.h"
#include "core/os/env.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;
struct blx__request;
struct blx__reader;

/* Number of members whose reports are kept. */
#define BLX__DISK_FULL_MAX 64

struct blx__disk {
	struct blx__group *group; /* borrowed */
	uint64_t cap;             /* upper limit of the log, for any size of the state */
	uint64_t base;            /* limit of the log for a small state */
	uint64_t written_then;    /* the log's bytes_written when the last snapshot was pinned */
	uint64_t written_before;  /* the same for the snapshot before the last */
	uint64_t retry_ns;        /* earliest time of the next snapshot */

	/* Of the system group, on a member with others: what their states count together. */
	uint64_t shared_bytes;

	struct blx__budget_share share;
	struct blx__budget budget;
	bool is_watched;            /* of the system group: any entry may fill the disk */
	enum blx__disk_level level; /* of the system group */

	/* Of the system group: the size of the states, which falls only slowly after deletes. */
	uint64_t recent_bytes;
	uint64_t recent_ns;

	bool full;
	size_t denied; /* size of the entry that was last refused for lack of space; 0: none */
	uint64_t denied_ns;
	/* when the leader's snapshot last failed for lack of space; 0: it fits */
	uint64_t install_ns;
	uint64_t install_index; /* of that snapshot */
	blx_error why;          /* why the member is full */
	bool low;               /* the free space may not suffice for log and snapshot */
	bool late;              /* entries wait until the snapshot is written */
	uint64_t low_below;
	struct {
		uint64_t id;
		enum blx__disk_level level;
	} members[BLX__DISK_FULL_MAX];
	uint64_t told_ns;
	unsigned tell_again; /* how often this member still repeats that it is not full */
	uint64_t stuck_ns;   /* since when this leader has committed nothing after stuck_at */
	uint64_t stuck_at;
	/* when this leader last gave way because of that; 0: not since the last commit */
	uint64_t mute_ns;
	uint64_t mute_pause_ns;
	bool is_holding;  /* a delete waits, and no write may overtake it before the next tick */
	bool wants_entry; /* for the snapshot of a member whose disk is full */
	uint64_t nudged_index;  /* of the state machine, when the last such entry was appended */
	uint64_t transfer_ns;   /* when leadership was last transferred for lack of space */
	uint64_t late_pause_ns; /* from then until the next transfer for a late snapshot */

	/* The regular check of the disk, on a worker. */
	struct blx__work work;
	bool looking;
	uint64_t looked_ns;
	uint64_t reserve_want;
	uint64_t reserve_most;
	uint64_t log_want;   /* free space that the reserve must give to the log */
	uint64_t plenty;     /* with this much free, the capacity is not measured */
	uint64_t found_free; /* written by the worker until it is done */
	uint64_t found_reserve;
	uint64_t found_capacity;
	const char *loss; /* static; what was deleted or replaced. NULL: nothing */
	uint64_t free_bytes;
	uint64_t reserve_bytes; /* current size of the reserve */
};

void blx__disk_init(struct blx__disk *disk, struct blx__group *group);

/* Sets the sizes of log and segments that the options leave at 0. Call before the log is
 * opened. Blocks. */
int blx__disk_plan(struct blx__disk *disk, blx_error *error);

/* The member has count replicas, whose states take these bytes together. */
void blx__disk_share(struct blx__group *system, unsigned count, uint64_t bytes);

void blx__disk_tick(struct blx__disk *disk);
void blx__disk_poll(struct blx__disk *disk);
/* Call after entries were stored, if the system group is_watched. */
void blx__disk_watch(struct blx__disk *disk);
bool blx__disk_idle(const struct blx__disk *disk);

/* ---- snapshots ---- */

/* Returns whether the log has grown enough to justify a snapshot of state_bytes. */
bool blx__disk_snapshot_due(const struct blx__disk *disk, uint64_t state_bytes);
/* Returns whether it is due because the log has run out of space. */
bool blx__disk_snapshot_urgent(const struct blx__disk *disk);
/* Returns whether the log is within the bounds for a postponed snapshot. */
bool blx__disk_log_may_grow(const struct blx__disk *disk);
/* Returns true for a while after a snapshot failed for lack of space or memory. */
bool blx__disk_snapshot_waits(const struct blx__disk *disk);
void blx__disk_snapshot_begun(struct blx__disk *disk);
void blx__disk_snapshot_failed(struct blx__disk *disk, const blx_error *why);
/* Installing the leader's snapshot failed for lack of space (why), or succeeded (NULL). */
void blx__disk_install_ended(struct blx__disk *disk, uint64_t index, const blx_error *why);
/* Returns how many entries to keep in the log behind a snapshot. */
unsigned blx__disk_trailing(const struct blx__disk *disk, uint64_t entries);

/* Returns how many bytes of applied commands a group keeps in memory. */
uint64_t blx__disk_memory(const struct blx__disk *disk);

/* Returns 0 while the log has space. Otherwise the number changes whenever a further entry could
 * let a snapshot release a segment. Each entry takes a block of what is left. */
uint64_t blx__disk_release_round(const struct blx__group *group);

/* ---- writes ---- */

/* Returns BLX_EIO and the reason while the data directory is lost; otherwise 0. */
int blx__disk_lost(const struct blx__disk *disk, blx_error *why);

/* Checks whether the log has space for n entries of that many bytes in total. Returns like
 * blx__wal_admit(); also BLX_EBUSY while the log waits for a snapshot, or too many entries
 * wait for the disk (disk_monitor.h). */
int blx__disk_admit(struct blx__disk *disk, size_t n, size_t bytes, enum blx__wal_tier tier);

/* ---- reports, in disk_reports.c ---- */

/* A member reported on its disk; a connection to a member was made or lost. */
void blx__disk_on_frame(struct blx__disk *disk, uint64_t id, struct blx__reader *reader);
void blx__disk_on_link(struct blx__disk *disk, uint64_t id, bool connected);

/* Tells all members whether this one is full. */
void blx__disk_tell_all(struct blx__disk *disk);

/* Returns what the member, which may be this one, has reported. */
enum blx__disk_level blx__disk_level_of(struct blx__group *group, uint64_t id);
/* Returns whether that is a full disk. */
bool blx__disk_is_full(struct blx__group *group, uint64_t id);
/* Returns whether the member should not lead, because its disk is full, is slow or hangs. */
bool blx__disk_is_unfit(struct blx__group *group, uint64_t id);

/* ---- the leader, in disk_leader.c ---- */

/* Tries to transfer leadership to a voter with space. Returns whether a transfer is under way. */
bool blx__disk_hands_over(struct blx__disk *disk);
/* The leader's snapshot is late. Transfers leadership, with growing pauses if that recurs. */
void blx__disk_on_late(struct blx__disk *disk, uint64_t now);
/* Falls silent for a while if a majority has no space for this leader's entries. */
void blx__disk_give_way(struct blx__disk *disk, uint64_t now);

/* Lets waiting deletes try again, and appends an entry if a member's snapshot needs one. */
void blx__disk_leader_tick(struct blx__disk *disk);

/* Returns whether some voters are full, and the connected others are too few for a majority. If so,
 * writes the names of the full ones to names. */
bool blx__disk_majority_is_full(struct blx__group *group, char *names, size_t size);

/* Leader only: checks whether a write may be accepted. Returns 0; BLX_EBUSY: it may wait in the
 * queue; BLX_EUNAVAILABLE: it must be deferred; BLX_ENOSPC with the reason in why. */
int blx__disk_refusal(struct blx__group *group, const struct blx__request *request, blx_error *why);

#endif
