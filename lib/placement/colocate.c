/* SPDX-License-Identifier: Apache-2.0 */
#include "placement/colocate.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/record/service/ports.h"

#include <stdio.h>
#include <string.h>

/* Reasons that are the same for all requests. */
#define SHARED_REASONS                                                                             \
	(UINT64_C(1) << BLX__REASON_STATUS | UINT64_C(1) << BLX__REASON_HEALTH |                   \
		UINT64_C(1) << BLX__REASON_CPU | UINT64_C(1) << BLX__REASON_MEMORY)

/* Each plan asks for the resources of all requests, and each use takes none. */
struct trial {
	struct blx__colocate *colocate;
	blx_place_plan *plans[BLX__COLOCATION_MAX]; /* owned */
	struct blx__plan_use uses[BLX__COLOCATION_MAX];
	int64_t best;
	int least;
};

/* A spread counts by the model, in which the other requests are not on the node yet. */
static void narrow_spreads(struct trial *trial, size_t at)
{
	blx_place_plan *plan = trial->plans[at];
	int64_t others = -1;

	for (size_t i = 0; i < trial->colocate->count; i++) {
		others += trial->uses[i].group == plan->group;
	}
	for (size_t i = 0; plan->group != 0 && i < plan->request.constraints_count; i++) {
		plan->asked[i].limit -= plan->asked[i].kind == BLX__CONSTRAINT_SPREAD ? others : 0;
	}
}

/* BLX_EINVAL: two requests need the same port, and why says so. */
static int check_ports(struct blx__colocate *colocate)
{
	const struct blx__place_request *requests = colocate->requests;

	for (size_t i = 0; i < colocate->count; i++) {
		for (size_t k = 0; k < i; k++) {
			unsigned port =
				blx__host_ports_clash(&requests[k].ports, &requests[i].ports);

			if (port != 0) {
				(void)snprintf(colocate->why, sizeof colocate->why,
					"%.63s and %.63s both declare port %u", requests[k].name,
					requests[i].name, port);
				return BLX_EINVAL;
			}
		}
	}
	return 0;
}

/* BLX_EINVAL: a request is invalid, and why says so. */
static int make_plans(blx_place_model *model, struct trial *trial)
{
	struct blx__colocate *colocate = trial->colocate;
	int64_t cpu = 0;
	int64_t memory = 0;

	for (size_t i = 0; i < colocate->count; i++) {
		const struct blx__place_request *request = &colocate->requests[i];
		const char *group = request->group != NULL ? request->group : "";

		trial->uses[i] =
			(struct blx__plan_use){.name = blx__word_of(&model->words, request->name),
				.group = blx__word_of(&model->words, group)};
		if (trial->uses[i].name == 0 || (trial->uses[i].group == 0 && group[0] != '\0')) {
			return BLX_ENOMEM;
		}
		cpu += request->cpu;
		memory += request->memory;
	}
	for (size_t i = 0; i < colocate->count; i++) {
		struct blx__place_request request = colocate->requests[i];
		blx_error error = BLX_ERROR_INIT;
		int rv;

		request.cpu = cpu;
		request.memory = memory;
		rv = blx__place(model, &request, &trial->plans[i], &error);
		if (trial->plans[i] == NULL) {
			(void)snprintf(
				colocate->why, sizeof colocate->why, "%.200s", error.message);
			return rv;
		}
		narrow_spreads(trial, i);
	}
	return 0;
}

/* Makes node, a copy of the model's, one that has all requests. uses must have capacity for that.
 */
static void settle(
	const struct trial *trial, struct blx__plan_node *node, struct blx__plan_use *uses)
{
	if (node->uses_count > 0) {
		memcpy(uses, node->uses, node->uses_count * sizeof *uses);
	}
	node->uses = uses;
	node->uses_room = node->uses_count + trial->colocate->count;
	for (size_t i = 0; i < trial->colocate->count; i++) {
		struct blx__plan_use *use = blx__plan_use_make(node, trial->uses[i].name);

		node->cpu_used -= use->cpu;
		node->memory_used -= use->memory;
		*use = trial->uses[i];
	}
}

static void explain(
	const struct trial *trial, const struct blx__plan_node *node, size_t at, uint64_t reasons)
{
	struct blx__colocate *colocate = trial->colocate;
	unsigned number = (unsigned)__builtin_ctzll(reasons);
	char text[BLX_PLACE_REASON_SIZE];
	bool is_own = colocate->count > 1 && (SHARED_REASONS >> number & 1) == 0;

	blx__plan_reason_text(trial->plans[at], node, number, text);
	(void)snprintf(colocate->why, sizeof colocate->why, "%.180s%s%.63s%s", text,
		is_own ? " (for " : "", is_own ? colocate->requests[at].name : "",
		is_own ? ")" : "");
}

/* Among equal nodes, the first one wins. A node that accepts no services is the last to explain,
 * except for those that a pin excludes, and those that lack the data. */
static void judge(struct trial *trial, const struct blx__plan_node *node, const char *name)
{
	struct blx__colocate *colocate = trial->colocate;
	int64_t score = blx__plan_score(trial->plans[0], node);
	uint64_t first = 0;
	size_t first_at = 0;
	int distance = 0;

	for (size_t i = 0; i < colocate->count; i++) {
		uint64_t reasons =
			blx__plan_reasons(trial->plans[i], node) & ~(i > 0 ? SHARED_REASONS : 0);

		distance +=
			__builtin_popcountll(reasons) +
			((reasons >> BLX__REASON_STATUS & 1) != 0 ? UINT16_MAX : 0) +
			(blx__plan_is_pinned_elsewhere(trial->plans[i], reasons) ? 2 * UINT16_MAX
										 : 0) +
			((reasons >> BLX__REASON_DATA & 1) != 0 ? 4 * UINT16_MAX : 0);
		if (i > 0) {
			score -= blx__plan_port_penalty(trial->plans[i], node) +
				 blx__plan_failure_penalty(trial->plans[i], node);
		}
		first_at = first != 0 ? first_at : i;
		first = first != 0 ? first : reasons;
	}
	if (distance == 0 && (colocate->node == NULL || score > trial->best)) {
		colocate->node = name;
		trial->best = score;
	} else if (distance != 0 && (colocate->nearest == NULL || distance < trial->least)) {
		colocate->nearest = name;
		trial->least = distance;
		explain(trial, node, first_at, first);
	}
}

static int judge_all(const blx_place_model *model, struct trial *trial)
{
	const struct blx__colocate *colocate = trial->colocate;

	for (size_t i = 0; i < model->nodes_count; i++) {
		struct blx__plan_node node = model->nodes[i];
		const char *name = blx__word_text(&model->words, node.name);
		BLX__CLEANUP_FREE struct blx__plan_use *uses = NULL;

		if ((colocate->only != NULL && strcmp(name, colocate->only) != 0) ||
			(colocate->avoid != NULL && strcmp(name, colocate->avoid) == 0)) {
			continue;
		}
		uses = blx__malloc((node.uses_count + colocate->count) * sizeof *uses);
		if (uses == NULL) {
			return BLX_ENOMEM;
		}
		settle(trial, &node, uses);
		judge(trial, &node, name);
	}
	return 0;
}

int blx__colocate(blx_place_model *model, struct blx__colocate *colocate)
{
	struct trial trial = {.colocate = colocate};
	int rv;

	PRE(colocate->count > 0 && colocate->count <= BLX__COLOCATION_MAX);

	colocate->node = NULL;
	colocate->nearest = NULL;
	(void)snprintf(colocate->why, sizeof colocate->why, "there is no %snode%s%.63s",
		colocate->avoid != NULL ? "other " : "", colocate->only != NULL ? " " : "",
		colocate->only != NULL ? colocate->only : "");
	rv = check_ports(colocate);
	rv = rv != 0 ? rv : make_plans(model, &trial);
	rv = rv != 0 ? rv : judge_all(model, &trial);
	for (size_t i = 0; i < colocate->count; i++) {
		blx_place_plan_free(trial.plans[i]);
	}
	return rv == BLX_EINVAL ? 0 : rv;
}
