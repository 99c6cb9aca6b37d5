/* SPDX-License-Identifier: Apache-2.0 */
/*
 * With --checks, each service has a check, and one service starts after another. Processes hang or
 * fail single probes, and during the faults a unit may fail all its probes on one host.
 *
 * No migration may end on such a host, and no service may start before its dependency has been
 * ready. When the faults are over, no process may hang. finale.h has two more judges.
 */
#ifndef SIM_READINESS_H
#define SIM_READINESS_H

#include "cluster.h"
#include "store/record/table/structs.h"

struct sim_readiness {
	struct sim_cluster *cluster; /* borrowed */
	bool is_first_ready;         /* the service that the other one waits for */
};

/* Call when the cluster exists. */
void sim_readiness_begin(struct sim_readiness *readiness, struct sim_cluster *cluster);
void sim_readiness_calm(struct sim_readiness *readiness);

/* Gives the service of that unit its check and its order. */
void sim_readiness_define(struct blx__rng *rng, struct blx__service *service, unsigned unit);

/* Then declares its port, and may probe that instead of running a command. */
void sim_readiness_define_port(struct blx__rng *rng, struct blx__service *service, unsigned unit);
/* Makes that port "auto" for some services. */
void sim_readiness_assign_port(const struct sim_plan *plan, struct blx__service *service);

/* Some member was the first to apply this change of that unit's service. A record that does not
 * exist is zeroed. */
void sim_readiness_see(struct sim_readiness *readiness, unsigned unit,
	const struct blx__service *before, const struct blx__service *after);

#endif
