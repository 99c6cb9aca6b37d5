/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/scene/recovery.h"

#include "store/record/cluster/recover.h"
#include "store/record/service/host_id.h"
#include "store/record/service/leftovers.h"

bool blx__scene_node_reports(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	if (node->evicted || node->power.lacks_units) {
		return false;
	}
	return node->claimed && !node->gone
		       ? node->lease_ms > 0
		       : scene->has_member != NULL && scene->has_member(node->name, scene->data);
}

/* The report of a former member stays until its node is handed over. */
static bool read_leftovers(const struct blx__scene *scene, const struct blx__scene_node *node,
	struct blx__leftovers *ret_leftovers)
{
	return !node->gone && blx__leftovers_read(scene->tree, node->name, ret_leftovers) == 0 &&
	       (uint64_t)ret_leftovers->recovery == scene->recovery.revision;
}

static bool is_awaited(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	struct blx__leftovers leftovers;

	if (node->facts.member == BLX__MEMBER_RECOVERED) {
		return !node->evicted;
	}
	return blx__scene_node_reports(scene, node) &&
	       (!read_leftovers(scene, node, &leftovers) || leftovers.has_units);
}

void blx__scene_recovery_update(struct blx__scene *scene)
{
	struct blx__scene_recovery *recovery = &scene->recovery;

	*recovery = (struct blx__scene_recovery){.revision = blx__recovery_revision(scene->tree)};
	if (recovery->revision == 0 || !blx__restore_is_waiting(scene->tree)) {
		return;
	}
	for (size_t i = 0; i < scene->nodes_count && recovery->awaited == NULL; i++) {
		recovery->awaited = is_awaited(scene, scene->nodes[i]) ? scene->nodes[i] : NULL;
	}
}

const struct blx__scene_recovery *blx__scene_recovery(struct blx__scene *scene)
{
	struct blx__scene_recovery *recovery = &scene->recovery;

	for (size_t i = 0; !recovery->is_known && i < scene->nodes_count; i++) {
		const struct blx__scene_node *node = scene->nodes[i];
		struct blx__leftovers leftovers;

		if (read_leftovers(scene, node, &leftovers)) {
			recovery->has_stamps = recovery->has_stamps || leftovers.stamps_count > 0;
		} else if (recovery->unheard == NULL && blx__scene_node_reports(scene, node)) {
			recovery->unheard = node;
		}
	}
	recovery->is_known = true;
	return recovery;
}
