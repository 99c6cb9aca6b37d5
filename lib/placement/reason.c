/* SPDX-License-Identifier: Apache-2.0 */
/* Describes in text why a node does not fit. */
#include "core/base/assert.h"
#include "core/base/opts.h"
#include "placement/place.h"
#include "store/record/service/ports.h"

#include <stdio.h>
#include <string.h>

static void values_text(const struct blx__constraint *constraint, char *to, size_t size)
{
	size_t i;

	PRE(size > 0);

	to[0] = '\0';
	for (i = 0; i < constraint->values_count; i++) {
		size_t len = strlen(to);

		(void)snprintf(
			to + len, size - len, "%s%s", i > 0 ? ", " : "", constraint->values[i]);
	}
}

static void constraint_text(const blx_place_plan *plan, const struct blx__plan_node *node,
	size_t number, char ret_text[BLX_PLACE_REASON_SIZE])
{
	const struct blx__constraint *constraint = &plan->constraints[number];
	const char *label = blx__word_text(
		&plan->model->words, blx__plan_label_of(node, plan->asked[number].key));
	char values[160];

	PRE(number < plan->request.constraints_count);

	values_text(constraint, values, sizeof values);
	switch ((enum blx__constraint_kind)constraint->kind) {
	case BLX__CONSTRAINT_ON_NODE:
		(void)snprintf(ret_text, BLX_PLACE_REASON_SIZE,
			"is not among the allowed nodes: %s", values);
		break;
	case BLX__CONSTRAINT_NOT_ON_NODE:
		(void)snprintf(ret_text, BLX_PLACE_REASON_SIZE, "is one of: %s", values);
		break;
	case BLX__CONSTRAINT_NEEDS:
		(void)snprintf(ret_text, BLX_PLACE_REASON_SIZE,
			"has not all of the capabilities: %s", values);
		break;
	case BLX__CONSTRAINT_LABEL_IN:
		(void)snprintf(ret_text, BLX_PLACE_REASON_SIZE,
			"its label %s is \"%s\", and not one of: %s", constraint->key, label,
			values);
		break;
	case BLX__CONSTRAINT_LABEL_NOT_IN:
		(void)snprintf(ret_text, BLX_PLACE_REASON_SIZE,
			"its label %s is \"%s\", one of: %s", constraint->key, label, values);
		break;
	case BLX__CONSTRAINT_LABEL_EXISTS:
		(void)snprintf(
			ret_text, BLX_PLACE_REASON_SIZE, "lacks the label %s", constraint->key);
		break;
	case BLX__CONSTRAINT_LABEL_ABSENT:
		(void)snprintf(ret_text, BLX_PLACE_REASON_SIZE,
			"has the label %s, which must be absent", constraint->key);
		break;
	case BLX__CONSTRAINT_APART_FROM:
		(void)snprintf(ret_text, BLX_PLACE_REASON_SIZE,
			"runs a workload to keep apart from: %s", values);
		break;
	case BLX__CONSTRAINT_TOGETHER_WITH:
		(void)snprintf(ret_text, BLX_PLACE_REASON_SIZE, "has not on it all of: %s", values);
		break;
	case BLX__CONSTRAINT_MAX_PER_NODE:
		(void)snprintf(ret_text, BLX_PLACE_REASON_SIZE,
			"has %zu of the group %s, and %lld are allowed",
			blx__plan_group_count(node, plan->asked[number].key, plan->name),
			constraint->key, (long long)constraint->limit);
		break;
	case BLX__CONSTRAINT_SPREAD:
		(void)snprintf(ret_text, BLX_PLACE_REASON_SIZE,
			"its label %s is \"%s\", where with this one there would be more "
			"than "
			"%lld over the emptiest",
			constraint->key, label, (long long)constraint->limit);
		break;
	case BLX__CONSTRAINT_TOLERATE:
		(void)snprintf(ret_text, BLX_PLACE_REASON_SIZE, "is repelled");
		break;
	}
}

static void taints_text(
	const blx_place_plan *plan, const struct blx__plan_node *node, char *to, size_t size)
{
	size_t i;

	(void)snprintf(to, size, "has taints that are not tolerated:");
	for (i = 0; i < node->taints_count; i++) {
		size_t len = strlen(to);

		if (!blx__plan_is_tolerated(plan, node->taints[i])) {
			(void)snprintf(to + len, size - len, " %s",
				blx__word_text(&plan->model->words, node->taints[i]));
		}
	}
}

static void port_text(
	const blx_place_plan *plan, const struct blx__plan_node *node, char *to, size_t size)
{
	const struct blx__plan_ask *holder = blx__plan_port_holder(plan, node);

	PRE(holder != NULL);

	(void)snprintf(to, size, "has port %u in use by %s",
		(unsigned)blx__host_ports_common(&plan->request.ports, &holder->ports),
		blx__word_text(&plan->model->words, holder->name));
}

static void unit_text(
	const blx_place_plan *plan, const struct blx__plan_node *node, char *to, size_t size)
{
	if (blx__plan_unit_fault(plan, node) != BLX__UNIT_FAULT_NONE) {
		struct blx__unit_row row = blx__model_unit_row(plan->model, node, plan->service);

		blx__unit_row_explain(&row, to, size);
	} else {
		(void)snprintf(to, size, "%s",
			blx__vm_fit_text(blx__vm_fit(plan->request.vm, node->for_vms)));
	}
}

static void program_text(
	const blx_place_plan *plan, const struct blx__plan_node *node, char *to, size_t size)
{
	const struct blx__program_row *row =
		blx__model_program_row(plan->model, node, plan->request.program);

	if (row->state == BLX__DELIVERY_FAILED) {
		(void)snprintf(to, size, "cannot get the program: %.230s", row->cause);
	} else {
		(void)snprintf(to, size, "has not fetched the program yet");
	}
}

static const char *status_text(const struct blx__plan_node *node)
{
	if (node->gone) {
		return "is no member of the cluster any more";
	}
	if (node->evicted) {
		return "is Failed: an operator gave it up";
	}
	if (node->shutting_down) {
		return "is shutting down, or has not booted since";
	}
	if (node->lacks_lease) {
		return "has no host lease";
	}
	if (node->status == BLX_HOST_FAILED || node->health == BLX_HEALTH_FAILED) {
		return "is Failed";
	}
	if (node->maintenance) {
		return "is in maintenance";
	}
	return node->lost ? "does not have its lease kept" : "is Draining";
}

void blx__plan_reason_text(const blx_place_plan *plan, const struct blx__plan_node *node,
	unsigned number, char ret_text[BLX_PLACE_REASON_SIZE])
{
	int64_t cpu;
	int64_t memory;

	blx__plan_left_for(plan, node, &cpu, &memory);
	switch (number) {
	case BLX__REASON_STATUS:
		(void)snprintf(ret_text, BLX_PLACE_REASON_SIZE, "%s", status_text(node));
		break;
	case BLX__REASON_HEALTH:
		(void)snprintf(ret_text, BLX_PLACE_REASON_SIZE, "its health is Failed");
		break;
	case BLX__REASON_UNMANNED:
		(void)snprintf(ret_text, BLX_PLACE_REASON_SIZE, "%s%s",
			plan->driver_name[0] != '\0' ? "has no driver " : "runs no services",
			plan->driver_name);
		break;
	case BLX__REASON_UNIT:
		unit_text(plan, node, ret_text, BLX_PLACE_REASON_SIZE);
		break;
	case BLX__REASON_CPU:
		(void)snprintf(ret_text, BLX_PLACE_REASON_SIZE, "has %lld of cpu left, %lld needed",
			(long long)(cpu > 0 ? cpu : 0), (long long)plan->request.cpu);
		break;
	case BLX__REASON_MEMORY:
		(void)snprintf(ret_text, BLX_PLACE_REASON_SIZE,
			"has %lld MiB of memory left, %lld needed",
			(long long)(memory > 0 ? memory : 0), (long long)plan->request.memory);
		break;
	case BLX__REASON_PORT:
		port_text(plan, node, ret_text, BLX_PLACE_REASON_SIZE);
		break;
	case BLX__REASON_DATA:
		blx__data_tie_explain(&plan->request.data, ret_text, BLX_PLACE_REASON_SIZE);
		break;
	case BLX__REASON_PROGRAM:
		program_text(plan, node, ret_text, BLX_PLACE_REASON_SIZE);
		break;
	case BLX__REASON_TAINT:
		taints_text(plan, node, ret_text, BLX_PLACE_REASON_SIZE);
		break;
	default:
		constraint_text(plan, node, number - BLX__REASON_CONSTRAINT, ret_text);
		break;
	}
}

int blx_place_plan_reason(
	const blx_place_plan *plan, size_t i, size_t k, char ret_text[BLX_PLACE_REASON_SIZE])
{
	uint64_t reasons;
	unsigned number;

	if (plan == NULL || i >= plan->model->nodes_count) {
		return BLX_EINVAL;
	}
	reasons = blx__plan_reasons(plan, &plan->model->nodes[i]);
	for (number = 0; number < BLX__REASON_CONSTRAINT + BLX__CONSTRAINTS_MAX; number++) {
		if ((reasons >> number & 1) != 0 && k-- == 0) {
			blx__plan_reason_text(plan, &plan->model->nodes[i], number, ret_text);
			return 0;
		}
	}
	return BLX_EINVAL;
}

int blx_place_model_node_at(const blx_place_model *model, size_t i, blx_place_node *ret_node)
{
	const struct blx__plan_node *node;
	blx_place_node told;

	if (model == NULL || ret_node == NULL || i >= model->nodes_count ||
		BLX__OUT_CHECK(ret_node, BLX_PLACE_NODE_INIT, NULL) != 0) {
		return BLX_EINVAL;
	}
	node = &model->nodes[i];
	told = (blx_place_node){.size = sizeof told,
		.name = blx__word_text(&model->words, node->name),
		.cpu = node->cpu,
		.memory = node->memory,
		.cpu_free = node->cpu > node->cpu_used ? node->cpu - node->cpu_used : 0,
		.memory_free =
			node->memory > node->memory_used ? node->memory - node->memory_used : 0,
		.uses = node->uses_count};
	BLX__OUT(ret_node, &told);
	return 0;
}
