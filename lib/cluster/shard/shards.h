/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a member has and knows of all groups: its replicas, the map, and what the other members
 * report. The files of this layer work on it. Loop thread only, except for what is marked.
 */
#ifndef BLX_SHARD_SHARDS_H
#define BLX_SHARD_SHARDS_H

#include "cluster/group/io/io_meta.h"
#include "cluster/plan/leaving.h"
#include "cluster/plan/report.h"
#include "cluster/raft/members.h"
#include "cluster/shard/leading.h"
#include "cluster/shard/rounds.h"
#include "core/base/rwlock.h"
#include "store/machine/quota.h"
#include "store/machine/shard/catalog.h"
#include "store/request/request.h"

#include <stdatomic.h>

struct blx__group;
struct blx__replica;

/* What another member has said in its last beat. */
struct blx__beat_heard {
	uint64_t id; /* 0: a free place */
	uint64_t heard_ns;
	uint64_t map_version;
	bool is_overdue;
	uint8_t open[BLX__GROUPS_MAX / 8]; /* a bit for each group of which it runs a replica */
};

/* What the log has of a group of which this member has no replica. */
struct blx__remains {
	uint64_t term;
	uint64_t vote;
	struct blx__io_floor floor;
	uint64_t retry_ns; /* no replica is opened before */
	bool is_called;    /* a candidate has asked for its vote while it had no replica */
};

/* The settings below /:config, as of the last tick. */
struct blx__shards_settings {
	unsigned replicas;
	bool has_learners;
	uint64_t repair_after_ns;
	struct blx__quota quota; /* of all groups together */
	struct blx__quota group_quota;
};

#define BLX__LEAVING_V5_MAX 8
#define BLX__CONTENDED_KEYS 256

struct blx__shards {
	struct blx__group *system; /* borrowed */
	void (*wake_waiting)(
		struct blx__replica *replica); /* dispatches its waiting requests again */

	/* Another group than the system group has changed the catalog, or has changed its leader.
	 */
	void (*on_services)(struct blx__shards *shards);
	struct blx__catalog catalog;

	/* The member has a map, or a replica besides that of the system group. ANY THREAD. */
	atomic_bool is_on;
	/* The loop changes the next two under this lock, and other threads read them under it. */
	struct blx__rwlock lock;
	struct blx__shard_map *map; /* owned; NULL: there is none yet */
	struct blx__replica
		*replicas[BLX__GROUPS_MAX]; /* owned, except for the first; NULL: none */
	uint64_t map_hash;                  /* of its item in the ledger */
	uint64_t ledger_hash;
	uint64_t newest_version; /* of the maps of all members */
	struct blx__remains remains[BLX__GROUPS_MAX];
	struct blx__shards_settings settings;
	struct blx__list touched; /* replicas that have got requests in this turn */
	struct blx__post pump_post;
	struct blx__rounds rounds;

	/* shard/beat.h */
	struct blx__group_report reports[BLX__GROUPS_MAX];
	uint64_t reported_ns[BLX__GROUPS_MAX]; /* when a leader was last heard, or first missed */
	struct blx__group_ack acks[BLX__GROUPS_MAX];
	struct blx__beat_heard heard[BLX__MEMBERS_MAX];
	bool follows_asleep[BLX__GROUPS_MAX]; /* the last report has let the replica sleep */
	struct blx__post beat_post;
	unsigned ticks;

	/* shard/calm.h */
	bool is_calm;
	bool is_stirred; /* since the last tick */
	uint64_t stirred_ns;
	uint64_t wakes; /* blx__group_wakes() when the replicas were last visited */

	/* shard/route.h */
	struct blx__list retries;
	struct blx__timer retry_timer;
	uint64_t retry_ns; /* when it fires; 0: it does not run */

	/* shard/read/gather.h: the lists that wait for a request for their next page. */
	struct blx__list gathers;

	/* shard/commit.h: by how much the time of each group was ahead of this member's. */
	int64_t ahead_ms[BLX__GROUPS_MAX];
	struct blx__table commit_queues;                  /* shard/commit_batch.c */
	uint64_t contended_until_ns[BLX__CONTENDED_KEYS]; /* by hash; shard/commit_order.c */

	struct blx__leading leading;

	/* shard/planner.h */
	bool is_plan_due;
	bool is_planning; /* a map is being written */
	uint64_t leads_since_ns;
	uint64_t weighed_ns;
	struct {
		uint64_t id; /* 0: a free place */
		uint64_t seen_ns;
	} full[BLX__MEMBERS_MAX]; /* the members whose disks were full lately */
	uint64_t doubt_index; /* a map whose write has failed may be in the log up to this index */

	/* shard/removal_v5.h */
	struct {
		uint64_t id; /* 0: a free place */
		uint64_t asked_ns;
	} leaving_v5[BLX__LEAVING_V5_MAX];

	struct {
		uint64_t commits;  /* of transactions over groups, coordinated here */
		uint64_t aborts;   /* of their attempts */
		uint64_t resolved; /* parts whose coordinator did not finish them */
		uint64_t retries;
		uint64_t moves; /* of slots, ended here */
		uint64_t beats;
	} counters;
};

static inline bool blx__shards_are_on(const struct blx__shards *shards)
{
	return atomic_load_explicit(&shards->is_on, memory_order_relaxed);
}

/* Returns the member's last beat. NULL: none has arrived. */
const struct blx__beat_heard *blx__shards_heard(const struct blx__shards *shards, uint64_t id);

/* Returns whether the member has said lately that it runs a replica of the group. */
bool blx__shards_is_open_at(const struct blx__shards *shards, uint64_t id, unsigned group);

/* Returns whether the member is to follow the group only for its services: as a learner, which no
 * report lists, and which is trusted with nothing. */
bool blx__shards_is_listener(const struct blx__shards *shards, uint64_t id, unsigned group);

/* Returns whether the group is known to have had no leader for two election timeouts. */
bool blx__shards_is_leaderless(const struct blx__shards *shards, unsigned group);

/* Returns whether this member's map is the newest that it knows of. */
bool blx__shards_map_is_current(const struct blx__shards *shards);

/* Returns the number of this member's replicas, with that of the system group. */
unsigned blx__shards_count(const struct blx__shards *shards);

/* ANY THREAD. Returns the sum of the revisions of the replicas, without that of the system group.
 */
uint64_t blx__shards_revisions(struct blx__shards *shards);

/* Returns the election timeout. */
uint64_t blx__shards_timeout_ns(const struct blx__shards *shards);

#endif
