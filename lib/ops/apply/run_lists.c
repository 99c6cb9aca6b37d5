/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the lines that the files need, and that the hosts' lists of allowed units lack. */
#include "ops/apply/run.h"

#include "ops/base/json.h"
#include "ops/base/json_text.h"
#include "ops/base/pager.h"

#include <blixard/blixard.h>
#include <stdio.h>
#include <stdlib.h>

/* A host that has just died must not hold up the run for long. */
#define ASK_MS 3000

/* A warning names this many nodes. */
#define NAMED_MAX 5

/* All pointers but the first are owned. */
struct search {
	struct run *run;
	json_t *definitions;    /* by name, as blx_allow_list_ask() takes them */
	char *text;             /* the same */
	blx_place_model *model; /* of the current node alone, with only what lasts of it */
};

/* ---- definitions ---------------------------------------------------------------- */

static void search_add_section(struct search *search, size_t section)
{
	const char *name;
	json_t *entry;

	json_object_foreach(search->run->desired->entries[section], name, entry)
	{
		json_t *fields = json_loads(blx__field_string(entry, "value"), 0, NULL);

		if (section == SECTION_VMS) {
			(void)json_object_set(fields, "vm", json_true());
		}
		(void)json_object_set_new(search->definitions, name, fields);
	}
}

/* A constraint that depends on what runs rules out no node for good. */
static char *lasting_constraints(const json_t *definition)
{
	const json_t *all = json_object_get(definition, "constraints");
	json_t *lasting = json_array();
	char *text;

	for (size_t i = 0; i < json_array_size(all); i++) {
		json_t *one = json_array_get(all, i);

		if (!blx__field_is(one, "kind", "apart-from") &&
			!blx__field_is(one, "kind", "together-with") &&
			!blx__field_is(one, "kind", "max-per-node") &&
			!blx__field_is(one, "kind", "spread")) {
			(void)json_array_append(lasting, one);
		}
	}
	text = blx__json_text_dump(lasting, JSON_COMPACT);
	json_decref(lasting);
	return text;
}

static bool search_may_place(const struct search *search, const char *name, const char *node)
{
	const json_t *definition = json_object_get(search->definitions, name);
	const char *home = blx__field_string(definition, "home");
	char *constraints = lasting_constraints(definition);
	blx_place_request request = {sizeof request, .name = name, .constraints = constraints};
	blx_place_plan *plan = NULL;
	int rv = blx_place(search->model, &request, &plan, NULL);

	blx_place_plan_free(plan);
	free(constraints);
	return rv != BLX_ENOPLACE && (home[0] == '\0' || strcmp(home, node) == 0);
}

static bool search_may_place_any(const struct search *search, const char *node)
{
	const char *name;
	json_t *definition;

	json_object_foreach(search->definitions, name, definition)
	{
		if (search_may_place(search, name, node)) {
			return true;
		}
	}
	return false;
}

/* ---- one node ------------------------------------------------------------------- */

/* A node that is drained or full today needs the lines tomorrow. */
static int search_take_node(struct search *search, const char *node, const json_t *record)
{
	json_t *lasting = json_pack("{s:O*, s:O*, s:O*}", "capabilities",
		json_object_get(record, "capabilities"), "labels",
		json_object_get(record, "labels"), "taints", json_object_get(record, "taints"));
	char *text = blx__json_text_dump(lasting, JSON_COMPACT);
	blx_record *host = NULL;
	int rv = text != NULL ? blx_record_create(BLX_RECORD_HOST, text, strlen(text), &host, NULL)
			      : BLX_ENOMEM;

	blx_place_model_free(search->model);
	search->model = NULL;
	rv = rv != 0 ? rv : blx_place_model_create(&search->model);
	rv = rv != 0 ? rv : blx_place_model_add_node(search->model, node, host, NULL);
	blx_record_free(host);
	free(text);
	json_decref(lasting);
	return rv;
}

static json_t *search_lines(const struct search *search, const char *node, const json_t *forbidden)
{
	json_t *lines = json_array();
	json_t *seen = json_object();

	for (size_t i = 0; i < json_array_size(forbidden); i++) {
		const json_t *item = json_array_get(forbidden, i);
		const char *line = blx__field_string(item, "line");

		if (json_object_get(seen, line) == NULL &&
			search_may_place(search, blx__field_string(item, "service"), node)) {
			(void)json_object_set(seen, line, json_true());
			(void)json_array_append(lines, json_object_get(item, "line"));
		}
	}
	json_decref(seen);
	return lines;
}

/* Nodes that lack the same form a group. */
static void groups_add(json_t *groups, const char *node, const char *fault, json_t *lines)
{
	for (size_t i = 0; i < json_array_size(groups); i++) {
		json_t *group = json_array_get(groups, i);

		if (blx__field_is(group, "fault", fault) &&
			json_equal(json_object_get(group, "lines"), lines)) {
			(void)json_array_append_new(
				json_object_get(group, "nodes"), blx__json_escaped(node));
			return;
		}
	}
	(void)json_array_append_new(
		groups, json_pack("{s:[o], s:s, s:O}", "nodes", blx__json_escaped(node), "fault",
				fault, "lines", lines));
}

static void search_take_answer(struct search *search, const char *node, const char *text)
{
	json_t *answer = json_loads(text, 0, NULL);
	json_t *lines = search_lines(search, node, json_object_get(answer, "forbidden"));
	const char *fault = blx__field_string(answer, "fault");

	if (json_array_size(lines) > 0 || fault[0] != '\0') {
		groups_add(search->run->unlisted, node, fault, lines);
	}
	json_decref(lines);
	json_decref(answer);
}

/* Returns false if no other node need be asked. */
static bool search_node(struct search *search, const char *node, const json_t *record)
{
	uint32_t ms = search->run->opts.timeout_ms;
	char *text = NULL;
	int rv = search_take_node(search, node, record);

	if (rv == 0 && !search_may_place_any(search, node)) {
		return true;
	}
	if (rv == 0) {
		rv = blx__field_is(record, "health", "Failed")
			     ? BLX_ECONNECT
			     : blx_allow_list_ask(search->run->client, node, search->text,
				       ms != 0 && ms < ASK_MS ? ms : ASK_MS, &text, NULL);
	}
	if (rv == 0) {
		search_take_answer(search, node, text);
	} else if (rv != BLX_ENOSYS && rv != BLX_ENOTMEMBER && rv != BLX_EPERM &&
		   rv != BLX_EVERSION) {
		(void)json_array_append_new(search->run->unasked, blx__json_escaped(node));
	}
	blx_free(text);
	return rv != BLX_EPERM && rv != BLX_EVERSION && rv != BLX_ECANCELED;
}

/* ---- all nodes ------------------------------------------------------------------ */

static void warn_of_group(struct problems *problems, const json_t *group)
{
	const json_t *nodes = json_object_get(group, "nodes");
	const char *fault = blx__field_string(group, "fault");
	size_t lines = json_array_size(json_object_get(group, "lines"));
	char names[NAMED_MAX * (BLX_NAME_SIZE + 2) + 32] = "";

	for (size_t i = 0; i < json_array_size(nodes) && i < NAMED_MAX; i++) {
		(void)snprintf(names + strlen(names), sizeof names - strlen(names), "%s%.63s",
			i > 0 ? ", " : "", json_string_value(json_array_get(nodes, i)));
	}
	if (json_array_size(nodes) > NAMED_MAX) {
		(void)snprintf(names + strlen(names), sizeof names - strlen(names), " and %zu more",
			json_array_size(nodes) - NAMED_MAX);
	}
	if (fault[0] != '\0') {
		blx__problems_warn(problems, (struct place){0}, "%s: %s", names, fault);
	} else {
		blx__problems_warn(problems, (struct place){0},
			"%s: the list of allowed units lacks %zu line%s that the files need", names,
			lines, lines == 1 ? "" : "s");
	}
}

void blx__run_warn_of_lists(struct run *run)
{
	struct search search = {.run = run, .definitions = json_object()};
	struct pager pager = {.client = run->client,
		.dir = "/:nodes",
		.opts = {.size = sizeof pager.opts, .timeout_ms = run->opts.timeout_ms}};
	bool goes_on;

	for (size_t i = SECTION_SERVICES; i <= SECTION_JOBS; i++) {
		search_add_section(&search, i);
	}
	search.text = blx__json_text_dump(search.definitions, JSON_COMPACT);
	run->unlisted = json_array();
	run->unasked = json_array();
	goes_on = search.text != NULL && json_object_size(search.definitions) > 0;
	while (goes_on && blx__pager_next(&pager, NULL)) {
		json_t *record = json_loadb(pager.entry.value, pager.entry.value_len, 0, NULL);

		goes_on = search_node(&search, pager.entry.name, record);
		json_decref(record);
	}
	(void)blx__pager_finish(&pager, 0);
	for (size_t i = 0; i < json_array_size(run->unlisted); i++) {
		warn_of_group(run->problems, json_array_get(run->unlisted, i));
	}
	blx_place_model_free(search.model);
	free(search.text);
	json_decref(search.definitions);
}
