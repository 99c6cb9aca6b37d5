/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Queues the writes that would meet a lock, at the leader of a group. Loop thread only.
 *
 * The leader tracks the locks as of the end of its log: a part holds them from when its PREPARE is
 * proposed until its FINISH is proposed. The next waiter thus shares an entry with that FINISH. An
 * intent (shard/intent.h) holds them earlier, until its PREPARE or DECIDE takes over.
 *
 * After an intent, the next PREPARE comes a round trip or two later than the FINISH. So the
 * FINISH of a contended part frees its locks here, but waits 2 ms to share an entry with a write.
 *
 * A waiter gets all its locks at once, and the oldest transaction goes first. So the waiters of one
 * group neither deadlock nor starve each other. The queue cannot see a cycle over several groups:
 * the coordinator prevents that, and says which steps are ordered (shard/commit_order.c).
 *
 * Every wait has a limit. A PREPARE or an intent is then refused. Another write is proposed anyway,
 * and the state machine refuses it if a part has the lock.
 *
 *	a write to this group alone,    half of its remaining time, which also limits the others
 *	or an intent
 *	an ordered PREPARE or DECIDE    an election timeout
 *	another PREPARE or DECIDE       nothing
 *
 * In cluster version 4, the last kind waits although that can deadlock: 2 ms after the first
 * retry, doubling up to 256 ms.
 *
 * The queue forgets a holder after an election timeout, because its coordinator may be dead.
 *
 * Nothing of this is replicated, and a new leader starts with empty queues. The locks in the ledger
 * alone keep transactions apart.
 */
#ifndef BLX_SHARD_WAIT_QUEUE_H
#define BLX_SHARD_WAIT_QUEUE_H

#include "core/base/list.h"
#include "core/base/table.h"

struct blx__group;
struct blx__request;

struct blx__wait_queue {
	struct blx__group *group; /* borrowed */
	struct blx__table locks;  /* owned; by the hash of the shard key */
	struct blx__table parts;  /* the contenders that are a PREPARE or an intent, by their id */

	/* Each contender is owned by one of these lists, oldest first. */
	struct blx__list waiting;
	struct blx__list ready;    /* the next poll proposes or answers them */
	struct blx__list intents;  /* that have their locks */
	struct blx__list finishes; /* that wait for the next write, to share its entry */
	struct blx__list proposed;
	struct blx__list prepared;
};

void blx__wait_queue_init(struct blx__wait_queue *queue, struct blx__group *group);

/* Forgets all locks, and frees all memory. The waiting writes then wait for a leader. */
void blx__wait_queue_clear(struct blx__wait_queue *queue);

/* Call at the leader of a group other than the system group, for each write. Returns whether the
 * caller is to propose it now. Otherwise it waits, or was refused for now. */
bool blx__wait_queue_admits(struct blx__wait_queue *queue, struct blx__request *request);

/* Call at the same leader for each BLX__OP_INTENT. Takes over the request. */
void blx__wait_queue_add_intent(struct blx__wait_queue *queue, struct blx__request *request);

/* Proposes the writes whose turn has come. Call after writes were admitted, after entries were
 * applied, and at each tick. */
void blx__wait_queue_poll(struct blx__wait_queue *queue);

#endif
