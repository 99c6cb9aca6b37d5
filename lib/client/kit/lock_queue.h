/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The queue of the fair waiters of a lock. Each waiter has a value at <lock>/<id of its lease>,
 * bound to that lease, and the revisions that created these values give the order. A waiter watches
 * only the one ahead of it, so a release wakes one waiter.
 *
 * The queue decides only who tries next. The lock is still the one value that is put if absent, so
 * mutual exclusion and fencing tokens do not depend on the queue.
 */
#ifndef BLX_KIT_LOCK_QUEUE_H
#define BLX_KIT_LOCK_QUEUE_H

#include <blixard/lease.h>
#include <stdbool.h>

#define BLX__LOCK_WAITER_NAME_LEN 16

/* One waiter's view of the queue. */
struct blx__lock_queue {
	const char *lock_path; /* borrowed */
	const char *holder;    /* borrowed */
	uint64_t lease_id;
	char name[BLX__LOCK_WAITER_NAME_LEN + 1];
	char path[BLX_PATH_LEN_MAX + 1];
};

/* holder may be NULL. */
void blx__lock_queue_init(struct blx__lock_queue *queue, const char *lock_path, uint64_t lease_id,
	const char *holder);

/* Adds to a transaction that acquires the lock: a guard that nobody waits, and an else-branch that
 * joins the queue. */
void blx__lock_queue_join(const struct blx__lock_queue *queue, blx_txn *txn);

/* Checks the result of that else-branch. BLX_ENOENT, without a message: the lease has ended.
 * BLX_EPERM: the waiter was in the queue already, so access rules hide the queue from it. */
int blx__lock_queue_check_joined(
	const struct blx__lock_queue *queue, const blx_txn_result *result, blx_error *error);

/* Adds to a transaction that acquires the lock: the waiter leaves the queue. */
void blx__lock_queue_leave(const struct blx__lock_queue *queue, blx_txn *txn);

struct blx__lock_ahead {
	char path[BLX_PATH_LEN_MAX + 1]; /* empty: nobody is ahead */
	uint64_t revision;               /* of the store at the read */
};

/* Finds the waiter directly ahead, in a list of the lock's children. Returns false if this one is
 * not in the queue. */
bool blx__lock_queue_find_ahead(const struct blx__lock_queue *queue, const blx_list *list,
	struct blx__lock_ahead *ret_ahead);

#endif
