/* SPDX-License-Identifier: Apache-2.0 */
#include "migration/scheduler/comeback.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "placement/colocate.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The unit of a node's load. */
#define LOAD_FULL 1000000

/* What the planned moves leave on a node. */
struct load {
	int64_t cpu;
	int64_t memory;
	int64_t count;
};

/* A service, or those of a colocation that are on one node. */
struct candidate {
	size_t from; /* index of its node in the model */
	struct load load;
	int64_t priority;
	bool is_due;
	char colocation[BLX_NAME_SIZE];
	size_t count;
	const struct blx__comeback_record *records[BLX__COLOCATION_MAX];
};

struct plan {
	blx_place_model *model;
	const char *node;
	size_t to;
	enum blx__comeback_kind kind;
	struct blx__service *services; /* owned; scratch for those of one candidate */
	struct load *loads;            /* owned; of each node */
	struct candidate *list;        /* owned */
	size_t count;
	blx__comeback_cb cb;
	void *data;
};

static int decode(const struct blx__comeback_record *record, struct blx__service *ret_service)
{
	int rv = blx__record_decode(
		blx__record_of(BLX_RECORD_SERVICE), record->value, record->len, ret_service, NULL);

	blx__free(ret_service->extra);
	ret_service->extra = NULL;
	return rv;
}

static void load_add(struct load *load, const struct load *more, int sign)
{
	load->cpu += sign * more->cpu;
	load->memory += sign * more->memory;
	load->count += sign * more->count;
}

/* Finds or adds it. */
static struct candidate *candidate_of(
	struct plan *plan, const struct blx__service *service, size_t from)
{
	struct candidate *candidate =
		plan->list + (service->colocation[0] != '\0' ? 0 : plan->count);

	for (; candidate < plan->list + plan->count; candidate++) {
		if (candidate->from == from && candidate->count < BLX__COLOCATION_MAX &&
			strcmp(candidate->colocation, service->colocation) == 0) {
			return candidate;
		}
	}
	plan->count++;
	*candidate = (struct candidate){.from = from, .priority = service->priority};
	memcpy(candidate->colocation, service->colocation, sizeof candidate->colocation);
	return candidate;
}

static int gather(struct plan *plan, const struct blx__comeback_record *record)
{
	const struct blx__service *service = plan->services;
	int rv = decode(record, plan->services);
	const struct blx__plan_node *from =
		rv == 0 ? blx__model_node(plan->model, service->owner) : NULL;
	struct candidate *candidate;
	bool is_due;

	if (from == NULL || from == &plan->model->nodes[plan->to] ||
		(blx__service_obstacles(service) & BLX__OBSTACLES_LASTING) != 0) {
		return rv == BLX_ENOMEM ? rv : 0;
	}
	is_due = plan->kind == BLX__COMEBACK_RESTORE ? strcmp(service->moved_from, plan->node) == 0
						     : !blx__plan_is_lost(from);
	if (!is_due && service->colocation[0] == '\0') {
		return 0;
	}
	candidate = candidate_of(plan, service, (size_t)(from - plan->model->nodes));
	candidate->records[candidate->count++] = record;
	candidate->is_due = candidate->is_due || is_due;
	candidate->priority =
		service->priority > candidate->priority ? service->priority : candidate->priority;
	load_add(&candidate->load, &(struct load){service->cpu, service->memory, 1}, 1);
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
		return load->count + sign * candidate->load.count;
	}
	return part_of(load->cpu + sign * candidate->load.cpu, node->cpu) +
	       part_of(load->memory + sign * candidate->load.memory, node->memory);
}

/* Returns the rank of the candidate's move, of which the greatest is next; negative: no move. Both
 * loads are those after the move, so no later plan moves a service back. */
static int64_t rank_of(const struct plan *plan, const struct candidate *candidate)
{
	bool is_sized = candidate->load.cpu > 0 || candidate->load.memory > 0;

	if (!candidate->is_due) {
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

/* As in a drain, only a migration that an operator requests for this VM may do that. */
static bool takes_kvm(const struct plan *plan, const struct blx__service *service)
{
	return blx__vm_fit(blx__vm_needs_of(service), plan->model->nodes[plan->to].for_vms) ==
	       BLX__VM_LOSES_KVM;
}

/* Sets ret_why to the first reason against the move, or leaves it empty. */
static int check(const struct plan *plan, const struct candidate *candidate,
	struct blx__colocate *colocate, char ret_why[BLX__DETAIL_MAX])
{
	int rv = 0;

	for (size_t i = 0; rv == 0 && i < candidate->count; i++) {
		const char *name = candidate->records[i]->name;
		const char *refusal;

		rv = decode(candidate->records[i], &plan->services[i]);
		refusal = blx__move_refusal(
			blx__service_obstacles(&plan->services[i]), BLX__MOVE_PLANNED);
		if (rv == 0 && refusal != NULL) {
			(void)snprintf(ret_why, BLX__DETAIL_MAX, "%.63s%s%s",
				candidate->count > 1 ? name : "", candidate->count > 1 ? ": " : "",
				refusal);
			return 0;
		}
		if (rv == 0 && takes_kvm(plan, &plan->services[i])) {
			(void)snprintf(ret_why, BLX__DETAIL_MAX, "%.63s %s", plan->node,
				blx__vm_fit_text(BLX__VM_LOSES_KVM));
			return 0;
		}
		colocate->requests[colocate->count++] =
			blx__place_request_of(name, &plan->services[i]);
	}
	rv = rv != 0 ? rv : blx__colocate(plan->model, colocate);
	if (rv == 0 && colocate->node == NULL) {
		(void)snprintf(ret_why, BLX__DETAIL_MAX, "%.63s%s%.190s",
			colocate->nearest != NULL ? plan->node : "",
			colocate->nearest != NULL ? " " : "", colocate->why);
	}
	return rv;
}

static int try_move(struct plan *plan, const struct candidate *candidate)
{
	const char *from =
		blx__word_text(&plan->model->words, plan->model->nodes[candidate->from].name);
	struct blx__colocate colocate = {.only = plan->node};
	char why[BLX__DETAIL_MAX] = "";
	int rv = check(plan, candidate, &colocate, why);
	bool moves = why[0] == '\0';

	if (moves) {
		load_add(&plan->loads[candidate->from], &candidate->load, -1);
		load_add(&plan->loads[plan->to], &candidate->load, 1);
	} else if (plan->kind == BLX__COMEBACK_FILL) {
		return rv;
	}
	for (size_t i = 0; rv == 0 && i < candidate->count; i++) {
		rv = moves ? blx__model_add_request(plan->model, plan->node, &colocate.requests[i])
			   : 0;
		rv = rv != 0 ? rv
			     : plan->cb(candidate->records[i]->name, from, moves ? NULL : why,
				       i > 0 ? candidate->records[0]->name : NULL, plan->data);
	}
	return rv;
}

int blx__comeback_plan(blx_place_model *model, const char *node, enum blx__comeback_kind kind,
	const struct blx__comeback_record *records, size_t count, blx__comeback_cb cb, void *data)
{
	const struct blx__plan_node *to = blx__model_node(model, node);
	BLX__CLEANUP_FREE struct blx__service *services =
		blx__malloc(BLX__COLOCATION_MAX * sizeof *services);
	BLX__CLEANUP_FREE struct load *loads = blx__calloc(model->nodes_count, sizeof *loads);
	BLX__CLEANUP_FREE struct candidate *list = blx__calloc(count + 1, sizeof *list);
	struct plan plan = {.model = model,
		.node = node,
		.kind = kind,
		.services = services,
		.loads = loads,
		.list = list,
		.cb = cb,
		.data = data};
	struct candidate *next;
	int rv = 0;

	PRE(to != NULL);

	if (services == NULL || loads == NULL || list == NULL) {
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
		next->is_due = false;
		rv = try_move(&plan, next);
	}
	return rv;
}
