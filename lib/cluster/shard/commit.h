/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Commits a transaction whose keys are in several groups. The member that has accepted the write
 * coordinates. A learner may not, and delegates the write to the leader of the system group. Loop
 * thread only.
 *
 * One group is the home: the system group if it has a key, otherwise that of the least key.
 *
 *	1. PREPARE, in each other group: it locks the keys of its part, and returns what the part
 *	   would do. A lock in the way refuses the attempt, which is repeated. To avoid that, the
 *	   leader queues the command before it logs it (shard/wait_queue.h). commit_order.c keeps
 *	   these waits from forming a cycle.
 *	2. DECIDE, in the home: it applies the rest as an ordinary write, under the write's session.
 *	   The same command stores the verdict. This is the moment at which the whole takes effect.
 *	3. FINISH, in each other group: it applies the chosen branch, and unlocks.
 *
 * The caller has its answer after step 2. Until step 3, the locks keep out writes and linearizable
 * reads. Each key is thus locked, or changed, at the moment of the decision. So transactions are
 * strictly serializable, in the order of these moments (two-phase locking).
 *
 * The home stores no locks. That is why the system group is never prepared: its leases and deciders
 * never wait for another group.
 *
 * If the coordinator dies, the leader of each prepared group asks the home (shard/sweep.h). The
 * first verdict in the home's log counts, and a question writes "abort". A coordinator aborts on
 * its own only before it has sent DECIDE, or if DECIDE has reached no log.
 *
 * After DECIDE the locks stay until the home answers. So that a home without a majority blocks no
 * other group, the coordinator confirms its leader during step 1, and sends DECIDE only then. It
 * prepares nothing if it knows that one of the groups has no quorum.
 *
 * A write is applied once, because its reply is in the session of its home. Sessions move with
 * slots, so a retry finds the reply in its home or in a group that it prepares. For that, each
 * group must hold all keys that the attempt gives it, and the system group becomes the home only
 * after its key has arrived (route.c). A write of the deciders has no session, and is not repeated
 * once it may have been applied. All attempts of a write must choose their home by the same key:
 * two attempts with different homes could both pass the shared locks there, and both commit.
 *
 * A lock passes from one attempt to the next in two rounds of raft. So the coordinator collects the
 * transactions that only put the same keys outside their home, and starts them as a batch: attempts
 * with one home, one deadline and consecutive ids. They share their locks by these rules:
 *
 *	a. A part passes the locks of earlier attempts of its batch only if it overwrites existing
 *	   values, in shard keys without conditions. Earlier puts cannot change what it finds.
 *	b. The home commits an attempt only if it has committed the one before.
 *	c. A group that commits a part first commits the earlier parts of the batch, as b allows.
 *	d. No DECIDE is sent before all attempts have their votes. So a part that is older than a
 *	   committed one is no late copy, and c takes only such parts.
 */
#ifndef BLX_SHARD_COMMIT_H
#define BLX_SHARD_COMMIT_H

#include "cluster/shard/shards.h"
#include "store/machine/command.h"

static inline bool blx__commit_is_of_deciders(const struct blx__request *request)
{
	return request->op == BLX__OP_WRITE && request->subject.kind == BLX__SUBJECT_SYSTEM &&
	       blx__command_is_own(request->body, request->body_len);
}

/* Takes over a write. is_ahead: as for blx__shard_map_group(). */
void blx__commit_begin(struct blx__shards *shards, struct blx__request *request, bool is_ahead);

#endif
