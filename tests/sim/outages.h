/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Faults of one host that last until somebody mends them. With --site, those of
 * SIM_FAULTS_OF_SITES come and go among all other faults. drills.h inflicts each on a quiet
 * cluster.
 */
#ifndef SIM_OUTAGES_H
#define SIM_OUTAGES_H

#include "nemesis.h"

/* Those that sim_outage_begin() knows. */
#define SIM_FAULTS_LASTING                                                                         \
	(SIM_FAULTS_OF_SITES | SIM_FAULT_ISOLATE | SIM_FAULT_POWER | SIM_FAULT_FULL)

struct sim_outage {
	enum sim_fault fault;
	struct sim_member *host; /* borrowed; NULL: the fault is mended */
	unsigned unit;           /* that loses its program, its user or its port */
};

/* A process of the unit exits before another server takes its port. */
void sim_outage_begin(struct sim_outage *outage, struct blx__rng *rng);
void sim_outage_end(struct sim_outage *outage);

/* Returns one of the faults, of which there must be any. */
enum sim_fault sim_outage_pick(struct blx__rng *rng, unsigned faults);

struct sim_outages {
	struct sim_nemesis *nemesis; /* borrowed; counts these faults, too */
	struct blx__rng rng;
	struct sim_outage outage; /* one at a time */
	struct sim_event next;    /* its end, or the beginning of the next one */
};

void sim_outages_begin(struct sim_outages *outages, struct sim_nemesis *nemesis);
void sim_outages_end(struct sim_outages *outages);

#endif
