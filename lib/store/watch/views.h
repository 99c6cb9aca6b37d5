/* SPDX-License-Identifier: Apache-2.0 */
/*
 * All views of a member, and their readers. As an observer of the state machine, the views note
 * what a transaction changes, and apply it under their own lock when the transaction is
 * complete. Readers therefore see whole transactions. A reader pins the tree that it reads, so
 * it holds the lock for only some hundred nanoseconds. Views are not part of the replicated
 * state, because each follows from the tree.
 *
 * All transactions of one turn may cost the loop at most BLX__VIEWS_WORK_MAX together. The rest
 * waits for blx__views_work(), and readers get BLX_EBUSY until all of it is applied. The same
 * holds for a new view over many values.
 */
#ifndef BLX_WATCH_VIEWS_H
#define BLX_WATCH_VIEWS_H

#include "core/base/buf.h"
#include "core/base/error.h"
#include "core/base/fresh.h"
#include "store/machine/machine.h"
#include "store/watch/view.h"
#include "store/watch/views_wire.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx__views;

int blx__views_create(const struct blx__hash_key *hash_key, struct blx__views **ret_views);
void blx__views_destroy(struct blx__views *views); /* NULL is allowed */

/* Where the views are in a cluster with shards. All borrowed, and read on the applying thread. */
struct blx__views_home {
	unsigned group;
	const struct blx__holdings *holdings; /* only keys that the group holds count */
	/* Those of the system group, which has the declarations. NULL: these are. */
	const struct blx__machine *system_machine;
	const struct blx__views *system_views;
};

/* Call before the views observe a machine. Without it, all keys of the tree count. */
void blx__views_set_home(struct blx__views *views, const struct blx__views_home *home);

/* Applying thread. Returns whether the declarations of the system group have changed. The caller
 * must then call blx__views_work(). */
bool blx__views_follow(struct blx__views *views);

/* Returns the observer for blx__machine_observe(). It borrows the views. */
struct blx__machine_observer blx__views_observer(struct blx__views *views);

/* The work of one turn, about a millisecond or two. Comparing a pattern costs one unit, and one
 * more for each BLX__VIEWS_STEPS steps. Adding or removing a value in a view costs eight.
 * Reading fields costs one for each BLX__VIEWS_JSON_BYTES bytes. */
#define BLX__VIEWS_WORK_MAX   4096
#define BLX__VIEWS_STEPS      64
#define BLX__VIEWS_JSON_BYTES 32

/* Applying thread, between transactions. Starts a turn and does a share of the waiting work
 * with the current tree. The transactions that follow share what is left of the turn's limit.
 * True: more work waits. */
bool blx__views_work(struct blx__views *views, const struct blx__tree *tree);

/* Applying thread. Starts another turn, with its own limit of work. */
void blx__views_turn(struct blx__views *views);
bool blx__views_behind(const struct blx__views *views);

/* Returns the removed views, which take long to free. The caller owns them and may free them on
 * any thread. NULL: none. */
struct blx__view *blx__views_take_dead(struct blx__views *views);
void blx__views_free_dead(struct blx__view *dead);

/*
 * ANY THREAD. Appends the entries to buf, and fills in the head that precedes them. BLX_ENOENT:
 * no such view. BLX_EQUOTA: there are more than BLX_VIEWS_MAX views, and this one is not
 * maintained. BLX_EBUSY: the view is not up to date yet. BLX_ENOMEM.
 */
int blx__views_read(struct blx__views *views, const struct blx__views_spec *spec,
	struct blx__views_head *ret_head, struct blx__buf *buf);

struct blx__views_scope {
	struct blx__key dir; /* all values of the view are at or below it */
	uint64_t declared;   /* the revision of its record */
};

/* ANY THREAD. Returns false if the view is not maintained. */
bool blx__views_scope(struct blx__views *views, const struct blx__views_spec *spec,
	struct blx__views_scope *ret_scope);

/* Compares all views with the result of a full scan of the tree, and costs as much. For tests. */
bool blx__views_are_right(struct blx__views *views, const struct blx__tree *tree);
size_t blx__views_count(struct blx__views *views);

#endif
