/* SPDX-License-Identifier: Apache-2.0 */
/* Asks placement for a node for the service of a step, and words why none fits. */
#include "workload/leader/decide/hand.h"

#include "core/base/format.h"
#include "core/base/texts.h"
#include "placement/place.h"
#include "store/record/service/failed_nodes.h"
#include "store/record/service/host_id.h"
#include "workload/leader/decide/place/vip.h"

#include <stdio.h>
#include <string.h>

/* Plans a place from the service's record as it is in the hand. NULL: there is no plan, and
 * ret_why says why. */
static blx_place_plan *plan_of(
	const struct blx__hand *hand, bool ignores_units, struct blx__why *ret_why)
{
	const blx_place_model *model = blx__scene_model(hand->scene);
	struct blx__place_request request = blx__place_request_of(hand->name, hand->service);
	blx_place_plan *plan = NULL;
	blx_error error = BLX_ERROR_INIT;

	request.ignores_units = ignores_units;
	request.ignores_takers = hand->ignores_takers;
	request.ports.count = hand->ignores_ports ? 0 : request.ports.count;
	if (hand->ignores_data) {
		request.data.cause = BLX__TIE_NONE;
	}
	*ret_why = (struct blx__why){BLX_REASON_OUT_OF_MEMORY, "out of memory"};
	if (model != NULL && blx__place(model, &request, &plan, &error) == BLX_EINVAL) {
		ret_why->reason = BLX_REASON_NO_PLACE;
		(void)snprintf(ret_why->text, sizeof ret_why->text, "cannot %.240s", error.message);
	}
	return plan;
}

/* Appends all reasons, as far as there is room. */
static void reasons_of(const blx_place_plan *plan, size_t i, size_t count, char *ret_why, size_t at)
{
	char reason[BLX_PLACE_REASON_SIZE];
	size_t k;

	for (k = 0; k < count && at < BLX__DETAIL_MAX; k++) {
		if (blx_place_plan_reason(plan, i, k, reason) == 0) {
			at += (size_t)snprintf(ret_why + at, BLX__DETAIL_MAX - at, "%s%s",
				k > 0 ? "; " : "", reason);
		}
	}
}

static void why_nowhere(const blx_place_plan *plan, char ret_why[BLX__DETAIL_MAX])
{
	blx_place_verdict verdict = {.size = sizeof verdict};
	int64_t nearest = blx_place_plan_nearest(plan);
	size_t at = (size_t)snprintf(ret_why, BLX__DETAIL_MAX, BLX__TEXT_NO_SUITABLE_NODES);

	if (blx_place_plan_node(plan) != NULL) {
		(void)snprintf(ret_why + at, BLX__DETAIL_MAX - at, ": only %s would do",
			blx_place_plan_node(plan));
	} else if (nearest >= 0 && blx_place_plan_at(plan, (size_t)nearest, &verdict) == 0) {
		at += (size_t)snprintf(ret_why + at, BLX__DETAIL_MAX - at, ": %s ", verdict.node);
		reasons_of(plan, (size_t)nearest, verdict.reasons, ret_why, at);
	}
}

/* Returns the best node except avoid; among equal nodes, the first. */
static bool best_of(const blx_place_plan *plan, const char *avoid, char ret_node[BLX_NAME_SIZE])
{
	blx_place_verdict verdict = {.size = sizeof verdict};
	const char *best = blx_place_plan_node(plan);
	int64_t score = 0;
	bool found = false;
	size_t i;

	if (best == NULL) {
		return false;
	}
	if (avoid == NULL || strcmp(best, avoid) != 0) {
		blx__name_set(ret_node, best);
		return true;
	}
	for (i = 0; blx_place_plan_at(plan, i, &verdict) == 0; i++) {
		if (verdict.fits && (!found || verdict.score > score) &&
			strcmp(verdict.node, avoid) != 0) {
			blx__name_set(ret_node, verdict.node);
			score = verdict.score;
			found = true;
		}
	}
	return found;
}

bool blx__hand_choose(const struct blx__hand *hand, const char *avoid, char ret_node[BLX_NAME_SIZE],
	struct blx__why *ret_why)
{
	const struct blx__scene_service *entry = blx__scene_service_of(hand->scene, hand->name);
	blx_place_plan *plan;
	bool found;

	if (entry != NULL && entry->is_vip) {
		return blx__vip_choose(hand->scene, entry, avoid, ret_node, ret_why);
	}
	if (hand->service->prefer[0] != '\0' &&
		strcmp(hand->service->prefer, hand->service->owner) != 0) {
		blx__name_set(ret_node, hand->service->prefer);
		return blx__hand_fits(hand, ret_node, ret_why);
	}
	plan = plan_of(hand, hand->ignores_units, ret_why);
	if (plan == NULL) {
		return false;
	}
	found = best_of(plan, avoid, ret_node);
	if (!found) {
		ret_why->reason = BLX_REASON_NO_PLACE;
		why_nowhere(plan, ret_why->text);
	}
	blx_place_plan_free(plan);
	return found;
}

bool blx__hand_note_failure(struct blx__hand *hand, const char *node, const char *detail)
{
	const struct blx__scene *scene = hand->scene;

	if (blx__setting_of(scene->tree, BLX__SETTING_VERSION) < BLX__FORMAT_SERVICE_FAILURES ||
		node[0] == '\0' || blx__host_is_former(node)) {
		return false;
	}
	blx__service_add_failed_node(
		hand->service, blx__failed_node_of(node, scene->time_ns, detail));
	return true;
}

uint64_t blx__hand_reasons(const struct blx__hand *hand, const char *node)
{
	const blx_place_model *model = blx__scene_model(hand->scene);
	struct blx__place_request request = blx__place_request_of(hand->name, hand->service);

	return model != NULL ? blx__place_reasons(model, &request, node) : UINT64_MAX;
}

bool blx__hand_fits(const struct blx__hand *hand, const char *node, struct blx__why *ret_why)
{
	blx_place_plan *plan = plan_of(hand, true, ret_why);
	blx_place_verdict verdict = {.size = sizeof verdict};
	const struct blx__plan_node *found =
		plan != NULL ? blx__model_node(plan->model, node) : NULL;
	size_t i = found != NULL ? (size_t)(found - plan->model->nodes) : 0;

	if (plan == NULL) {
		return false;
	}
	ret_why->reason = BLX_REASON_NO_PLACE;
	(void)snprintf(ret_why->text, BLX__DETAIL_MAX, "there is no node %s", node);
	if (found != NULL && blx_place_plan_at(plan, i, &verdict) == 0 && !verdict.fits) {
		size_t at = (size_t)snprintf(ret_why->text, BLX__DETAIL_MAX, "%s ", node);

		reasons_of(plan, i, verdict.reasons, ret_why->text, at);
	}
	blx_place_plan_free(plan);
	return verdict.fits;
}
