/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An operator who upgrades a cluster to a later version of the formats. While there are faults,
 * members are upgraded and downgraded at random, but one of them stays old. Afterwards all are
 * upgraded one by one under load, and the cluster version must rise. With services, every other
 * seed does that while there are still faults.
 */
#ifndef SIM_UPGRADER_H
#define SIM_UPGRADER_H

#include "cluster.h"
#include "store/watch/history.h"

#include <stdbool.h>
#include <stddef.h>

struct sim_upgrader {
	struct sim_cluster *cluster; /* borrowed */
	struct blx__rng rng;
	struct sim_event next;
	unsigned last;       /* member that stays old as long as there are faults */
	uint64_t version;    /* of the cluster, as committed; 0: not written yet */
	bool finishing;      /* upgrades only */
	uint64_t upgrades;   /* counter */
	uint64_t downgrades; /* counter */
};

void sim_upgrader_init(struct sim_upgrader *upgrader, struct sim_cluster *cluster);

/* Does nothing unless the plan has upgrades. */
void sim_upgrader_begin(struct sim_upgrader *upgrader);
void sim_upgrader_finish(struct sim_upgrader *upgrader);

/* Some member was the first to apply this. It must not be newer than the cluster version. */
void sim_upgrader_see(struct sim_upgrader *upgrader, const struct blx__change *change);

/* Returns whether all members are new and the cluster version has risen, or says what is
 * missing. */
bool sim_upgrader_done(const struct sim_upgrader *upgrader, char *ret_why, size_t size);

#endif
