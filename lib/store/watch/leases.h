/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The leases of the store as the leader counts them: which exist, and when each expires. The
 * struct follows the history of changes. The caller advances its clock, and leaves it unchanged
 * while time must not count. Pure; one thread.
 */
#ifndef BLX_WATCH_LEASES_H
#define BLX_WATCH_LEASES_H

#include "core/base/error.h"
#include "core/base/hash.h"
#include "core/base/heap.h"
#include "core/base/list.h"
#include "core/base/table.h"
#include "store/kv/tree.h"
#include "store/watch/history.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A lease runs longer than its time to live by this fraction (1/8), because the leader's clock may
 * run faster than the holder's. */
#define BLX__LEASE_DRIFT_PART 8

/* A lease is overdue when it was not renewed for 2/5 of its time to live, so a holder that renews
 * after a third never is. A holder that has waited longer before gets that time, and an eighth
 * more. A lease that was never renewed is overdue after this time at the latest. */
#define BLX__LEASE_OVERDUE_MAX_MS 300000

/* A lease is long if its time to live exceeds this. */
#define BLX__LEASE_LONG_MS 10000

/* Tells that a lease which was returned as overdue, or resumed, is renewed, rewritten or gone. */
typedef void (*blx__lease_forget_cb)(uint64_t id, uint64_t revision, void *data);

struct blx__leases {
	struct blx__table table;     /* by id */
	struct blx__heap order;      /* the same leases, by when they expire */
	struct blx__heap overdue;    /* some of them, by when they become overdue */
	uint64_t era;                /* of the checkpoints in records that count */
	uint64_t patience_ns;        /* no lease is overdue before this time */
	blx__lease_forget_cb forget; /* may be NULL. It must not call these functions */
	void *data;
	uint64_t began;                /* the revision of blx__leases_begin() */
	struct blx__list over;         /* those whose revocation has failed */
	struct blx__hash_key hash_key; /* of the table; set it while the table is empty */
	uint64_t clock_ns;             /* only time that counts */
	uint64_t seen;                 /* the revision up to which changes are known */
	uint64_t looked_ns;            /* the clock at the last call of blx__leases_due() */
	uint64_t over_ns;              /* and at the call before that */
};

/* An expired lease. */
struct blx__lease_due {
	uint64_t id;
	uint64_t revision; /* of its value */
};

/* The wait for the renewal of a lease. */
struct blx__lease_wait {
	uint64_t id;
	uint64_t revision; /* of its value */
	uint64_t spent_ns;
	uint64_t length_ns;
	bool is_long;
};

void blx__leases_finish(struct blx__leases *leases); /* a zeroed struct is empty */

/* Loads the leases in the tree of that revision. Each has its full time from now, less a
 * checkpoint in its record. BLX_ENOMEM: the struct is empty. */
int blx__leases_begin(struct blx__leases *leases, const struct blx__tree *tree, uint64_t revision);

/* Applies the changes since the last call. After BLX_ECOMPACTED or BLX_ENOMEM, call
 * blx__leases_begin() again. */
int blx__leases_follow(struct blx__leases *leases, const struct blx__history *history);

/* Advances the clock by time that counts. */
void blx__leases_pass(struct blx__leases *leases, uint64_t ns);

/* Renews the lease for its full time from now. False: there is no such lease, or
 * blx__leases_due() has already returned it. */
bool blx__leases_keep(struct blx__leases *leases, uint64_t id);
bool blx__leases_has(const struct blx__leases *leases, uint64_t id);

/* Returns up to max leases that had expired at the previous call, and still are expired. Each is
 * returned once. A renewal that arrives between the two calls thus still takes effect. The call
 * visits no other leases. */
size_t blx__leases_due(struct blx__leases *leases, struct blx__lease_due *ret_due, size_t max);

/* Returns up to max further leases that the last call of blx__leases_due() could have returned. */
size_t blx__leases_more(struct blx__leases *leases, struct blx__lease_due *ret_due, size_t max);

/* The lease could not be revoked. Lets blx__leases_due() return it again. */
void blx__leases_again(struct blx__leases *leases, uint64_t id);

/* ---- for the checkpoints of cluster/group/checkpoints.h ---- */

/* Returns true once for each lease that has become overdue. */
bool blx__leases_overdue(struct blx__leases *leases, struct blx__lease_wait *ret_wait);

/* Lets blx__leases_overdue() return the lease again after that time, which is above 0. */
void blx__leases_postpone(struct blx__leases *leases, uint64_t id, uint64_t delay_ns);

/* Makes each lease overdue after patience_ns that is older than blx__leases_begin(), has not been
 * renewed since, and would otherwise leave less than patience_ns of term_ns for its checkpoint. */
void blx__leases_hasten(struct blx__leases *leases, uint64_t term_ns);

/* Continues the wait of an earlier leader, and sets its length. Returns false if the lease has been
 * renewed, rewritten or removed. */
bool blx__leases_resume(struct blx__leases *leases, struct blx__lease_wait *wait);

/* Returns the revision of the lease's value. 0: there is no such lease. */
uint64_t blx__leases_revision(const struct blx__leases *leases, uint64_t id);

/* ---- for the checkpoints in a lease's record, of cluster/serve/checkpoints_v6.h ---- */

/* In place of blx__leases_overdue(). Returns true for a long lease when it becomes overdue, and
 * again after each 2/5 of its time to live, or BLX__LEASE_OVERDUE_MAX_MS. Call
 * blx__leases_written() after the write. */
bool blx__leases_checkpoint_due(struct blx__leases *leases, struct blx__lease_wait *ret_wait);

/* Returns true if the lease has one, and no removal is in flight. Call blx__leases_written() after
 * the removal. */
bool blx__leases_checkpoint_stale(struct blx__leases *leases, uint64_t id);

/* The write of the lease's record has ended, with any result. */
void blx__leases_written(struct blx__leases *leases, uint64_t id);

/* Returns false if the lease has a checkpoint, of whatever era, or a write in flight. */
bool blx__leases_is_clear(const struct blx__leases *leases, uint64_t id);

#endif
