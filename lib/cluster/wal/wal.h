/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The log on disk: one append-only log for all groups of a member. It has records of
 * entries, truncations, terms and votes, and snapshots. Each record has a checksum that is
 * chained to the record before. The records lie in segments of fixed size. A segment is
 * recycled when nothing in it is needed any more.
 *
 * Requests take effect in the order they are made. All requests that wait while a write is
 * under way go out with the next one: one write and one sync for all of them, on the env's
 * disk queue. No call waits for the disk unless its comment says so. Loop thread only.
 *
 * Recovery cuts off an incomplete end of the log, as a crash leaves it. All other damage is
 * BLX_ECORRUPT: damage before the end, a missing segment, or an end before the mark up to
 * which the disk had confirmed its writes. Acknowledged entries may then be lost, so the
 * member must not take part. The log never repeats a failed write or sync, because a second
 * fsync can succeed although data was lost. It calls on_fatal, and every later request ends
 * with that failure.
 *
 * A full disk is not a failed write. Records go only to blocks that were reserved and
 * written before: in the current segment and in the next one, which is prepared a whole
 * segment ahead. So only the making of an empty segment can find the disk full, and that can
 * be retried any number of times. (On a copy-on-write file system, such as btrfs, blocks
 * cannot be reserved. There a write may find the disk full, and is a failed write.)
 *
 * While there is no next segment, the log has only the rest of the current one. The last
 * part of it is reserved for what gets a member out of that state: terms, votes and the
 * record of a snapshot, which lets old segments be recycled without any new space. Before a
 * caller appends entries it asks blx__wal_admit() whether they have a place. Entries without
 * a place can only wait, and all requests behind them wait too. The log tries again every
 * BLX__WAL_SPACE_MS, and when a segment is no longer needed.
 */
#ifndef BLX_WAL_WAL_H
#define BLX_WAL_WAL_H

#include "core/base/error.h"
#include "core/base/list.h"
#include "core/base/metric.h"
#include "core/os/env.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx__wal;

struct blx__wal_opts {
	struct blx__env *env; /* borrowed */
	const char *dir;      /* copied */
	uint8_t cluster_id[16];
	uint64_t member_id;
	size_t segment_size; /* of new segments; rounded up to a multiple of 4096 */
	unsigned groups_max;
	bool create; /* make a new log and its directory. BLX_EINUSE: there is a log, or its mark
		      * shows that one existed. Without create a missing log is BLX_ENOENT; it is
		      * never made */
	/* The log's limit on disk. Segments that are no longer needed are kept for recycling
	 * up to this limit. 0: ten segments. */
	uint64_t limit;
	/* Recovery keeps at most loaded_max bytes of the entries of type lazy_type in memory. The
	 * later ones have no data; wal/read.h reads it. 0: all entries have their data. */
	uint64_t loaded_max;
	uint8_t lazy_type;
	/* Called once when the log can no longer be written. Never inside a call. */
	void (*on_fatal)(void *data, const blx_error *error);
	/* Called when the disk has no space for the next segment (error says how much is
	 * free and needed), and when it has space again (error is NULL). Never inside a
	 * call. May be NULL. */
	void (*on_space)(void *data, const blx_error *error);
	void *data;
};

/* How often the log tries a full disk again. */
#define BLX__WAL_SPACE_MS 500

/* Makes the log, or recovers an existing one. Blocks. BLX_ECORRUPT, BLX_ECLUSTER (a log of
 * another cluster or member), BLX_EVERSION, BLX_EIO: the message names the file and the
 * remedy. BLX_ENOSPC: no space to make the log, or to fill the holes of an existing one. */
int blx__wal_open(const struct blx__wal_opts *opts, struct blx__wal **ret_wal, blx_error *error);

/* From now on, no request waits for space. One that has no place ends with BLX_ENOSPC, maybe inside
 * this call, and so do all later ones. on_fatal is not called for that. */
void blx__wal_drain(struct blx__wal *wal);

/* Notes a durable entry of the group as committed; index 0: none. blx__wal_close() stores that, and
 * recovery reports it in the entry's field commit, unless the log has been written since. */
void blx__wal_note_commit(struct blx__wal *wal, unsigned group, uint64_t index, uint64_t term);

/* Drains what is pending, frees the log, then calls cb. */
void blx__wal_close(struct blx__wal *wal, void (*cb)(void *data), void *data);

/* Closes a log that has nothing pending, without the loop. Blocks. NULL is allowed. */
void blx__wal_close_sync(struct blx__wal *wal);

/* Where the record of an entry lies. */
struct blx__wal_place {
	uint64_t seq; /* of the segment */
	uint64_t offset;
	uint32_t chain; /* checksum of the record before */
	uint32_t len;   /* of the entry's data */
};

struct blx__wal_entry {
	uint64_t index;
	uint64_t term;
	uint8_t type;
	const void *data; /* borrowed; in struct blx__wal_state owned, or NULL (loaded_max) */
	size_t len;
	/* The entries up to this index were known to be committed. At most index; 0: unknown. */
	uint64_t commit;
	struct blx__wal_place place; /* for the log's own use */
};

/* What recovery found of one group. */
struct blx__wal_state {
	uint64_t term;
	uint64_t vote;
	bool has_snapshot;
	uint64_t snapshot_index;
	uint64_t snapshot_term;
	void *snapshot_meta; /* owned */
	size_t snapshot_meta_len;
	uint64_t first_index; /* of entries[0], or of the next entry if there is none */
	size_t count;
	/* Owned, with the data. To take over the data of an entry, set its pointer to NULL, and
	 * free it with blx__free(). */
	struct blx__wal_entry *entries;
};

/* Call once for each group after blx__wal_open(), before appending any entries. BLX_ENOMEM. */
int blx__wal_state_take(struct blx__wal *wal, unsigned group, struct blx__wal_state *ret_state);
void blx__wal_state_finish(struct blx__wal_state *state);

/* ---- space ---- */

/* Who asks for a place. Each tier leaves more of the last segment free than the one before. */
enum blx__wal_tier {
	BLX__WAL_TIER_RAFT = 0, /* an entry that raft makes: a barrier, a configuration */
	BLX__WAL_TIER_FREES,    /* entries that free space */
	BLX__WAL_TIER_ALL,
};

/* Asks whether n entries of bytes in all have a place behind all requests made so far. n and
 * bytes must include entries that the caller has accepted but not appended yet. 0: the
 * entries will be written with the space that the log has, or of which the disk has plenty.
 * BLX_EBUSY: not known yet, because a segment is being made; on_space does not report this.
 * BLX_ENOSPC: no place until on_space reports space again. */
int blx__wal_admit(struct blx__wal *wal, size_t n, size_t bytes, enum blx__wal_tier tier);

/* Returns how much of a segment is reserved for terms, votes, snapshots and entries that
 * free space. */
uint64_t blx__wal_reserve(const struct blx__wal *wal);

/* Returns BLX_ENOSPC if no next segment of the usual size can be made; error says why. */
int blx__wal_space(const struct blx__wal *wal, blx_error *error);

/* Tells the log how much space the disk has free, if the caller has just measured it. */
void blx__wal_set_free(struct blx__wal *wal, uint64_t bytes);

void blx__wal_set_limit(struct blx__wal *wal, uint64_t bytes);

/* Tells the log how much of the disk it may take; UINT64_MAX: all. Beyond that it removes the
 * segments that it no longer needs, and makes none, as on a full disk. It still makes a second
 * segment, without which none could be recycled, and a segment that a request waits for. */
void blx__wal_set_capacity(struct blx__wal *wal, uint64_t bytes);

/* Returns whether the log is full or above its capacity, so that snapshots should release segments.
 */
bool blx__wal_needs_release(const struct blx__wal *wal);

/* Returns whether the group has entries in a segment before the current one. */
bool blx__wal_has_old_entries(const struct blx__wal *wal, unsigned group);

/* Returns how many entries of the group, up to this one, lie in its segment. 0: it is not durable.
 */
uint64_t blx__wal_entries_beside(const struct blx__wal *wal, unsigned group, uint64_t index);

/* Lets the log keep segments for recycling up to this much beyond its limit. A segment that is
 * removed and made again is written twice, first with zeros. */
void blx__wal_set_slack(struct blx__wal *wal, uint64_t bytes);

/* Call when the loop runs or is about to run. From then on the log tries a full disk again. */
void blx__wal_begin(struct blx__wal *wal);

/* A pending request. The caller owns its memory until cb. status is 0 or a BLX_E... code. cb
 * is called on the loop, in the order of the requests, never inside a call. */
struct blx__wal_req {
	struct blx__list link;
	void (*cb)(struct blx__wal_req *req, int status);
	void *data;
	uint64_t lsn; /* set by the log */
};

/* Appends entries at the end of the group's log. The array is copied. The caller must keep
 * the entries' data until cb. */
void blx__wal_append(struct blx__wal *wal, struct blx__wal_req *req, unsigned group,
	const struct blx__wal_entry *entries, size_t n);

/* Removes the entries from index on. */
void blx__wal_truncate(
	struct blx__wal *wal, struct blx__wal_req *req, unsigned group, uint64_t index);

void blx__wal_set_hard_state(struct blx__wal *wal, struct blx__wal_req *req, unsigned group,
	uint64_t term, uint64_t vote);

struct blx__wal_snapshot {
	uint64_t index;
	uint64_t term;
	const void *meta; /* borrowed until return */
	size_t meta_len;
	/* Entries before this index are no longer needed. index + 1: the snapshot replaces
	 * the whole log, as when one is installed, and entries after index are removed too.
	 * Never more than index + 1. Never beyond the log's end, unless the snapshot
	 * replaces the log. With index 0, the group's log begins again, and is empty. */
	uint64_t keep_from;
};
void blx__wal_snapshot(struct blx__wal *wal, struct blx__wal_req *req, unsigned group,
	const struct blx__wal_snapshot *snapshot);

/* Blocking variants, for use before the loop runs. Nothing may be pending. */
int blx__wal_append_sync(struct blx__wal *wal, unsigned group, const struct blx__wal_entry *entries,
	size_t n, blx_error *error);
int blx__wal_write_hard_state_sync(
	struct blx__wal *wal, unsigned group, uint64_t term, uint64_t vote, blx_error *error);
int blx__wal_snapshot_sync(struct blx__wal *wal, unsigned group,
	const struct blx__wal_snapshot *snapshot, blx_error *error);
/* Finds a place for a small record. After BLX_ENOSPC the log still takes requests, unlike after a
 * failed blocking write. */
int blx__wal_find_block_sync(struct blx__wal *wal, blx_error *error);

struct blx__wal_stats {
	uint64_t bytes_written;
	uint64_t syncs; /* writes to the disk that were made durable */
	uint64_t records;
	uint64_t segments;
	uint64_t first_needed; /* the number of the oldest segment that a start needs */
	uint64_t current;      /* that of the newest; 0: there is none */
	uint64_t segments_recycled;
	uint64_t write_ns_max; /* the longest write with its sync */
	uint64_t disk_bytes;   /* size of all segments */
	uint64_t live_bytes;   /* from the oldest needed segment to the end of the log */
	uint64_t segment_size;
	uint64_t limit;
	uint64_t free_bytes; /* of the disk, as last known */
};
void blx__wal_stats_get(const struct blx__wal *wal, struct blx__wal_stats *ret_stats);

/* Returns the durations of all writes with their syncs. Borrowed. */
const struct blx__histogram *blx__wal_syncs(const struct blx__wal *wal);
/* Returns how long the write under way has taken so far; 0: there is none. */
uint64_t blx__wal_waiting_ns(const struct blx__wal *wal);
/* Returns whether requests wait because the disk has no space for them. */
bool blx__wal_is_starved(const struct blx__wal *wal);
/* Returns how long the last write took, with its sync. */
uint64_t blx__wal_last_sync_ns(const struct blx__wal *wal);
/* Measures that again by a write without content, unless the disk has other work. */
void blx__wal_probe(struct blx__wal *wal);

#endif
