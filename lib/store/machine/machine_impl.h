/* SPDX-License-Identifier: Apache-2.0 */
/* Internals of the machine, shared by machine.c and the files machine_*.c. */
#ifndef BLX_MACHINE_MACHINE_IMPL_H
#define BLX_MACHINE_MACHINE_IMPL_H

#include "core/base/buf.h"
#include "core/base/rwlock.h"
#include "store/machine/session/callers.h"
#include "store/machine/image_impl.h"
#include "store/machine/keeps.h"
#include "store/machine/shard/ledger_command.h"
#include "store/machine/machine.h"
#include "store/record/service/unit_filter.h"
#include "store/machine/parsed.h"
#include "store/machine/quota.h"
#include "store/machine/region/region.h"
#include "store/machine/access/rights.h"
#include "store/machine/access/rights_log.h"
#include "store/machine/access/subjects.h"

struct blx__watcher {
	struct blx__machine_observer observer;
};

struct blx__machine {
	struct blx__rwlock lock;
	struct blx__image_meta meta;       /* under lock */
	struct blx__tree *tree;            /* under lock; owned reference */
	struct blx__callers callers;       /* under lock */
	struct blx__keeps keeps;           /* under lock */
	struct blx__quota quota;           /* read from the tree's settings */
	_Atomic uint32_t version;          /* likewise */
	bool removed;                      /* a condition failed; applying thread */
	uint64_t settled;                  /* work on conditions in this entry; applying thread */
	struct blx__rights_log rights_log; /* under lock */
	struct blx__rights *rights;        /* compiled from the tree; under lock; owned reference */
	bool settings_stale;               /* they changed: read them again; applying thread */
	/* Who asked for the command being applied; borrowed from the entry, applying thread. */
	const struct blx__subjects *subjects;
	uint64_t subject_runs;              /* the last number given to one; applying thread */
	const struct blx__command *command; /* being applied; borrowed, applying thread */
	struct blx__buf result;             /* of the command being applied; applying thread */
	blx_error refusal;                  /* why the command was refused; applying thread */
	struct blx__watcher watchers[BLX__OBSERVERS_MAX]; /* applying thread */
	unsigned watchers_count;
	/* Sets of watchers, with a bit for each. Applying thread. */
	unsigned watchers_of_all; /* those that want the changes of users' keys too */
	unsigned watchers_done;   /* those that skip the remaining changes of this transaction */
	struct blx__unit_filter units; /* applying thread */
	struct blx__parsed parsed;     /* of the entry being applied; applying thread */

	/* Copies for the checks of each write, which so need no lock. Written under it. */
	_Atomic int64_t time_ms; /* of meta */
	_Atomic bool has_rights;

	unsigned group;
	struct blx__tree *ledger; /* under lock; owned reference */
	uint32_t position;        /* of the command being applied, in its entry; applying thread */
	/* While the rest of a transaction is applied: the results of the other groups. Borrowed. */
	const struct blx__span *foreign;
	const struct blx__write_reply *vetoes; /* likewise; NULL: no branch is refused */
	struct blx__buf answer;                /* to a command of the ledger; applying thread */
	struct blx__holdings holdings;         /* read from the ledger; under lock */

	struct blx__region region; /* likewise */
	/* Built from the staged pieces in the ledger: the image, and its items with conditions.
	 * Owned references; NULL: none. Applying thread. */
	struct blx__tree *staged;
	struct blx__tree *staged_kept;
	/* The timeline needs no further run for this leader. 0 after a change of anything that
	 * decides that. Applying thread. */
	uint64_t noted_leader;
};

static inline void blx__machine_lock(struct blx__machine *machine)
{
	blx__rwlock_write_begin(&machine->lock);
}

static inline void blx__machine_unlock(struct blx__machine *machine)
{
	blx__rwlock_write_end(&machine->lock);
}

static inline void blx__machine_set_time(struct blx__machine *machine, int64_t time_ms)
{
	machine->meta.time_ms = time_ms;
	machine->time_ms = time_ms;
}

static inline struct blx__callers_now blx__machine_now(const struct blx__machine *machine)
{
	return (struct blx__callers_now){.time_ms = machine->meta.time_ms,
		.index = machine->meta.index,
		.position = machine->position,
		.subject = machine->subjects->number};
}

/* Applies a command of the ledger. Applying thread, under the lock. BLX_ENOMEM. */
typedef int blx__ledger_apply(struct blx__machine *machine, const struct blx__command *outer,
	struct blx__reply *ret_reply);

/* In machine_txn.c. Applies the commands that were parsed. The subjects and the position move on
 * with them. Applying thread; takes the lock. BLX_ENOMEM. */
int blx__machine_apply_parsed(struct blx__machine *machine, struct blx__entry *entry,
	uint32_t *position, blx__ledger_apply *ledger_apply, blx__reply_cb cb, void *cb_data);

/* The functions of the next six files run on the applying thread, under the lock. */

/* ---- machine_txn.c ---- */

/* These apply a transaction, and a transaction with a session. *ret_is_new: the reply is not that
 * of an earlier copy. They return 0 or BLX_ENOMEM. */
int blx__machine_apply_txn(struct blx__machine *machine, const struct blx__command *command,
	const struct blx__parsed_txn *txn, struct blx__reply *ret_reply);
int blx__machine_apply_write(struct blx__machine *machine, const struct blx__command *command,
	const struct blx__parsed_txn *txn, struct blx__reply *ret_reply, bool *ret_is_new);

/* The same for a transaction that was admitted. read_code: that of reading it; unless it is 0, the
 * transaction is left out. */
int blx__machine_change(struct blx__machine *machine, const struct blx__txn_reader *txn,
	int read_code, struct blx__reply *ret_reply);

/* Continues to check the conditions that are due. BLX_ENOMEM. */
int blx__machine_settle(struct blx__machine *machine);

/* Returns BLX__EMOVED, BLX__ELOCKED, or BLX_EINVAL with machine->refusal, unless this group may
 * apply the transaction now. The locks of attempt own do not count. */
int blx__machine_check_custody(struct blx__machine *machine, const struct blx__txn_reader *txn,
	const struct blx__attempt *own);

/* Checks the rules for records (machine/rules.h). */
int blx__machine_check_rules(
	struct blx__machine *machine, const struct blx__command *command, blx_error *error);

/* As blx__quota_admits(). The prepared parts hold their room. */
int blx__machine_check_quota(struct blx__machine *machine, const void *txn, size_t len);

/* Returns the reply with this code, and with the reason in machine->refusal if it has one. */
struct blx__reply blx__machine_refusal(const struct blx__machine *machine, int code);

/* Reports a change of the tree to the index of conditions, and to the observers. */
void blx__machine_take_change(
	struct blx__machine *machine, const struct blx__machine_change *change);

/* Ends the changes of one revision. BLX_ENOMEM. */
int blx__machine_revision_up(struct blx__machine *machine);
int blx__machine_read_settings(struct blx__machine *machine);

/* Writes machine->holdings to the ledger. BLX_ENOMEM. */
int blx__machine_store_holdings(struct blx__machine *machine);

/* ---- machine_commit.c and machine_move.c ---- */

/* These apply a command of the ledger, and write its answer to machine->answer. They return 0, the
 * code that refuses it, or BLX_ENOMEM. */
int blx__machine_commit(struct blx__machine *machine, const struct blx__command *outer,
	const struct blx__ledger_command *command);
int blx__machine_move(struct blx__machine *machine, const struct blx__ledger_command *command);

/* ---- machine_region.c and machine_follow.c ---- */

/* These apply a command of machine/region/region.h: any, and one with data. They return 0, the code
 * that refuses it, or BLX_ENOMEM. */
int blx__machine_change_region(struct blx__machine *machine, struct blx__span bytes);
int blx__machine_follow(struct blx__machine *machine, const struct blx__region_command *command);

/* Puts the item, which is borrowed, or with NULL removes the key. Reports the change. BLX_ENOMEM.
 */
int blx__machine_set(
	struct blx__machine *machine, const uint8_t *key, size_t len, struct blx__item *item);

/* Frees the room that the cluster's own migrations have reserved, with a revision if there is any.
 * BLX_ENOMEM. */
int blx__machine_end_reservations(struct blx__machine *machine);

/* These make the staged image the data, and drop it. BLX_ENOMEM. */
int blx__machine_install(struct blx__machine *machine);
int blx__machine_unstage(struct blx__machine *machine);

/* Reads the state and the staged image from the ledger. BLX_ECORRUPT, BLX_ENOMEM. */
int blx__machine_read_region(struct blx__machine *machine);
void blx__machine_staged_free(struct blx__machine *machine);

/* ---- machine_lineage.c ---- */

/* Puts a value at the next revision, and reports the change. BLX_ENOMEM. */
int blx__machine_put(struct blx__machine *machine, struct blx__span key, struct blx__span value);

/* Removes the merge base, and writes that of the present data if it is wanted. BLX_ENOMEM. */
int blx__machine_renew_base(struct blx__machine *machine, bool is_wanted);

/* Begins a run in the timeline, unless its last one is this leader's. Call before the commands of
 * an entry, without the lock. BLX_ENOMEM. */
int blx__machine_note_leader(struct blx__machine *machine, uint64_t leader);

/* ---- machine_v1.c ---- */

/* Applies the commands of an entry of format 1. Applying thread; takes the lock. BLX_ENOMEM. */
int blx__machine_apply_v1(struct blx__machine *machine, struct blx__entry *entry);

/* ---- machine_rights.c ---- */

/* Compiles the access rules of the tree. Applying thread, under the lock. BLX_ENOMEM. */
int blx__machine_compile_rights(struct blx__machine *machine);

/* Checks a transaction against the access rules. Sets *ret_bound to the number of values bound to
 * leases that it checked. Call on the applying thread, or with the lock. BLX_EPERM, BLX_ETOOBIG. */
int blx__machine_admit(const struct blx__machine *machine, const struct blx__pass *pass,
	const struct blx__subject *subject, const struct blx__command *command, size_t *ret_bound,
	blx_error *error);

#endif
