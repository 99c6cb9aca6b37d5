/* SPDX-License-Identifier: Apache-2.0 */
/* Finds definitions that need a port on more nodes than have it free. Members store them, because
 * nodes may be added and services stopped. Of the constraints, only "node" is considered. */
#include "ops/apply/run.h"

#include "ops/base/json.h"
#include "ops/base/pager.h"

#include <blixard/blixard.h>
#include <stdio.h>

#define NUMBER_SIZE 24

/* A demand is a definition or a record, with its "name". All fields are owned. */
struct search {
	struct run *run;
	json_t *changed; /* by name: the demand of each step, or null if it has no ports */
	json_t *by_port; /* by number: the list of the demands */
	size_t nodes;    /* of the cluster; SIZE_MAX: not known */
};

/* ---- one demand ----------------------------------------------------------------- */

static bool has_own_address(const json_t *demand)
{
	const json_t *networks = json_object_get(demand, "networks");
	bool has = (blx__field_string(demand, "address")[0] != '\0' &&
			   json_object_get(demand, "copies") == NULL) ||
		   blx__field_string(demand, "guest_address")[0] != '\0';

	for (size_t i = 0; i < json_array_size(networks); i++) {
		has = has || blx__field_string(json_array_get(networks, i), "address")[0] != '\0' ||
		      blx__field_string(json_array_get(networks, i), "address_pool")[0] != '\0';
	}
	return has;
}

/* Returns the only nodes that it can have; NULL: it can have any. */
static const json_t *nodes_of(const json_t *demand)
{
	const json_t *constraints = json_object_get(demand, "constraints");
	const json_t *nodes = json_object_get(demand, "runs_on");

	for (size_t i = json_array_size(constraints); nodes == NULL && i-- > 0;) {
		if (blx__field_is(json_array_get(constraints, i), "kind", "node")) {
			nodes = json_object_get(json_array_get(constraints, i), "values");
		}
	}
	return nodes;
}

static size_t count_common(const json_t *a, const json_t *b)
{
	size_t count = 0;

	for (size_t i = 0; i < json_array_size(a); i++) {
		for (size_t k = 0; k < json_array_size(b); k++) {
			count += json_equal(json_array_get(a, i), json_array_get(b, k)) != 0;
		}
	}
	return count;
}

/* Returns how many of these nodes it needs at least. nodes NULL: all, which are count. */
static size_t need_within(const json_t *demand, const json_t *nodes, size_t count)
{
	const json_t *copies = json_object_get(demand, "copies");
	const json_t *own = nodes_of(demand);
	size_t common = own == NULL     ? count
			: nodes == NULL ? json_array_size(own)
					: count_common(own, nodes);
	size_t need = copies != NULL ? (size_t)json_integer_value(copies) : 1;

	if (json_is_string(copies)) { /* on each node, unless another constraint excludes it */
		size_t others =
			json_array_size(json_object_get(demand, "constraints")) - (own != NULL);

		return others == 0 ? common : 0;
	}
	if (nodes != NULL && (own == NULL || common < json_array_size(own))) {
		return 0; /* it may go elsewhere */
	}
	return need < common ? need : common;
}

/* ---- all demands ---------------------------------------------------------------- */

/* Returns whether the demand takes a port of its node. */
static bool search_add(struct search *search, const char *name, json_t *demand)
{
	json_t *ports = json_object_get(demand, "ports");
	char number[NUMBER_SIZE];
	const char *port_name;
	json_t *port;

	if (json_object_size(ports) == 0 || has_own_address(demand) ||
		blx__field_is(demand, "wanted", "Stopped") ||
		json_object_set_new(demand, "name", blx__json_escaped(name)) != 0) {
		return false;
	}
	json_object_foreach(ports, port_name, port)
	{
		json_t *list;

		if (json_integer_value(port) == 0) {
			continue; /* "auto" */
		}
		(void)snprintf(number, sizeof number, "%lld", (long long)json_integer_value(port));
		if (json_object_get(search->by_port, number) == NULL) {
			(void)json_object_set_new(search->by_port, number, json_array());
		}
		list = json_object_get(search->by_port, number);
		if (json_array_get(list, json_array_size(list) - 1) != demand) {
			(void)json_array_append(list, demand);
		}
	}
	return true;
}

static void search_add_step(struct search *search, const struct step *step)
{
	json_t *demand = step->section->record >= 0 && step->entry != NULL
				 ? json_loads(blx__field_string(step->entry, "value"), 0, NULL)
				 : NULL;

	if (step->section->record >= 0) {
		(void)json_object_set_nocheck(search->changed, step->name,
			search_add(search, step->name, demand) ? demand : json_null());
	}
	json_decref(demand);
}

/* A service that runs stays on its node, also with a changed definition. */
static void search_add_record(struct search *search, const char *name, json_t *record)
{
	json_t *changed = json_object_get(search->changed, name);
	json_t *owner = json_object_get(record, "owner");

	if (json_string_length(owner) > 0) {
		(void)json_object_set_new(
			changed != NULL ? changed : record, "runs_on", json_pack("[O]", owner));
	}
	if (changed == NULL && blx__field_is(record, "wanted", "Running") &&
		json_object_get(search->changed, blx__field_string(record, "copy_of")) == NULL) {
		(void)search_add(search, name, record);
	}
}

static void search_read_cluster(struct search *search)
{
	const struct pager first = {.client = search->run->client,
		.opts = {.size = sizeof first.opts, .timeout_ms = search->run->opts.timeout_ms}};
	struct pager pager = first;
	size_t nodes = 0;

	pager.dir = "/:nodes";
	while (blx__pager_next(&pager, NULL)) {
		nodes++;
	}
	search->nodes = blx__pager_finish(&pager, 0) == 0 && nodes > 0 ? nodes : SIZE_MAX;
	pager = first;
	pager.dir = "/:services";
	while (blx__pager_next(&pager, NULL)) {
		if (blx__entry_may_have(&pager.entry, "ports")) {
			json_t *record =
				json_loadb(pager.entry.value, pager.entry.value_len, 0, NULL);

			search_add_record(search, pager.entry.name, record);
			json_decref(record);
		}
	}
	(void)blx__pager_finish(&pager, 0);
}

/* ---- warnings ------------------------------------------------------------------- */

/* Returns whether it has warned. */
static bool search_judge_port(struct search *search, const struct step *step, const char *number)
{
	const json_t *demands = json_object_get(search->by_port, number);
	const json_t *own = json_object_get(search->changed, step->name);
	const char *colocation = blx__field_string(own, "colocation");
	const json_t *nodes = nodes_of(own);
	size_t count = nodes != NULL ? json_array_size(nodes) : search->nodes;
	size_t own_need = count != SIZE_MAX ? need_within(own, nodes, count) : 0;
	size_t need = own_need;
	const char *rival = NULL;

	for (size_t i = 0; i < json_array_size(demands); i++) {
		const json_t *other = json_array_get(demands, i);
		size_t more = other != own && own_need > 0 ? need_within(other, nodes, count) : 0;

		if (other != own && colocation[0] != '\0' &&
			blx__field_is(other, "colocation", colocation)) {
			blx__problems_warn(search->run->problems, blx__entry_place(step->entry),
				"%s %s: ports: %s of its colocation declares port %s too, so no "
				"node fits "
				"both; change one of the ports",
				step->section->kind, step->name, blx__field_string(other, "name"),
				number);
			return true;
		}
		need += more;
		rival = rival == NULL && more > 0 ? blx__field_string(other, "name") : rival;
	}
	if (rival != NULL && need > count) {
		blx__problems_warn(search->run->problems, blx__entry_place(step->entry),
			"%s %s: ports: %s declares port %s too, and %zu instances need it on %zu "
			"node%s; change one of the ports, or allow more nodes",
			step->section->kind, step->name, rival, number, need, count,
			count == 1 ? "" : "s");
	}
	return rival != NULL && need > count;
}

static void search_judge(struct search *search, const struct step *step)
{
	json_t *ports = json_object_get(json_object_get(search->changed, step->name), "ports");
	char number[NUMBER_SIZE];
	const char *name;
	json_t *port;

	json_object_foreach(ports, name, port)
	{
		(void)snprintf(number, sizeof number, "%lld", (long long)json_integer_value(port));
		if (json_integer_value(port) != 0 && step->section->record >= 0 &&
			search_judge_port(search, step, number)) {
			return;
		}
	}
}

void blx__run_warn_of_ports(struct run *run)
{
	struct search search = {
		.run = run, .changed = json_object(), .by_port = json_object(), .nodes = SIZE_MAX};

	for (size_t i = 0; i < run->plan.count; i++) {
		search_add_step(&search, &run->plan.steps[i]);
	}
	if (run->client != NULL && json_object_size(search.by_port) > 0) {
		search_read_cluster(&search);
	}
	for (size_t i = 0; i < run->plan.count && run->problems->warnings < PROBLEMS_MAX; i++) {
		search_judge(&search, &run->plan.steps[i]);
	}
	json_decref(search.by_port);
	json_decref(search.changed);
}
