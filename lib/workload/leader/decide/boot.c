/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/boot.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/record/service/use.h"

#include <string.h>

int64_t blx__lease_boot_of(const struct blx__tree *tree, const struct blx__host *node)
{
	bool is_known = node->lease_boot != 0 &&
			blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_BOOTS;

	return is_known ? node->lease_boot : 0;
}

static bool is_over(const struct blx__scene_node *node, const struct blx__scene *scene,
	int64_t silent_ns, int64_t stop_ms)
{
	int64_t lease_ms = node->lease_ms > 0 ? node->lease_ms : BLX__LEASE_MAX_MS;

	return silent_ns >= blx__fence_ns(lease_ms, stop_ms, scene->margin_ns);
}

/* The record of a sharded service may lack a longer promise, but none exceeds the stop timeout. */
static bool are_services_dead(
	const struct blx__scene *scene, const struct blx__scene_node *node, int64_t silent_ns)
{
	for (size_t i = 0; i < scene->services_count; i++) {
		const struct blx__scene_service *service = scene->services[i];
		bool may_run = !service->shared &&
			       blx__scene_last_node_of(scene, service) == node &&
			       (service->owner[0] != '\0' || !blx__scene_has_ended(service));

		if (may_run && !is_over(node, scene, silent_ns,
				       scene->share.is_sharded ? service->stop_agreed
							       : service->fence_ms)) {
			return false;
		}
	}
	return true;
}

/* This member's replica of another group may not show yet that the node has got a service. The use
 * of that service does. */
static bool are_uses_dead(
	const struct blx__scene *scene, const struct blx__scene_node *node, int64_t silent_ns)
{
	for (size_t i = 0; i < scene->uses_count; i++) {
		struct blx__service_use use;
		uint64_t revision;

		if (strcmp(scene->uses[i]->host, node->name) != 0) {
			continue;
		}
		if (blx__scene_read_as(
			    scene, &blx__use_record, scene->uses[i]->name, &use, &revision) != 0) {
			return false;
		}
		blx__free(use.extra);
		if (!is_over(node, scene, silent_ns, use.stop_agreed)) {
			return false;
		}
	}
	return true;
}

bool blx__boot_is_fenced(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	int64_t silent_ns = scene->kept_ago(node->name, scene->data);

	PRE(!scene->share.is_remote); /* only the leader of the system group hears renewals */

	return !scene->share.has_gaps && is_over(node, scene, silent_ns, 0) &&
	       are_services_dead(scene, node, silent_ns) && are_uses_dead(scene, node, silent_ns);
}

void blx__boot_replace(const struct blx__scene *scene, const struct blx__scene_node *node,
	int64_t boot, struct blx__moves *moves)
{
	BLX__CLEANUP_FREE struct blx__host *record = blx__malloc(sizeof *record);
	struct blx__hand hand;
	uint64_t revision;

	PRE(boot > 0);

	if (record == NULL ||
		blx__scene_read(scene, BLX_RECORD_HOST, node->name, record, &revision) != 0) {
		return;
	}
	if (record->lease_boot != boot && record->lease_boot != 0) {
		record->lease_boot = boot;
		blx__hand_begin_bare(&hand, scene);
		blx__hand_put(&hand, BLX_RECORD_HOST, node->name, record, revision);
		blx__hand_end(&hand, moves, node->name);
	}
	blx__free(record->extra);
}
