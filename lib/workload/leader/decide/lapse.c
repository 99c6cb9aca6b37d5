/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Fences silent hosts while services are sharded. Only the leader of the system group hears
 * renewals, and no host waits for another group before it uses a lease. So that leader writes into
 * the node's record what the others need to know:
 *
 *	lease_epoch   is greater than it has ever been
 *	fenced_stop   all exclusive units with at most this time to fence were dead at this write
 *
 * The write takes something from the host in the sense of loop/hosts.h, so each later lease comes
 * with a replica that has it. A host starts an exclusive service only if the service's lease_epoch
 * is not less than that of its node. A service with a lower one is therefore dead and stays so,
 * whatever the host's replica of its group says. Its group may give it away, or stamp it again if
 * the host returns first. Both depend on the record as it was read, so only one of them happens.
 */
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "workload/leader/decide/deciders.h"
#include "workload/leader/decide/scene/settled.h"

#include <string.h>

/* What the services of one node need. */
struct lapse {
	int64_t ago_ns; /* since its last renewal; 0: too short for any service */
	int64_t stop_ms;
	bool is_due;
};

static int64_t lease_ms_of(const struct blx__scene_node *node)
{
	return node->lease_ms > 0 ? node->lease_ms : BLX__LEASE_MAX_MS;
}

bool blx__lapse_is_silent(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	return scene->kept_ago(node->name, scene->data) >=
	       blx__fence_ns(lease_ms_of(node), 0, scene->margin_ns);
}

/* Returns whether any node has been silent for long enough. */
static bool find_silent(const struct blx__scene *scene, struct lapse *lapses)
{
	bool any = false;
	size_t i;

	for (i = 0; i < scene->nodes_count; i++) {
		const struct blx__scene_node *node = scene->nodes[i];

		if (blx__lapse_is_silent(scene, node)) {
			lapses[i].ago_ns = scene->kept_ago(node->name, scene->data);
			any = true;
		}
	}
	return any;
}

static void note_service(const struct blx__scene *scene, const struct blx__scene_service *service,
	struct lapse *lapses)
{
	const struct blx__scene_node *node = blx__scene_last_node_of(scene, service);
	struct lapse *lapse = node != NULL ? &lapses[node->index] : NULL;
	bool is_owned = service->owner[0] != '\0';

	if (lapse == NULL || lapse->ago_ns == 0 || service->shared ||
		(!is_owned && blx__scene_has_ended(service)) ||
		lapse->ago_ns <
			blx__fence_ns(lease_ms_of(node), service->fence_ms, scene->margin_ns)) {
		return;
	}
	if (service->fence_ms > lapse->stop_ms) {
		lapse->stop_ms = service->fence_ms;
	}
	/* Until the record says that the node has failed, the service's group would stamp it again.
	 */
	if (!blx__scene_has_lapsed(service, node) &&
		(!is_owned || node->facts.status == BLX_HOST_FAILED)) {
		lapse->is_due = true;
	}
}

static void fence(const struct blx__scene *scene, const struct blx__scene_node *node,
	int64_t stop_ms, struct blx__moves *moves)
{
	BLX__CLEANUP_FREE struct blx__host *info = blx__malloc(sizeof *info);
	int64_t next = (int64_t)scene->revision + 1; /* also greater than in a removed record */
	struct blx__hand hand;
	uint64_t revision;

	PRE(stop_ms > 0);

	if (info == NULL ||
		blx__scene_read(scene, BLX_RECORD_HOST, node->name, info, &revision) != 0) {
		return;
	}
	info->lease_epoch = next > info->lease_epoch ? next : info->lease_epoch + 1;
	info->fenced_stop = stop_ms;
	blx__hand_begin_bare(&hand, scene);
	blx__hand_put(&hand, BLX_RECORD_HOST, node->name, info, revision);
	blx__hand_end(&hand, moves, node->name);
	blx__free(info->extra);
}

void blx__plan_lapses(const struct blx__scene *scene, struct blx__moves *moves)
{
	BLX__CLEANUP_FREE struct lapse *lapses = NULL;
	const struct blx__scene_service *service;
	size_t i;

	if (!scene->share.is_sharded || scene->share.is_remote) {
		return;
	}
	lapses = blx__calloc(scene->nodes_count + 1, sizeof *lapses);
	if (lapses == NULL || !find_silent(scene, lapses)) {
		return;
	}
	BLX__FOREACH_DUE (service, scene, BLX__SCENE_SERVICES, true) {
		note_service(scene, service, lapses);
	}
	for (i = 0; i < scene->nodes_count && !blx__moves_full(moves); i++) {
		if (lapses[i].is_due) {
			fence(scene, scene->nodes[i], lapses[i].stop_ms, moves);
		}
	}
}
