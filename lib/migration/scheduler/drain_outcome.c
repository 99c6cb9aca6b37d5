/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes the outcome of a drain into its node's record.
 *
 *	Pending    something will leave the node without an operator
 *	Failed     all that is left needs an operator. The drain continues when the cause is gone
 *	Done       no service is on the node, or on its way to it or from it
 *	Overruled  the drain was ended before it was done
 */
#include "core/base/format.h"
#include "core/base/mem.h"
#include "core/base/presence.h"
#include "migration/scheduler/drain.h"
#include "store/record/service/on_node.h"
#include "store/record/service/use.h"
#include "store/record/table/names.h"
#include "workload/leader/decide/colocation/members.h"
#include "workload/leader/decide/deciders.h"
#include "workload/leader/decide/scene/scene_index.h"

#include <stdio.h>

struct outcome {
	int result; /* enum blx__result */
	char cause[BLX__DETAIL_MAX];
};

/* Without memory, it may have. */
static bool has_left(
	const struct blx__scene *scene, const struct blx__scene_service *service, const char *node)
{
	BLX__CLEANUP_FREE struct blx__service *record = blx__malloc(sizeof *record);
	uint64_t revision;

	if (record == NULL ||
		blx__scene_read(scene, BLX_RECORD_SERVICE, service->name, record, &revision) != 0) {
		return true;
	}
	blx__free(record->extra);
	return blx__service_has_left(record, node);
}

static enum blx__presence presence_of(const struct blx__scene *scene,
	const struct blx__scene_service *service, const struct blx__scene_node *node)
{
	const struct blx__scene_migration *migration =
		service->migration[0] != '\0'
			? blx__roll_find(&scene->rolls[BLX__SCENE_MIGRATIONS], service->migration)
			: NULL;
	struct blx__presence_facts facts = {.node = service->node,
		.owner = service->owner,
		.seen_node = service->seen_node,
		.is_seen_running = service->seen == BLX_SERVICE_RUNNING,
		.is_seen_ended = blx__scene_has_ended(service),
		.has_left = service->left_count > 0 && has_left(scene, service, node->name),
		.from = migration != NULL ? migration->record.from : "",
		.to = migration != NULL ? migration->record.to : "",
		.is_node_failed = node->facts.status == BLX_HOST_FAILED};

	return blx__presence_of(&facts, node->name);
}

/* Returns why the service stays on its node until an operator acts; NULL: it will leave. */
static const char *obstacle_of_placed(const struct blx__scene *scene,
	const struct blx__scene_service *service, const struct blx__scene_node *node,
	char space[BLX__DETAIL_MAX])
{
	const struct blx__scene_deployment *deployment =
		blx__scene_has_deployment(service) ? blx__scene_deployment_of(scene, service)
						   : NULL;

	if (!blx__scene_is_managed(service)) {
		return "is not run by the cluster";
	}
	if (service->wanted != BLX_SERVICE_RUNNING || service->is_job || service->is_withdrawn ||
		blx__colocation_is_migrating(scene, service)) {
		return NULL;
	}
	if (service->is_suspended || node->maintenance) {
		return "is in maintenance";
	}
	if (node->is_lost) {
		return service->awaits_host ? "waits for its silent host" : NULL;
	}
	if (node->drain_deadline != 0 || node->shutting_down) {
		return NULL;
	}
	if (blx__scene_has_deployment(service)) {
		/* The address follows the copies, which say whether the drain goes on. */
		return deployment != NULL && deployment->notes->is_waiting ? "cannot be replaced"
									   : NULL;
	}
	if (service->state == BLX_SERVICE_STARTING) {
		return service->reason != BLX_REASON_NONE ? "does not finish its start" : NULL;
	}
	return blx__drain_obstacle(scene, service, space);
}

static const char *obstacle_of_moving(const struct blx__scene_service *service)
{
	if (service->migration[0] != '\0') {
		return NULL; /* each of its states has a deadline */
	}
	if (service->reason == BLX_REASON_NODE_SILENT) {
		return "waits for its silent host";
	}
	return service->reason == BLX_REASON_STOP_FAILED ||
			       service->reason == BLX_REASON_MANAGER_SILENT
		       ? "does not stop"
		       : NULL;
}

static void add_service(const struct blx__scene *scene, const struct blx__scene_service *service,
	const struct blx__scene_node *node, struct outcome *outcome)
{
	enum blx__presence presence = presence_of(scene, service, node);
	char space[BLX__DETAIL_MAX];
	const char *obstacle;

	if (presence == BLX__PRESENCE_NONE) {
		return;
	}
	obstacle = presence == BLX__PRESENCE_PLACED
			   ? obstacle_of_placed(scene, service, node, space)
			   : obstacle_of_moving(service);
	if (obstacle == NULL) {
		*outcome = (struct outcome){.result = BLX__RESULT_PENDING};
	} else if (outcome->result == BLX__RESULT_DONE) {
		outcome->result = BLX__RESULT_FAILED;
		if (snprintf(outcome->cause, sizeof outcome->cause, "%s %s", service->name,
			    obstacle) >= (int)sizeof outcome->cause) {
			blx__text_cut_whole(outcome->cause);
		}
	}
}

/* If the use cannot be read, it may have. */
static bool has_node(const struct blx__scene *scene, const char *name, const char *node)
{
	struct blx__service_use use;
	uint64_t revision;

	if (blx__scene_read_as(scene, &blx__use_record, name, &use, &revision) != 0) {
		return true;
	}
	blx__free(use.extra);
	return strcmp(use.node, node) == 0;
}

/* The scene may lack a step of another group, but it has the use that the step wrote. A failed host
 * confirms no stop, so a use there counts only until the service has lost the node. */
static bool is_in_use(const struct blx__scene *scene, const struct blx__scene_node *node)
{
	for (size_t i = 0; scene->share.is_sharded && i < scene->uses_count; i++) {
		if (strcmp(scene->uses[i]->host, node->name) == 0 &&
			(node->facts.status != BLX_HOST_FAILED ||
				has_node(scene, scene->uses[i]->name, node->name))) {
			return true;
		}
	}
	return false;
}

/* All that the cluster runs on a drained node is due. So only the step to Done visits every
 * service, and finds those that a client has put on the node. */
static struct outcome judge_drain(
	const struct blx__scene *scene, const struct blx__scene_node *node)
{
	struct outcome outcome = {.result = BLX__RESULT_DONE};
	const struct blx__scene_service *service;

	BLX__FOREACH_DUE (
		service, scene, BLX__SCENE_SERVICES, outcome.result != BLX__RESULT_PENDING) {
		if (blx__scene_is_managed(service)) {
			add_service(scene, service, node, &outcome);
		}
	}
	if (outcome.result != BLX__RESULT_DONE || node->drain_result == BLX__RESULT_DONE) {
		return outcome;
	}
	for (size_t i = 0; outcome.result == BLX__RESULT_DONE && i < scene->services_count; i++) {
		add_service(scene, scene->services[i], node, &outcome);
	}
	if (outcome.result == BLX__RESULT_DONE && is_in_use(scene, node)) {
		outcome.result = BLX__RESULT_PENDING;
	}
	return outcome;
}

static void write_outcome(const struct blx__scene *scene, const struct blx__scene_node *node,
	const struct outcome *outcome, struct blx__moves *moves)
{
	BLX__CLEANUP_FREE struct blx__host *record = NULL;
	struct blx__hand hand;
	uint64_t revision;

	if (outcome->result == node->drain_result && outcome->result != BLX__RESULT_FAILED) {
		return;
	}
	record = blx__malloc(sizeof *record);
	if (record == NULL ||
		blx__scene_read(scene, BLX_RECORD_HOST, node->name, record, &revision) != 0) {
		return;
	}
	/* Compares bytes, not meanings, to find out whether a write would change anything. */
	if (record->drain_result != outcome->result ||
		memcmp(record->drain_cause, outcome->cause, strlen(outcome->cause) + 1) != 0) {
		record->drain_result = outcome->result;
		memcpy(record->drain_cause, outcome->cause, sizeof record->drain_cause);
		blx__hand_begin_bare(&hand, scene);
		blx__hand_put(&hand, BLX_RECORD_HOST, node->name, record, revision);
		blx__hand_end(&hand, moves, NULL);
	}
	blx__free(record->extra);
}

void blx__plan_drain_outcomes(const struct blx__scene *scene, struct blx__moves *moves)
{
	if (!scene->has_leavers || scene->share.is_remote ||
		blx__setting_of(scene->tree, BLX__SETTING_VERSION) < BLX__FORMAT_OUTCOMES) {
		return;
	}
	for (size_t i = 0; i < scene->nodes_count && !blx__moves_full(moves); i++) {
		const struct blx__scene_node *node = scene->nodes[i];
		struct outcome outcome = {.result = BLX__RESULT_OVERRULED};

		if (node->gone || !blx__scene_has_open_drain(node)) {
			continue;
		}
		if (node->draining) {
			outcome = judge_drain(scene, node);
		}
		write_outcome(scene, node, &outcome, moves);
	}
}
