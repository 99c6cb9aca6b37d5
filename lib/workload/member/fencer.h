/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs the fence agents of other nodes on this host, as the leader orders, and ends the state Off
 * of this member's own node. record/cluster/fence_agent.h has the protocol. Loop thread only.
 */
#ifndef BLX_MEMBER_FENCER_H
#define BLX_MEMBER_FENCER_H

#include "core/base/list.h"
#include "workload/host/run/steward.h"

struct blx__fencer {
	struct blx__steward *steward; /* borrowed */
	struct blx__list runs;        /* owned */
	uint64_t revision;            /* records of nodes up to this one need nothing */
	bool is_returning;            /* a write of the own record is in flight */
};

void blx__fencer_init(struct blx__fencer *fencer, struct blx__steward *steward);
/* Call on each tick, and after entries were applied if the steward's nodes_due is set. */
void blx__fencer_poll(struct blx__fencer *fencer);
/* Call after the group and the table of units have closed. */
void blx__fencer_finish(struct blx__fencer *fencer);

#endif
