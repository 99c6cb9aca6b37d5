/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The state of a recovery: what the hosts of the former cluster may still run, after a restore, a
 * recovery from directories or a promotion. The other deciders ask here, and the table of services
 * has the answer as the holder "former". docs/design/leader.md has the rules. Pure.
 */
#ifndef BLX_PLAN_RECOVERY_H
#define BLX_PLAN_RECOVERY_H

#include "workload/leader/decide/scene/scene.h"

/* Sets scene->recovery. Call in each pass, when the scene has its nodes. */
void blx__recovery_update(struct blx__scene *scene);

/* Returns whether the cluster has the key BLX__RECOVER_FENCE_KEY. */
static inline bool blx__recovery_is_open(const struct blx__scene *scene)
{
	return scene->recovery.stage != BLX__RECOVERY_CLOSED;
}

/* Returns whether a host of the former cluster may run the service, whatever its record says. */
bool blx__recovery_holds(const struct blx__scene *scene, const struct blx__scene_service *service);

/* Returns whether a request to stop a service must stay without an outcome. */
bool blx__recovery_doubts_stop(const struct blx__scene *scene, int wanted, bool is_shared);

/* Returns the time until the former cluster's leases have ended, and with them each exclusive unit
 * with that stop timeout. The leader hears none of those hosts, so it counts the longest lease. */
int64_t blx__recovery_left_ns(const struct blx__scene *scene, int64_t stop_ms);

/* The same for the service that takes the longest to stop. */
int64_t blx__recovery_longest_left_ns(const struct blx__scene *scene);

/* ---- hosts ------------------------------------------------------------------------ */

/* What a node's name stands for in this cluster. Where several values fit, the first one counts. */
enum blx__former_member {
	BLX__FORMER_ABSENT,    /* no member has the name */
	BLX__FORMER_GIVEN_UP,  /* an operator has failed its node over */
	BLX__FORMER_JOINING,   /* the member has not claimed the node, and may never do so */
	BLX__FORMER_BARE,      /* the member runs no units, so it cannot see those of its host */
	BLX__FORMER_LEASELESS, /* its host has no lease, and touches no unit without one */
	BLX__FORMER_SILENT,    /* it is not Healthy */
	BLX__FORMER_LIVE,      /* none of these */
	BLX__FORMER_COUNT
};

struct blx__host_rule {
	const char *name;
	bool takes_word;   /* an operator's confirmation ends the wait */
	bool owes_data;    /* a first start waits until the host has reported its stamps */
	const char *cause; /* it follows the name of the node */
	const char *when;  /* the operator should run the command; it ends with a colon */
	const char *verb;  /* of that command, which takes the name of the node */
};

/* Returns the rule by which a restore waits for the node's host; NULL: it does not. */
const struct blx__host_rule *blx__recovery_awaits_host(
	const struct blx__scene *scene, const struct blx__scene_node *node);

/* Reads the node's report on what the former cluster has left. False: it has made none. */
bool blx__recovery_read_report(const struct blx__scene *scene, const struct blx__scene_node *node,
	struct blx__leftovers *ret_leftovers);

/* Returns whether that report is to be expected of a node that has made none. */
bool blx__recovery_expects_report(
	const struct blx__scene *scene, const struct blx__scene_node *node);

/* Returns whether the record of a node without a member must stay. */
bool blx__recovery_keeps_node(const struct blx__scene *scene, const struct blx__scene_node *node);

#endif
