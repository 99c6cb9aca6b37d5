/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/place/data.h"

#include "core/base/time.h"
#include "placement/place.h"
#include "store/record/service/data_define.h"
#include "store/record/service/explanation.h"
#include "workload/leader/decide/place/newer_data.h"

#include <stdio.h>
#include <string.h>

/* Healthy hosts report within this time. No record explains a shorter wait. */
#define QUIET_NS ((int64_t)(3 * BLX__NS_PER_S))

#define ACCEPT   "blixard svc data %.63s --accept NODE"

/* ---- the first start ------------------------------------------------------------- */

/* What the hosts have reported. The names are borrowed from the model; NULL: there is none. */
struct reports {
	const char *candidates[2]; /* the first nodes that have something at the path */
	const char *hidden;        /* a node that cannot tell */
	const char *sent;          /* one with a copy that a move has flagged */
	const char *lost;          /* one that has not reported, and will not */
	const char *pending;       /* one that has not reported yet */
};

static bool is_excluded(const struct blx__service *service, const char *node)
{
	for (size_t i = 0; i < service->constraints_count; i++) {
		const struct blx__constraint *constraint = &service->constraints[i];
		bool is_named = false;

		for (size_t k = 0; k < constraint->values_count; k++) {
			is_named = is_named || strcmp(constraint->values[k], node) == 0;
		}
		if (constraint->kind ==
			(is_named ? BLX__CONSTRAINT_NOT_ON_NODE : BLX__CONSTRAINT_ON_NODE)) {
			return true;
		}
	}
	return false;
}

/* A host without the unit has not run the service, so it need not be able to look. A host whose
 * list forbids the service may have run the unit by itself, and only lack the line "data". */
static bool lacks_unit(const struct blx__unit_row *row)
{
	return row->fault == BLX__UNIT_FAULT_NOT_INSTALLED || row->fault == BLX__UNIT_FAULT_MASKED;
}

/* A host that has joined under the name of a removed one must wait for its node's record. */
static bool is_rejoining(
	struct blx__scene *scene, const struct blx__plan_node *node, const char *name)
{
	return node->gone ? scene->has_member != NULL && scene->has_member(name, scene->data)
			  : blx__scene_awaits_member(scene, name);
}

/* A node that is down counts, because it may be the one with the data. */
static struct reports collect_reports(
	const blx_place_model *model, const struct blx__hand *hand, int64_t token)
{
	struct reports reports = {.hidden = NULL};

	for (size_t i = 0; i < model->nodes_count; i++) {
		const struct blx__plan_node *node = &model->nodes[i];
		const char *name = blx__word_text(&model->words, node->name);
		struct blx__unit_row row = blx__model_unit_row(model, node, hand->name);
		int content = row.data_token == token ? row.data : BLX__CONTENT_UNKNOWN;
		const char **slot = NULL;

		if (node->drivers_only || is_excluded(hand->service, name)) {
			continue;
		}
		if (node->unmanned || node->gone) {
			bool may_have_files =
				content != BLX__CONTENT_EMPTY &&
				(content != BLX__CONTENT_UNKNOWN || !lacks_unit(&row));

			slot = may_have_files && is_rejoining(hand->scene, node, name)
				       ? &reports.pending
				       : NULL;
		} else if (content == BLX__CONTENT_UNSTAMPED || content == BLX__CONTENT_STAMPED) {
			slot = &reports.candidates[reports.candidates[0] != NULL];
		} else if (content == BLX__CONTENT_SENT) {
			slot = &reports.sent;
		} else if (content == BLX__CONTENT_HIDDEN && !lacks_unit(&row)) {
			slot = &reports.hidden;
		} else if (content == BLX__CONTENT_UNKNOWN && !lacks_unit(&row)) {
			slot = blx__plan_is_lost(node) ? &reports.lost : &reports.pending;
		}
		if (slot != NULL && *slot == NULL) {
			*slot = name;
		}
	}
	return reports;
}

/* Returns false if nothing holds up the start. */
static bool explain_reports(
	const struct reports *reports, const struct blx__hand *hand, struct blx__why *ret_why)
{
	const char *path = hand->service->data.path;

	ret_why->reason = BLX_REASON_NO_DATA;
	if (reports->candidates[1] != NULL) {
		(void)snprintf(ret_why->text, sizeof ret_why->text,
			"both %.24s and %.24s have files in %.56s; name the right copy: " ACCEPT,
			reports->candidates[0], reports->candidates[1], path, hand->name);
	} else if (reports->lost != NULL) {
		(void)snprintf(ret_why->text, sizeof ret_why->text,
			"%.32s does not answer, and may have data in %.56s; name the right "
			"copy: " ACCEPT,
			reports->lost, path, hand->name);
	} else if (reports->hidden != NULL) {
		(void)snprintf(ret_why->text, sizeof ret_why->text,
			"%.24s cannot look into %.40s: a mount is down, or its allow list lacks a "
			"data line; or name the right copy: " ACCEPT,
			reports->hidden, path, hand->name);
	} else if (reports->pending != NULL) {
		ret_why->reason = BLX_REASON_GATE_PENDING;
		(void)snprintf(ret_why->text, sizeof ret_why->text,
			"the first start waits for %.63s to report what it has in %.120s",
			reports->pending, path);
	} else if (reports->sent != NULL) { /* until the next start, it is the current one too */
		(void)snprintf(ret_why->text, sizeof ret_why->text,
			"%.32s has a copy from a move in %.56s; name the right copy: " ACCEPT,
			reports->sent, path, hand->name);
	} else {
		return false;
	}
	return true;
}

static bool is_quiet(const struct blx__scene *scene, const struct blx__scene_service *service)
{
	if (service->waits_since == 0) {
		blx__scene_entry_of(service)->waits_since = scene->mono_ns;
	}
	return scene->mono_ns - service->waits_since < QUIET_NS;
}

static bool explain_wait(struct blx__hand *hand, const struct blx__scene_service *service,
	const struct blx__why *why)
{
	return (why->reason == BLX_REASON_NO_DATA || !is_quiet(hand->scene, service)) &&
	       blx__service_explain(hand->service, why->reason, why->text);
}

static bool has_no_newer_data(struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves)
{
	struct blx__hand hand;
	struct blx__why why;
	bool waits;

	if (!blx__hand_begin(&hand, scene, service->name)) {
		return false;
	}
	waits = blx__data_is_newer(&hand, &why);
	if (waits && explain_wait(&hand, service, &why) && moves != NULL) {
		blx__hand_end(&hand, moves, NULL);
	} else {
		blx__hand_drop(&hand);
	}
	return !waits;
}

static bool has_first_copy(struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves)
{
	const blx_place_model *model = service->data_token != 0 ? blx__scene_model(scene) : NULL;
	struct reports reports;
	struct blx__hand hand;
	struct blx__why why;
	bool is_changed;
	bool waits;

	if (model == NULL || !blx__hand_begin(&hand, scene, service->name)) {
		return service->data_token == 0;
	}
	reports = collect_reports(model, &hand, service->data_token);
	waits = explain_reports(&reports, &hand, &why);
	if (waits) {
		is_changed = explain_wait(&hand, service, &why);
	} else {
		is_changed = reports.candidates[0] != NULL;
	}
	if (is_changed && !waits) { /* as if the operator had started it there */
		(void)snprintf(hand.service->prefer, sizeof hand.service->prefer, "%s",
			reports.candidates[0]);
		blx__explanations_clear(hand.service);
	}
	if (is_changed && moves != NULL) {
		blx__hand_end(&hand, moves, NULL);
	} else {
		blx__hand_drop(&hand);
	}
	return !waits && reports.candidates[0] == NULL;
}

bool blx__data_is_located(struct blx__scene *scene, const struct blx__scene_service *service,
	struct blx__moves *moves)
{
	return (!blx__data_may_be_newer(scene, service) ||
		       has_no_newer_data(scene, service, moves)) &&
	       has_first_copy(scene, service, moves);
}

/* ---- a service that waits for its data ------------------------------------------- */

/* Returns false if the node could start the service on its data, were it not for something else,
 * such as its capacity. */
static bool explain_node(
	const blx_place_plan *plan, const char *name, char ret_text[BLX_PLACE_REASON_SIZE])
{
	const struct blx__plan_node *node = blx__model_node(plan->model, name);

	if (node == NULL) {
		(void)snprintf(ret_text, BLX_PLACE_REASON_SIZE, "is no node of this cluster");
	} else if ((blx__plan_reasons(plan, node) >> BLX__REASON_STATUS & 1) != 0) {
		blx__plan_reason_text(plan, node, BLX__REASON_STATUS, ret_text);
	} else if (blx__plan_unit_fault(plan, node) == BLX__UNIT_FAULT_NO_DATA) {
		blx__plan_reason_text(plan, node, BLX__REASON_UNIT, ret_text);
	} else {
		return false;
	}
	return true;
}

/* The advice for a lost node would make an operator give up good data. */
static bool is_only_drained(const struct blx__plan_node *node)
{
	return node != NULL && node->draining && node->health == BLX_HEALTH_HEALTHY &&
	       !node->lost && !node->evicted && !node->shutting_down && !node->lacks_lease &&
	       !node->maintenance;
}

static void explain_tie(
	const blx_place_plan *plan, const struct blx__hand *hand, struct blx__why *why)
{
	const struct blx__data_tie *tie = &plan->request.data;
	bool needs_acceptance = blx__data_kind(&hand->service->data) == BLX__DATA_LOCAL &&
				!blx__data_lacks_node(hand->service);
	char text[BLX_PLACE_REASON_SIZE];

	for (size_t i = tie->count; i-- > 0;) {
		if (!explain_node(plan, tie->nodes[i], text)) {
			return;
		}
	}
	why->reason = BLX_REASON_NO_DATA;
	if (tie->count == 0) {
		(void)snprintf(why->text, sizeof why->text,
			"no node has a current copy of its data; name one that has all writes: "
			"blixard svc data %.63s %s NODE",
			hand->name, needs_acceptance ? "--accept" : "--current");
		return;
	}
	if (is_only_drained(blx__model_node(plan->model, tie->nodes[0]))) {
		(void)snprintf(why->text, sizeof why->text,
			"its data is on %.63s, which is Draining; to start it there: blixard node "
			"undrain %.63s",
			tie->nodes[0], tie->nodes[0]);
		return;
	}
	(void)snprintf(why->text, sizeof why->text,
		"its data is on %.32s%s, which %.48s; bring it back, or take an old or empty "
		"copy: " ACCEPT,
		tie->nodes[0], tie->count > 1 ? " (and others)" : "", text, hand->name);
}

void blx__data_explain_wait(const struct blx__hand *hand, struct blx__why *why)
{
	struct blx__place_request request = blx__place_request_of(hand->name, hand->service);
	const blx_place_model *model = blx__scene_model(hand->scene);
	blx_place_plan *plan = NULL;

	if (why->reason != BLX_REASON_NO_PLACE || request.data.cause == BLX__TIE_NONE ||
		model == NULL) {
		return;
	}
	(void)blx__place(model, &request, &plan, NULL);
	if (plan != NULL) {
		explain_tie(plan, hand, why);
	}
	blx_place_plan_free(plan);
}
