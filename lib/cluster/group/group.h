/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One replicated state machine of a member. It consists of libraft behind the guard, the
 * machine that libraft feeds, and the parts that turn requests into entries and reads. A
 * member has the system group, and perhaps groups that hold shards. They share its connections, log
 * and disk.
 *
 * The group calls its member only through struct blx__group_ops, so it can be created without
 * one. Loop thread only, except for fields marked otherwise.
 */
#ifndef BLX_GROUP_GROUP_H
#define BLX_GROUP_GROUP_H

#include "cluster/group/behind.h"
#include "cluster/group/compare.h"
#include "cluster/group/divergence.h"
#include "cluster/group/io/disk.h"
#include "cluster/group/io/io.h"
#include "cluster/group/io/io_meta.h"
#include "cluster/group/measures.h"
#include "cluster/group/membership/changes.h"
#include "cluster/group/membership/joins.h"
#include "cluster/group/proposals.h"
#include "cluster/group/quiet.h"
#include "cluster/group/read_lease.h"
#include "cluster/group/reads.h"
#include "cluster/group/rollback.h"
#include "cluster/group/trace.h"
#include "cluster/net/identity.h"
#include "cluster/net/known.h"
#include "cluster/net/peers.h"
#include "cluster/raft/guard.h"
#include "cluster/raft/members.h"
#include "cluster/raft/raft.h"
#include "cluster/snapshot/dir.h"
#include "cluster/wal/wal.h"
#include "core/base/error.h"
#include "core/os/env.h"
#include "store/machine/clock.h"
#include "store/machine/command.h"
#include "store/machine/machine.h"
#include "store/request/request.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct blx__catalog;
struct blx__group;

/* Calls from the group to its member. */
struct blx__group_ops {
	/* The member must stop. The call is deferred; only the first reason counts. */
	void (*fail)(struct blx__group *group, const blx_error *why);
	/* Something may have changed: the member polls all its parts. */
	void (*changed)(struct blx__group *group);
	/* Answers a read request from the replica, which is current enough for it. */
	void (*answer)(struct blx__group *group, struct blx__request *request);
};

struct blx__group_opts {
	uint32_t election_timeout_ms;
	uint32_t heartbeat_ms;
	uint64_t log_bytes;
	uint64_t snapshot_entries;
	uint64_t segment_bytes;
	bool lease_reads; /* read_lease.h */
	/* How long a joiner has to complete its data directory, from the use of its token. */
	uint32_t join_ms;
	bool insecure_transport;
};

struct blx__counters {
	uint64_t proposals; /* writes packed into entries here */
	uint64_t entries;   /* entries proposed here */
	uint64_t applied_commands;
	uint64_t elections_won;
	uint64_t leader_changes;
	uint64_t forwarded;
	uint64_t snapshots_taken;
	uint64_t snapshots_installed;
};

struct blx__group {
	const struct blx__group_ops *ops;
	void *member; /* for the ops */

	unsigned number;
	struct blx__group *system; /* borrowed; NULL: this is the system group */
	/* Of another group: what the log has of it. Borrowed; blx__group_begin() takes its entries.
	 */
	struct blx__wal_state *stored;
	struct blx__io_floor floor; /* group/io/io_meta.h */
	/* Of the system group: whether the member may hold replicas of the others. */
	bool (*may_hold)(struct blx__group *group, const char *name);

	/* Borrowed from the member. */
	struct blx__catalog *catalog; /* NULL: its writes are not checked against one */
	struct blx__env *env;
	struct blx__desk *desk;
	const struct blx__identity *identity;
	struct blx__known *known;
	struct blx__peers *peers;
	struct blx__wal *wal;
	const char *data_dir;
	const uint8_t *secret; /* of the cluster, BLX__SECRET_LEN bytes; NULL: it has none */
	uint64_t incarnation;  /* random, new for each run */

	struct blx__group_opts opts;
	struct blx__machine *machine;

	struct blx__raft *raft; /* owned; NULL until blx__group_open() */
	struct blx__io *io;
	struct blx__guard *guard;
	bool quiet_start; /* its previous run may have promised not to vote; read_lease.h */
	bool raft_inited;
	bool raft_started;
	bool raft_closed;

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
	uint64_t leader;
	uint64_t commit_seen;
	uint64_t conf_seen; /* index of the latest configuration; below, of the committed one */
	uint64_t conf_committed_seen;
	uint64_t leaderless_since_ns; /* 0: a leader is known */
	uint64_t catch_up_index;      /* this member has caught up when this index is applied */
	bool leader_commit_heard;     /* a leader has reported its commit index */
	bool caught_up;
	bool lacks_access; /* it may lack a change of access that it had before its start */
	bool was_member;   /* a committed configuration contained this member; removed.h */
	bool removed;
	bool lost_key; /* lost_key.h */

	/* Shutdown, as set by the member. */
	bool stopping; /* refuses writes */
	bool closing;  /* refuses all requests */
	bool failed;

	uint64_t replayed;    /* the start has applied the entries up to this one, ahead of raft */
	uint64_t log_bytes;   /* of entries applied since the last snapshot */
	unsigned releases;    /* old states that a worker is freeing */
	unsigned own_writes;  /* own writes under way; own_write.h */
	unsigned calls;       /* to other members, under way */
	unsigned hard_states; /* of the system group: records of term and vote of all groups that
				 are not durable yet */
	/* Of the system group: the bytes of snapshots that all groups may send now, and when that
	 * was last increased. See serve/images.h. */
	int64_t install_credit;
	uint64_t install_credit_ns;
	bool snapshot_wanted; /* after the next entry, however little was written */
	bool version_writing; /* a write of the cluster version is under way; version.h */

	_Atomic uint64_t heard_ns; /* ANY THREAD: when a leader was last heard; 0: never */
	_Atomic bool is_leader;    /* ANY THREAD */
	struct blx__counters counters;
	struct blx__measures measures;
	struct blx__traces traces;
	struct blx__compare compare;
	struct blx__rollback rollback;
	struct blx__divergence divergence;
};

/* Initializes the group. The caller has zeroed it and set the member's fields and opts.
 * known, wal, data_dir and machine may be set until blx__group_open(), peers until
 * blx__group_begin(). */
void blx__group_init(struct blx__group *group);
int blx__group_open(struct blx__group *group, blx_error *error);

/* Starts raft: loads the log, blocking. */
int blx__group_begin(struct blx__group *group, blx_error *error);

/* Frees the parts of the group. Call after raft has closed, or if it never started. */
void blx__group_finish(struct blx__group *group);

/* Offers a snapshot again after the connection to a member was re-established. The previous
 * offer may never have arrived. */
void blx__group_offer_again(struct blx__group *group, uint64_t id);

/* Returns the group that has the members, the settings and the access rules. */
static inline struct blx__group *blx__group_system(const struct blx__group *group)
{
	return group->system != NULL ? group->system : (struct blx__group *)(uintptr_t)group;
}

/* Returns the directory of the group's snapshots. Free it with blx__free(). NULL: out of memory. */
static inline char *blx__group_snapshots(const struct blx__group *group)
{
	return blx__snapshot_dir_path(group->data_dir, group->number);
}

static inline void blx__group_fail(struct blx__group *group, const blx_error *why)
{
	group->ops->fail(group, why);
}

static inline void blx__group_changed(struct blx__group *group)
{
	group->ops->changed(group);
}

static inline void blx__group_answer(struct blx__group *group, struct blx__request *request)
{
	group->ops->answer(group, request);
}

static inline void blx__group_trace(struct blx__group *group, enum blx__trace_news news,
	uint64_t member, uint64_t first, uint64_t last)
{
	if (group->traces.count > 0) {
		blx__trace_entries(group, news, member, first, last);
	}
}

/* ---- state.c: leader and progress ---- */

bool blx__group_is_leader(const struct blx__group *group);

/* Sends a frame that concerns this group. Errors as blx__peers_send(). */
int blx__group_send(
	struct blx__group *group, uint64_t id, uint16_t kind, const void *payload, size_t len);

/* Returns the leader's id. 0: none is known, or it has not been heard lately. */
uint64_t blx__group_leader(struct blx__group *group);

/* ANY THREAD: time since a leader was last heard. 0 on the leader; UINT64_MAX: never. */
uint64_t blx__group_leader_age_ms(struct blx__group *group);

/* ANY THREAD: the same since this replica last had all that a leader called committed. */
uint64_t blx__group_age_ms(struct blx__group *group);

/* Notes a message of the leader that says that this index is committed. */
void blx__group_hear_leader(struct blx__group *group, uint64_t commit);

/* Leader only: returns whether a majority of the voters was heard within the last election
 * timeout. */
bool blx__group_has_contact(struct blx__group *group);

/* Notes a leader's commit index, before raft sees the message. */
void blx__group_hear_commit(struct blx__group *group, uint64_t commit);

/* Notes that the log was truncated from index on. */
void blx__group_log_cut(struct blx__group *group, uint64_t index);

/* In poll.c. Checks raft for changes. Call after anything that may have changed it. Returns true
 * if role, leader or membership changed. */
bool blx__group_poll(struct blx__group *group);

/* Returns true once: when this replica has caught up with what was committed when the member
 * started. */
bool blx__group_catch_up(struct blx__group *group);

/* In reads.c. Answers requests whose index is applied now. Those that wait for a revision check
 * again. */
void blx__group_wake_applying(struct blx__group *group);

/* ---- members.c ---- */

/* Returns the members by the latest configuration that this member has, committed or not.
 * Borrowed until raft is called. */
const struct blx__members *blx__group_members(struct blx__group *group);

/* The same by the newest configuration that is known to be committed. */
const struct blx__members *blx__group_committed(struct blx__group *group);

/* Returns the keys by which joiners and clients can know a member. With a CA, a member may use
 * another key than the configuration has. */
struct blx__pins blx__group_pins(const struct blx__group *group, const struct blx__member *member);

/* Returns the name of a member, or "member <id>" if it is unknown. Uses buf. */
const char *blx__group_member_name(struct blx__group *group, uint64_t id, char *buf, size_t size);

/* Returns the id of the member with that name. 0: none. */
uint64_t blx__group_member_id(struct blx__group *group, const char *name);

/* ---- clock.c: the cluster's time ---- */

/* Notes the time in the header of an applied entry (machine/clock.h). */
void blx__group_time_note(struct blx__group *group, const struct blx__entry_header *header);

/* ANY THREAD: returns the cluster's time as this member estimates it. That is its own wall
 * clock, or the time of the last entry of any group if that is later. All groups share one time,
 * because a session that is born by the time of one must be valid in the others. */
int64_t blx__group_time_ms(struct blx__group *group);

/* ---- fsm.c: the raft_fsm ---- */

void blx__fsm_init(struct blx__group *group, struct raft_fsm *ret_fsm);

/* Applies the entries that the log knows to be committed, without waiting for a leader. Blocks.
 * raft learns later that they are committed, and they are then skipped. */
void blx__fsm_replay(struct blx__group *group);

#endif
