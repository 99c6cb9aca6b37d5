/* SPDX-License-Identifier: Apache-2.0 */
/* What the hosts of a recovered cluster have reported (service/leftovers.h). Pure. */
#ifndef BLX_PLAN_RECOVERY_H
#define BLX_PLAN_RECOVERY_H

#include "core/base/mem.h"
#include "store/record/service/leftovers.h"
#include "workload/leader/decide/scene/scene.h"

/* A node's report, decoded once in a look. */
struct blx__scene_stamps {
	struct blx__scene_stamps *next; /* owned; in the order of the nodes */
	const char *node;               /* borrowed */
	struct blx__leftovers leftovers;
	bool is_of_source[BLX__LEFTOVER_STAMPS_MAX]; /* the cluster that was recovered wrote it */
};

static inline void blx__scene_reports_finish(struct blx__scene_reports *reports)
{
	while (reports->stamps != NULL) {
		struct blx__scene_stamps *first = reports->stamps;

		reports->stamps = first->next;
		blx__free(first);
	}
	*reports = (struct blx__scene_reports){.is_known = false};
}

/* Sets scene->recovery. Call in each look, when the scene has its nodes. */
void blx__scene_recovery_update(struct blx__scene *scene);

/* Reads the reports when a look first asks for them. */
const struct blx__scene_reports *blx__scene_reports(const struct blx__scene *scene);

/* Returns whether a restored cluster waits for that host. Only its report that no former unit runs
 * ends the wait, or the confirmation that it is off. */
bool blx__scene_awaits_node(const struct blx__scene *scene, const struct blx__scene_node *node);

/* Returns whether a host of the former cluster may run the service, whatever its record says. A
 * request to stop it has no outcome until then. */
static inline bool blx__scene_doubts_stop(
	const struct blx__scene *scene, int wanted, bool is_shared)
{
	return wanted == BLX_SERVICE_STOPPED &&
	       (scene->recovery.awaited != NULL || (scene->recovered && !is_shared));
}

#endif
