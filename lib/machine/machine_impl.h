/* SPDX-License-Identifier: Apache-2.0 */
/* Internals of the machine, shared by machine.c and machine_rights.c. */
#ifndef BLX_MACHINE_MACHINE_IMPL_H
#define BLX_MACHINE_MACHINE_IMPL_H

#include "base/buf.h"
#include "base/rwlock.h"
#include "machine/callers.h"
#include "machine/image_impl.h"
#include "machine/keeps.h"
#include "machine/machine.h"
#include "machine/quota.h"
#include "machine/rights.h"
#include "machine/rights_log.h"
#include "machine/subjects.h"

struct blx__watcher {
	struct blx__machine_observer observer;
	bool done; /* skips the remaining changes of this transaction */
};

struct blx__machine {
	struct blx__rwlock lock;
	struct blx__image_meta meta;       /* under lock */
	struct blx__tree *tree;            /* under lock; owned reference */
	struct blx__callers callers;       /* under lock */
	struct blx__keeps keeps;           /* under lock */
	struct blx__quota quota;           /* read from the tree's settings */
	uint32_t version;                  /* likewise; under lock */
	bool removed;                      /* a condition failed; applying thread */
	uint64_t settled;                  /* work on conditions in this entry; applying thread */
	struct blx__rights_log rights_log; /* under lock */
	struct blx__rights *rights;        /* compiled from the tree; under lock; owned reference */
	bool settings_stale;               /* they changed: read them again; applying thread */
	/* Who asked for the command being applied; borrowed from the entry, applying thread. */
	const struct blx__subjects *subjects;
	const struct blx__command *command; /* being applied; borrowed, applying thread */
	struct blx__buf result;             /* of the command being applied; applying thread */
	blx_error refusal;                  /* why the command was refused; applying thread */
	struct blx__watcher watchers[BLX__OBSERVERS_MAX]; /* applying thread */
	unsigned watchers_count;
};

static inline void blx__machine_lock(struct blx__machine *machine)
{
	blx__rwlock_write_begin(&machine->lock);
}

static inline void blx__machine_unlock(struct blx__machine *machine)
{
	blx__rwlock_write_end(&machine->lock);
}

/* ---- machine_rights.c ---- */

/* Compiles the access rules of the tree. Applying thread, under the lock. BLX_ENOMEM. */
int blx__machine_compile_rights(struct blx__machine *machine);

/* Checks a transaction against the access rules. Sets *ret_bound to the number of values bound to
 * leases that it checked. Call on the applying thread, or with the lock. BLX_EPERM, BLX_ETOOBIG. */
int blx__machine_admit(const struct blx__machine *machine, const struct blx__pass *pass,
	const struct blx__subject *subject, const struct blx__command *command, size_t *ret_bound,
	blx_error *error);

#endif
