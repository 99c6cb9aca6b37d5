/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Judges a host by whether it keeps its lease. A lapse is a lease that has expired before the host
 * could use the next one. The second lapse within the stable time puts the host on probation.
 * docs/design/fencing.md has the table of the states (record/cluster/probation.h).
 *
 * The node's record has the state, and the stable time is a wait with a checkpoint, so both outlast
 * elections. Probation only revokes services and refuses renewals. Neither can shorten a fence.
 * Pure.
 */
#ifndef BLX_PLAN_PROBATION_H
#define BLX_PLAN_PROBATION_H

#include "store/record/cluster/probation.h"
#include "workload/leader/decide/scene/scene.h"

/* The stable time, in units of health.failed_after or of the lease, whichever is longer. */
#define BLX__PROBATION_STABLE_FACTOR 10

/* The cause of a lapse that had ended when the leader learned of it. */
#define BLX__LEASE_RENEWED_LATE "a renewal came too late"

/* What the leader knows of a host's lease. All times are leader time. */
struct blx__lease_history {
	const char *fault;  /* why the host has no lease now; NULL: it may have one */
	int64_t renewed_ns; /* its last renewal in this term; 0: none */
	int64_t lapsed_ns;  /* when the leader last learned of a lapse that had ended; 0: never */
	int64_t grace_ns;   /* until then, an outage of the whole cluster explains any lapse */
};

/* Returns the next step of the node's state, and keeps its waits. Call it in each pass of the
 * leader of the system group, after the deciders of services. */
struct blx__probation_step blx__probation_judge(const struct blx__scene *scene,
	const struct blx__scene_node *node, const struct blx__lease_history *history);

/* Returns whether the owner gives up the service if another node can take it. */
bool blx__probation_wants_move(const struct blx__scene *scene, const struct blx__scene_node *owner,
	const struct blx__scene_service *service);

/* Returns whether its colocation may move too, and a node without probation fits. */
bool blx__probation_has_target(
	const struct blx__scene *scene, const struct blx__scene_service *service);

/* False if there is no such node. */
bool blx__scene_is_on_probation(const struct blx__scene *scene, const char *name);

#endif
