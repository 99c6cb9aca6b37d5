/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Expires and renews leases on the leader. watch/leases.h does the counting.
 *
 * Why a renewal can be relied on: it is answered only after a round of reads.h that began
 * after it arrived is confirmed and applied. So no other leader was elected before the
 * renewal arrived. If a previous leader's entry revoked the lease, that entry has been applied by
 * then, and the answer is that the lease is gone. The renewal resets the time counted before it
 * arrived. A later leader gives the lease its full time to live from its election on, unless the
 * lease was overdue and has a checkpoint. So the answer waits until it has none
 * (group/checkpoints.h).
 *
 * Leases count leader time (group/leader_time.h). A process that was stopped, with all renewals
 * waiting in its sockets, therefore counts almost none of that time. An expired lease is revoked
 * one tick later at the earliest, by a transaction that requires it to be unchanged. Loop thread
 * only.
 */
#ifndef BLX_SERVE_KEEPER_H
#define BLX_SERVE_KEEPER_H

#include "cluster/serve/checkpoints_v6.h"
#include "cluster/serve/watches.h"
#include "store/request/request.h"
#include "store/watch/leases.h"

#include <stdbool.h>
#include <stdint.h>

/* Maximum number of revocations under way. Other expired leases wait until these have ended. They
 * are applied in one turn of the loop, and each takes 10 us with one value that is bound to it. */
#define BLX__KEEPER_ENDING_MAX 64

struct blx__keeper {
	struct blx__group *group;     /* borrowed */
	struct blx__watches *watches; /* borrowed; own the history that the keeper follows */
	struct blx__leases leases;
	struct blx__checkpoints_v6 checkpoints_v6;
	uint64_t term;         /* the term in which this member counts time; 0: it does not count */
	uint64_t ticked_ns;    /* the leader time that the leases have reached */
	uint64_t loads;        /* of the checkpoints, when the leases were resumed; 0: not yet */
	unsigned ending;       /* revocations under way */
	struct blx__post post; /* revokes more */
	uint64_t kept;         /* counters: leases renewed, leases revoked */
	uint64_t ended;
};

void blx__keeper_init(
	struct blx__keeper *keeper, struct blx__group *group, struct blx__watches *watches);
void blx__keeper_finish(struct blx__keeper *keeper);

/* Call after changes were applied: notes leases granted and revoked, if there are many changes. */
void blx__keeper_poll(struct blx__keeper *keeper);

/* Call on each tick of the node. */
void blx__keeper_tick(struct blx__keeper *keeper);

/* Leader only: notes a BLX__OP_LEASE_KEEP request, which then continues as a read. */
void blx__keeper_hear(struct blx__keeper *keeper, struct blx__request *request);

/* Answers the renewal. Call when this leader has been confirmed since the request arrived. */
void blx__keeper_answer(struct blx__keeper *keeper, struct blx__request *request);

#endif
