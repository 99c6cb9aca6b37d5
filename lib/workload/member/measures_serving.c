/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/member/measures_serving.h"

#include "workload/leader/decide/scene/scene_index.h"

/* A lost host of a large site must not make a scrape grow with its services. */
#define NAMED_MAX 100

/* The values of the label "cause". NULL: a service that is to run and is not ready has no such
 * cause on the leader. */
static const char *const labels[BLX__VERDICT_CAUSES] = {[BLX__BECAUSE_MIGRATING] = "migrating",
	[BLX__BECAUSE_LEAVING] = "leaving",
	[BLX__BECAUSE_UNPLACED] = "unplaced",
	[BLX__BECAUSE_FETCHING] = "fetching",
	[BLX__BECAUSE_STARTING] = "starting",
	[BLX__BECAUSE_RESTARTING] = "restarting",
	[BLX__BECAUSE_UNCHECKED] = "unchecked",
	[BLX__BECAUSE_BLOCKED] = "blocked",
	[BLX__BECAUSE_FAILED] = "failed",
	[BLX__BECAUSE_NOT_READY] = "not_ready",
	[BLX__BECAUSE_AWAITS_HOST] = "silent_host",
	[BLX__BECAUSE_NODE_DOUBTED] = "node_unconfirmed",
	[BLX__BECAUSE_NODE_UNFIT] = "node_unhealthy",
	[BLX__BECAUSE_LEASE_EXPIRED] = "lease_expired"};

enum blx__verdict_cause blx__serving_cause(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	const struct blx__scene_node *node =
		service->owner[0] != '\0' ? blx__scene_owner_of(scene, service)
		: service->facts.has_host ? blx__scene_last_node_of(scene, service)
					  : NULL;
	struct blx__node_facts facts = {.condition = BLX__NODE_MISSING};

	if (node != NULL) {
		facts = (struct blx__node_facts){.condition = node->condition,
			.member = node->facts.member,
			.lease_epoch = node->lease_epoch};
	}
	return blx__verdict_decide(service->facts, facts, 0);
}

/* Returns the number of ready copies. Sets *ret_cause to that of a copy that is not. */
static size_t count_ready(
	const struct blx__scene *scene, const char *deployment, enum blx__verdict_cause *ret_cause)
{
	size_t first;
	size_t count = blx__scene_find_copies(scene, deployment, &first);
	size_t ready = 0;

	*ret_cause = BLX__BECAUSE_UNPLACED;
	for (size_t i = first; i < first + count; i++) {
		const struct blx__scene_service *copy = scene->services[i];
		enum blx__verdict_cause cause = copy->copy_digest != 0
							? blx__serving_cause(scene, copy)
							: BLX__BECAUSE_UNMANAGED;

		ready += cause == BLX__BECAUSE_READY;
		if (labels[cause] != NULL && blx__verdict_of(*ret_cause) != BLX_VERDICT_DOWN) {
			*ret_cause = cause;
		}
	}
	return ready;
}

size_t blx__serving_count_missing(
	const struct blx__scene *scene, const struct blx__scene_deployment *deployment)
{
	enum blx__verdict_cause cause;
	size_t ready = count_ready(scene, deployment->name, &cause);

	return deployment->notes->wanted > ready ? deployment->notes->wanted - ready : 0;
}

static void name_unserved(
	const char *name, enum blx__verdict_cause cause, size_t *named, struct blx__metrics *out)
{
	if ((*named)++ < NAMED_MAX) {
		blx__metric_value(out, BLX__LABELS("name", name, "cause", labels[cause]), 1);
	}
}

void blx__serving_metrics(const struct blx__scene *scene, struct blx__metrics *out)
{
	int64_t counts[BLX__VERDICT_CAUSES] = {0};
	enum blx__verdict_cause cause;
	size_t named = 0;

	blx__metric_begin(out, BLX__GAUGE, "service_is_unserved",
		"1: the service, VM or deployment of that name is to run, but has no ready "
		"instance, "
		"for that cause. At most 100 names. Only on the leader.");
	for (size_t i = 0; scene != NULL && i < scene->deployments_count; i++) {
		const struct blx__scene_deployment *deployment = scene->deployments[i];

		if (deployment->notes->wanted > 0 &&
			count_ready(scene, deployment->name, &cause) == 0) {
			name_unserved(deployment->name, cause, &named, out);
		}
	}
	for (size_t i = 0; scene != NULL && i < scene->services_count; i++) {
		const struct blx__scene_service *service = scene->services[i];

		cause = blx__serving_cause(scene, service);
		counts[cause] += !service->is_job && !service->is_vip;
		if (labels[cause] != NULL && !service->is_job &&
			!blx__scene_has_deployment(service)) {
			name_unserved(service->name, cause, &named, out);
		}
	}
	blx__metric_begin(out, BLX__GAUGE, "services_unready",
		"Services, VMs and copies that are to run, but are not ready, by cause. "
		"Only on the leader.");
	for (size_t k = 0; scene != NULL && k < BLX__VERDICT_CAUSES; k++) {
		if (labels[k] != NULL) {
			blx__metric_value(out, BLX__LABELS("cause", labels[k]), counts[k]);
		}
	}
}
