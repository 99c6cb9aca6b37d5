/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/gates.h"

#include "core/base/assert.h"
#include "core/base/time.h"
#include "workload/leader/decide/deciders.h"
#include "workload/leader/decide/place/program.h"
#include "workload/leader/decide/recovery.h"
#include "workload/leader/decide/service/situation.h"

#include <stdio.h>
#include <string.h>

/* Hosts confirm within this time, unless something is wrong. No record explains a shorter wait. */
#define QUIET_NS ((int64_t)BLX__NS_PER_S)

/* A failure stays in the record for this long before the service moves, so that a caller who waits
 * for the start learns of it. */
#define FAILURE_SHOWN_NS ((int64_t)(500 * BLX__NS_PER_MS))

/* The most records that one pass explains. */
#define EXPLAINED_MAX 16

/* ---- the nodes that a start waits for -------------------------------------------- */

static const char forbids_stop[] =
	"the unit runs there, but the node's list forbids the cluster to stop it";

struct wait {
	size_t count;                    /* of the nodes that have not confirmed */
	const char *node;                /* the first of them with a known cause, else the first */
	const char *cause;               /* NULL: none is known */
	char refusal[BLX__REFUSAL_SIZE]; /* of that node's list, if that is the cause */
};

/* A node that is down counts: it may boot with the unit enabled, or run it behind a partition. */
static bool must_confirm(const blx_place_model *model, const struct blx__plan_node *node)
{
	const struct blx__plan_units *units = blx__model_units(model, node);

	return !node->unmanned && !node->drivers_only && !node->gone &&
	       (units == NULL || !units->is_full);
}

static const char *cause_of(const struct blx__plan_node *node, const struct blx__unit_row *row)
{
	if (blx__plan_is_lost(node) || node->health != BLX_HEALTH_HEALTHY) {
		return "the node does not answer";
	}
	if (row->active && row->fault != BLX__UNIT_FAULT_NONE &&
		row->fault < BLX__UNIT_FAULT_NO_PROGRAM) {
		return forbids_stop;
	}
	return row->active ? "the unit is still active there" : NULL;
}

static const struct blx__scene_gates *gates_of(const struct blx__scene *scene)
{
	static const struct blx__unit_row inactive;
	const blx_place_model *model = scene->notes->model;
	struct blx__scene_gates *gates = &scene->notes->gates;

	if (!gates->is_known) {
		*gates = (struct blx__scene_gates){.is_known = true,
			.has_causes = model->active_reports > 0,
			.first = model->nodes_count};
		for (size_t i = model->nodes_count; i-- > 0;) {
			if (must_confirm(model, &model->nodes[i])) {
				gates->first = i;
				gates->has_causes |= cause_of(&model->nodes[i], &inactive) != NULL;
			}
		}
	}
	return gates;
}

/* Stops counting at count_max, because thousands of services may wait. */
static struct wait wait_of(
	const struct blx__scene *scene, const struct blx__scene_service *service, size_t count_max)
{
	const blx_place_model *model = scene->notes->model;
	struct wait wait = {.count = 0};
	size_t i;

	PRE(service->gate_token != 0);

	for (i = gates_of(scene)->first; i < model->nodes_count && wait.count < count_max; i++) {
		const struct blx__plan_node *node = &model->nodes[i];
		struct blx__unit_row row = blx__model_unit_row(model, node, service->name);

		if (row.gate == service->gate_token || !must_confirm(model, node)) {
			continue;
		}
		if (wait.count++ == 0 || (wait.cause == NULL && cause_of(node, &row) != NULL)) {
			wait.node = blx__word_text(&model->words, node->name);
			wait.cause = cause_of(node, &row);
			(void)snprintf(wait.refusal, sizeof wait.refusal, "%s",
				wait.cause == forbids_stop ? row.refusal : "");
		}
	}
	return wait;
}

bool blx__gates_are_confirmed(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	const blx_place_model *model;

	if (!scene->has_unit_reports || service->gate_token == 0) {
		return true;
	}
	model = blx__scene_model(scene);
	return model != NULL && wait_of(scene, service, 1).count == 0;
}

/* No host says that the unit runs, so the token may lead to a start. Without a member the node
 * starts nothing, and a service that waited there would keep the next member from its record. */
static enum blx__adoption judge_unproven(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	const struct blx__scene_node *node = blx__scene_node_of(scene, service->owner);

	return node != NULL && node->claimed && !node->gone && blx__recovery_holds(scene, service)
		       ? BLX__ADOPTION_PENDING
		       : BLX__ADOPTION_VALID;
}

enum blx__adoption blx__gates_judge_adoption(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	const blx_place_model *model;
	const struct blx__plan_node *node;
	struct blx__unit_row row;

	if (!scene->has_unit_reports || service->gate_token == 0) {
		return judge_unproven(scene, service);
	}
	model = blx__scene_model(scene);
	if (model == NULL) {
		return BLX__ADOPTION_PENDING;
	}
	node = blx__model_node(model, service->owner);
	if (node == NULL || node->unmanned) {
		return judge_unproven(scene, service); /* no host there would start it now */
	}
	row = blx__model_unit_row(model, node, service->name);
	if (row.gate == service->gate_token) {
		return row.active ? BLX__ADOPTION_VALID : BLX__ADOPTION_VOID;
	}
	return blx__plan_is_lost(node) ? BLX__ADOPTION_VOID : BLX__ADOPTION_PENDING;
}

void blx__gates_stamp(
	const struct blx__scene *scene, const char *name, struct blx__service *service)
{
	if (scene->has_unit_reports) {
		service->gate_digest = blx__gate_digest(name, service);
	}
}

bool blx__gates_owner_lacks_unit(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	const blx_place_model *model;
	const struct blx__plan_node *node;

	if (service->state != BLX_SERVICE_FAILED) {
		return false;
	}
	if (blx__scene_waited_ns(scene, BLX__WAIT_FAILURE_SHOWN, service) < FAILURE_SHOWN_NS) {
		return false;
	}
	model = blx__scene_model(scene);
	node = model != NULL ? blx__model_node(model, service->owner) : NULL;
	return node != NULL &&
	       (blx__model_unit_row(model, node, service->name).fault != BLX__UNIT_FAULT_NONE ||
		       blx__program_on_owner(scene, service) == BLX__DELIVERY_FAILED);
}

bool blx__gates_owner_lacks_port(const struct blx__scene *scene,
	const struct blx__scene_service *service, char ret_detail[BLX__DETAIL_MAX])
{
	const blx_place_model *model;
	const struct blx__plan_node *node;
	struct blx__unit_row row;
	char text[BLX__DETAIL_MAX / 2];

	if (!service->has_ports || service->copy_digest != 0 ||
		(service->seen == BLX_SERVICE_RUNNING
				? service->passes_check
				: !blx__gates_owner_lacks_unit(scene, service))) {
		return false;
	}
	model = blx__scene_model(scene);
	node = model != NULL ? blx__model_node(model, service->owner) : NULL;
	if (node == NULL) {
		return false;
	}
	row = blx__model_unit_row(model, node, service->name);
	if (row.fault != BLX__UNIT_FAULT_NO_PORT) {
		return false;
	}
	blx__unit_row_explain(&row, text, sizeof text);
	(void)snprintf(ret_detail, BLX__DETAIL_MAX, "%.63s %s; moving to another node",
		service->owner, text);
	return true;
}

/* ---- explanations ---------------------------------------------------------------- */

/* Returns false if there is nothing to say yet. */
static bool explain_wait(const struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__why *ret_why)
{
	char others[48] = "";
	struct wait wait;
	bool is_short = blx__scene_waited_ns(scene, BLX__WAIT_GATES, service) < QUIET_NS;

	if (is_short && !gates_of(scene)->has_causes) {
		return false;
	}
	wait = wait_of(scene, service, SIZE_MAX);
	if (wait.count == 0) { /* a start that must wait for a former host replaces no reason */
		*ret_why = (struct blx__why){.reason = BLX_REASON_NONE};
		return service->reason == BLX_REASON_GATE_PENDING &&
		       !blx__scene_is_clear(scene, service);
	}
	if (wait.cause == NULL && is_short) {
		return false;
	}
	if (wait.count > 1) {
		(void)snprintf(others, sizeof others, " (and %zu more)", wait.count - 1);
	}
	ret_why->reason = BLX_REASON_GATE_PENDING;
	if (wait.refusal[0] != '\0') {
		(void)snprintf(ret_why->text, sizeof ret_why->text,
			"the first start waits for %.40s%.24s, whose list forbids the cluster to "
			"stop "
			"the unit there: it %.100s",
			wait.node, others, wait.refusal);
		return true;
	}
	if (wait.cause == NULL) { /* as at each first start on a busy host */
		(void)snprintf(ret_why->text, sizeof ret_why->text,
			"the first start waits for %s%s to confirm that the unit does not run "
			"there",
			wait.node, others);
		return true;
	}
	(void)snprintf(ret_why->text, sizeof ret_why->text,
		"the first start waits for %s%s to gate the unit: %s; \"%s start --force\" does "
		"not wait",
		wait.node, others, wait.cause, service->vm ? "vm" : "svc");
	return true;
}

/* Returns the first node that runs the unit of a stopped service; NULL: none. */
static const struct blx__plan_node *active_on(const blx_place_model *model, const char *service)
{
	size_t i;

	for (i = 0; model->active_reports > 0 && i < model->nodes_count; i++) {
		const struct blx__plan_node *node = &model->nodes[i];

		if (!blx__plan_is_lost(node) && blx__model_unit_row(model, node, service).active) {
			return node;
		}
	}
	return NULL;
}

/* Returns false if the record may stay as it is. */
static bool explain_stopped(const blx_place_model *model, const struct blx__scene_service *service,
	struct blx__why *ret_why)
{
	const struct blx__plan_node *node = active_on(model, service->name);

	*ret_why = (struct blx__why){.reason = BLX_REASON_NONE};
	if (node == NULL) {
		return service->reason == BLX_REASON_UNIT_ACTIVE ||
		       service->reason == BLX_REASON_GATE_PENDING;
	}
	ret_why->reason = BLX_REASON_UNIT_ACTIVE;
	(void)snprintf(ret_why->text, sizeof ret_why->text, "its unit runs on %s, %s",
		blx__word_text(&model->words, node->name),
		blx__model_unit_row(model, node, service->name).fault == BLX__UNIT_FAULT_FORBIDDEN
			? "whose list forbids the cluster to stop it; allow the unit there, or "
			  "stop it by hand"
			: "outside the cluster's control; a start of the service stops it there "
			  "first");
	return true;
}

/* Writes the explanation, if any, and the digest that is due. */
static void update(const struct blx__scene *scene, const struct blx__scene_service *service,
	const struct blx__why *why, struct blx__moves *moves)
{
	struct blx__hand hand;
	bool has_changed;

	if (!blx__hand_begin(&hand, scene, service->name)) {
		return;
	}
	has_changed = why != NULL && blx__service_explain(hand.service, why->reason, why->text);
	if (service->gate_digest_due != 0) {
		hand.service->gate_digest = service->gate_digest_due;
	} else if (!has_changed) {
		blx__hand_drop(&hand);
		return;
	}
	blx__hand_end(&hand, moves, NULL);
}

/* While a silent host may run the service, stay.c explains that, and would write it again. */
static bool may_explain(const struct blx__scene *scene, const struct blx__scene_service *service)
{
	return service->owner[0] == '\0' &&
	       (service->reason != BLX_REASON_NODE_SILENT || blx__scene_is_clear(scene, service));
}

void blx__plan_gates(const struct blx__scene *scene, struct blx__moves *moves)
{
	const struct blx__roll *services = &scene->rolls[BLX__SCENE_SERVICES];
	const struct blx__scene_service *service;
	size_t left = EXPLAINED_MAX;
	size_t passed = 0;

	/* In turn, or records that are right already would use up each pass. */
	while (scene->has_unit_reports && scene->notes->has_model && left > 0 &&
		!blx__moves_full(moves) &&
		(service = blx__roll_next_due(services, scene->notes->next_explained, &passed)) !=
			NULL) {
		struct blx__why why;
		bool has_why;

		if (!blx__service_needs_upkeep(service, BLX__UPKEEP_GATES)) {
			continue;
		}
		has_why = may_explain(scene, service) &&
			  (service->gate_token != 0
					  ? explain_wait(scene, service, &why)
					  : explain_stopped(scene->notes->model, service, &why));
		if (has_why || service->gate_digest_due != 0) {
			update(scene, service, has_why ? &why : NULL, moves);
			left--;
		}
	}
	scene->notes->next_explained += passed;
}
