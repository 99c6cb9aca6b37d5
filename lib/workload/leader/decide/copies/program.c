/* SPDX-License-Identifier: Apache-2.0 */
/* Placement gives a copy only to a node with its program, so no old copy stops for a new one that
 * could not start. This file tells a wait for a download from a program that cannot be had. */
#include "workload/leader/decide/copies/copies.h"

#include "workload/leader/decide/place/program.h"

#include <stdio.h>

/* Otherwise the first host with a new program would get all copies. A revert must not wait. */
static bool awaits_all_nodes(const struct blx__copies *copies, int role)
{
	const struct blx__version *version = copies->versions[role];

	return role == BLX__TARGET && copies->updated == 0 &&
	       version->state == BLX__VERSION_PENDING && version->cause == BLX__CAUSE_DEFINE;
}

/* A slow node keeps its old copies, or a large program would move them all to its first host. */
bool blx__copy_awaits_own_node(const struct blx__copies *copies, const blx_place_plan *plan,
	int role, const struct blx__copy *replaced)
{
	return role == BLX__TARGET && copies->versions[role]->cause == BLX__CAUSE_DEFINE &&
	       blx__program_lack(plan, &copies->model->nodes[replaced->node]) == BLX__DELIVERY_SLOW;
}

bool blx__copies_note_lack(
	struct blx__copies *copies, const blx_place_plan *plan, int role, size_t node)
{
	const struct blx__plan_node *at = &copies->model->nodes[node];
	struct blx__copies_lack *noted = &copies->lacks[role];
	int lack = blx__program_lack(plan, at);

	if (lack == BLX__DELIVERY_FAILED && noted->failed == NULL) {
		noted->failed = at;
	} else if ((lack == BLX__DELIVERY_FETCHING || lack == BLX__DELIVERY_SLOW) &&
		   noted->fetching == NULL) {
		noted->fetching = at;
	}
	return lack == BLX__DELIVERY_FETCHING && awaits_all_nodes(copies, role);
}

/* A host that has failed can get the program from such a node, even if no copy fits there. */
static const struct blx__plan_node *find_fetching(const blx_place_model *model, const char *sha256)
{
	for (size_t i = 0; i < model->nodes_count; i++) {
		const struct blx__plan_node *node = &model->nodes[i];
		int state = blx__model_program_row(model, node, sha256)->state;

		if (node->health == BLX_HEALTH_HEALTHY && !node->unmanned && !node->drivers_only &&
			!node->lacks_lease && !blx__plan_is_lost(node) &&
			(state == BLX__DELIVERY_FETCHING || state == BLX__DELIVERY_SLOW)) {
			return node;
		}
	}
	return NULL;
}

bool blx__copies_wait_for_program(struct blx__copies *copies, int role)
{
	struct blx__copies_lack *lack = &copies->lacks[role];
	const struct blx__words *words = &copies->model->words;
	const char *sha256 = copies->templates[role].program.sha256;

	if (lack->fetching == NULL && lack->failed != NULL) {
		lack->fetching = find_fetching(copies->model, sha256);
	}
	if (lack->fetching != NULL) {
		copies->is_held = true;
		(void)snprintf(copies->why.text, sizeof copies->why.text,
			"waits until %s has fetched the program",
			blx__word_text(words, lack->fetching->name));
	} else if (lack->failed != NULL) {
		copies->waits_for = BLX__WAITS_FOR_PROGRAM;
		copies->why_is_of_host = true;
		copies->lacks_program = role == BLX__TARGET;
		(void)snprintf(copies->why.text, sizeof copies->why.text,
			"%.32s cannot get the program: %.198s",
			blx__word_text(words, lack->failed->name),
			blx__model_program_row(copies->model, lack->failed, sha256)->cause);
	}
	return lack->fetching != NULL || lack->failed != NULL;
}

bool blx__copy_lacks_program(const struct blx__copies *copies, const struct blx__copy *copy)
{
	const struct blx__scene_service *service = copy->service;
	int state;

	if (service->program[0] == '\0' || service->seen == BLX_SERVICE_RUNNING) {
		return false;
	}
	state = blx__model_program_row(
		copies->model, &copies->model->nodes[copy->node], service->program)
			->state;
	return state == BLX__DELIVERY_FAILED ||
	       (state != BLX__DELIVERY_PRESENT && service->facts.cause == BLX__BECAUSE_FETCHING);
}
