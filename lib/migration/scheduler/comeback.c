/* SPDX-License-Identifier: Apache-2.0 */
#include "migration/scheduler/comeback.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "placement/place.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The unit of a node's load. */
#define LOAD_FULL 1000000

void blx__comeback_note(const struct blx__hand *hand, const char *from, bool is_displaced)
{
	struct blx__service *service = hand->service;
	char *origin = service->moved_from;

	if (!hand->scene->has_waivers ||
		(strcmp(from, service->owner) == 0 && strcmp(origin, from) != 0)) {
		return; /* older members lack the field, or the service has not moved */
	}
	if (!is_displaced || strcmp(origin, service->owner) == 0) {
		memset(origin, 0, sizeof service->moved_from);
	} else if (origin[0] == '\0') {
		(void)snprintf(origin, sizeof service->moved_from, "%s", from);
	}
}

/* ---- the plan ------------------------------------------------------------------- */

/* What the planned moves leave on a node. */
struct load {
	int64_t cpu;
	int64_t memory;
	int64_t count;
};

struct candidate {
	const struct blx__comeback_record *record;
	size_t from; /* index of its node in the model */
	struct load load;
	int64_t priority;
	bool is_done;
};

struct plan {
	blx_place_model *model;
	const char *node;
	size_t to;
	enum blx__comeback_kind kind;
	struct blx__service *service; /* owned; scratch */
	struct load *loads;           /* owned; of each node */
	struct candidate *list;       /* owned */
	size_t count;
	blx__comeback_cb cb;
	void *data;
};

static int decode(const struct plan *plan, const struct blx__comeback_record *record)
{
	int rv = blx__record_decode(blx__record_of(BLX_RECORD_SERVICE), record->value, record->len,
		plan->service, NULL);

	blx__free(plan->service->extra);
	plan->service->extra = NULL;
	return rv;
}

static int gather(struct plan *plan, const struct blx__comeback_record *record)
{
	const struct blx__service *service = plan->service;
	int rv = decode(plan, record);
	const struct blx__plan_node *from =
		rv == 0 ? blx__model_node(plan->model, service->owner) : NULL;

	if (from == NULL || from == &plan->model->nodes[plan->to] ||
		(blx__service_obstacles(service) & BLX__OBSTACLES_LASTING) != 0 ||
		(plan->kind == BLX__COMEBACK_RESTORE ? strcmp(service->moved_from, plan->node) != 0
						     : blx__plan_is_lost(from))) {
		return rv == BLX_ENOMEM ? rv : 0;
	}
	plan->list[plan->count++] = (struct candidate){.record = record,
		.from = (size_t)(from - plan->model->nodes),
		.load = {service->cpu, service->memory, 1},
		.priority = service->priority};
	return 0;
}

static int64_t part_of(int64_t used, int64_t capacity)
{
	return capacity > 0 ? used * LOAD_FULL / capacity : 0;
}

/* Returns the load of a node with sign times the candidate added. A service that reserves nothing
 * has only its number as a measure. */
static int64_t load_of(
	const struct plan *plan, size_t at, const struct candidate *candidate, int sign)
{
	const struct blx__plan_node *node = &plan->model->nodes[at];
	const struct load *load = &plan->loads[at];

	if (candidate->load.cpu == 0 && candidate->load.memory == 0) {
		return load->count + sign;
	}
	return part_of(load->cpu + sign * candidate->load.cpu, node->cpu) +
	       part_of(load->memory + sign * candidate->load.memory, node->memory);
}

/* Returns the rank of the candidate's move, of which the greatest is next; negative: no move. Both
 * loads are those after the move, so no later plan moves a service back. */
static int64_t rank_of(const struct plan *plan, const struct candidate *candidate)
{
	bool is_sized = candidate->load.cpu > 0 || candidate->load.memory > 0;

	if (candidate->is_done) {
		return -1;
	}
	if (plan->kind == BLX__COMEBACK_RESTORE) {
		return 0;
	}
	return load_of(plan, plan->to, candidate, 1) <=
			       load_of(plan, candidate->from, candidate, -1)
		       ? load_of(plan, candidate->from, candidate, 0) + (is_sized ? INT32_MAX : 0)
		       : -1;
}

/* The highest priority returns first, and is disturbed last for a share. NULL: none is left. */
static struct candidate *next_of(const struct plan *plan)
{
	int64_t sign = plan->kind == BLX__COMEBACK_RESTORE ? 1 : -1;
	struct candidate *next = NULL;
	int64_t best = -1;

	for (size_t i = 0; i < plan->count; i++) {
		struct candidate *candidate = &plan->list[i];
		int64_t rank = rank_of(plan, candidate);

		if (rank > best || (next != NULL && rank == best &&
					   sign * candidate->priority > sign * next->priority)) {
			next = candidate;
			best = rank;
		}
	}
	return next;
}

/* Sets ret_why to the first reason against the node, or makes it empty. */
static int check_fit(const struct plan *plan, const char *name, char ret_why[BLX__DETAIL_MAX])
{
	struct blx__place_request request = blx__place_request_of(name, plan->service);
	char reason[BLX_PLACE_REASON_SIZE] = "cannot be checked against its constraints";
	blx_place_plan *place = NULL;

	ret_why[0] = '\0';
	if (blx__place_reasons(plan->model, &request, plan->node) == 0) {
		return 0;
	}
	if (blx__place(plan->model, &request, &place, NULL) == BLX_ENOMEM) {
		return BLX_ENOMEM;
	}
	if (place != NULL) {
		(void)blx_place_plan_reason(place, plan->to, 0, reason);
	}
	blx_place_plan_free(place);
	(void)snprintf(ret_why, BLX__DETAIL_MAX, "%.63s %.190s", plan->node, reason);
	return 0;
}

static void load_add(struct load *load, const struct load *more, int sign)
{
	load->cpu += sign * more->cpu;
	load->memory += sign * more->memory;
	load->count += sign * more->count;
}

static int try_move(struct plan *plan, const struct candidate *candidate)
{
	const struct blx__service *service = plan->service;
	const char *name = candidate->record->name;
	char unfit[BLX__DETAIL_MAX] = "";
	int rv = decode(plan, candidate->record);
	const char *why = blx__move_refusal(blx__service_obstacles(service), BLX__MOVE_PLANNED);

	rv = rv != 0 || why != NULL ? rv : check_fit(plan, name, unfit);
	why = unfit[0] != '\0' ? unfit : why;
	if (rv != 0 || (why != NULL && plan->kind == BLX__COMEBACK_FILL)) {
		return rv;
	}
	if (why == NULL) {
		load_add(&plan->loads[candidate->from], &candidate->load, -1);
		load_add(&plan->loads[plan->to], &candidate->load, 1);
		rv = blx__model_add_use(plan->model, plan->node,
			&(struct blx__place_use){.name = name,
				.group = service->group,
				.cpu = service->cpu,
				.memory = service->memory});
	}
	return rv != 0 ? rv : plan->cb(name, service->owner, why, plan->data);
}

int blx__comeback_plan(blx_place_model *model, const char *node, enum blx__comeback_kind kind,
	const struct blx__comeback_record *records, size_t count, blx__comeback_cb cb, void *data)
{
	const struct blx__plan_node *to = blx__model_node(model, node);
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	BLX__CLEANUP_FREE struct load *loads = blx__calloc(model->nodes_count, sizeof *loads);
	BLX__CLEANUP_FREE struct candidate *list = blx__calloc(count + 1, sizeof *list);
	struct plan plan = {.model = model,
		.node = node,
		.kind = kind,
		.service = service,
		.loads = loads,
		.list = list,
		.cb = cb,
		.data = data};
	struct candidate *next;
	int rv = 0;

	PRE(to != NULL);

	if (service == NULL || loads == NULL || list == NULL) {
		return BLX_ENOMEM;
	}
	plan.to = (size_t)(to - model->nodes);
	for (size_t i = 0; i < model->nodes_count; i++) {
		const struct blx__plan_node *at = &model->nodes[i];

		loads[i] = (struct load){at->cpu_used, at->memory_used, (int64_t)at->uses_count};
	}
	for (size_t i = 0; rv == 0 && i < count; i++) {
		rv = gather(&plan, &records[i]);
	}
	while (rv == 0 && (next = next_of(&plan)) != NULL) {
		next->is_done = true;
		rv = try_move(&plan, next);
	}
	return rv;
}
