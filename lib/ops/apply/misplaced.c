/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/misplaced.h"

#include "ops/base/json.h"
#include "ops/base/json_text.h"

#include <blixard/blixard.h>
#include <stdlib.h>
#include <string.h>

/* Returns the list without the constraints that can rule out a node. Free it with free(). */
static char *tolerations_of(const char *constraints)
{
	json_t *list = json_loads(constraints, 0, NULL);
	char *text;

	for (size_t i = json_array_size(list); i > 0; i--) {
		if (!blx__field_is(json_array_get(list, i - 1), "kind", "tolerate")) {
			(void)json_array_remove(list, i - 1);
		}
	}
	text = blx__json_text_dump(list, JSON_COMPACT);
	json_decref(list);
	return text;
}

/* Returns the number of reasons against the node, and notes the last, which is that of a constraint
 * if there is one. -1: the model lacks the node, or out of memory. */
static int64_t count_reasons(
	const blx_place_model *model, const blx_place_request *request, struct misplaced *found)
{
	blx_place_verdict verdict = BLX_PLACE_VERDICT_INIT;
	blx_place_plan *plan = NULL;
	int64_t count = -1;

	found->has_other_node = blx_place(model, request, &plan, NULL) == 0;
	for (size_t i = 0; count < 0 && plan != NULL && blx_place_plan_at(plan, i, &verdict) == 0;
		i++) {
		if (strcmp(verdict.node, found->node) == 0) {
			count = (int64_t)verdict.reasons;
		}
		if (count > 0) {
			(void)blx_place_plan_reason(plan, i, verdict.reasons - 1, found->reason);
		}
	}
	blx_place_plan_free(plan);
	return count;
}

/* A node that is full or takes nothing new keeps what it has. So only the reasons count that the
 * constraints add. */
bool blx__is_misplaced(const blx_place_model *model, const char *name, const blx_record *record,
	struct misplaced *ret_misplaced)
{
	bool is_vm = blx_record_kind_of(record) == BLX_RECORD_VM;
	blx_place_request request = {.size = sizeof request,
		.name = name,
		.group = blx_record_text(record, "group"),
		.cpu = blx_record_integer(record, "cpu"),
		.memory = blx_record_integer(record, "memory")};
	char *constraints = NULL;
	char *tolerations;
	int64_t others;
	bool is;

	if (blx_record_json(record, "constraints", &constraints, NULL) != 0) {
		return false;
	}
	*ret_misplaced =
		(struct misplaced){.node = blx_record_text(record, is_vm ? "host_node" : "owner")};
	tolerations = tolerations_of(constraints);
	request.constraints = tolerations;
	others = tolerations != NULL ? count_reasons(model, &request, ret_misplaced) : -1;
	request.constraints = constraints;
	is = others >= 0 && count_reasons(model, &request, ret_misplaced) > others;
	free(tolerations);
	blx_free(constraints);
	return is;
}
