/* SPDX-License-Identifier: Apache-2.0 */
/* Finds definitions that need a port on more nodes than have it free. Members store them, because
 * nodes may be added and services stopped. Of the constraints, only "node" is considered. */
#include "workload/api/obstacles/inquiry.h"

#include "store/kv/json.h"

#include <stdio.h>

#define NUMBER_SIZE 24

/* A demand is a definition or a record, with its "name". All fields but the first are owned. */
struct search {
	struct inquiry *inquiry;
	json_t *changed; /* by name: the demand of each changed definition, or null if it has no
			    ports */
	json_t *by_port; /* by number: the list of the demands */
	size_t nodes;    /* of the cluster; SIZE_MAX: not known */
};

/* ---- one demand ----------------------------------------------------------------- */

static bool has_own_address(const json_t *demand)
{
	const json_t *networks = json_object_get(demand, "networks");
	bool has = (blx__string_at(demand, "address")[0] != '\0' &&
			   json_object_get(demand, "copies") == NULL) ||
		   blx__string_at(demand, "guest_address")[0] != '\0';

	for (size_t i = 0; i < json_array_size(networks); i++) {
		has = has || blx__string_at(json_array_get(networks, i), "address")[0] != '\0' ||
		      blx__string_at(json_array_get(networks, i), "address_pool")[0] != '\0';
	}
	return has;
}

/* Returns the only nodes that it can have; NULL: it can have any. */
static const json_t *nodes_of(const json_t *demand)
{
	const json_t *constraints = json_object_get(demand, "constraints");
	const json_t *nodes = json_object_get(demand, "runs_on");

	for (size_t i = json_array_size(constraints); nodes == NULL && i-- > 0;) {
		if (blx__string_is(json_array_get(constraints, i), "kind", "node")) {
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
		blx__string_is(demand, "wanted", "Stopped") ||
		json_object_set_new(demand, "name", json_string(name)) != 0) {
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

static void search_add_change(struct search *search, const char *name)
{
	const struct subject *subject = blx__subject_find(search->inquiry, name);
	json_t *demand = subject != NULL ? json_copy(subject->definition) : NULL;

	(void)json_object_set(
		search->changed, name, search_add(search, name, demand) ? demand : json_null());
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
	if (changed == NULL && blx__string_is(record, "wanted", "Running") &&
		json_object_get(search->changed, blx__string_at(record, "copy_of")) == NULL) {
		(void)search_add(search, name, record);
	}
}

static int on_service(const blx_list_entry *entry, void *data)
{
	if (memmem(entry->value, entry->value_len, "\"ports\"", strlen("\"ports\"")) != NULL) {
		json_t *record = blx__json_loadb(entry->value, entry->value_len, 0);

		search_add_record(data, entry->name, record);
		json_decref(record);
	}
	return 0;
}

/* ---- obstacles ------------------------------------------------------------------ */

/* Returns whether it has found one. */
static bool search_judge_port(struct search *search, const char *name, const char *number)
{
	const json_t *demands = json_object_get(search->by_port, number);
	const json_t *own = json_object_get(search->changed, name);
	const char *colocation = blx__string_at(own, "colocation");
	const json_t *nodes = nodes_of(own);
	size_t count = nodes != NULL ? json_array_size(nodes) : search->nodes;
	size_t own_need = count != SIZE_MAX ? need_within(own, nodes, count) : 0;
	size_t need = own_need;
	const char *rival = NULL;

	for (size_t i = 0; i < json_array_size(demands); i++) {
		const json_t *other = json_array_get(demands, i);
		size_t more = other != own && own_need > 0 ? need_within(other, nodes, count) : 0;

		if (other != own && colocation[0] != '\0' &&
			blx__string_is(other, "colocation", colocation)) {
			blx__inquiry_add(search->inquiry,
				blx__obstacle_create(name, "port",
					"%s of its colocation declares port %s too, so no node "
					"fits both; "
					"change one of the ports",
					blx__string_at(other, "name"), number),
				NULL, NULL);
			return true;
		}
		need += more;
		rival = rival == NULL && more > 0 ? blx__string_at(other, "name") : rival;
	}
	if (rival != NULL && need > count) {
		blx__inquiry_add(search->inquiry,
			blx__obstacle_create(name, "port",
				"%s declares port %s too, and %zu instances need it on %zu node%s; "
				"change "
				"one of the ports, or allow more nodes",
				rival, number, need, count, count == 1 ? "" : "s"),
			NULL, NULL);
	}
	return rival != NULL && need > count;
}

static void search_judge(struct search *search, struct subject *subject)
{
	json_t *ports = json_object_get(json_object_get(search->changed, subject->name), "ports");
	char number[NUMBER_SIZE];
	const char *name;
	json_t *port;

	json_object_foreach(ports, name, port)
	{
		(void)snprintf(number, sizeof number, "%lld", (long long)json_integer_value(port));
		if (json_integer_value(port) != 0 &&
			search_judge_port(search, subject->name, number)) {
			subject->lacks_ports = true;
			return;
		}
	}
}

/* Each search compares a definition with all others that have its port. */
#define FOUND_MAX 64

void blx__obstacles_of_ports(struct inquiry *inquiry)
{
	const blx_place_model *model = inquiry->model;
	struct search search = {.inquiry = inquiry,
		.changed = json_object(),
		.by_port = json_object(),
		.nodes = model != NULL && model->nodes_count > 0 ? model->nodes_count : SIZE_MAX};
	size_t found = 0;
	const char *name;
	json_t *change;

	json_object_foreach(json_object_get(inquiry->question, "services"), name, change)
	{
		search_add_change(&search, name);
	}
	if (json_object_size(search.by_port) > 0) {
		(void)blx__inquiry_list(inquiry, "/:services", on_service, &search);
	}
	for (size_t i = 0; i < inquiry->count && found < FOUND_MAX; i++) {
		search_judge(&search, &inquiry->subjects[i]);
		found += inquiry->subjects[i].lacks_ports;
	}
	json_decref(search.by_port);
	json_decref(search.changed);
}
