/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the wait queue share. */
#ifndef BLX_SHARD_WAIT_QUEUE_IMPL_H
#define BLX_SHARD_WAIT_QUEUE_IMPL_H

#include "cluster/shard/wait_queue.h"
#include "core/os/env.h"
#include "store/machine/shard/ledger.h"

/* The place of a contender in the queue of one lock. */
struct claim {
	struct blx__list link;
	struct lock *lock;           /* borrowed */
	struct contender *contender; /* borrowed */
	bool writes;
	bool is_granted;
};

/* A write or an intent that waits for locks, or a part or an intent that holds them. */
struct contender {
	struct blx__list link;
	struct blx__table_link part;
	struct blx__wait_queue *queue; /* borrowed */
	struct blx__request *request;  /* borrowed; NULL: it does not wait */
	struct blx__timer timer;       /* ends the wait */
	struct blx__attempt attempt;   /* of a PREPARE; only the id of an intent; otherwise zero */
	uint64_t index;                /* of the first entry that can have the PREPARE */
	uint64_t granted_ns;
	int64_t born_ns; /* when its transaction began, by the clock of this member */
	bool is_intent;
	bool was_contended; /* a part that has come by an intent, or after a wait elsewhere */
	bool is_passing;    /* for a write to this group alone or a DECIDE, which leave no lock */
	unsigned missing;   /* claims that are not granted */
	unsigned count;
	struct claim claims[];
};

static inline void move_to(struct blx__list *list, struct contender *contender)
{
	blx__list_remove(&contender->link);
	blx__list_push_back(list, &contender->link);
}

/* ---- wait_queue_locks.c ---- */

/* Queues the contender, which is data, for the lock of the line. BLX_ENOMEM. */
int blx__contender_claim(void *data, const struct blx__txn_line *line);

/* Call after the last claim. A contender becomes ready when it has all its locks. */
void blx__contender_grant(struct contender *contender);

/* Removes all its claims, and grants the locks to the next contenders. */
void blx__contender_release(struct contender *contender);

/* Returns whether the lock of the line has a claim. */
bool blx__wait_queue_has_lock(
	const struct blx__wait_queue *queue, const struct blx__txn_line *line);

#endif
