/* SPDX-License-Identifier: Apache-2.0 */
/* Updates the scene from the tree, at the start of a scheduling pass. */
#include "core/base/assert.h"
#include "core/base/format.h"
#include "store/record/cluster/failover_times.h"
#include "workload/leader/decide/health.h"
#include "workload/leader/decide/place/newer_data.h"
#include "workload/leader/decide/scene/queue.h"
#include "workload/leader/decide/recovery.h"
#include "workload/leader/decide/scene/scene_entries.h"
#include "store/record/cluster/settings.h"

#include <string.h>

/* Forgets the moves of the last look. They may have failed. */
static void forget(struct blx__scene *scene)
{
	size_t i;

	scene->notes->has_model = false;
	scene->notes->backlog = 0;
	scene->notes->gates.is_known = false;
	blx__scene_reports_finish(&scene->notes->reports);
	scene->has_agents = false;
	scene->has_leavers = false;
	if (!scene->notes->has_taken && scene->rolls[BLX__SCENE_NODES].counted == 0) {
		return; /* a pass over 10,000 nodes takes half a millisecond */
	}
	scene->notes->has_taken = false;
	for (i = 0; i < scene->nodes_count; i++) {
		const struct blx__scene_node *node = scene->nodes[i];

		*node->notes = (struct blx__node_notes){.taken = false};
		scene->has_agents = scene->has_agents || node->power.digest != 0;
		scene->has_leavers =
			scene->has_leavers || blx__scene_has_open_drain(node) || node->gone;
	}
}

static int take_changes(struct blx__scene *scene, const struct blx__tree *tree, uint64_t more)
{
	struct blx__roll *rolls = scene->rolls;
	int rv = blx__queue_take_changes(scene, tree, more);

	scene->services = (void *)rolls[BLX__SCENE_SERVICES].list;
	scene->services_count = rolls[BLX__SCENE_SERVICES].count;
	scene->nodes = (void *)rolls[BLX__SCENE_NODES].list;
	scene->nodes_count = rolls[BLX__SCENE_NODES].count;
	scene->migrations = (void *)rolls[BLX__SCENE_MIGRATIONS].list;
	scene->migrations_count = rolls[BLX__SCENE_MIGRATIONS].count;
	scene->migrated = (void *)rolls[BLX__SCENE_MIGRATED].list;
	scene->migrated_count = rolls[BLX__SCENE_MIGRATED].count;
	scene->vms = (void *)rolls[BLX__SCENE_VMS].list;
	scene->vms_count = rolls[BLX__SCENE_VMS].count;
	scene->uses = (void *)rolls[BLX__SCENE_USES].list;
	scene->uses_count = rolls[BLX__SCENE_USES].count;
	scene->claims = (void *)rolls[BLX__SCENE_CLAIMS].list;
	scene->claims_count = rolls[BLX__SCENE_CLAIMS].count;
	scene->jobs = (void *)rolls[BLX__SCENE_JOBS].list;
	scene->jobs_count = rolls[BLX__SCENE_JOBS].count;
	scene->deployments = (void *)rolls[BLX__SCENE_DEPLOYMENTS].list;
	scene->deployments_count = rolls[BLX__SCENE_DEPLOYMENTS].count;
	scene->copies_count = rolls[BLX__SCENE_SERVICES].counted;
	return rv;
}

int blx__scene_look(struct blx__scene *scene, const struct blx__tree *tree, uint64_t revision,
	int64_t time_ns, blx__kept_ago kept_ago, void *data)
{
	int rv;

	PRE(kept_ago != NULL);
	PRE(scene->share.is_sharded == (scene->share.version != 0));

	scene->tree = tree;
	scene->kept_ago = kept_ago;
	scene->data = data;
	scene->revision = revision;
	scene->time_ns = time_ns;
	scene->notes->migrated_gone = 0;
	scene->notes->migrated_new = 0;
	scene->margin_ns = (int64_t)blx__failover_times_of(tree).margin_ns;
	scene->has_unit_reports = blx__unit_reports_are_allowed(tree);
	scene->has_waivers = blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_STAY;
	scene->has_colocations =
		blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_COLOCATION;
	scene->has_use_ports = blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_PROBES;
	scene->has_host_members =
		blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_HOST_MEMBERS;
	scene->has_outcomes = blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_OUTCOMES;
	scene->limits = blx__health_limits_of(tree);
	scene->drain_parallel = (size_t)blx__setting_of(tree, BLX__SETTING_DRAIN_PARALLEL);
	rv = take_changes(scene, tree, BLX__MARK_ALL);
	forget(scene);
	scene->has_agents = scene->has_agents &&
			    blx__setting_of(tree, BLX__SETTING_VERSION) >= BLX__FORMAT_FENCE_AGENTS;
	if (rv == 0) {
		blx__recovery_update(scene);
		blx__queue_refresh(scene);
	}
	return rv;
}

/* Discards what the scene has of services, if most of it may be outdated. */
static void drop_outdated(struct blx__scene *scene, uint64_t revision)
{
	blx__has_member has_member = scene->has_member;

	if (scene->revision != 0 && revision - scene->revision > BLX__SCENE_PORTION) {
		blx__scene_finish(scene);
		scene->has_member = has_member;
	}
}

bool blx__scene_prepare(struct blx__scene *scene, const struct blx__tree *tree, uint64_t revision)
{
	const char *dir = blx__scene_kinds[BLX__SCENE_SERVICES].dir;

	if (blx__tree_count_at(tree, (const uint8_t *)dir, strlen(dir)) <= BLX__SCENE_PORTION) {
		return true;
	}
	drop_outdated(scene, revision);
	scene->notes->has_model = false;
	if (scene->notes->model == NULL && blx_place_model_create(&scene->notes->model) != 0) {
		return true; /* the look does without */
	}
	scene->notes->model->gives_services = true;
	scene->revision = 0; /* of no look */
	return take_changes(scene, tree, BLX__SCENE_PORTION) != 0 ||
	       blx__model_grow(scene->notes->model, tree, revision, BLX__SCENE_PORTION) != 0 ||
	       !scene->rolls[BLX__SCENE_SERVICES].mark.is_partial;
}
