/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/place/vip.h"

#include "core/base/assert.h"
#include "store/record/cluster/probation.h"
#include "store/record/deployment/vip.h"
#include "workload/leader/decide/scene/scene_index.h"

#include <stdio.h>
#include <string.h>

/* Leaves space in a detail for the name of the node. */
#define REFUSAL_SIZE 160

/* How good a node is for the address. */
enum grade {
	NO_COPY,
	NOT_READY, /* also any node that cannot get the address */
	LAST_RESORT,
	ON_PROBATION,
	AILING,
	READY
};

struct choice {
	enum grade grade;
	const char *node;         /* borrowed, like the next; NULL: none is above NOT_READY */
	const char *refused_node; /* has a ready copy, and cannot get the address; NULL: none */
	char refusal[REFUSAL_SIZE];
};

const struct blx__scene_service *blx__vip_of(const struct blx__scene *scene, const char *name)
{
	const struct blx__scene_service *vip;
	char own[BLX_NAME_SIZE];

	blx__vip_name(name, own);
	vip = blx__scene_service_of(scene, own);
	return vip != NULL && vip->is_vip ? vip : NULL;
}

static size_t find_copies(
	const struct blx__scene *scene, const struct blx__scene_service *vip, size_t *ret_first)
{
	char deployment[BLX_NAME_SIZE] = "";

	PRE(vip->is_vip);

	memcpy(deployment, vip->name, strcspn(vip->name, "."));
	return blx__scene_find_copies(scene, deployment, ret_first);
}

/* ---- the owner ------------------------------------------------------------------ */

/* A node that is only slow keeps the address: to take it would cost a fence. */
static enum grade grade_of_owner(
	const struct blx__scene *scene, const struct blx__scene_service *vip)
{
	const struct blx__scene_node *node = blx__scene_owner_of(scene, vip);
	size_t first;
	size_t count = find_copies(scene, vip, &first);
	enum grade grade = NO_COPY;

	for (size_t i = first; node != NULL && i < first + count; i++) {
		const struct blx__scene_service *copy = scene->services[i];

		if (copy->copy_digest == 0 || copy->wanted != BLX_SERVICE_RUNNING ||
			strcmp(copy->copy_node, vip->owner) != 0) {
			continue;
		}
		if (copy->is_ready && vip->passes_check) { /* or its link has no carrier */
			return node->draining ? LAST_RESORT : READY;
		}
		grade = NOT_READY;
	}
	return grade;
}

bool blx__vip_has_ready_copy(const struct blx__scene *scene, const struct blx__scene_service *vip)
{
	return grade_of_owner(scene, vip) > NOT_READY;
}

/* ---- other nodes ---------------------------------------------------------------- */

/* Returns why the node cannot get the address; NULL: it can. Capacity, taints and constraints
 * concern only the copy, which is there. The result may be in buffer. */
static const char *refusal_of(const struct blx__scene *scene, const struct blx__scene_service *vip,
	const struct blx__scene_node *node, char buffer[REFUSAL_SIZE])
{
	const blx_place_model *model = blx__scene_model(scene);
	const struct blx__plan_node *plan =
		model != NULL ? blx__model_node(model, node->name) : NULL;
	struct blx__unit_row row;

	if (plan == NULL || plan->lacks_lease || node->facts.status == BLX_HOST_FAILED ||
		!blx__scene_can_get(scene, node->name)) {
		return "has no host lease, or shuts down";
	}
	if (plan->drivers_only) {
		return "runs no units";
	}
	if (node->maintenance) {
		return "is in maintenance";
	}
	if (node->draining && node->drain_deadline != 0 && scene->time_ns >= node->drain_deadline) {
		return "is drained";
	}
	row = blx__model_unit_row(model, plan, vip->name);
	if (row.fault == BLX__UNIT_FAULT_FORBIDDEN) {
		return "does not allow the address: add a line \"address\" to its list";
	}
	if (row.fault == BLX__UNIT_FAULT_NONE) {
		return NULL;
	}
	blx__unit_row_explain(&row, buffer, REFUSAL_SIZE);
	return buffer;
}

/* Equal nodes take turns, so that two hosts which fail to add the address do not hide a third. */
static bool comes_first(const char *a, const char *b, const char *last)
{
	bool a_follows = strcmp(a, last) > 0;

	return a_follows != (strcmp(b, last) > 0) ? a_follows : strcmp(a, b) < 0;
}

/* The node has a ready copy. */
static enum grade grade_of_candidate(
	const struct blx__scene *scene, const struct blx__scene_node *node)
{
	if (node->draining || node->health != BLX_HEALTH_HEALTHY) {
		return LAST_RESORT;
	}
	if (blx__is_on_probation(node->facts.probation)) {
		return ON_PROBATION;
	}
	return blx__scene_is_ailing(scene, node) ? AILING : READY;
}

static struct choice choose(
	const struct blx__scene *scene, const struct blx__scene_service *vip, const char *avoid)
{
	struct choice choice = {.grade = NOT_READY};
	size_t first;
	size_t count = find_copies(scene, vip, &first);

	for (size_t i = first; i < first + count; i++) {
		const struct blx__scene_service *copy = scene->services[i];
		const struct blx__scene_node *node = copy->copy_digest != 0 && copy->is_ready
							     ? blx__scene_owner_of(scene, copy)
							     : NULL;
		char buffer[REFUSAL_SIZE];
		const char *refusal;
		enum grade grade;

		if (node == NULL || (avoid != NULL && strcmp(node->name, avoid) == 0)) {
			continue;
		}
		refusal = refusal_of(scene, vip, node, buffer);
		grade = grade_of_candidate(scene, node);
		if (refusal != NULL) {
			choice.refused_node = node->name;
			(void)snprintf(choice.refusal, sizeof choice.refusal, "%s", refusal);
		} else if (choice.node == NULL || grade > choice.grade ||
			   (grade == choice.grade &&
				   comes_first(node->name, choice.node, vip->seen_node))) {
			choice.grade = grade;
			choice.node = node->name;
		}
	}
	return choice;
}

bool blx__vip_choose(const struct blx__scene *scene, const struct blx__scene_service *vip,
	const char *avoid, char ret_node[BLX_NAME_SIZE], struct blx__why *ret_why)
{
	struct choice choice = choose(scene, vip, avoid);

	*ret_why = (struct blx__why){BLX_REASON_NO_PLACE, "no copy is ready"};
	if (choice.node != NULL) {
		memcpy(ret_node, choice.node, BLX_NAME_SIZE);
	} else if (choice.refused_node != NULL) {
		(void)snprintf(ret_why->text, sizeof ret_why->text,
			"%.63s has a ready copy, but %s", choice.refused_node, choice.refusal);
	}
	return choice.node != NULL;
}

const char *blx__vip_why_leave(const struct blx__scene *scene, const struct blx__scene_service *vip)
{
	static const char *const reasons[READY] = {[NO_COPY] = "its node has no copy",
		[NOT_READY] = "its node has no ready copy that clients can reach",
		[LAST_RESORT] = "its node is drained"};
	enum grade own = grade_of_owner(scene, vip);

	return own != READY && choose(scene, vip, vip->owner).grade > own ? reasons[own] : NULL;
}
