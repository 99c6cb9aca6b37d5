/* SPDX-License-Identifier: Apache-2.0 */
#include "churn.h"

#include "core/base/rng.h"
#include "placement/model_impl.h"
#include "placement/place.h"
#include "support/seed.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>

#define PICK(...) pick((const char *const[]){__VA_ARGS__, NULL})

/* Criterion takes long for each assertion that holds. */
#define SAME(a, b)                                                                                 \
	do {                                                                                       \
		if ((a) != (b)) {                                                                  \
			cr_assert(false, "%s differs", #a);                                        \
		}                                                                                  \
	} while (0)

static struct blx__rng rng;

void churn_begin(void)
{
	blx__rng_init(&rng, seed_or(1));
}

unsigned churn_below(unsigned limit)
{
	return (unsigned)blx__rng_below(&rng, limit);
}

static const char *pick(const char *const *texts)
{
	unsigned count = 0;

	while (texts[count] != NULL) {
		count++;
	}
	return texts[churn_below(count)];
}

/* ---- changes ---------------------------------------------------------------------- */

static unsigned common_or_new(void)
{
	return churn_below(churn_below(2) == 0 ? 2 : 1000000);
}

static void node_value(char *to, size_t size)
{
	(void)snprintf(to, size,
		"{\"draining\":%s,\"cpu\":%u,\"memory\":4000,\"lease\":%s,\"zone\":\"t%u\","
		"\"labels\":{\"k%u\":\"t%u\"},\"%s\":[\"t%u\"]}",
		PICK("false", "false", "false", "true"), churn_below(4000),
		PICK("0", "1000", "1000"), common_or_new(), common_or_new(), common_or_new(),
		PICK("capabilities", "capabilities", "taints"), common_or_new());
}

/* fields ends with the name of the field for the node. */
static void use_value(char *to, size_t size, const char *fields, unsigned node)
{
	(void)snprintf(to, size,
		"{%s:\"n%u\",\"cpu\":%u,\"memory\":%u,\"%s\":\"t%u\",\"%s\":"
		"[{\"kind\":\"label-not-in\",\"key\":\"k%u\",\"values\":[\"t%u\"]}]}",
		fields, node, churn_below(900), churn_below(900), PICK("group", "unknown"),
		common_or_new(), PICK("constraints", "other"), common_or_new(), common_or_new());
}

static void value_of(const char *dir, unsigned names, char *to, size_t size)
{
	const char *state = PICK("Running", "Running", "Stopped");
	unsigned node = churn_below(names);
	char fields[200];

	if (strcmp(dir, "nodes") == 0) {
		node_value(to, size);
	} else if (strcmp(dir, "services") == 0) {
		(void)snprintf(fields, sizeof fields,
			"\"state\":\"%s\",\"wanted\":\"Running\",\"migration\":\"%s\","
			"\"%s\":\"n%u\",\"node\"",
			state, PICK("", "", "n0"), PICK("owner", "former"), node);
		use_value(to, size, fields, node);
	} else if (strcmp(dir, "vms") == 0) {
		(void)snprintf(fields, sizeof fields, "\"state\":\"%s\",\"host_node\"", state);
		use_value(to, size, fields, node);
	} else if (strcmp(dir, "migrations") == 0) {
		(void)snprintf(to, size, "{\"service\":\"n%u\",\"from\":\"n%u\",\"to\":\"n%u\"}",
			churn_below(names), node, node + 1);
	} else {
		use_value(to, size, "\"node\"", node);
	}
}

struct churn_change churn_next(unsigned names)
{
	const char *dir = PICK("nodes", "nodes", "capacity", "reservations", "services", "vms",
		"migrations", "placement");
	/* The order of the last two as names is not their order as keys. */
	const char *end = churn_below(8) != 0 ? "" : PICK("/below", "%7F", "z");
	struct churn_change change = {.value = ""};
	unsigned how = churn_below(16);

	(void)snprintf(change.path, sizeof change.path, "/:%s/n%u%s", dir, churn_below(names), end);
	if (how == 0) {
		(void)strcpy(change.value, "no record");
	} else if (how > 4) {
		value_of(dir, names, change.value, sizeof change.value);
	}
	return change;
}

void churn_by_hand(blx_place_model *model)
{
	struct blx__place_use use = {.name = PICK("n0", "n1", "own"), .group = "t0", .cpu = 700};
	const char *node = PICK("n0", "n1", "n2");
	blx_place_moves *moves = NULL;

	if (churn_below(500) == 0) {
		(void)blx_place_what_if(model, &node, 1, 0, &moves, NULL);
		blx_place_moves_free(moves);
	} else {
		(void)blx__model_add_use(model, node, &use);
	}
}

/* ---- comparing -------------------------------------------------------------------- */

static const blx_place_model *models[2];

static void same_words(const blx__word *a, const blx__word *b, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++) {
		SAME(strcmp(blx__word_text(&models[0]->words, a[i]),
			     blx__word_text(&models[1]->words, b[i])),
			0);
	}
}

static void same_ask(const struct blx__plan_ask *a, const struct blx__plan_ask *b)
{
	SAME(a == NULL, b == NULL);
	if (a != NULL && b != NULL) {
		SAME(a->moves, b->moves);
		SAME(a->rank, b->rank);
		SAME(a->cpu, b->cpu);
		SAME(a->memory, b->memory);
		SAME(a->constraints_count, b->constraints_count);
		if (a->constraints_count > 0) {
			same_words(&a->constraints->key, &b->constraints->key, 1);
			same_words(a->constraints->values, b->constraints->values, 1);
		}
	}
}

static void same_uses(const struct blx__plan_node *a, const struct blx__plan_node *b)
{
	size_t i;

	SAME(a->uses_count, b->uses_count);
	SAME(a->asks_count, b->asks_count);
	SAME(a->cpu_used, b->cpu_used);
	SAME(a->memory_used, b->memory_used);
	for (i = 0; i < a->uses_count; i++) {
		const char *text = blx__word_text(&models[0]->words, a->uses[i].name);
		const struct blx__plan_use *use =
			blx__plan_use_of(b, blx__word_find(&models[1]->words, text));

		SAME(use != NULL, true);
		SAME(a->uses[i].cpu, use->cpu);
		SAME(a->uses[i].memory, use->memory);
		same_words(&a->uses[i].group, &use->group, 1);
		same_ask(blx__plan_ask_of(a, a->uses[i].name), blx__plan_ask_of(b, use->name));
	}
}

static void same_node(const struct blx__plan_node *a, const struct blx__plan_node *b)
{
	size_t i;

	SAME(a->revision, b->revision);
	SAME(a->capacity_revision, b->capacity_revision);
	SAME(a->lost, b->lost);
	same_words(&a->name, &b->name, 1);
	same_words(a->capabilities, b->capabilities, b->capabilities_count);
	same_words(a->taints, b->taints, b->taints_count);
	for (i = 0; i < b->labels_count; i++) {
		same_words(&a->labels[i].key, &b->labels[i].key, 1);
		same_words(&a->labels[i].value, &b->labels[i].value, 1);
	}
	same_uses(a, b);
}

static int64_t score_at(const blx_place_plan *plan, size_t i)
{
	blx_place_verdict verdict = BLX_PLACE_VERDICT_INIT;

	SAME(blx_place_plan_at(plan, i, &verdict), 0);
	return verdict.score;
}

void churn_compare(const blx_place_model *kept, const blx_place_model *fresh)
{
	struct blx__constraint constraint = {.kind = 1 + (int)churn_below(BLX__CONSTRAINT_TOLERATE),
		.limit = 1,
		.values_count = 1};
	struct blx__place_request request = {.name = "n1",
		.group = "t0",
		.cpu = churn_below(2000),
		.constraints = &constraint,
		.constraints_count = 1};
	blx_place_plan *a;
	blx_place_plan *b;
	size_t i;

	models[0] = kept;
	models[1] = fresh;
	(void)strcpy(constraint.key, PICK("zone", "k0", "t0"));
	(void)strcpy(constraint.values[0], PICK("n0", "n2", "t1", "own"));
	SAME(kept->revision, fresh->revision);
	SAME(kept->nodes_count, fresh->nodes_count);
	SAME(blx__place(kept, &request, &a, NULL), blx__place(fresh, &request, &b, NULL));
	for (i = 0; i < fresh->nodes_count; i++) {
		same_node(&kept->nodes[i], &fresh->nodes[i]);
		SAME(blx__plan_reasons(a, &kept->nodes[i]), blx__plan_reasons(b, &fresh->nodes[i]));
		SAME(score_at(a, i), score_at(b, i));
	}
	blx_place_plan_free(a);
	blx_place_plan_free(b);
}
