/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the invariants of each applied record of a service or a job, also of one by a client. */
#ifndef SIM_INVARIANTS_H
#define SIM_INVARIANTS_H

#include "cluster.h"
#include "store/watch/history.h"

/* Some member was the first to apply this. */
void sim_invariants_see(struct sim_cluster *cluster, const struct blx__change *change);

#endif
