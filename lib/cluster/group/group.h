/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One replicated state machine of a member. It consists of libraft behind the guard, the
 * machine that libraft feeds, and the parts that turn requests into entries and reads. A
 * member has the system group, and perhaps groups that hold shards. They share its connections, log
 * and disk.
 *
 * The group calls its member only through struct blx__group_ops. Its state is private (impl.h).
 * Loop thread only, except for what is marked otherwise.
 */
#ifndef BLX_GROUP_GROUP_H
#define BLX_GROUP_GROUP_H

#include "cluster/group/io/io_meta.h"
#include "cluster/net/identity.h"
#include "cluster/net/known.h"
#include "cluster/net/peers.h"
#include "cluster/raft/members.h"
#include "cluster/raft/raft.h"
#include "cluster/wal/wal.h"
#include "core/base/error.h"
#include "core/base/time.h"
#include "core/os/env.h"
#include "store/machine/command.h"
#include "store/machine/machine.h"
#include "store/request/protocol.h"
#include "store/request/request.h"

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
	/* Returns whether the member of that name may hold replicas of the other groups. */
	bool (*may_hold)(struct blx__group *system, const char *name);
};

struct blx__group_opts {
	/* These two change: blx__group_set_timeouts(). Loop thread only. */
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

/* What the rest of a member may read of a group. Only the group writes it. */
struct blx__group_info {
	/* Given at the creation. The pointers are borrowed. ANY THREAD. */
	const struct blx__group_ops *ops;
	void *data; /* for the ops */
	unsigned number;
	struct blx__group *system; /* NULL: this is the system group */
	struct blx__env *env;
	struct blx__desk *desk;
	struct blx__catalog *catalog; /* NULL: its writes are not checked against one */
	const struct blx__identity *identity;
	const char *data_dir;
	struct blx__group_opts opts;

	/* Set once while the group starts; NULL until then. */
	uint64_t incarnation;         /* random, new for each run */
	struct blx__wal *wal;         /* owned by the system group */
	struct blx__machine *machine; /* owned */
	struct blx__raft *raft;       /* owned; others only ask it questions */
	struct blx__peers *peers;     /* borrowed */
	const uint8_t *secret;        /* of the cluster, BLX__SECRET_LEN bytes; NULL: it has none */

	/* As of the last poll. */
	uint64_t leader;              /* 0: none */
	uint64_t leaderless_since_ns; /* 0: a leader is known */
	bool caught_up;               /* blx__group_catch_up() */
	bool lacks_access; /* it may lack a change of access that it had before its start */
	bool removed;      /* membership/removed.h */
	bool lost_key;     /* membership/lost_key.h */

	/* In the system group: how often a voter has shown that this member's log lacks entries
	 * which another host may have stored, and that count when such a host was last known to be
	 * fenced (group/clone_v5.h). */
	uint64_t rollbacks;
	uint64_t rollbacks_fenced;

	bool raft_started; /* and not closed yet */
	bool stopping;     /* blx__group_refuse_writes() */
	bool closing;      /* blx__group_refuse_all() */
	bool failed;       /* blx__group_set_failed() */
};

/* The info is the first member of a group, so the path of a request reads it without a call. */
static inline const struct blx__group_info *blx__group_info(const struct blx__group *group)
{
	return (const void *)group;
}

/* ---- life: group.c. Call in this order. ---- */

/* Creates the system group from the first part of info. NULL: out of memory. */
struct blx__group *blx__group_create(const struct blx__group_info *info);

/* Creates another group, which shares all else with the system group. stored is what the log has of
 * the group: it is borrowed, and blx__group_begin() takes its entries. NULL: out of memory. */
struct blx__group *blx__group_create_shard(struct blx__group *system, unsigned number,
	struct blx__desk *desk, struct blx__wal_state *stored, struct blx__io_floor floor,
	void *data);

/* Opens the log, in a data directory that is locked. known is borrowed. Blocks. */
int blx__group_open_log(struct blx__group *system, struct blx__known *known, blx_error *error);

/* Creates the empty machine, and adds it to the catalog. BLX_ENOMEM. */
int blx__group_create_machine(struct blx__group *group);

/* Creates raft. */
int blx__group_open(struct blx__group *group, blx_error *error);

/* Gives all groups the connections, and the cluster's secret. Both are borrowed. */
void blx__group_connect(struct blx__group *system, struct blx__peers *peers, const uint8_t *secret);

/* Starts raft: loads the log, blocking. */
int blx__group_begin(struct blx__group *group, blx_error *error);

/* Changes the election timeout and the heartbeat, at any time after the creation. The timeout must
 * not exceed the one with which the member will be started again (read_lease.h). */
void blx__group_set_timeouts(struct blx__group *group, uint32_t election_ms, uint32_t heartbeat_ms);

/* The member begins to stop. */
void blx__group_refuse_writes(struct blx__group *system);

/* The group is about to close. It no longer counts as a leader. */
void blx__group_refuse_all(struct blx__group *group);

/* Raft gets no more ticks and messages. */
void blx__group_stop(struct blx__group *group);

/* Cancels a snapshot that is being written or fetched. */
void blx__group_cancel_snapshot(struct blx__group *group);

enum blx__group_work {
	BLX__GROUP_WORK_DISK = 1,     /* writes of raft, and snapshots */
	BLX__GROUP_WORK_RELEASES = 2, /* release.h */
	BLX__GROUP_WORK_REQUESTS = 4, /* blx__group_submit() */
	BLX__GROUP_WORK_SPACE = 8,    /* the check of the free space */
	BLX__GROUP_WORK_CALLS = 16    /* to other members; they end with their connections */
};

/* Returns those of the given kinds of work that are in flight. */
unsigned blx__group_pending(const struct blx__group *group, unsigned kinds);

/* Returns whether blx__group_open() has succeeded. */
bool blx__group_was_opened(const struct blx__group *group);

/* Closes raft, once nothing but calls is pending. Only if the group was opened. */
void blx__group_close(struct blx__group *group, void (*cb)(void *data), void *data);

/* Closes the log, after all groups have closed. */
void blx__group_close_log(struct blx__group *system, void (*cb)(void *data), void *data);

/* Frees its parts and its machine. Call after the group has closed, or if it never began. */
void blx__group_finish(struct blx__group *group);

/* Frees the rest. Call it last: until then, the member's parts may ask for the group's context. */
void blx__group_destroy(struct blx__group *group);

/* At any time: asks the member to stop. */
static inline void blx__group_fail(struct blx__group *group, const blx_error *why)
{
	blx__group_info(group)->ops->fail(group, why);
}

/* The member has failed. From here on, raft and other members get nothing more. */
void blx__group_set_failed(struct blx__group *group);

/* ---- events: poll.c and frames.c ---- */

/* Checks raft for changes. Call after anything that may have changed it. Returns true if role,
 * leader or membership changed. */
bool blx__group_poll(struct blx__group *group);

/* Returns true once: when this replica has caught up with what was committed when the member
 * started. */
bool blx__group_catch_up(struct blx__group *group);

/* Call after a poll, in this order. The first voids reads that relied on another leader. The second
 * shows the role to other threads, and advances a change of the members. */
void blx__group_check_reads(struct blx__group *group);
void blx__group_publish_role(struct blx__group *group);

/* Call at each tick: the first before a poll, the second after it. */
void blx__group_tick(struct blx__group *group);
void blx__group_retry(struct blx__group *group);

/* Returns whether the frame is for the one group that its id names. */
bool blx__group_frame_names_group(const struct blx__frame *frame);

/* Returns whether the frame asks for a vote. */
bool blx__group_frame_asks_vote(const struct blx__frame *frame);

/* Handles a frame that names this group. The system group also gets BLX__KIND_DISK,
 * BLX__KIND_DISK_SPEED and BLX__KIND_DIVERGED. */
void blx__group_on_frame(struct blx__group *group, uint64_t from, const struct blx__frame *frame);

/* A connection to a member was made or lost. */
void blx__group_on_link(struct blx__group *system, uint64_t id, bool connected);

/* Returns whether the replica has known no leader since its start. */
bool blx__group_is_starting(const struct blx__group *group);

/* The process of that member has ended. If it led, the others elect the next leader at once. */
void blx__group_on_gone(struct blx__group *group, uint64_t id);

/* Offers a snapshot again after the connection to a member was re-established. The previous
 * offer may never have arrived. */
void blx__group_offer_again(struct blx__group *group, uint64_t id);

/* ---- requests: requests.c ---- */

/* Each takes over a request: a write; a read that must be linearizable; a change of the members or
 * of the leader; a BLX__OP_JOIN. All but reads are for the leader only. */
void blx__group_propose(struct blx__group *group, struct blx__request *request);
void blx__group_read(struct blx__group *group, struct blx__request *request);
void blx__group_change(struct blx__group *system, struct blx__request *request);
void blx__group_join(struct blx__group *system, struct blx__request *request);

enum blx__writes {
	BLX__WRITES_NONE,
	BLX__WRITES_FEW,      /* a small entry could be proposed, and none is in flight */
	BLX__WRITES_PROPOSED, /* an entry is in flight, and the next one would be small */
	BLX__WRITES_URGENT    /* the next entry is large, or has a long way to the majority */
};

enum blx__writes blx__group_writes(const struct blx__group *group);

/* Writes share an entry, and reads a round. So call these when all of a turn have come in. */
void blx__group_pump_writes(struct blx__group *group);
void blx__group_pump_reads(struct blx__group *group);

/* The request waits at the desk, and is dispatched again at the next change or tick. */
static inline void blx__group_defer(const struct blx__group *group, struct blx__request *request)
{
	blx__request_move(request, BLX__REQUEST_WAITING, &blx__group_info(group)->desk->waiting);
}

/* Submits a request of the member itself, for which the group waits before it closes. Its callback
 * must call blx__group_submit_done(). */
void blx__group_submit(struct blx__group *group, struct blx__request *request);
void blx__group_submit_done(struct blx__group *group);

/* A request was forwarded to another member; that call has ended. */
void blx__group_forward_begun(struct blx__group *group);
void blx__group_forward_done(struct blx__group *group);

/* Passes each read that waits for a round to refuse, which must finish it. */
void blx__group_refuse_reads(struct blx__group *group,
	void (*refuse)(struct blx__group *group, struct blx__request *request));

/* Fails all requests that the group or its desk holds. */
void blx__group_fail_requests(struct blx__group *group, int code, const char *text);

/* ---- the group's context ---- */

static inline unsigned blx__group_number(const struct blx__group *group)
{
	return blx__group_info(group)->number;
}

static inline bool blx__group_is_system(const struct blx__group *group)
{
	return blx__group_info(group)->system == NULL;
}

/* Returns the group that has the members, the settings and the access rules. */
static inline struct blx__group *blx__group_system(const struct blx__group *group)
{
	return blx__group_is_system(group) ? (struct blx__group *)(uintptr_t)group
					   : blx__group_info(group)->system;
}

static inline struct blx__env *blx__group_env(const struct blx__group *group)
{
	return blx__group_info(group)->env;
}

static inline uint64_t blx__group_now_ns(const struct blx__group *group)
{
	return blx__mono_ns(blx__group_env(group));
}

/* Returns the election timeout, which is the unit of most waits. */
static inline uint64_t blx__group_timeout_ns(const struct blx__group *group)
{
	return (uint64_t)blx__group_info(group)->opts.election_timeout_ms * BLX__NS_PER_MS;
}

static inline struct blx__machine *blx__group_machine(const struct blx__group *group)
{
	return blx__group_info(group)->machine;
}

static inline struct blx__machine_inside blx__group_inside(const struct blx__group *group)
{
	return blx__machine_inside(blx__group_machine(group));
}

/* Returns the directory of the group's snapshots. Free it with blx__free(). NULL: out of memory. */
char *blx__group_snapshots(const struct blx__group *group);

/* Returns the path of a file in that directory, likewise. */
char *blx__group_snapshot_file(const struct blx__group *group, const char *name);

/* Returns the path of the snapshot from which the log continues, likewise. NULL also if there is
 * none. */
char *blx__group_snapshot_path(const struct blx__group *group);

/* Tells the system group what of its data directory is gone, such as "the data directory". The
 * text must be static. NULL: nothing. A sole voter then refuses writes; any other member stops. */
void blx__group_note_loss(struct blx__group *group, const char *loss);

/* ---- leader and progress: state.c ---- */

/* Returns whether the group accepts no more requests. */
static inline bool blx__group_is_ending(const struct blx__group *group)
{
	return blx__group_info(group)->closing || blx__group_info(group)->failed;
}

static inline bool blx__group_is_running(const struct blx__group *group)
{
	return blx__group_info(group)->raft_started && !blx__group_is_ending(group);
}

static inline bool blx__group_has_leader(const struct blx__group *group)
{
	return blx__group_info(group)->leader != 0;
}

static inline struct blx__raft *blx__group_raft(const struct blx__group *group)
{
	return blx__group_info(group)->raft;
}

static inline uint64_t blx__group_term(const struct blx__group *group)
{
	return blx__raft_term(blx__group_raft(group));
}

bool blx__group_is_leader(const struct blx__group *group);

/* Returns whether this member leads, has applied all that earlier leaders have committed, and is
 * not stopping. */
bool blx__group_leads(const struct blx__group *group);

/* Returns the leader's id. 0: none is known, or it has not been heard lately. */
uint64_t blx__group_leader(struct blx__group *group);

/* Leader only: returns whether a majority of the voters was heard within the last election
 * timeout. */
bool blx__group_has_contact(struct blx__group *group);

/* Returns the time since a leader was last heard, or since this leader last had contact. */
uint64_t blx__group_silence_ns(const struct blx__group *group, uint64_t now_ns);

/* ANY THREAD: time since a leader was last heard. 0 on the leader; UINT64_MAX: never. */
uint64_t blx__group_leader_age_ms(struct blx__group *group);

/* ANY THREAD: the same since this replica last had all that a leader called committed. */
uint64_t blx__group_replica_age_ms(struct blx__group *group);

/* ANY THREAD: the age that reads report. It also grows while the group cannot commit
 * (commit_wait.h). */
uint64_t blx__group_age_ms(struct blx__group *group);

/* ANY THREAD: returns whether the replica holds all writes acknowledged up to max_age_ms ago. */
bool blx__group_current_within(struct blx__group *group, uint64_t max_age_ms);

/* ANY THREAD: returns whether a read of this replica is linearizable now (read_lease.h). */
bool blx__group_lease_holds(struct blx__group *group);

/* Returns whether entries were applied that the start did not know to be committed. */
bool blx__group_is_past_replay(const struct blx__group *group);

/* Returns whether the log is behind the group's floor (io/io_meta.h), or behind entries that its
 * disk has lost (rollback.h). */
bool blx__group_is_below_floor(const struct blx__group *group);

/* Returns the last entry of the log. Index 0: there is none. */
struct blx__io_floor blx__group_last_entry(const struct blx__group *group);

/* Returns the term and the vote as the log will have them. */
void blx__group_hard_state(const struct blx__group *group, uint64_t *ret_term, uint64_t *ret_vote);

/* ---- members: membership/members.c and state.c ---- */

/* Returns the members by the latest configuration that this member has, committed or not.
 * Borrowed until raft is called. */
const struct blx__members *blx__group_members(struct blx__group *group);

/* The same by the newest configuration that is known to be committed. */
const struct blx__members *blx__group_committed(struct blx__group *group);

/* Finds a member in the latest configuration. NULL: it is not there. */
static inline const struct blx__member *blx__group_member(struct blx__group *group, uint64_t id)
{
	return blx__members_find(blx__group_members(group), id);
}

static inline uint64_t blx__group_own_id(const struct blx__group *group)
{
	return blx__group_info(group)->identity->id;
}

static inline const char *blx__group_own_name(const struct blx__group *group)
{
	return blx__group_info(group)->identity->name;
}

/* Returns whether this member votes, by the latest configuration. */
bool blx__group_is_voter(struct blx__group *group);

/* Returns whether the member is this one, or is connected and was heard within the last election
 * timeout. */
bool blx__group_reaches(const struct blx__group *group, uint64_t id);

/* Returns when the member was last heard; for this one, now_ns. 0: never. */
uint64_t blx__group_heard_ns(const struct blx__group *group, uint64_t id, uint64_t now_ns);

/* Returns the version of the formats that the member supports. 0: unknown. */
uint32_t blx__group_format(const struct blx__group *group, uint64_t id);

/* Returns the keys by which joiners and clients can know a member. With a CA, a member may use
 * another key than the configuration has. */
struct blx__pins blx__group_pins(const struct blx__group *group, const struct blx__member *member);

/* Returns the name of a member, or "member <id>" if it is unknown. Uses buf. */
const char *blx__group_member_name(struct blx__group *group, uint64_t id, char *buf, size_t size);

/* Returns the id of the member with that name. 0: none. */
uint64_t blx__group_member_id(struct blx__group *group, const char *name);

/* ---- the cluster's time: clock.c ---- */

/* ANY THREAD: returns the cluster's time as this member estimates it. That is its own wall
 * clock, or the time of the last entry of any group if that is later. All groups share one time,
 * because a session that is born by the time of one must be valid in the others. */
int64_t blx__group_time_ms(struct blx__group *group);

/* The latest time that any group is known to have. It never decreases. */
int64_t blx__group_latest_ms(const struct blx__group *system);
void blx__group_raise_latest(struct blx__group *system, uint64_t time_ms);

#endif
