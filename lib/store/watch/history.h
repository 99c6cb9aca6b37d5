/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The changes of the latest transactions, bounded by bytes. All watches of a member read from
 * it. The history fills itself as an observer of the state machine and belongs to the applying
 * thread. Pure.
 *
 * The history holds every transaction of the revisions from floor + 1 to last, without gaps.
 * When it is full, it drops the oldest transactions and the floor rises. A reader that asks for
 * a revision at or below the floor gets an error. The history becomes empty when a snapshot
 * replaces the state, when one transaction is larger than the whole history, and when memory
 * runs out. It shares its items with the tree, so a change costs little more than the item that
 * it removed.
 */
#ifndef BLX_WATCH_HISTORY_H
#define BLX_WATCH_HISTORY_H

#include "store/kv/tree.h"
#include "store/machine/machine.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The bound for keys and values, old and new, with their overhead, unless history.bytes raises it.
 * With 1000 small writes a second, a watcher can be away for a minute and continue without a gap.
 */
#define BLX__HISTORY_BYTES (16 * 1024 * 1024)

/* The same for each group that holds shards. */
#define BLX__HISTORY_SHARD_BYTES (4 * 1024 * 1024)

/* The most moves of slots that a history has. */
#define BLX__HISTORY_MOVES_MAX 256

struct blx__history;
struct blx__pattern;

struct blx__change {
	struct blx__item *old_item; /* owned reference; NULL: the key did not exist */
	struct blx__item *new_item; /* owned reference; NULL: it was removed */
	/* An item that has only a key: see struct blx__machine_change. Owned reference; NULL: none.
	 */
	struct blx__item *cause;
};

/* Who made a transaction, and when. All borrowed. */
struct blx__history_by {
	const struct blx__subject *subject;
	uint64_t session; /* of the command; 0: none */
	uint64_t seq;     /* its number in the session */
	int64_t time_ms;  /* cluster time when it was made, the same on every member */
	bool system;      /* it changed a value of the cluster, "/:...", such as a lease */
	bool is_part;     /* of a transaction over several groups */
	uint64_t stamp;   /* see blx__history_set_stamp() */
};

/* Slots have arrived or left. The fields are those of blx__machine_observer.moved. */
struct blx__history_move {
	uint64_t revision;
	uint64_t other;
	struct blx__slot_move move;
};

/* Creates an empty history with the floor at 0. Fails with BLX_ENOMEM. */
int blx__history_create(size_t bytes_max, struct blx__history **ret_history);
void blx__history_destroy(struct blx__history *history); /* NULL is allowed */

/* Changes the bound. One call drops only a few megabytes, so repeat it to reach a much lower bound.
 * Call between transactions. */
void blx__history_resize(struct blx__history *history, size_t bytes_max);

/* Takes a dropped transaction that has removed a large subtree. Must call release(garbage) once, on
 * any thread, and may do so after the history is destroyed. Without it, the history frees them. */
typedef void blx__history_release_cb(void *data, void (*release)(void *garbage), void *garbage);
void blx__history_set_release(
	struct blx__history *history, blx__history_release_cb *cb, void *data);

/* Stores with each transaction what cb returns when it is applied. Without this, that is 0. */
void blx__history_set_stamp(struct blx__history *history, uint64_t (*cb)(void *data), void *data);

/* Returns the observer for blx__machine_observe(). It borrows the history. */
struct blx__machine_observer blx__history_observer(struct blx__history *history);

/* The floor is the revision up to which changes are dropped. The last revision is that of the
 * latest transaction. */
uint64_t blx__history_floor(const struct blx__history *history);
uint64_t blx__history_last(const struct blx__history *history);

/* Returns false only if the history has dropped no move, and no change that matches the pattern, at
 * this revision or later (watch/dropped.h). */
bool blx__history_may_lack(
	const struct blx__history *history, const struct blx__pattern *pattern, uint64_t revision);

/* Returns a number that grows whenever a quarter of the history has been written. */
uint64_t blx__history_quarters(const struct blx__history *history);

/* Returns a revision after which no transaction of the history has changed a key below "/:". */
uint64_t blx__history_last_system(const struct blx__history *history);
size_t blx__history_bytes(const struct blx__history *history);

/* Returns the first revision from this one on that is a transaction, or is after the last. A move
 * of slots uses revisions for none. revision must be above the floor. */
uint64_t blx__history_next(const struct blx__history *history, uint64_t revision);

/* Returns the changes of one transaction in the order in which they were made. revision must be
 * that of a transaction above the floor. Borrowed until the next transaction is applied. */
const struct blx__change *blx__history_at(
	const struct blx__history *history, uint64_t revision, size_t *ret_count);

/* Returns who made that transaction, and when. Borrowed likewise. */
struct blx__history_by blx__history_by(const struct blx__history *history, uint64_t revision);

/* Returns the latest moves in their order, at least all above the floor. Borrowed likewise. */
const struct blx__history_move *blx__history_moves(
	const struct blx__history *history, size_t *ret_count);

/* The id of the last move that is not among them; 0: none. Set it when the state was replaced. */
uint64_t blx__history_lost_move(const struct blx__history *history);
void blx__history_set_lost_move(struct blx__history *history, uint64_t id);

/* The steps of transactions over groups (watch/marks.h). Reset them when the state was replaced. */
struct blx__marks;
const struct blx__marks *blx__history_marks(const struct blx__history *history);
void blx__history_reset_marks(struct blx__history *history, uint64_t ticket);

#endif
