/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/leader/decide/place/program.h"

#include "store/record/service/program.h"
#include "workload/leader/decide/place/assign.h"

#include <stdio.h>
#include <string.h>

int blx__program_lack(const blx_place_plan *plan, const struct blx__plan_node *node)
{
	int state;

	if (plan->request.program[0] == '\0' || node->health != BLX_HEALTH_HEALTHY ||
		blx__plan_reasons(plan, node) != UINT64_C(1) << BLX__REASON_PROGRAM) {
		return -1;
	}
	state = blx__model_program_row(plan->model, node, plan->request.program)->state;
	return state == BLX__DELIVERY_UNNEEDED ? BLX__DELIVERY_FETCHING : state;
}

/* Which of the nodes that fetch the program are worth a wait. */
struct demand {
	const char *only; /* empty: any node */
	bool is_optional; /* the node must be neither slow, nor worse than the plan's choice */
};

static bool is_worth_waiting(
	const blx_place_plan *plan, const struct blx__plan_node *node, struct demand demand)
{
	const char *name = blx__word_text(&plan->model->words, node->name);
	const char *chosen = blx_place_plan_node(plan);
	int lack = blx__program_lack(plan, node);

	if (demand.only[0] != '\0' && strcmp(demand.only, name) != 0) {
		return false;
	}
	if (!demand.is_optional) {
		return lack == BLX__DELIVERY_FETCHING || lack == BLX__DELIVERY_SLOW;
	}
	return lack == BLX__DELIVERY_FETCHING &&
	       (demand.only[0] != '\0' || chosen == NULL ||
		       blx__plan_score(plan, node) >
			       blx__plan_score(plan, blx__model_node(plan->model, chosen)));
}

static bool awaits_node(
	const struct blx__hand *hand, struct demand demand, struct blx__why *ret_why)
{
	struct blx__place_request request = blx__place_request_of(hand->name, hand->service);
	const blx_place_model *model = blx__scene_model(hand->scene);
	blx_place_plan *plan = NULL;
	bool awaits = false;

	if (model != NULL) {
		(void)blx__place(model, &request, &plan, NULL);
	}
	for (size_t i = 0; plan != NULL && !awaits && i < model->nodes_count; i++) {
		awaits = is_worth_waiting(plan, &model->nodes[i], demand);
		if (awaits) {
			ret_why->reason = BLX_REASON_PROGRAM_PENDING;
			(void)snprintf(ret_why->text, sizeof ret_why->text,
				"it waits until %s has fetched its program",
				blx__word_text(&model->words, model->nodes[i].name));
		}
	}
	blx_place_plan_free(plan);
	return awaits;
}

bool blx__program_is_awaited(const struct blx__hand *hand, struct blx__why *ret_why)
{
	return blx__service_has_program(hand->service) &&
	       awaits_node(hand, (struct demand){.only = hand->service->prefer}, ret_why);
}

/* A failover and the run of a job take any node that has the program. */
bool blx__program_delays_start(const struct blx__hand *hand,
	const struct blx__scene_service *service, struct blx__why *ret_why)
{
	char last[BLX_NAME_SIZE] = "";

	if (!blx__service_has_program(hand->service) || service->is_job ||
		hand->service->prefer[0] != '\0' || !blx__scene_is_retired(service) ||
		blx__scene_is_stranded(service)) {
		return false;
	}
	(void)blx__scene_last_host(service, last);
	return awaits_node(hand, (struct demand){.only = last, .is_optional = true}, ret_why);
}

bool blx__program_is_unobtainable(const struct blx__hand *hand, char ret_why[BLX__DETAIL_MAX])
{
	const uint64_t passing =
		UINT64_C(1) << BLX__REASON_PROGRAM | UINT64_C(1) << BLX__REASON_CPU |
		UINT64_C(1) << BLX__REASON_MEMORY | UINT64_C(1) << BLX__REASON_PORT;
	struct blx__place_request request = blx__place_request_of(hand->name, hand->service);
	const blx_place_model *model =
		blx__service_has_program(hand->service) ? blx__scene_model(hand->scene) : NULL;
	const char *only = hand->service->prefer;
	blx_place_plan *plan = NULL;
	bool has_failed = false;
	bool may_run = false;

	if (model != NULL) {
		(void)blx__place(model, &request, &plan, NULL);
	}
	for (size_t i = 0; plan != NULL && !may_run && i < model->nodes_count; i++) {
		const struct blx__plan_node *node = &model->nodes[i];
		const char *name = blx__word_text(&model->words, node->name);
		const struct blx__program_row *row =
			blx__model_program_row(model, node, hand->service->program.sha256);

		if ((blx__plan_reasons(plan, node) & ~passing) != 0 ||
			(only[0] != '\0' && strcmp(only, name) != 0)) {
			continue;
		}
		may_run = row->state != BLX__DELIVERY_FAILED;
		if (!may_run && !has_failed) {
			has_failed = true;
			(void)snprintf(ret_why, BLX__DETAIL_MAX,
				"%.32s cannot get the program: %.198s", name, row->cause);
		}
	}
	blx_place_plan_free(plan);
	return has_failed && !may_run;
}

int blx__program_on_owner(const struct blx__scene *scene, const struct blx__scene_service *service)
{
	const blx_place_model *model;
	const struct blx__plan_node *node;

	if (service->program[0] == '\0') {
		return BLX__DELIVERY_PRESENT;
	}
	model = blx__scene_model(scene);
	node = model != NULL ? blx__model_node(model, service->owner) : NULL;
	return node != NULL ? blx__model_program_row(model, node, service->program)->state
			    : BLX__DELIVERY_FETCHING;
}

bool blx__program_keeps_down(
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	return service->facts.cause == BLX__BECAUSE_FETCHING && !service->is_job &&
	       service->copy_digest == 0 &&
	       blx__program_on_owner(scene, service) != BLX__DELIVERY_PRESENT;
}
