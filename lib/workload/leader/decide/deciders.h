/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The deciders of the leader. In each look it asks all of them. A decider adds moves for what it
 * finds in the scene. What happens to a service is a rule of service/table.h. The other deciders
 * are the machines of migrations, jobs, deployments, VMs and nodes, and the upkeep of records.
 *
 * A new decider is a file with its function, a declaration here, and a line in blx__plan_all(). It
 * visits the entries that are due, so it must not act on a settled one (scene/settled.h). Pure.
 */
#ifndef BLX_PLAN_DECIDERS_H
#define BLX_PLAN_DECIDERS_H

#include "core/base/mem.h"
#include "workload/leader/decide/hand.h"
#include "workload/leader/decide/place/service.h"
#include "workload/leader/decide/stop_order.h"

/* Removes a host from the records of services when another member has taken its node. It comes
 * before all deciders that move services. */
void blx__plan_namesakes(const struct blx__scene *scene, struct blx__moves *moves);

/* Advances each migration by one step. */
void blx__plan_migrations(const struct blx__scene *scene, struct blx__moves *moves);

/* Takes the action of each service's rule (service/table.h): at most one move for a service.
 * Returns those whose rules ask for a migration. The caller frees the list. */
struct blx__relocations blx__plan_services(
	const struct blx__scene *scene, struct blx__moves *moves);

/* Requests these migrations, as far as their limits allow. */
void blx__plan_relocations(const struct blx__scene *scene, struct blx__relocations relocations,
	struct blx__moves *moves);

/* Keeps a reservation for each VM that has a node. It comes before blx__plan_vms(), so that a
 * client that waits for the VM's state finds the reservation that goes with it. */
void blx__plan_reservations(const struct blx__scene *scene, struct blx__moves *moves);

/* Makes the service of each VM follow its definition, and its state follow the service. */
void blx__plan_vms(const struct blx__scene *scene, struct blx__moves *moves);

/* Writes the outcome of each drain into its node's record. It comes last, because the moves of
 * other deciders depend on that record. */
void blx__plan_drain_outcomes(const struct blx__scene *scene, struct blx__moves *moves);

/* Moves services whose constraints no longer hold where they are, one at a time. */
void blx__plan_rebalance(const struct blx__scene *scene, struct blx__moves *moves);

/* Returns whether the service will leave the drained node before the drain's deadline. */
blx__will_leave blx__drain_will_leave;

/* Creates, replaces and ends the copies of deployments (copies/copies.h). On a drained node, a copy
 * stays for each service that is "after" it and will leave. */
void blx__plan_deployments(
	const struct blx__scene *scene, blx__will_leave *will_leave, struct blx__moves *moves);

/* Starts and stops the services of jobs. It must come before blx__plan_services(), which would fail
 * a run over that has begun. */
void blx__plan_jobs(const struct blx__scene *scene, struct blx__moves *moves);

/* Cleans up after nodes whose member left or was removed. */
void blx__plan_departed(const struct blx__scene *scene, struct blx__moves *moves);

/* Ends the wait that follows a recovery, once it is over for the service that takes the longest
 * to stop. */
void blx__plan_recovered(const struct blx__scene *scene, struct blx__moves *moves);

/* Corrects the fields of records and placements that follow from the owner and the reported
 * state, for services that this look has not changed otherwise. */
void blx__plan_words(const struct blx__scene *scene, struct blx__moves *moves);

/* Deletes the placements of services that a client has deleted without them. */
void blx__plan_orphans(const struct blx__scene *scene, struct blx__moves *moves);

/* Writes into the records of silent nodes that their sharded services are dead. */
void blx__plan_lapses(const struct blx__scene *scene, struct blx__moves *moves);

/* Corrects the uses of service/use.h, after hosts or clients have changed their services. */
void blx__plan_uses(const struct blx__scene *scene, struct blx__moves *moves);

/* Frees the addresses of removed VMs that no condition frees (vm/claims.h). */
void blx__plan_claims(const struct blx__scene *scene, struct blx__moves *moves);

/* Says in the records of services which node a first start waits for, and where the unit of a
 * stopped service runs (decide/gates.h). */
void blx__plan_gates(const struct blx__scene *scene, struct blx__moves *moves);

/* Ends the requests that need no step, such as a stop of a service that has no node. */
void blx__plan_outcomes(const struct blx__scene *scene, struct blx__moves *moves);

/* Asks all deciders. Earlier ones come first where two would move the same service. */
static inline void blx__plan_all(const struct blx__scene *scene, struct blx__moves *moves)
{
	struct blx__relocations relocations;

	blx__plan_lapses(scene, moves);
	if (scene->share.has_gaps) {
		return; /* not all that is on a node has a use (service/use.h) */
	}
	blx__plan_namesakes(scene, moves);
	blx__plan_migrations(scene, moves);
	blx__plan_jobs(scene, moves);
	relocations = blx__plan_services(scene, moves);
	blx__plan_relocations(scene, relocations, moves);
	blx__free(relocations.list);
	blx__plan_reservations(scene, moves);
	blx__plan_vms(scene, moves);
	if (!scene->share.is_remote) { /* their limits are for the whole cluster */
		blx__plan_rebalance(scene, moves);
		blx__plan_deployments(scene, blx__drain_will_leave, moves);
	}
	blx__plan_departed(scene, moves);
	blx__plan_recovered(scene, moves);
	blx__plan_words(scene, moves);
	blx__plan_orphans(scene, moves);
	blx__plan_uses(scene, moves);
	blx__plan_claims(scene, moves);
	blx__plan_gates(scene, moves);
	blx__plan_outcomes(scene, moves);
	blx__plan_drain_outcomes(scene, moves);
}

#endif
