/* SPDX-License-Identifier: Apache-2.0 */
/* The state of a group, and what its files share. Only this folder includes it. */
#ifndef BLX_GROUP_IMPL_H
#define BLX_GROUP_IMPL_H

#include "cluster/group/behind.h"
#include "cluster/group/checkpoints.h"
#include "cluster/group/commit_wait.h"
#include "cluster/group/compare.h"
#include "cluster/group/contact.h"
#include "cluster/group/divergence.h"
#include "cluster/group/group.h"
#include "cluster/group/io/disk.h"
#include "cluster/group/io/disk_monitor.h"
#include "cluster/group/io/io.h"
#include "cluster/group/leader_time.h"
#include "cluster/group/measures.h"
#include "cluster/group/membership/changes.h"
#include "cluster/group/membership/joins.h"
#include "cluster/group/proposals.h"
#include "cluster/group/quiet.h"
#include "cluster/group/read_lease.h"
#include "cluster/group/reads.h"
#include "cluster/group/rollback.h"
#include "cluster/group/silences.h"
#include "cluster/group/stats.h"
#include "cluster/group/trace.h"
#include "cluster/raft/guard.h"
#include "cluster/snapshot/dir.h"
#include "store/machine/clock.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx__group {
	struct blx__group_info info;

	/* Of another group: what the log has of it. Borrowed; blx__group_begin() takes its entries.
	 */
	struct blx__wal_state *stored;
	struct blx__io_floor floor; /* group/io/io_meta.h */
	struct blx__known *known;   /* borrowed */

	struct blx__io *io;
	struct blx__guard *guard;
	bool quiet_start; /* its previous run may have promised not to vote; read_lease.h */
	bool raft_inited;
	bool raft_closed;
	void (*on_closed)(void *data);
	void *closed_data;

	struct blx__proposals proposals;
	uint64_t farthest_ns;    /* round trip to a voter; 0: all are near (distance.h) */
	bool is_distance_logged; /* that it is too long */
	struct blx__reads reads;
	struct blx__read_lease read_lease;
	struct blx__changes changes;
	struct blx__joins joins;
	struct blx__disk disk;
	struct blx__quiet quiet;
	struct blx__behind behind;
	struct blx__commit_wait commit_wait;
	struct blx__clock clock; /* that of the system group serves all */
	/* ANY THREAD. Of the system group: the latest time that any group is known to have. */
	_Atomic int64_t latest_ms;

	/* The members by the latest configuration and by the committed one, as members.c last
	 * copied them, and what identifies these configurations. */
	struct blx__members members;
	uint64_t members_index;
	uint64_t members_term;
	struct blx__members committed;
	uint64_t committed_index;

	/* Values at the last poll, to notice changes. */
	enum blx__raft_state role;
	uint64_t term;
	uint64_t commit_seen;
	uint64_t conf_seen; /* index of the latest configuration; below, of the committed one */
	uint64_t conf_committed_seen;
	uint64_t catch_up_index;  /* this member has caught up when this index is applied */
	bool leader_commit_heard; /* a leader has reported its commit index */
	bool was_member;          /* a committed configuration contained this member; removed.h */
	bool asked_to_leave;      /* this member has forwarded its own removal; removed.h */

	uint64_t replayed;    /* the start has applied the entries up to this one, ahead of raft */
	uint64_t log_bytes;   /* of entries applied since the last snapshot */
	unsigned releases;    /* old states that a worker is freeing */
	unsigned own_writes;  /* requests of blx__group_submit() in flight */
	unsigned calls;       /* to other members, in flight */
	bool snapshot_wanted; /* after the next entry, however little was written */
	bool version_writing; /* a write of the cluster version is in flight; version.h */
	bool version_was_refused;    /* such a write has failed */
	uint64_t version_awaited_ns; /* when a write first waited for an initial member; 0: never */
	struct {
		bool has_begun; /* the member has caught up without a version, at since_ns */
		uint64_t since_ns;
		bool is_settled; /* the member has a version, or no longer waits for one */
	} first_version;

	_Atomic uint64_t heard_ns; /* ANY THREAD: when a leader was last heard; 0: never */
	_Atomic bool is_leader;    /* ANY THREAD */
	struct blx__contact contact;
	struct blx__counters counters;
	struct blx__measures measures;
	struct blx__traces traces;
	struct blx__compare compare;
	struct blx__rollback rollback;
	struct blx__divergence divergence;
	struct blx__disk_monitor monitor; /* that of the system group serves all */

	/* Only the system group uses these. */
	struct blx__leader_time leader_time;
	struct blx__checkpoints checkpoints;
	struct blx__silences silences;
};

_Static_assert(offsetof(struct blx__group, info) == 0, "blx__group_info() relies on it");

static inline void blx__group_changed(struct blx__group *group)
{
	group->info.ops->changed(group);
}

static inline void blx__group_answer(struct blx__group *group, struct blx__request *request)
{
	group->info.ops->answer(group, request);
}

static inline void blx__group_trace(struct blx__group *group, enum blx__trace_news news,
	uint64_t member, uint64_t first, uint64_t last)
{
	if (group->traces.count > 0) {
		blx__trace_entries(group, news, member, first, last);
	}
}

/* Sends a frame that concerns this group. Errors as blx__peers_send(). */
int blx__group_send(
	struct blx__group *group, uint64_t id, uint16_t kind, const void *payload, size_t len);

/* Notes a message of the leader that says that this index is committed. */
void blx__group_hear_leader(struct blx__group *group, uint64_t commit);
/* Likewise, with a snapshot. */
void blx__group_hear_offer(struct blx__group *group);

/* Notes a leader's commit index, before raft sees the message. */
void blx__group_hear_commit(struct blx__group *group, uint64_t commit);

/* Notes that the log was truncated from index on. */
void blx__group_log_cut(struct blx__group *group, uint64_t index);

/* In reads.c. Answers requests whose index is applied now. Those that wait for a revision check
 * again. */
void blx__group_wake_applying(struct blx__group *group);

/* In clock.c. Notes the time in the header of an applied entry (machine/clock.h). */
void blx__group_time_note(struct blx__group *group, const struct blx__entry_header *header);

/* ---- fsm.c: the raft_fsm ---- */

void blx__fsm_init(struct blx__group *group, struct raft_fsm *ret_fsm);

/* Applies the entries that the log knows to be committed, without waiting for a leader. Blocks.
 * raft learns later that they are committed, and they are then skipped. */
void blx__fsm_replay(struct blx__group *group);

#endif
