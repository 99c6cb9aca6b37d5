/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/scene/recovery.h"

#include "core/base/mem.h"
#include "store/record/cluster/recover.h"
#include "store/record/service/host_id.h"
#include "store/record/service/leftovers.h"

#include <string.h>

static bool has_member(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	return (node->claimed && !node->gone) ||
	       (scene->has_member != NULL && scene->has_member(node->name, scene->data));
}

/* Whether it is a member now does not matter: a removal stops no unit that stays. */
static bool is_host(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	if (node->facts.member == BLX__MEMBER_RECOVERED) {
		return true;
	}
	/* A client may have written a record under the name of a member that is no host. */
	return !node->power.lacks_units &&
	       (node->claimed ? node->lease_ms > 0
			      : blx__recovery_may_have_host(scene->tree, node->name));
}

/* A host that has joined is not off, whatever was said of its predecessor. */
static bool is_off(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	return node->former_units_off &&
	       !(node->facts.member == BLX__MEMBER_RECOVERED && has_member(scene, node));
}

/* Returns whether a report of the host's data is to be expected. */
static bool reports(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	return has_member(scene, node) && is_host(scene, node) && !node->evicted &&
	       !(is_off(scene, node) && node->health == BLX_HEALTH_FAILED);
}

static bool read_leftovers(const struct blx__scene *scene, const struct blx__scene_node *node,
	struct blx__leftovers *ret_leftovers)
{
	return blx__leftovers_read(scene->tree, node->name, ret_leftovers) == 0 &&
	       (uint64_t)ret_leftovers->recovery == scene->recovery.revision;
}

static bool is_awaited(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	struct blx__leftovers leftovers;

	return is_host(scene, node) && !is_off(scene, node) &&
	       (!read_leftovers(scene, node, &leftovers) || leftovers.has_units);
}

bool blx__scene_awaits_node(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	return scene->recovery.awaited != NULL && is_awaited(scene, node);
}

void blx__scene_recovery_update(struct blx__scene *scene)
{
	struct blx__scene_recovery *recovery = &scene->recovery;

	blx__scene_reports_finish(&scene->notes->reports);
	*recovery = (struct blx__scene_recovery){.revision = blx__recovery_revision(scene->tree)};
	if (recovery->revision == 0 || !blx__restore_is_waiting(scene->tree)) {
		return;
	}
	for (size_t i = 0; i < scene->nodes_count && recovery->awaited == NULL; i++) {
		recovery->awaited = is_awaited(scene, scene->nodes[i]) ? scene->nodes[i] : NULL;
	}
}

/* False: out of memory. */
static bool add_stamps(
	const struct blx__scene *scene, const char *node, const struct blx__leftovers *leftovers)
{
	struct blx__scene_stamps *stamps = blx__calloc(1, sizeof *stamps);
	struct blx__scene_stamps **end = &scene->notes->reports.stamps;
	char source[BLX__CLUSTER_ID_TEXT];

	if (stamps == NULL || blx__recovery_source(scene->tree, source) != 0) {
		blx__free(stamps);
		return false;
	}
	stamps->node = node;
	stamps->leftovers = *leftovers;
	for (size_t i = 0; i < leftovers->stamps_count; i++) {
		stamps->is_of_source[i] = strcmp(leftovers->stamps[i].cluster, source) == 0;
	}
	while (*end != NULL) {
		end = &(*end)->next;
	}
	*end = stamps;
	return true;
}

const struct blx__scene_reports *blx__scene_reports(const struct blx__scene *scene)
{
	struct blx__scene_reports *found = &scene->notes->reports;

	for (size_t i = 0; !found->is_known && i < scene->nodes_count; i++) {
		const struct blx__scene_node *node = scene->nodes[i];
		struct blx__leftovers leftovers;
		/* The report of a former member stays until its node is handed over. */
		bool is_unheard = !node->gone && read_leftovers(scene, node, &leftovers)
					  ? leftovers.stamps_count > 0 &&
						    !add_stamps(scene, node->name, &leftovers)
					  : reports(scene, node);

		if (is_unheard && found->unheard == NULL) {
			found->unheard = node;
		}
	}
	found->is_known = true;
	return found;
}
