/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/dashboard/panels.h"

#include "ops/doctor/summary.h"
#include "ops/doctor/survey.h"
#include "ops/blackbox/timeline.h"
#include "ops/base/utc.h"
#include "ops/base/verdicts.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Takes over heads. */
static json_t *panel_create(const char *title, json_t *heads)
{
	return json_pack(
		"{s:s, s:o, s:[], s:s}", "title", title, "heads", heads, "rows", "note", "None.");
}

static void set_note(json_t *panel, const char *note)
{
	(void)json_object_set_new(panel, "note", json_string(note));
}

/* Records that could not be read must not look as if there were none. */
static json_t *panel_of_records(const json_t *records, const char *title, json_t *heads)
{
	json_t *panel = panel_create(title, heads);

	if (json_is_null(records)) {
		set_note(panel, "Not known; see the problems.");
	}
	return panel;
}

/* Takes over row. */
static void add_row(json_t *panel, json_t *row)
{
	json_t *rows = json_object_get(panel, "rows");

	if (json_array_size(rows) < PANEL_ROWS_MAX && json_array_append(rows, row) == 0) {
		set_note(panel, "");
	} else {
		set_note(panel, "There are more.");
	}
	json_decref(row);
}

/* ---- cells ---- */

static json_t *cell(const char *text)
{
	return json_pack("{s:s}", "text", text[0] != '\0' ? text : "-");
}

static json_t *field_cell(const json_t *object, const char *field)
{
	return cell(blx__field_string(object, field));
}

static json_t *judged_cell(const json_t *object, const char *field, bool is_bad)
{
	return json_pack("{s:s, s:b}", "text", blx__field_string(object, field), "bad", is_bad);
}

static json_t *amount_cell(
	const json_t *object, const char *field, double per_unit, const char *unit)
{
	double amount = blx__field_number(object, field) / per_unit;
	char text[48];

	(void)snprintf(text, sizeof text, amount < 100 ? "%.3g%s" : "%.0f%s", amount, unit);
	return cell(json_is_number(json_object_get(object, field)) ? text : "");
}

static json_t *bytes_cell(const json_t *object, const char *field)
{
	static const char *const units[] = {" B", " KiB", " MiB", " GiB"};
	double per_unit = 1;
	size_t unit = 0;

	for (; unit + 1 < sizeof units / sizeof units[0] &&
		blx__field_number(object, field) >= 1024 * per_unit;
		unit++) {
		per_unit *= 1024;
	}
	return amount_cell(object, field, per_unit, units[unit]);
}

static json_t *age_cell(const json_t *record)
{
	double s = blx__field_number(record, "state_ms") / 1000;
	char text[48];

	(void)snprintf(text, sizeof text, "%.0f %s",
		s < 0      ? 0
		: s < 120  ? s
		: s < 7200 ? s / 60
			   : s / 3600,
		s < 120    ? "s"
		: s < 7200 ? "min"
			   : "h");
	return cell(json_object_get(record, "state_ms") != NULL ? text : "");
}

static json_t *bar_cell(int64_t all, int64_t unused, double per_unit, const char *unit)
{
	double used = (double)all - (double)unused;
	char text[80];

	if (all <= 0) {
		return cell("");
	}
	(void)snprintf(
		text, sizeof text, "%.1f of %.1f%s", used / per_unit, (double)all / per_unit, unit);
	return json_pack("{s:s, s:f}", "text", text, "part", used / (double)all);
}

/* ---- panels ---- */

json_t *blx__panel_problems(const json_t *overview)
{
	json_t *panel =
		panel_create("Problems", json_pack("[sss]", "SEVERITY", "PROBLEM", "WHAT TO DO"));
	const json_t *findings = json_object_get(overview, "findings");
	size_t i;

	for (i = 0; i < json_array_size(findings); i++) {
		const json_t *finding = json_array_get(findings, i);

		add_row(panel, json_pack("[ooo]", judged_cell(finding, "severity", true),
				       field_cell(finding, "text"), field_cell(finding, "remedy")));
	}
	return panel;
}

/* Returns the text up to the first separator, cut to the size of a name. */
static const char *first_word(
	const char *text, const char *separators, char ret_word[BLX_NAME_SIZE])
{
	(void)snprintf(ret_word, BLX_NAME_SIZE, "%.*s", (int)strcspn(text, separators), text);
	return ret_word;
}

static void name_kind(json_t *kinds, const char *name, const char *kind)
{
	(void)json_object_set_new(kinds, name, json_string(kind));
}

/* Returns the kind of each name. A job and a VM have a service of their name, and come later. */
static json_t *kinds_of(const json_t *survey)
{
	static const char *const fields[] = {"nodes", "services", "deployments", "vms"};
	const json_t *jobs = json_object_get(survey, "jobs");
	json_t *kinds = json_object();
	char word[BLX_NAME_SIZE];
	const char *name;
	json_t *value;

	for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
		json_object_foreach(json_object_get(survey, fields[i]), name, value)
		{
			name_kind(kinds, name,
				json_is_true(json_object_get(value, "vm")) ? "vms" : fields[i]);
			if (json_object_get(value, "is_copy") != NULL ||
				blx__summary_is_vip(value)) {
				name_kind(kinds, first_word(name, ".", word), "deployments");
			}
		}
	}
	for (size_t i = 0; i < json_array_size(jobs); i++) {
		name_kind(kinds, blx__field_string(json_array_get(jobs, i), "name"), "jobs");
	}
	return kinds;
}

void blx__panel_link_problems(json_t *panel, const json_t *survey)
{
	static const char separators[] = " ,:;"; /* as in overview.js */
	const json_t *rows = json_object_get(panel, "rows");
	json_t *kinds = kinds_of(survey);

	for (size_t i = 0; i < json_array_size(rows); i++) {
		json_t *problem = json_array_get(json_array_get(rows, i), 1);
		const char *rest = blx__field_string(problem, "text");
		json_t *links = json_object();

		while (*rest != '\0') {
			char word[BLX_NAME_SIZE];
			json_t *kind = json_object_get(kinds, first_word(rest, separators, word));

			if (kind != NULL) {
				(void)json_object_set(links, word, kind);
			}
			rest += strcspn(rest, separators);
			rest += strspn(rest, separators);
		}
		(void)json_object_set_new(problem, "links", links);
	}
	json_decref(kinds);
}

static json_t *member_row(const json_t *member)
{
	bool is_bad = blx__field_is(member, "state", "unreachable") ||
		      blx__field_is(member, "state", "no-leader");

	return json_pack("[oooooooo]", field_cell(member, "name"), field_cell(member, "role"),
		judged_cell(member, "state", is_bad), amount_cell(member, "lag", 1, ""),
		amount_cell(member, "sync_p99_us", 1000, " ms"),
		bytes_cell(member, "disk_free_bytes"),
		amount_cell(member, "memory_bytes", 1 << 20, " MiB"),
		amount_cell(member, "services", 1, ""));
}

json_t *blx__panel_members(const json_t *overview)
{
	json_t *panel =
		panel_create("Members", json_pack("[ssssssss]", "MEMBER", "ROLE", "STATE", "LAG",
						"SYNC P99", "DISK FREE", "MEMORY", "SERVICES"));
	const json_t *members = json_object_get(overview, "members");
	size_t i;

	for (i = 0; i < json_array_size(members); i++) {
		add_row(panel, member_row(json_array_get(members, i)));
	}
	return panel;
}

static json_t *node_row(const char *name, const json_t *record, const blx_place_model *model)
{
	blx_place_node node = BLX_PLACE_NODE_INIT;
	blx_place_node use = BLX_PLACE_NODE_INIT;
	size_t i;

	for (i = 0;
		model != NULL && use.name == NULL && blx_place_model_node_at(model, i, &node) == 0;
		i++) {
		if (strcmp(node.name, name) == 0) {
			use = node;
		}
	}
	return json_pack("[ooooo]", cell(name),
		judged_cell(record, "health", !blx__field_is(record, "health", "Healthy")),
		field_cell(record, "status"), bar_cell(use.cpu, use.cpu_free, 1000, ""),
		bar_cell(use.memory, use.memory_free, 1024, " GiB"));
}

json_t *blx__panel_nodes(const json_t *survey, const blx_place_model *model)
{
	json_t *nodes = json_object_get(survey, "nodes");
	json_t *panel = panel_of_records(nodes, "Nodes",
		json_pack(
			"[sssss]", "NODE", "HEALTH", "STATUS", "CPUS RESERVED", "MEMORY RESERVED"));
	void *at;

	for (at = json_object_iter(nodes); at != NULL; at = json_object_iter_next(nodes, at)) {
		add_row(panel,
			node_row(json_object_iter_key(at), json_object_iter_value(at), model));
	}
	return panel;
}

/* Compares iterators. What is not as wanted comes first, so that it is never cut off. */
static int compare_services(const void *a, const void *b)
{
	void *first = *(void *const *)a;
	void *second = *(void *const *)b;
	const json_t *one = json_object_iter_value(first);
	const json_t *other = json_object_iter_value(second);
	int order = blx__verdicts_object_is_well(one) - blx__verdicts_object_is_well(other);

	if (order == 0) {
		order = strcmp(blx__field_string(one, "owner"), blx__field_string(other, "owner"));
	}
	return order != 0 ? order
			  : strcmp(json_object_iter_key(first), json_object_iter_key(second));
}

/* Between its runs, the service of a job is stopped. A failed run is among the problems. */
static json_t *service_row(const char *name, const json_t *service)
{
	if (json_object_get(service, "is_job") != NULL &&
		blx__field_is(service, "verdict", "Idle")) {
		return json_pack("[oooooo]", cell(""), cell(name), cell("Job"), cell(""),
			age_cell(service), cell("no run is active"));
	}
	return json_pack("[oooooo]", field_cell(service, "owner"), cell(name),
		judged_cell(service, "state",
			!blx__verdicts_object_is_well(service) &&
				!blx__field_is(service, "verdict", "Pending") &&
				!json_is_true(json_object_get(service, "starting"))),
		field_cell(service, "wanted"), age_cell(service),
		field_cell(
			service, blx__field_is(service, "verdict", "Idle") ? "detail" : "cause"));
}

json_t *blx__panel_first_services(json_t *services, size_t count_max)
{
	void **sorted = calloc(json_object_size(services) + 1, sizeof *sorted);
	size_t count = 0;
	json_t *first;
	size_t i;
	void *at;

	if (sorted == NULL) {
		return NULL;
	}
	for (at = json_object_iter(services); at != NULL;
		at = json_object_iter_next(services, at)) {
		if (!blx__summary_is_vip(json_object_iter_value(at))) {
			sorted[count++] = at;
		}
	}
	qsort(sorted, count, sizeof *sorted, compare_services);
	first = json_object();
	for (i = 0; i < count && i < count_max; i++) {
		(void)json_object_set_nocheck(
			first, json_object_iter_key(sorted[i]), json_object_iter_value(sorted[i]));
	}
	free(sorted);
	return first;
}

json_t *blx__panel_services(const json_t *survey)
{
	json_t *first =
		blx__panel_first_services(json_object_get(survey, "services"), PANEL_ROWS_MAX + 1);
	json_t *panel;
	void *at;

	if (first == NULL) {
		return NULL;
	}
	panel = panel_of_records(json_object_get(survey, "services"), "Services",
		json_pack("[ssssss]", "NODE", "SERVICE", "STATE", "WANTED", "FOR", "WHY"));
	for (at = json_object_iter(first); at != NULL; at = json_object_iter_next(first, at)) {
		add_row(panel, service_row(json_object_iter_key(at), json_object_iter_value(at)));
	}
	json_decref(first);
	return panel;
}

static json_t *migration_row(const json_t *migration)
{
	bool has_failed = !blx__field_is(migration, "error", "");

	return json_pack("[oooooo]", field_cell(migration, "service"),
		field_cell(migration, "from"), field_cell(migration, "to"),
		judged_cell(migration, "state", has_failed), age_cell(migration),
		field_cell(migration, has_failed ? "error" : "reason"));
}

json_t *blx__panel_migrations(const json_t *survey)
{
	json_t *all = json_object_get(survey, "migrations");
	json_t *panel = panel_of_records(all, "Migrations",
		json_pack("[ssssss]", "SERVICE", "FROM", "TO", "STATE", "FOR", "WHY"));
	void *at;

	for (at = json_object_iter(all); at != NULL; at = json_object_iter_next(all, at)) {
		add_row(panel, migration_row(json_object_iter_value(at)));
	}
	return panel;
}

json_t *blx__panel_events(const json_t *timeline)
{
	json_t *panel = panel_create("Events", json_pack("[sss]", "TIME", "MEMBER", "EVENT"));
	const json_t *events = json_object_get(timeline, "events");
	size_t count = json_array_size(events);
	char time[UTC_SIZE];
	size_t i;

	for (i = 0; i < count && i < PANEL_EVENTS_MAX; i++) {
		const json_t *event = json_array_get(events, count - 1 - i);

		add_row(panel, json_pack("[ooo]",
				       cell(blx__utc_text(timeline_time_us(event) / 1000, time)),
				       field_cell(event, "member"),
				       judged_cell(event, "text",
					       !blx__field_is(event, "level", "info"))));
	}
	if (timeline == NULL) {
		set_note(panel, "Only administrators see events.");
	}
	return panel;
}
