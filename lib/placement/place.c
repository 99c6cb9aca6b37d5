/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses a node. A node is checked for reasons against it only if its score beats the best so
 * far, or when its verdict is read. The texts of the request are converted to words once, so that a
 * check costs only some comparisons of numbers.
 */
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/base/texts.h"
#include "placement/place.h"
#include "store/record/cluster/probation.h"
#include "store/record/service/definition.h"
#include "store/record/service/driver_name.h"
#include "store/record/service/failed_nodes.h"
#include "store/record/service/ports.h"

#include <stdio.h>
#include <string.h>

/* More than the rest of any score, with the penalty for a port. */
#define FAILURE_PENALTY (INT64_C(1) << 50)
/* Less; blx__plan_failure_penalty() says which of the two comes first. */
#define PROBATION_PENALTY (INT64_C(1) << 49)
/* Less than that and the penalty for a port, because an emulated guest is only slow. */
#define EMULATION_PENALTY (INT64_C(1) << 47)
/* The least, because the host may be well again in a moment. */
#define AILING_PENALTY (INT64_C(1) << 46)

/* ---- constraints ---------------------------------------------------------------- */

static bool is_among(blx__word word, const blx__word *list, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++) {
		if (list[i] == word && word != 0) {
			return true;
		}
	}
	return false;
}

blx__word blx__plan_label_of(const struct blx__plan_node *node, blx__word key)
{
	size_t i;

	for (i = 0; i < node->labels_count; i++) {
		if (node->labels[i].key == key) {
			return node->labels[i].value;
		}
	}
	return 0;
}

static bool has_all(const struct blx__plan_node *node, const struct blx__plan_asked *asked)
{
	size_t i;

	for (i = 0; i < asked->values_count; i++) {
		if (!is_among(asked->values[i], node->capabilities, node->capabilities_count)) {
			return false;
		}
	}
	return true;
}

/* Counts the uses on the node whose names are among the values. */
static size_t count_on(const struct blx__plan_node *node, const struct blx__plan_asked *asked)
{
	size_t count = 0;
	size_t i;

	for (i = 0; i < asked->values_count; i++) {
		count += !is_among(asked->values[i], asked->values, i) &&
			 blx__plan_use_of(node, asked->values[i]) != NULL;
	}
	return count;
}

static bool is_apart(const blx_place_plan *plan, const struct blx__plan_node *node,
	const struct blx__plan_asked *asked)
{
	for (size_t i = 0; i < asked->values_count; i++) {
		if (blx__model_has_copy(plan->model, node, asked->values[i], plan->name)) {
			return false;
		}
	}
	return count_on(node, asked) == 0;
}

static bool spreads(const struct blx__plan_node *node, const struct blx__plan_asked *asked)
{
	blx__word value = blx__plan_label_of(node, asked->key);

	PRE(asked->counts != NULL);

	/* The model may have got new words since the plan was made. */
	return value != 0 &&
	       (value >= asked->counts_count ||
		       (int64_t)asked->counts[value] + 1 - asked->emptiest <= asked->limit);
}

static bool meets(const blx_place_plan *plan, const struct blx__plan_node *node,
	const struct blx__plan_asked *asked)
{
	switch ((enum blx__constraint_kind)asked->kind) {
	case BLX__CONSTRAINT_ON_NODE:
		return is_among(node->name, asked->values, asked->values_count);
	case BLX__CONSTRAINT_NOT_ON_NODE:
		return !is_among(node->name, asked->values, asked->values_count);
	case BLX__CONSTRAINT_NEEDS:
		return has_all(node, asked);
	case BLX__CONSTRAINT_LABEL_IN:
		return is_among(
			blx__plan_label_of(node, asked->key), asked->values, asked->values_count);
	case BLX__CONSTRAINT_LABEL_NOT_IN:
		return !is_among(
			blx__plan_label_of(node, asked->key), asked->values, asked->values_count);
	case BLX__CONSTRAINT_LABEL_EXISTS:
		return blx__plan_label_of(node, asked->key) != 0;
	case BLX__CONSTRAINT_LABEL_ABSENT:
		return blx__plan_label_of(node, asked->key) == 0;
	case BLX__CONSTRAINT_APART_FROM:
		return is_apart(plan, node, asked);
	case BLX__CONSTRAINT_TOGETHER_WITH:
		return count_on(node, asked) == asked->values_count;
	case BLX__CONSTRAINT_MAX_PER_NODE:
		return (int64_t)blx__plan_group_count(node, asked->key, plan->name) < asked->limit;
	case BLX__CONSTRAINT_SPREAD:
		return spreads(node, asked);
	case BLX__CONSTRAINT_TOLERATE:
		return true; /* checked with the taints */
	}
	IMPOSSIBLE("a constraint of no known kind");
}

/* ---- one node ------------------------------------------------------------------- */

bool blx__plan_is_tolerated(const blx_place_plan *plan, blx__word taint)
{
	size_t i;

	for (i = 0; i < plan->request.constraints_count; i++) {
		const struct blx__plan_asked *asked = &plan->asked[i];

		if (asked->kind == BLX__CONSTRAINT_TOLERATE &&
			is_among(taint, asked->values, asked->values_count)) {
			return true;
		}
	}
	return false;
}

static bool repels(const blx_place_plan *plan, const struct blx__plan_node *node)
{
	size_t i;

	for (i = 0; i < node->taints_count; i++) {
		if (!blx__plan_is_tolerated(plan, node->taints[i])) {
			return true;
		}
	}
	return false;
}

void blx__plan_left_for(const blx_place_plan *plan, const struct blx__plan_node *node,
	int64_t *ret_cpu, int64_t *ret_memory)
{
	const struct blx__plan_use *own =
		plan->name != 0 ? blx__plan_use_of(node, plan->name) : NULL;

	*ret_cpu = node->cpu - node->cpu_used + (own != NULL ? own->cpu : 0);
	*ret_memory = node->memory - node->memory_used + (own != NULL ? own->memory : 0);
}

static uint64_t bit(bool set, unsigned number)
{
	PRE(number < 64);

	return set ? UINT64_C(1) << number : 0;
}

/* Scores tell no larger amounts apart, so that the sum of two shares cannot overflow. */
#define SCORED_MAX (INT64_C(1) << 44)

static int64_t scored(int64_t amount)
{
	return amount > SCORED_MAX ? SCORED_MAX : amount < -SCORED_MAX ? -SCORED_MAX : amount;
}

/* Returns the share that stays free after the request, in units of 1/100000. */
static int64_t share_left(int64_t left, int64_t wanted, int64_t of)
{
	return of > 0 ? (scored(left) - scored(wanted)) * 100000 / scored(of) : 0;
}

/* What a use takes from the score of a request that reserves nothing: more than any share. Such a
 * request changes no share, so the same node would win each time. */
#define USE_PENALTY 1000000

static int64_t count_other_uses(const blx_place_plan *plan, const struct blx__plan_node *node)
{
	return (int64_t)node->uses_count -
	       (plan->name != 0 && blx__plan_use_of(node, plan->name) != NULL);
}

static int64_t score_of_strategy(const blx_place_plan *plan, const struct blx__plan_node *node)
{
	const struct blx__place_request *request = &plan->request;
	int64_t cpu;
	int64_t memory;
	int64_t share;

	if (request->strategy == BLX_PLACE_FIRST_FIT) {
		return 0;
	}
	blx__plan_left_for(plan, node, &cpu, &memory);
	share = (share_left(cpu, request->cpu, node->cpu) +
			share_left(memory, request->memory, node->memory)) /
		2;
	if (request->strategy == BLX_PLACE_BIN_PACK) {
		return -share;
	}
	if (request->cpu == 0 && request->memory == 0) {
		return share - USE_PENALTY * count_other_uses(plan, node);
	}
	return share;
}

/* A host on probation keeps losing its lease now, so it comes after all nodes with an earlier
 * failure. But a service runs there at least now and then, so it comes before them while the
 * service goes from failure to failure. */
int64_t blx__plan_failure_penalty(const blx_place_plan *plan, const struct blx__plan_node *node)
{
	size_t rank = plan->request.failed_count;

	while (rank > 0 && plan->failed[rank - 1] != node->name) {
		rank--;
	}
	if (blx__is_on_probation(node->probation) && !plan->request.is_failing) {
		rank += plan->request.failed_count;
	}
	return (int64_t)rank * FAILURE_PENALTY;
}

int64_t blx__plan_score(const blx_place_plan *plan, const struct blx__plan_node *node)
{
	return score_of_strategy(plan, node) - blx__plan_failure_penalty(plan, node) -
	       (blx__is_on_probation(node->probation) ? PROBATION_PENALTY : 0) -
	       (node->is_ailing ? AILING_PENALTY : 0) -
	       (blx__vm_fit(plan->request.vm, node->for_vms) != BLX__VM_FITS ? EMULATION_PENALTY
									     : 0) -
	       (plan->request.ports.count > 0 ? blx__plan_port_penalty(plan, node) : 0);
}

int blx__plan_unit_fault(const blx_place_plan *plan, const struct blx__plan_node *node)
{
	int fault = plan->service[0] != '\0'
			    ? blx__model_unit_row(plan->model, node, plan->service).fault
			    : BLX__UNIT_FAULT_NONE;

	if (fault == BLX__UNIT_FAULT_NO_DATA && plan->request.data.cause == BLX__TIE_ACCEPTED) {
		return BLX__UNIT_FAULT_NONE; /* the refusal may be older than the acceptance */
	}
	return fault == BLX__UNIT_FAULT_NO_PORT && plan->request.ignores_takers
		       ? BLX__UNIT_FAULT_NONE
		       : fault;
}

static bool lacks_driver(const blx_place_plan *plan, const struct blx__plan_node *node)
{
	if (plan->request.driver == NULL) {
		return false;
	}
	return plan->driver_name[0] == '\0'
		       ? node->drivers_only
		       : !is_among(plan->driver, node->drivers, node->drivers_count);
}

static bool lacks_hypervisor(const blx_place_plan *plan, const struct blx__plan_node *node)
{
	return !plan->request.ignores_units &&
	       blx__vm_fit_bars(blx__vm_fit(plan->request.vm, node->for_vms));
}

static bool lacks_data(const blx_place_plan *plan, const struct blx__plan_node *node)
{
	return plan->request.data.cause != BLX__TIE_NONE &&
	       !blx__data_tie_allows(
		       &plan->request.data, blx__word_text(&plan->model->words, node->name));
}

static bool lacks_program(const blx_place_plan *plan, const struct blx__plan_node *node)
{
	return plan->request.program[0] != '\0' &&
	       blx__model_program_row(plan->model, node, plan->request.program)->state !=
		       BLX__DELIVERY_PRESENT;
}

uint64_t blx__plan_reasons(const blx_place_plan *plan, const struct blx__plan_node *node)
{
	const struct blx__place_request *request = &plan->request;
	uint64_t reasons;
	int64_t cpu;
	int64_t memory;
	size_t i;

	blx__plan_left_for(plan, node, &cpu, &memory);
	reasons = bit(blx__plan_is_lost(node) || node->draining || node->shutting_down ||
				  node->maintenance || node->lacks_lease ||
				  node->status != BLX_HOST_ACTIVE,
			  BLX__REASON_STATUS) |
		  bit(node->unmanned || lacks_driver(plan, node), BLX__REASON_UNMANNED) |
		  bit(node->health == BLX_HEALTH_FAILED, BLX__REASON_HEALTH) |
		  bit(request->cpu > cpu, BLX__REASON_CPU) |
		  bit(request->memory > memory, BLX__REASON_MEMORY) |
		  bit(request->ports.count > 0 && blx__plan_port_holder(plan, node) != NULL,
			  BLX__REASON_PORT) |
		  bit(lacks_data(plan, node), BLX__REASON_DATA) |
		  bit(lacks_program(plan, node), BLX__REASON_PROGRAM) |
		  bit(repels(plan, node), BLX__REASON_TAINT) |
		  bit(blx__plan_unit_fault(plan, node) != BLX__UNIT_FAULT_NONE ||
				  lacks_hypervisor(plan, node),
			  BLX__REASON_UNIT);
	for (i = 0; i < request->constraints_count; i++) {
		reasons |= bit(!meets(plan, node, &plan->asked[i]),
			(unsigned)(BLX__REASON_CONSTRAINT + i));
	}
	return reasons;
}

/* ---- the request ---------------------------------------------------------------- */

/* How many nodes ahead a pass over all of them loads their parts. */
#define AHEAD 8

/* Returns node i of such a pass. The parts of the nodes lie all over memory, and waiting for them
 * takes longer than comparing them. */
static const struct blx__plan_node *visit(const blx_place_model *model, size_t i)
{
	if (i + 3 * AHEAD < model->nodes_count) {
		const struct blx__plan_node *soon = &model->nodes[i + AHEAD];
		const struct blx__plan_node *later = &model->nodes[i + 3 * AHEAD];

		__builtin_prefetch(later);
		__builtin_prefetch(&later->labels);
		__builtin_prefetch(&later->uses_count);
		__builtin_prefetch(soon->labels);
		__builtin_prefetch(soon->uses);
	}
	return &model->nodes[i];
}

/* Counts the uses of the group for each value of the label. Ignores lost nodes: their uses will
 * move, and nothing can be placed there. False: out of memory. */
static bool spread_count(const blx_place_plan *plan, struct blx__plan_asked *asked)
{
	const blx_place_model *model = plan->model;
	BLX__CLEANUP_FREE blx__word *values =
		blx__malloc((model->nodes_count + 1) * sizeof *values);
	size_t count = 0;
	size_t i;

	asked->counts_count = model->words.count + 1;
	asked->counts = blx__calloc(asked->counts_count, sizeof *asked->counts);
	if (asked->counts == NULL || values == NULL) {
		return false;
	}
	for (i = 0; i < model->nodes_count; i++) {
		const struct blx__plan_node *node = visit(model, i);
		blx__word value = blx__plan_label_of(node, asked->key);

		INVARIANT(value <= model->words.count);
		if (value != 0 && !blx__plan_is_lost(node)) {
			values[count++] = value;
			asked->counts[value] +=
				(uint32_t)blx__plan_group_count(node, plan->group, plan->name);
		}
	}
	asked->emptiest = INT64_MAX;
	for (i = 0; i < count; i++) {
		if (asked->counts[values[i]] < asked->emptiest) {
			asked->emptiest = asked->counts[values[i]];
		}
	}
	POST(asked->emptiest >= 0);
	return true;
}

static bool asked_of(
	const blx_place_plan *plan, const struct blx__constraint *from, struct blx__plan_asked *to)
{
	const struct blx__words *words = &plan->model->words;
	size_t i;

	PRE(from->values_count <= BLX__VALUES_MAX);

	*to = (struct blx__plan_asked){.kind = from->kind,
		.key = blx__word_find(words, from->key),
		.values_count = from->values_count,
		.limit = from->limit};
	for (i = 0; i < from->values_count; i++) {
		to->values[i] = blx__word_find(words, from->values[i]);
	}
	return from->kind != BLX__CONSTRAINT_SPREAD || spread_count(plan, to);
}

static int check_request(const struct blx__place_request *request, blx_error *error)
{
	if (request->cpu < 0 || request->memory < 0 ||
		request->strategy < BLX_PLACE_LEAST_ALLOCATED ||
		request->strategy > BLX_PLACE_FIRST_FIT ||
		request->constraints_count > BLX__CONSTRAINTS_MAX ||
		(request->constraints_count > 0 && request->constraints == NULL)) {
		return blx__error_set(error, BLX_EINVAL,
			"place: amounts must not be negative, strategy must be a value of enum "
			"blx_place_strategy, and there may be at most %d constraints",
			BLX__CONSTRAINTS_MAX);
	}
	return blx__constraints_check(
		"place", request->name, request->constraints, request->constraints_count, error);
}

static blx_place_plan *plan_create(
	const blx_place_model *model, const struct blx__place_request *request)
{
	blx_place_plan *plan = blx__calloc(1, sizeof *plan);
	size_t count = request->constraints_count;

	if (plan == NULL) {
		return NULL;
	}
	plan->model = model;
	plan->request = *request;
	plan->nearest = -1;
	plan->asked = blx__calloc(count + 1, sizeof *plan->asked);
	plan->constraints = blx__calloc(count + 1, sizeof *plan->constraints);
	if (plan->asked == NULL || plan->constraints == NULL) {
		blx_place_plan_free(plan);
		return NULL;
	}
	if (count > 0) {
		memcpy(plan->constraints, request->constraints, count * sizeof *plan->constraints);
	}
	plan->request.constraints = plan->constraints;
	return plan;
}

/* Converts the texts of the request to words. False: out of memory. */
static bool prepare(blx_place_plan *plan)
{
	const struct blx__place_request *request = &plan->request;
	const blx_place_model *model = plan->model;
	size_t i;

	plan->name = request->name != NULL ? blx__word_find(&model->words, request->name) : 0;
	plan->group = request->group != NULL ? blx__word_find(&model->words, request->group) : 0;
	for (i = 0; i < request->constraints_count; i++) {
		if (!asked_of(plan, &request->constraints[i], &plan->asked[i])) {
			return false;
		}
	}
	if (model->has_units && !request->ignores_units && request->name != NULL &&
		strlen(request->name) < sizeof plan->service) {
		memcpy(plan->service, request->name, strlen(request->name));
	}
	if (request->driver != NULL) {
		(void)snprintf(plan->driver_name, sizeof plan->driver_name, "%s", request->driver);
		plan->driver = blx__word_find(&model->words, plan->driver_name);
		plan->request.driver = plan->driver_name;
	}
	INVARIANT(request->failed_count <= BLX__FAILED_NODES_MAX);
	for (i = 0; i < request->failed_count; i++) {
		plan->failed[i] = blx__word_find(&model->words, request->failed[i].node);
	}
	plan->request.name = NULL; /* these pointers belong to the caller */
	plan->request.failed = NULL;
	plan->request.group = NULL;
	return true;
}

static size_t reasons_count(uint64_t reasons)
{
	return (size_t)__builtin_popcountll(reasons);
}

bool blx__plan_is_pinned_elsewhere(const blx_place_plan *plan, uint64_t reasons)
{
	for (size_t i = 0; i < plan->request.constraints_count; i++) {
		if (plan->asked[i].kind == BLX__CONSTRAINT_ON_NODE &&
			(reasons >> (BLX__REASON_CONSTRAINT + i) & 1) != 0) {
			return true;
		}
	}
	return false;
}

/* Orders the nodes that do not fit. A node to which the request is pinned is nearer than the
 * others: the operator knows already what is against them. A node with the data is nearer than any
 * other. */
static size_t distance_of(const blx_place_plan *plan, uint64_t reasons)
{
	return reasons_count(reasons) + (blx__plan_is_pinned_elsewhere(plan, reasons) ? 64 : 0) +
	       ((reasons >> BLX__REASON_DATA & 1) != 0 ? 128 : 0);
}

/* Among equal nodes, the first one wins. */
static void decide(blx_place_plan *plan)
{
	const blx_place_model *model = plan->model;
	size_t least = SIZE_MAX;
	int64_t best = 0;
	size_t i;

	for (i = 0; i < model->nodes_count; i++) {
		const struct blx__plan_node *node =
			plan->chosen == 0 ? visit(model, i) : &model->nodes[i];
		int64_t score = blx__plan_score(plan, node);
		size_t distance;

		if (plan->chosen != 0 && score <= best) {
			continue;
		}
		distance = distance_of(plan, blx__plan_reasons(plan, node));
		if (distance == 0) {
			plan->chosen = node->name;
			best = score;
		}
		if (distance < least) {
			plan->nearest = distance > 0 ? (int64_t)i : -1;
			least = distance;
		}
	}
	POST(plan->chosen == 0 || plan->nearest < 0);
}

struct blx__place_request blx__place_request_of(
	const char *name, const struct blx__service *service)
{
	const char *driver = blx__manager_driver(service->manager);
	struct blx__place_request request = {.name = name,
		.driver = driver != NULL ? driver : "",
		.group = service->group[0] != '\0' ? service->group : NULL,
		.cpu = service->cpu,
		.memory = service->memory,
		.ports = blx__host_ports_of(service),
		.data = blx__data_tie_of(service),
		.vm = blx__vm_needs_of(service),
		.failed = service->failed_nodes,
		.failed_count = service->failed_nodes_count,
		.is_failing = blx__service_has_failed_last(service),
		.constraints = service->constraints,
		.constraints_count = service->constraints_count};

	memcpy(request.program, service->program.sha256, sizeof request.program - 1);
	return request;
}

int blx__model_add_request(
	blx_place_model *model, const char *node, const struct blx__place_request *request)
{
	return blx__model_add_use(model, node,
		&(struct blx__place_use){.name = request->name,
			.group = request->group,
			.cpu = request->cpu,
			.memory = request->memory,
			.ports = request->ports});
}

int blx__place(const blx_place_model *model, const struct blx__place_request *request,
	blx_place_plan **ret_plan, blx_error *error)
{
	blx_place_plan *plan;
	int rv = check_request(request, error);

	*ret_plan = NULL;
	if (rv != 0) {
		return rv;
	}
	plan = plan_create(model, request);
	if (plan == NULL || !prepare(plan)) {
		blx_place_plan_free(plan);
		return blx__error_set(error, BLX_ENOMEM, "place: out of memory");
	}
	decide(plan);
	*ret_plan = plan;
	return plan->chosen != 0 ? 0
				 : blx__error_set(error, BLX_ENOPLACE,
					   BLX__TEXT_NO_SUITABLE_NODES ": %zu nodes were checked",
					   model->nodes_count);
}

uint64_t blx__place_reasons(
	const blx_place_model *model, const struct blx__place_request *request, const char *name)
{
	const struct blx__plan_node *node = blx__model_node(model, name);
	uint64_t reasons = UINT64_MAX;
	blx_place_plan *plan = NULL;

	if (node != NULL && check_request(request, NULL) == 0) {
		plan = plan_create(model, request);
	}
	if (plan != NULL && prepare(plan)) {
		reasons = blx__plan_reasons(plan, node);
	}
	blx_place_plan_free(plan);
	return reasons;
}

/* ---- the plan ------------------------------------------------------------------- */

void blx_place_plan_free(blx_place_plan *plan)
{
	size_t i;

	if (plan != NULL) {
		for (i = 0; plan->asked != NULL && i < plan->request.constraints_count; i++) {
			blx__free(plan->asked[i].counts);
		}
		blx__free(plan->asked);
		blx__free(plan->constraints);
		blx__free(plan);
	}
}

const char *blx_place_plan_node(const blx_place_plan *plan)
{
	return plan != NULL && plan->chosen != 0 ? blx__word_text(&plan->model->words, plan->chosen)
						 : NULL;
}

size_t blx_place_plan_count(const blx_place_plan *plan)
{
	return plan != NULL ? plan->model->nodes_count : 0;
}

int blx_place_plan_at(const blx_place_plan *plan, size_t i, blx_place_verdict *ret_verdict)
{
	const struct blx__plan_node *node;
	blx_place_verdict verdict;
	uint64_t reasons;

	if (plan == NULL || ret_verdict == NULL || i >= plan->model->nodes_count ||
		BLX__OUT_CHECK(ret_verdict, BLX_PLACE_VERDICT_INIT, NULL) != 0) {
		return BLX_EINVAL;
	}
	node = &plan->model->nodes[i];
	reasons = blx__plan_reasons(plan, node);
	verdict = (blx_place_verdict){.size = sizeof verdict,
		.node = blx__word_text(&plan->model->words, node->name),
		.fits = reasons == 0,
		.score = blx__plan_score(plan, node),
		.reasons = reasons_count(reasons)};
	BLX__OUT(ret_verdict, &verdict);
	return 0;
}

int64_t blx_place_plan_nearest(const blx_place_plan *plan)
{
	return plan != NULL ? plan->nearest : -1;
}
