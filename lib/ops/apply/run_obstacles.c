/* SPDX-License-Identifier: Apache-2.0 */
/* Asks blx_service_obstacles() about the files. An obstacle is a warning if the plan brings it, or
 * makes something run into it. The others are notes, which --strict allows. */
#include "ops/apply/run.h"

#include "core/base/error.h"
#include "ops/apply/files.h"
#include "ops/apply/program_files.h"
#include "ops/apply/reloads.h"
#include "ops/base/json.h"
#include "ops/base/json_text.h"

#include <blixard/blixard.h>
#include <stdio.h>
#include <stdlib.h>

/* A warning names this many nodes. */
#define NAMED_MAX 5

/* ---- the question ----------------------------------------------------------------- */

static bool entry_runs(const struct run *run, size_t section, const char *name)
{
	bool is_given;

	return section == SECTION_JOBS ||
	       blx__after_runs(&run->plan.after, section, name, &is_given);
}

/* NULL: out of memory. A service that is left stopped has no "wanted", so its ports count. */
static json_t *definition_of(const struct run *run, size_t section, const char *name)
{
	json_t *fields =
		json_loads(blx__after_definition(&run->plan.after, section, name), 0, NULL);
	bool runs = entry_runs(run, section, name);

	if (section == SECTION_JOBS || section == SECTION_VMS) {
		(void)json_object_set(fields, section == SECTION_JOBS ? "job" : "vm", json_true());
	}
	if (section == SECTION_DEPLOYMENTS && json_object_get(fields, "copies") == NULL) {
		(void)json_object_set_new(fields, "copies", json_integer(1));
	}
	if (section != SECTION_JOBS && (runs || section == SECTION_DEPLOYMENTS)) {
		(void)json_object_set_new(
			fields, "wanted", json_string(runs ? "Running" : "Stopped"));
	}
	return fields;
}

/* These return -1 if out of memory, like the setters of jansson. */
static int add_step(const struct step *step, json_t *question)
{
	const json_t *content = json_object_get(step->entry, "content");
	char path[PLAN_PATH_SIZE];

	if (blx__section_has_files(step->section)) {
		(void)snprintf(path, sizeof path, FILES_PREFIX "%s", step->name);
		return json_object_set_new(json_object_get(question, "files"), path,
			content != NULL ? json_integer((json_int_t)json_string_length(content))
					: json_null());
	}
	if (step->section == &blx__apply_sections[SECTION_NODES]) {
		return json_object_set_new(json_object_get(question, "nodes"), step->name,
			json_pack("{s:O*}", "fence_secret",
				json_object_get(
					json_object_get(step->entry, "typed"), "fence_secret")));
	}
	return step->section->record >= 0 && step->entry == NULL
		       ? json_object_set(
				 json_object_get(question, "services"), step->name, json_null())
		       : 0;
}

/* No host has the program before the run, so only its source tells what a script needs. */
static int add_interpreter(
	const struct run *run, const char *name, const json_t *definition, json_t *question)
{
	const char *sha256 = blx__field_string(json_object_get(definition, "program"), "sha256");
	const char *command =
		json_string_value(json_array_get(json_object_get(definition, "command"), 0));
	char interpreter[BLX__INTERPRETER_SIZE] = "";

	for (const struct program_files *files = run->desired->programs;
		files != NULL && command != NULL && command[0] != '/'; files = files->next) {
		if (blx__field_is(json_object_get(run->desired->packages, files->source), "sha256",
			    sha256)) {
			blx__program_file_interpreter(files, command, interpreter);
		}
	}
	return interpreter[0] != '\0'
		       ? json_object_set_new(json_object_get(question, "interpreters"), name,
				 json_string(interpreter))
		       : 0;
}

static int add_section(const struct run *run, size_t section, json_t *question)
{
	const char *name;
	json_t *entry;
	int rv = 0;

	json_object_foreach(run->desired->entries[section], name, entry)
	{
		bool changes = blx__plan_find(&run->plan, section, name) < run->plan.count;
		json_t *definition = definition_of(run, section, name);

		rv |= changes ? add_interpreter(run, name, definition, question) : 0;
		rv |= json_object_set_new(
			json_object_get(question, changes ? "services" : "kept"), name, definition);
	}
	return rv;
}

/* An entry may take the name of what the plan prunes in another section. NULL: see error. */
static json_t *ask(const struct run *run, blx_error *error)
{
	json_t *question = json_pack("{s:{}, s:{}, s:{}, s:{}, s:{}}", "services", "kept", "files",
		"nodes", "interpreters");
	json_t *answer = NULL;
	char *reply = NULL;
	char *text;
	int rv = 0;

	for (size_t i = 0; i < run->plan.count; i++) {
		rv |= add_step(&run->plan.steps[i], question);
	}
	for (size_t i = SECTION_SERVICES; i < SECTIONS; i++) {
		rv |= add_section(run, i, question);
	}
	text = rv == 0 ? blx__json_text_dump(question, JSON_COMPACT) : NULL;
	json_decref(question);
	if (text != NULL && blx_service_obstacles(
				    run->client, text, run->opts.timeout_ms, &reply, error) == 0) {
		answer = json_loads(reply, 0, NULL);
	}
	if (answer == NULL && error->code == 0) {
		(void)blx__error_set(error, BLX_ENOMEM, "find obstacles: out of memory");
	}
	blx_free(reply);
	free(text);
	return answer;
}

/* ---- the hosts' lists ------------------------------------------------------------- */

/* lists has {"fault", "lines"} by node, where the lines are a set. */
static void lists_add(json_t *lists, const json_t *obstacle)
{
	const json_t *nodes = json_object_get(obstacle, "nodes");
	const char *line = blx__field_string(obstacle, "line");

	for (size_t i = 0; i < json_array_size(nodes); i++) {
		const char *node = json_string_value(json_array_get(nodes, i));
		json_t *list;

		if (json_object_get(lists, node) == NULL) {
			(void)json_object_set_new(
				lists, node, json_pack("{s:s, s:{}}", "fault", "", "lines"));
		}
		list = json_object_get(lists, node);
		(void)(line[0] != '\0'
				? json_object_set(json_object_get(list, "lines"), line, json_true())
				: json_object_set(
					  list, "fault", json_object_get(obstacle, "text")));
	}
}

/* Nodes that lack the same form a group. */
static void groups_add(json_t *groups, const char *node, const json_t *list)
{
	const char *fault = blx__field_string(list, "fault");
	json_t *set = json_object_get(list, "lines");
	json_t *lines = json_array();
	json_t *group = NULL;

	for (void *at = json_object_iter(set); at != NULL; at = json_object_iter_next(set, at)) {
		(void)json_array_append_new(lines, json_string(json_object_iter_key(at)));
	}
	for (size_t i = 0; group == NULL && i < json_array_size(groups); i++) {
		json_t *other = json_array_get(groups, i);

		if (blx__field_is(other, "fault", fault) &&
			json_equal(json_object_get(other, "lines"), lines)) {
			group = other;
		}
	}
	if (group != NULL) {
		(void)json_array_append_new(json_object_get(group, "nodes"), json_string(node));
	} else {
		(void)json_array_append_new(groups, json_pack("{s:[s], s:s, s:O}", "nodes", node,
							    "fault", fault, "lines", lines));
	}
	json_decref(lines);
}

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

static void report_lists(struct run *run, json_t *lists)
{
	const char **nodes = blx__names_sorted(lists);

	run->unlisted = json_array();
	for (size_t i = 0; nodes != NULL && nodes[i] != NULL; i++) {
		groups_add(run->unlisted, nodes[i], json_object_get(lists, nodes[i]));
	}
	for (size_t i = 0; i < json_array_size(run->unlisted); i++) {
		warn_of_group(run->problems, json_array_get(run->unlisted, i));
	}
	free((void *)nodes);
}

/* ---- one obstacle ----------------------------------------------------------------- */

/* The kinds that are a warning if one of these fields changes, even in what is stopped. */
static const struct {
	const char *kind;
	const char *fields[2];
	bool stops_a_start;
} causes[] = {{"name", {"constraints"}, false}, {"after", {"after"}, true},
	{"input", {"secrets", "files"}, true}, {"size", {"secrets", "files"}, true},
	{"overbooked", {"cpu", "memory"}, false}};

static bool is_warning(
	const struct run *run, size_t section, const char *name, const json_t *obstacle)
{
	const json_t *fields = json_object_get(
		json_array_get(run->plan.changes, blx__plan_find(&run->plan, section, name)),
		"fields");
	bool is_of_after = blx__field_is(obstacle, "kind", "after") ||
			   blx__field_is(obstacle, "kind", "stopped");
	bool starts = (fields != NULL || is_of_after) && entry_runs(run, section, name);

	for (size_t i = 0; i < sizeof causes / sizeof causes[0]; i++) {
		if (blx__field_is(obstacle, "kind", causes[i].kind)) {
			return (starts && causes[i].stops_a_start) ||
			       json_object_get(fields, causes[i].fields[0]) != NULL ||
			       json_object_get(fields, causes[i].fields[1]) != NULL;
		}
	}
	return blx__field_is(obstacle, "kind", "port") ||
	       (starts && json_is_true(json_object_get(obstacle, "blocks")));
}

static void note(struct run *run, const char *kind, const char *name, const char *message)
{
	size_t count = json_array_size(run->notes);

	if (count <= PROBLEMS_MAX) {
		(void)json_array_append_new(run->notes,
			count < PROBLEMS_MAX
				? json_sprintf("%s %s: %s", kind, name, message)
				: json_string("there are more; see \"blixard doctor\""));
	}
}

/* A restart would stop what runs, and then not start it. */
static void hold_restart(const struct run *run, const char *name, const json_t *obstacle)
{
	json_t *pending = run->effects.restart_pending;

	for (size_t i = 0; i < json_array_size(pending); i++) {
		json_t *item = json_array_get(pending, i);

		if (blx__field_is(item, "name", name) &&
			json_object_get(item, "obstacle") == NULL) {
			(void)json_object_set(
				item, "obstacle", json_object_get(obstacle, "message"));
		}
	}
}

static void report(struct run *run, size_t section, const char *name, const json_t *obstacle)
{
	const json_t *entry = json_object_get(run->desired->entries[section], name);
	const char *kind = blx__apply_sections[section].kind;
	const char *message = blx__field_string(obstacle, "message");
	bool blocks = json_is_true(json_object_get(obstacle, "blocks"));
	bool is_of_key = blx__field_is(obstacle, "kind", "key");

	if (is_warning(run, section, name, obstacle)) {
		blx__problems_warn(run->problems, blx__entry_place(entry), "%s %s: %s%s", kind,
			name, message,
			blx__field_is(obstacle, "kind", "stopped")
				? "; give that \"wanted: running\""
				: "");
	} else if (blocks || is_of_key ||
		   blx__plan_find(&run->plan, section, name) < run->plan.count) {
		note(run, kind, name, message);
	}
	if (blocks && (is_of_key || blx__field_is(obstacle, "kind", "host"))) {
		hold_restart(run, name, obstacle);
	}
}

/* ---- all obstacles ---------------------------------------------------------------- */

/* by_name gets those of the entries. The others are those of nodes. */
static void sort_out(struct run *run, json_t *obstacle, json_t *by_name, json_t *lists)
{
	const char *name = blx__field_string(obstacle, "name");
	const char *node = json_string_value(json_array_get(json_object_get(obstacle, "nodes"), 0));

	if (name[0] != '\0') {
		if (json_object_get(by_name, name) == NULL) {
			(void)json_object_set_new(by_name, name, json_array());
		}
		(void)json_array_append(json_object_get(by_name, name), obstacle);
	} else if (blx__field_is(obstacle, "kind", "list")) {
		lists_add(lists, obstacle);
	} else {
		blx__problems_warn(run->problems,
			blx__entry_place(
				json_object_get(run->desired->entries[SECTION_NODES], node)),
			"node %s", blx__field_string(obstacle, "message"));
	}
}

static void report_section(struct run *run, size_t section, const json_t *by_name, json_t *lists)
{
	const char *name;
	json_t *entry;

	json_object_foreach(run->desired->entries[section], name, entry)
	{
		const json_t *own = json_object_get(by_name, name);

		for (size_t i = 0; i < json_array_size(own); i++) {
			if (blx__field_is(json_array_get(own, i), "kind", "list")) {
				lists_add(lists, json_array_get(own, i));
			} else {
				report(run, section, name, json_array_get(own, i));
			}
		}
	}
}

/* Contents are no part of a job's definition, and only a new definition starts a run. */
static void note_idle_jobs(struct run *run)
{
	for (size_t i = 0; i < json_array_size(run->effects.awaited); i++) {
		const json_t *item = json_array_get(run->effects.awaited, i);
		const char *name = blx__field_string(item, "name");
		char message[2 * BLX_NAME_SIZE + 64];

		if (blx__field_is(item, "kind", "job") &&
			json_object_get(item, "outdated") != NULL) {
			(void)snprintf(message, sizeof message,
				"its changed file starts no run; for one, use \"blixard job run "
				"%.63s\"",
				name);
			note(run, "job", name, message);
		}
	}
}

static void note_reloads(struct run *run, size_t section)
{
	const char *name;
	json_t *entry;

	json_object_foreach(run->desired->entries[section], name, entry)
	{
		const char *message = blx__reload_note(&run->plan, section, name);

		if (message != NULL) {
			note(run, blx__apply_sections[section].kind, name, message);
		}
	}
}

static void note_unchecked(struct run *run, const json_t *answer)
{
	long long count = json_integer_value(json_object_get(answer, "unchecked"));

	if (count > 0) {
		(void)json_array_append_new(run->notes,
			json_sprintf(
				"too many entries change; the hosts have not checked the unit, "
				"program and user of the last %lld",
				count));
	}
}

int blx__run_find_obstacles(struct run *run)
{
	blx_error why = BLX_ERROR_INIT;
	json_t *answer = ask(run, &why);
	const json_t *obstacles = json_object_get(answer, "obstacles");
	json_t *by_name = json_object();
	json_t *lists = json_object();

	run->notes = json_array();
	run->unasked = json_incref(json_object_get(answer, "unasked"));
	note_idle_jobs(run);
	note_reloads(run, SECTION_SERVICES);
	note_reloads(run, SECTION_DEPLOYMENTS);
	for (size_t i = 0; i < json_array_size(obstacles); i++) {
		sort_out(run, json_array_get(obstacles, i), by_name, lists);
	}
	for (size_t i = SECTION_SERVICES; i < SECTIONS; i++) {
		report_section(run, i, by_name, lists);
	}
	report_lists(run, lists);
	note_unchecked(run, answer);
	if (answer == NULL && why.code != BLX_ECANCELED) { /* the plan stands nevertheless */
		(void)json_array_append_new(run->notes, blx__json_escaped(why.message));
	}
	json_decref(lists);
	json_decref(by_name);
	json_decref(answer);
	return why.code == BLX_ECANCELED ? blx__error_set_write(run->error, why.code,
						   BLX_OUTCOME_NONE, "%s", why.message)
					 : 0;
}
