/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Packs items onto hosts as tightly as their constraints allow, and explains each choice and each
 * refusal. It needs no cluster: blx_place() is a pure function of a model that the program fills.
 *
 *	bin_packer <FILE
 *
 * Each line of FILE declares a host or an item, or is a comment that begins with #:
 *
 *	host NAME JSON
 *	item NAME CPU MEMORY [CONSTRAINTS]
 *
 *	host fast {"cpu": 4000, "memory": 8192, "labels": {"disk": "ssd"}}
 *	item db 2000 4096 [{"kind": "label-in", "key": "disk", "values": ["ssd"]}]
 *
 * CPU is in thousandths of a processor, and memory in MiB. blixard/record.h lists the fields of a
 * host and the kinds of constraints. The exit status is 1 if an item fits nowhere, and 2 if FILE is
 * invalid.
 */
#include <blixard/placement.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ITEMS_MAX 1000
#define LINE_SIZE 1024

struct item {
	char name[BLX_NAME_SIZE];
	int64_t cpu;
	int64_t memory;
	char constraints[LINE_SIZE]; /* JSON */
};

static struct item items[ITEMS_MAX];
static size_t items_count;

_Noreturn static void die(const char *what, const char *why)
{
	fprintf(stderr, "bin_packer: %s: %s\n", what, why);
	exit(2);
}

/* ---- reading --------------------------------------------------------------------------- */

static void read_host(blx_place_model *model, const char *name, const char *json)
{
	blx_error error = BLX_ERROR_INIT;
	blx_record *host = NULL;

	if (blx_record_create(BLX_RECORD_HOST, json, strlen(json), &host, &error) != 0 ||
		blx_place_model_add_node(model, name, host, &error) != 0) {
		die(name, error.message);
	}
	blx_record_free(host); /* the model has a copy */
}

static void read_item(const char *name, const char *fields)
{
	struct item *item = &items[items_count];
	char *after_cpu;
	char *rest;

	if (items_count++ == ITEMS_MAX) {
		die(name, "too many items");
	}
	item->cpu = strtoll(fields, &after_cpu, 10);
	item->memory = strtoll(after_cpu, &rest, 10);
	if (rest == after_cpu) {
		die(name, "expected CPU and MEMORY as numbers");
	}
	if (snprintf(item->name, sizeof item->name, "%s", name) >= BLX_NAME_SIZE) {
		die(name, "the name is too long");
	}
	rest += strspn(rest, " \t");
	(void)snprintf(item->constraints, sizeof item->constraints, "%s", *rest ? rest : "[]");
}

static void read_input(blx_place_model *model)
{
	char line[LINE_SIZE];

	while (fgets(line, sizeof line, stdin) != NULL) {
		const char *kind = strtok(line, " \t\n");
		const char *name = strtok(NULL, " \t\n");
		const char *fields = strtok(NULL, "\n");

		if (kind == NULL || kind[0] == '#') {
			continue;
		}
		if (fields != NULL && strcmp(kind, "host") == 0) {
			read_host(model, name, fields);
		} else if (fields != NULL && strcmp(kind, "item") == 0) {
			read_item(name, fields);
		} else {
			die(kind, "expected \"host NAME JSON\" or \"item NAME CPU MEMORY\"");
		}
	}
}

/* ---- packing --------------------------------------------------------------------------- */

/* A plan has a verdict on every host, with all reasons against that host and not only the first. */
static void explain_plan(const blx_place_plan *plan)
{
	blx_place_verdict verdict = BLX_PLACE_VERDICT_INIT;
	char reason[BLX_PLACE_REASON_SIZE];

	for (size_t i = 0; blx_place_plan_at(plan, i, &verdict) == 0; i++) {
		if (verdict.fits) {
			printf("  %s: fits, score %" PRId64 "\n", verdict.node, verdict.score);
		}
		for (size_t k = 0; blx_place_plan_reason(plan, i, k, reason) == 0; k++) {
			printf("  %s: %s\n", verdict.node, reason);
		}
	}
}

/* Returns 0, or BLX_ENOPLACE. */
static int place_item(blx_place_model *model, const struct item *item)
{
	blx_place_request request = BLX_PLACE_REQUEST_INIT;
	blx_place_use use = BLX_PLACE_USE_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_place_plan *plan = NULL;
	int rv;

	request.name = use.name = item->name;
	request.cpu = use.cpu = item->cpu;
	request.memory = use.memory = item->memory;
	request.constraints = use.constraints = item->constraints;
	request.strategy = BLX_PLACE_BIN_PACK; /* the fullest host that fits has the best score */

	rv = blx_place(model, &request, &plan, &error);
	if (rv != 0 && rv != BLX_ENOPLACE) {
		die(item->name, error.message);
	}
	printf("%s -> %s\n", item->name, rv == 0 ? blx_place_plan_node(plan) : "nowhere");
	explain_plan(plan); /* before the model changes, because the plan reads the model */

	/* blx_place() only chooses. The use makes the item count for those that follow. */
	if (rv == 0 && blx_place_model_add_use(model, blx_place_plan_node(plan), &use, &error)) {
		die(item->name, error.message);
	}
	blx_place_plan_free(plan);
	return rv;
}

/* Large items go first, because small ones can still fill the gaps afterwards. */
static int compare_largest_first(const void *left, const void *right)
{
	const struct item *a = left;
	const struct item *b = right;

	if (a->memory != b->memory) {
		return a->memory > b->memory ? -1 : 1;
	}
	return strcmp(a->name, b->name);
}

int main(void)
{
	blx_place_node host = BLX_PLACE_NODE_INIT;
	blx_place_model *model = NULL;
	size_t refused = 0;

	if (blx_place_model_create(&model) != 0) {
		die("create the model", "out of memory");
	}
	read_input(model);
	qsort(items, items_count, sizeof items[0], compare_largest_first);
	for (size_t i = 0; i < items_count; i++) {
		refused += place_item(model, &items[i]) != 0;
	}
	for (size_t i = 0; blx_place_model_node_at(model, i, &host) == 0; i++) {
		printf("%s: items %zu, free cpu %" PRId64 ", free memory %" PRId64 "\n", host.name,
			host.uses, host.cpu_free, host.memory_free);
	}
	blx_place_model_free(model);
	return refused > 0;
}
