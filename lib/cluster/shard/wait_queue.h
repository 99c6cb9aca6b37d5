/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Queues the writes that would meet a lock, at the leader of a group. Loop thread only.
 *
 * The leader tracks the locks as of the end of its log: a part holds them from when its PREPARE is
 * proposed until its FINISH is proposed. The next waiter thus shares an entry with that FINISH.
 * Each lock is granted in order of arrival, so neither readers nor other writers starve a writer.
 *
 * Every wait has a limit. The write is then proposed anyway, and the state machine refuses it.
 *
 *	a write to this group alone     half of its remaining time, which also limits the others
 *	PREPARE of an ordered attempt   an election timeout; such attempts cannot deadlock
 *	another PREPARE, or DECIDE      nothing at first, then 2 ms, doubling with each retry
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
	struct blx__table parts;  /* the contenders that are a PREPARE, by the id of the attempt */

	/* Each contender is owned by one of these lists, oldest first. */
	struct blx__list waiting;
	struct blx__list ready; /* the next poll proposes them */
	struct blx__list proposed;
	struct blx__list prepared;
};

void blx__wait_queue_init(struct blx__wait_queue *queue, struct blx__group *group);

/* Forgets all locks, and frees all memory. The waiting writes then wait for a leader. */
void blx__wait_queue_clear(struct blx__wait_queue *queue);

/* Call at the leader of a group other than the system group, for each write. Returns whether the
 * caller is to propose it now. Otherwise it waits, or was refused for now. */
bool blx__wait_queue_admits(struct blx__wait_queue *queue, struct blx__request *request);

/* Proposes the writes whose turn has come. Call after writes were admitted, after entries were
 * applied, and at each tick. */
void blx__wait_queue_poll(struct blx__wait_queue *queue);

#endif
