/* SPDX-License-Identifier: Apache-2.0 */
/* Internals of the raft_io, shared by io.c and the files io_*.c. */
#ifndef BLX_GROUP_IO_IMPL_H
#define BLX_GROUP_IO_IMPL_H

#include "core/base/buf.h"
#include "core/base/list.h"
#include "store/machine/image.h"
#include "cluster/group/flow.h"
#include "cluster/group/io/io.h"
#include "cluster/group/notices.h"
#include "cluster/raft/members.h"
#include "cluster/group/io/io_meta.h"
#include "cluster/raft/libraft.h"
#include "cluster/raft/shed.h"
#include "cluster/raft/vouch.h"
#include "cluster/snapshot/manifest.h"
#include "core/os/env.h"
#include "cluster/wal/read.h"
#include "cluster/wal/wal.h"

#include <stdatomic.h>
#include <stdbool.h>

/* The newest durable snapshot, as recorded in the log. */
struct blx__io_snapshot {
	raft_index index; /* 0: none */
	raft_term term;
	raft_index conf_index;
	void *conf; /* owned, libraft's encoding */
	size_t conf_len;
	void *manifest; /* owned, encoded */
	size_t manifest_len;
};

struct blx__install;
struct blx__reread;

struct blx__io {
	struct raft_io io; /* impl is this struct */
	struct blx__group *group;
	raft_io_tick_cb tick_cb;
	raft_io_recv_cb recv_cb;
	raft_io_close_cb close_cb;
	struct blx__timer tick;
	unsigned tick_ms;
	struct blx__post close_post;
	uint64_t slept_ms;  /* by how much raft's clock is behind */
	uint64_t asleep_ms; /* since when; only if is_asleep */
	bool is_asleep;
	uint64_t wakes; /* of all replicas; only the system group counts them */
	bool started;
	bool closed;

	raft_term term;
	raft_id vote;
	unsigned hard_states;  /* records of term and vote that are not durable yet */
	raft_index next_index; /* index of the next entry to append */
	struct blx__list held; /* frames that wait for those records (io_hold.c) */
	unsigned held_count;

	struct blx__buf scratch;
	struct blx__list sent; /* struct sent: callbacks that are due */
	struct blx__post sent_post;
	bool is_answer_dropped; /* raft handles a heartbeat that the leader did not send */

	/* Of the last AppendEntries. raft may take this index only after it has written the
	 * entries. */
	raft_term heard_term;
	raft_index heard_commit;

	/* What a leader has called committed, and raft learns in slices (io_pace.c). */
	struct blx__io_pace {
		raft_id leader;
		raft_term term;
		raft_index commit; /* 0: nothing */
		struct blx__timer timer;
	} pace;

	/* The last frame with entries, for further followers. Kept until sent_post runs. */
	struct blx__io_encoded {
		struct blx__payload *payload; /* owned reference; NULL: none */
		raft_term term;
		raft_index prev_index;
		raft_index commit;
		unsigned count;
	} encoded;

	/* For each follower: the last commit index sent to it, and the last index of the
	 * snapshot last offered to it. */
	struct blx__io_told {
		raft_id id;
		raft_index commit;
		raft_index offered;
		uint64_t fetched; /* the index of the last file that it got a piece of */
		bool is_fetcher;  /* and has not caught up since (io_fetchers.h) */
		struct blx__flow flow;
	} told[BLX__MEMBERS_MAX];
	struct blx__notices notices;
	struct blx__post notice_post;
	struct blx__timer notice_timer;
	bool is_notice; /* raft handles a request that brings nothing but a new commit index */

	struct blx__shed shed;
	raft_index known_commit;     /* as the log told at the start */
	struct blx__wal_read replay; /* commands that the start has read */
	struct blx__reread *reread;  /* the read for followers; frees itself; NULL: none */
	unsigned reread_turn;        /* counts through told */

	struct blx__vouch vouch;
	uint64_t warned_ns;  /* that a member is believed unchecked; 0: never */
	raft_term held_term; /* the last one in which this leader ignored a greater term, */
	uint64_t held_ns;    /* and since when */

	struct blx__io_snapshot snapshot;
	struct blx__image *given;   /* owned: pinned for the next snapshot_put */
	struct blx__image *fetched; /* owned: fetched for the next install */
	uint32_t fetched_crc;       /* of its file */
	bool installing;            /* raft is installing `fetched`, which must not change */
	uint64_t writing; /* the index in the name of this member's own snapshot under way; 0: none
			   */
	/* Of the system group: the snapshots of all groups that are being written or recorded, and
	 * the works of those that wait for them. */
	unsigned puts;
	struct blx__list waiting_puts;
	struct blx__io_prune {
		struct blx__work work;
		bool is_busy;
		bool has_parts;   /* no install can still use them */
		raft_index index; /* of the snapshot for which it ran last */
		uint64_t recorded;
		uint64_t reserve_bytes;
	} prune;
	struct blx__install *install; /* owned; NULL: none under way */
	unsigned fetches;             /* snapshots begun since this replica was last current */
	uint64_t fetch_index;         /* of the last one */
	/* leader that must be notified that its snapshot was not installed */
	raft_id refused_to;
	raft_index refused_index;
	struct blx__timer refuse_timer;
	struct blx__list gets;
	struct blx__post gets_post;
	atomic_bool cancel; /* ANY THREAD */
	/* jobs on other threads, and snapshot records that are not durable yet */
	unsigned works;
	blx_error load_error;
};

/* In io_send.c. */

/* Returns the follower's slot, or a free one. If all are in use, takes that of a former member.
 * NULL: there is none either. */
struct blx__io_told *blx__io_told_of(struct blx__io *io, raft_id id);
/* Fails only when out of memory. libraft frees entries twice if the answer to an
 * AppendEntries cannot be sent, so a missing connection is reported through the callback. */
int blx__io_send(struct raft_io *raft_io, struct raft_io_send *req,
	const struct raft_message *message, raft_io_send_cb cb);
/* A refusal of a snapshot names the index of the snapshot that was sent. libraft compares it
 * with the start of its log at the time of the offer, which may differ. This function
 * translates the first into the second. */
void blx__io_refusal_translate(struct blx__io *io, struct raft_message *message, raft_id from);
/* Notes a follower's answer. Returns whether raft needs it. */
bool blx__io_take_answer(
	struct blx__io *io, const struct raft_append_entries_result *result, raft_id from);
/* Calls the callbacks of what was sent. */
void blx__io_sent_run(struct blx__post *post);
void blx__io_sent_free(struct blx__io *io);
void blx__io_notices_run(struct blx__post *post);
void blx__io_notices_overdue(struct blx__timer *timer);

/* In io_hold.c. Sends the held frames if the term and the vote are durable, or else drops them. */
void blx__io_held_release(struct blx__io *io, bool is_durable);

/* In io_reread.c. Frees the data of old commands. */
void blx__io_shed(struct blx__io *io);
/* Reads the data that recovery has left on disk, except for entries that are known to be committed.
 * Blocks. */
int blx__io_load_uncommitted(struct blx__io *io, struct blx__wal_state *state);
/* Gets the entries from index first on. entries is NULL if they could not be read. */
typedef void (*blx__io_reread_cb)(
	struct blx__io *io, raft_index first, struct raft_entry *entries, unsigned count);
/* Begins to read what a follower waits for, unless a read is under way. */
void blx__io_reread_next(struct blx__io *io, blx__io_reread_cb cb);
void blx__io_reread_finish(struct blx__io *io);

/* In io_log.c. */
int blx__io_append(struct raft_io *raft_io, struct raft_io_append *req,
	const struct raft_entry entries[], unsigned n, raft_io_append_cb cb);
int blx__io_truncate(struct raft_io *raft_io, raft_index index);
int blx__io_set_term(struct raft_io *raft_io, raft_term term);
int blx__io_set_vote(struct raft_io *raft_io, raft_id vote);
int blx__io_load(struct raft_io *raft_io, raft_term *term, raft_id *vote,
	struct raft_snapshot **snapshot, raft_index *start_index, struct raft_entry *entries[],
	size_t *n);

/* In io_snapshot.c. */
int blx__io_snapshot_put(struct raft_io *raft_io, unsigned trailing,
	struct raft_io_snapshot_put *req, const struct raft_snapshot *snapshot,
	raft_io_snapshot_put_cb cb);
int blx__io_snapshot_get(
	struct raft_io *raft_io, struct raft_io_snapshot_get *req, raft_io_snapshot_get_cb cb);
void blx__io_gets_run(struct blx__post *post);
int blx__io_snapshot_restore_meta(struct blx__io *io, const struct blx__wal_state *state);
int blx__io_snapshot_to_raft(const struct blx__io *io, struct raft_snapshot **ret_snapshot);
void blx__io_snapshot_finish(struct blx__io_snapshot *snapshot);

/* In io_install.c. Handles an InstallSnapshot. Takes ownership of message. */
void blx__io_install_begin(struct blx__io *io, struct raft_message *message, raft_id from);
/* Tells the sender of a dropped offer to try again. */
void blx__io_install_decline(struct blx__io *io, raft_id from, raft_index index);
void blx__io_install_destroy(struct blx__io *io);
void blx__io_install_refuse(struct blx__timer *timer);

/* In io_pace.c. Passes an AppendEntries to raft. Takes ownership of message. */
void blx__io_pace_deliver(struct blx__io *io, struct raft_message *message);
/* Call after entries were stored. */
void blx__io_pace_go(struct blx__io *io);
void blx__io_pace_slice(struct blx__timer *timer);

/* In io_trust.c. Returns whether raft may see the message. */
bool blx__io_believes(struct blx__io *io, const struct raft_message *message, raft_id from);

/* In io_state.c. Returns whether the floor forbids the vote or the election that is asked for. */
bool blx__io_floor_bars(
	const struct blx__io *io, const struct raft_message *message, uint64_t from);

/* In io_deliver.c. Passes a message to raft as if it had just arrived, and takes ownership. */
void blx__io_deliver(struct blx__io *io, struct raft_message *message, raft_id from);

#endif
