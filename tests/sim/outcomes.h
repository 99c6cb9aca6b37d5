/* SPDX-License-Identifier: Apache-2.0 */
/* Holds the stored outcomes of requests (service/outcome.h) against what the hosts have done. */
#ifndef SIM_OUTCOMES_H
#define SIM_OUTCOMES_H

#include "cluster.h"
#include "store/record/table/structs.h"

struct sim_outcomes {
	/* When a member first applied the open restart of the unit's service; 0: it has none. */
	uint64_t restart_ns[SIM_UNITS];
};

/* Call with each change of a service. */
void sim_outcomes_see(struct sim_outcomes *outcomes, struct sim_cluster *cluster, const char *name,
	const struct blx__service *before, const struct blx__service *after);

/* Returns whether a request is open, in a cluster that stores outcomes. */
bool sim_request_is_open(const struct sim_member *member, const struct blx__service *service);

#endif
