/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The leader's lease for consistent reads (Raft dissertation 6.4.1). While it holds, no other
 * leader can have been elected, so the leader answers without asking the voters. Off by
 * default.
 *
 * The lease does not depend on raft's own timers. A round of reads.h also asks each voter for
 * a promise. For P = election_timeout * 3/4 after the question arrived, by its own monotonic
 * clock, the voter neither votes nor asks for votes. The only exception is an election that
 * its leader told it to start (guard_vote.c). With the promises of a majority, including the
 * leader's own, the lease holds for 3/4 of P. That time counts from the moment the round's
 * index was noted, by the leader's clock. Any new leader needs the vote of a member that
 * promised.
 *
 * Conditions:
 *
 *   1. No monotonic clock runs more than BLX__CLOCK_DRIFT_PERCENT faster or slower
 *      than true time over P: 3/4 P / (1 - d) <= P / (1 + d) holds up to d = 1/7.
 *      A host whose clock stops while it is suspended (a suspended guest) violates
 *      that bound and must not use leases.
 *   2. A leader that transfers leadership first drops its lease, and takes no other
 *      in that term. Its successor is elected despite the promises.
 *   3. A voter that restarts has forgotten its promise, so it does not vote for P.
 *      Before it promises for the first time it makes a mark durable. A restart
 *      without the option therefore also keeps quiet once.
 *   4. A new configuration ends the lease, because its majorities may not overlap
 *      with the old ones.
 *   5. Reads under the lease return what is applied here. A write is acknowledged
 *      only after this leader, or a previous one, has applied it. The lease
 *      therefore starts when the round's index is applied here.
 */
#ifndef BLX_GROUP_READ_LEASE_H
#define BLX_GROUP_READ_LEASE_H

#include "core/base/error.h"
#include "core/os/files.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct blx__group;

#define BLX__CLOCK_DRIFT_PERCENT 10

/* A round that a majority confirmed with promises. */
struct blx__read_round {
	uint64_t term;
	uint64_t index;      /* its read index */
	uint64_t conf_index; /* of the configuration that the majority belongs to */
	uint32_t promise_ms; /* what was promised; the election timeout may change afterwards */
	uint64_t noted_ns;   /* when its index was noted, which is before any promise */
};

struct blx__read_lease {
	struct blx__group *group;     /* borrowed */
	uint64_t barred_term;         /* no lease is taken in this term */
	struct blx__read_round round; /* the round that the lease is based on */
	bool waiting;                 /* until round.index is applied */
	_Atomic uint64_t until_ns;    /* ANY THREAD; 0: no lease */
};

void blx__read_lease_init(struct blx__read_lease *lease, struct blx__group *group);

/* Returns the promise to ask voters for in a new round. 0: none. */
uint32_t blx__read_lease_promise_ms(const struct blx__read_lease *lease);

/* Returns how long a lease holds that is based on promises of promise_ms. */
uint64_t blx__read_lease_ns(uint32_t promise_ms);

/* Promises not to vote for promise_ms, if this member can keep that promise. Returns whether
 * it promised. */
bool blx__read_lease_promise(struct blx__read_lease *lease, uint32_t promise_ms);

void blx__read_lease_take(struct blx__read_lease *lease, const struct blx__read_round *round);

/* The replica has applied all entries up to `applied`. */
void blx__read_lease_applied(struct blx__read_lease *lease, uint64_t applied);

/* Call when role, term or configuration may have changed. */
void blx__read_lease_on_change(struct blx__read_lease *lease);

/* Drops the lease and takes no other in this term. Call before a leadership transfer. */
void blx__read_lease_bar(struct blx__read_lease *lease);

/* Drops the lease, because the member has failed or is shutting down. */
void blx__read_lease_end(struct blx__read_lease *lease);

/* ANY THREAD: returns whether a read of this replica is linearizable now. */
bool blx__read_lease_holds(struct blx__read_lease *lease);

/*
 * Call at start, before any promise. If leases are in use, makes a mark of that durable.
 * *ret_quiet: the previous run may have made promises, so this member must not vote yet.
 * Blocks.
 */
int blx__read_lease_open(const struct blx__files *files, const char *data_dir, bool in_use,
	bool *ret_quiet, blx_error *error);

#endif
