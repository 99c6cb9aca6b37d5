/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A member's replica of one group, with the parts that answer from it and work on it. Loop thread
 * only.
 *
 * The member opens and closes that of the system group itself. The others come and go while it runs
 * (shard/life.h):
 *
 *	OPENING --> RUNNING --> DRAINING --> CLOSING --> WIPING --> (freed)
 *	                                        |
 *	                                        +--> CLOSED, if the member stops
 */
#ifndef BLX_SHARD_REPLICA_H
#define BLX_SHARD_REPLICA_H

#include "cluster/group/group.h"
#include "cluster/serve/images.h"
#include "cluster/serve/list.h"
#include "cluster/serve/refresh.h"
#include "cluster/serve/watches.h"
#include "cluster/shard/wait_queue.h"
#include "cluster/shard/mover.h"
#include "cluster/shard/shards.h"
#include "cluster/shard/sweep.h"
#include "cluster/shard/tend.h"

enum blx__replica_phase {
	BLX__REPLICA_OPENING = 0, /* its directory and its first entry are being written */
	BLX__REPLICA_RUNNING,
	BLX__REPLICA_DRAINING, /* until no work and no call refers to it */
	BLX__REPLICA_CLOSING,  /* raft */
	BLX__REPLICA_WIPING,   /* the log forgets its entries, and its files are removed */
	BLX__REPLICA_CLOSED
};

struct blx__replica {
	struct blx__shards *shards; /* borrowed */
	struct blx__group *group;   /* owned; its data is this replica */
	unsigned number;            /* of the group */
	enum blx__replica_phase phase;
	/* That of the system group accepts all requests. The others only list those that wait. */
	struct blx__desk desk;
	struct blx__lists lists;
	struct blx__images images;
	struct blx__watches watches;
	struct blx__refresh refresh;
	struct blx__mover mover;
	struct blx__sweep sweep;
	struct blx__tend tend;
	struct blx__wait_queue wait_queue;
	struct blx__list touched; /* in the list of that name */

	/* It runs, votes and has caught up, so local reads use it. ANY THREAD. */
	atomic_bool is_readable;

	enum {
		BLX__CONFIRM_DUE = 0,
		BLX__CONFIRM_ASKED,
		BLX__CONFIRM_ENDED
	} confirm; /* shard/run.c */

	/* member/step_down.c */
	uint64_t step_down_ns; /* the earliest time for the next transfer */
	uint64_t led_term;     /* the last term that this member has led, and since when */
	uint64_t led_ns;

	/* shard/beat.c */
	uint64_t last_seen;  /* index of the last entry at the last tick */
	unsigned idle_ticks; /* since that has changed, or the group was woken */
	uint64_t load;
	uint64_t load_commands; /* when the load was last measured */
	uint64_t load_ns;

	/* shard/life.c */
	struct blx__wal_state stored;
	bool is_dropped; /* the group does not need it any more */
	bool is_busy;    /* a step of the phase is under way */
	struct blx__work work;
	struct blx__wal_req reqs[2];
	blx_error error; /* of the work */
};

void blx__replica_init(
	struct blx__replica *replica, struct blx__shards *shards, struct blx__group *group);

/* Creates its machine. BLX_ENOMEM. */
int blx__replica_begin_machine(struct blx__replica *replica);

/* Ends the requests that wait at the replica. */
void blx__replica_fail_requests(struct blx__replica *replica, int code, const char *text);

/* Stops its timers and workers, and raft's messages. */
void blx__replica_stop(struct blx__replica *replica);

/* Returns whether nothing refers to it any more but raft, and calls to other members. */
bool blx__replica_is_idle(const struct blx__replica *replica);

/* Frees its parts. The caller destroys the group afterwards. */
void blx__replica_finish(struct blx__replica *replica);

static inline struct blx__replica *blx__replica_of(struct blx__group *group)
{
	return blx__group_info(group)->data;
}

/* Returns the replica of the group if it runs here. NULL: it does not. */
static inline struct blx__replica *blx__shards_replica(
	const struct blx__shards *shards, unsigned group)
{
	struct blx__replica *replica = shards->replicas[group];

	return replica != NULL && replica->phase == BLX__REPLICA_RUNNING ? replica : NULL;
}

#endif
