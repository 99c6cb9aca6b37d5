/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_pending.h"

#include "core/base/presence.h"
#include "ops/doctor/survey.h"

#include <string.h>

/* The time that one phase of a migration may take. */
#define DRAIN_IDLE_MAX_MS 60000

static bool is(const json_t *object, const char *key, const char *text)
{
	return strcmp(blx__field_string(object, key), text) == 0;
}

/* Returns the time since the drain began, or since it last moved a service. A migration that is
 * rolled back and begins again is no progress, but the copy of a VM is. */
static double idle_ms_of(const struct exam *exam, const char *name, const json_t *node)
{
	double idle_ms = blx__field_number(node, "state_ms");
	json_t *migration;
	const char *id;

	json_object_foreach(json_object_get(exam->survey, "migrated"), id, migration)
	{
		if (is(migration, "from", name) && is(migration, "error_reason", "None") &&
			blx__field_number(migration, "state_ms") < idle_ms) {
			idle_ms = blx__field_number(migration, "state_ms");
		}
	}
	json_object_foreach(json_object_get(exam->survey, "migrations"), id, migration)
	{
		if (is(migration, "from", name) && blx__field_number(migration, "copied") > 0) {
			idle_ms = 0;
		}
	}
	return idle_ms;
}

/* A summary has no report of a host. blx__findings_check_left() names the stops without one. */
static bool is_present(const struct exam *exam, const json_t *service, const char *node)
{
	const json_t *migration = json_object_get(json_object_get(exam->survey, "migrations"),
		blx__field_string(service, "migration"));
	struct blx__presence_facts facts = {.node = blx__field_string(service, "node"),
		.owner = blx__field_string(service, "owner"),
		.seen_node = blx__field_string(service, "seen_node"),
		.is_seen_ended = true,
		.from = blx__field_string(migration, "from"),
		.to = blx__field_string(migration, "to")};

	return blx__presence_of(&facts, node) != BLX__PRESENCE_NONE;
}

void blx__findings_check_drain(struct exam *exam, const char *name, const json_t *node)
{
	const char *first = NULL;
	const char *service_name;
	json_t *service;
	size_t count = 0;
	double idle_ms;

	if (!json_is_true(json_object_get(node, "draining"))) {
		return;
	}
	json_object_foreach(json_object_get(exam->survey, "services"), service_name, service)
	{
		if (is_present(exam, service, name)) {
			first = first != NULL ? first : service_name;
			count++;
		}
	}
	idle_ms = idle_ms_of(exam, name, node);
	if (count > 0 && idle_ms > DRAIN_IDLE_MAX_MS) {
		blx__exam_add(exam, WARNING, DRAIN,
			"the drain of %s has moved nothing for %.0f s; %zu left, such as %s", name,
			idle_ms / 1000, count, first);
	}
}

/* Returns the only name in the service's "after", or a job among them that has failed once. The
 * survey has no other jobs. NULL: it is not known. */
static const char *find_holding_job(const struct exam *exam, const json_t *service)
{
	const json_t *jobs = json_object_get(exam->survey, "jobs");
	const json_t *after = json_object_get(service, "after");

	for (size_t i = 0; i < json_array_size(after); i++) {
		const char *name = json_string_value(json_array_get(after, i));
		bool is_it = json_array_size(after) == 1;

		for (size_t k = 0; name != NULL && k < json_array_size(jobs); k++) {
			const json_t *job = json_array_get(jobs, k);

			is_it = is_it || (is(job, "name", name) && is(job, "calendar", ""));
		}
		if (is_it) {
			return name;
		}
	}
	return NULL;
}

/* A restart by hand could take away an instance that answers: a copy would get the very version or
 * contents that its rollout holds back, and a service that lacks an input would not start. */
static void check_restart(struct exam *exam, const char *name, const json_t *service)
{
	json_t *files = json_object_get(service, "files");
	const char *file = json_string_value(json_object_iter_value(json_object_iter(files)));
	char buffer[BLX_NAME_SIZE];
	const char *deployment = blx__summary_served_name(name, service, buffer);

	if (deployment != name) {
		exam->about.name = deployment;
		blx__exam_add(exam, WARNING, COPY_OUTDATED,
			"restart pending: the copy %s runs with an older definition%s%s%s", name,
			file != NULL ? ", or an older content of " : "", file != NULL ? file : "",
			json_object_size(files) > 1 ? " or of another file" : "");
	} else if (json_is_true(json_object_get(service, "awaits_program"))) {
		blx__exam_add(exam, WARNING, PROGRAM_LOST,
			"the service %s keeps its former program, because its host lacks the "
			"defined one; it cannot migrate or be restarted until a node has that",
			name);
	} else if (json_is_true(json_object_get(service, "awaits_job"))) {
		const char *job = find_holding_job(exam, service);

		exam->about.name = job != NULL ? job : "JOB";
		blx__exam_add(exam, WARNING, RESTART_HELD,
			"restart pending: %s%s holds back the new definition of the service %s",
			job != NULL ? "the job " : "a job in its \"after\"", job != NULL ? job : "",
			name);
	} else {
		blx__exam_add(exam, WARNING,
			json_object_get(service, "missing_source") != NULL ? RESTART_FAILS
									   : RESTART_PENDING,
			"restart pending: the service %s runs with an older definition", name);
	}
}

void blx__findings_check_definition(struct exam *exam, const char *name, const json_t *service)
{
	if (!is(service, "reload_error", "") && !is(service, "owner", "")) {
		blx__exam_add(exam, WARNING, RELOAD, "the service %s has its previous files: %s",
			name, blx__field_string(service, "reload_error"));
	} else if (json_is_true(json_object_get(service, "restart_pending"))) {
		check_restart(exam, name, service);
	}
	if (is(service, "reason", "UnitActive") && !is(service, "wanted", "Running")) {
		blx__exam_add(exam, WARNING, SERVICE, "the service %s is stopped, but %s", name,
			blx__field_string(service, "detail"));
	}
	if (json_object_get(service, "definition_error") != NULL) {
		blx__exam_add(exam, WARNING, DEFINITION, "%s cannot be placed or fail over: %s",
			name, blx__field_string(service, "definition_error"));
	}
	if (json_object_get(service, "missing_source") != NULL) {
		blx__exam_add(exam, WARNING,
			blx__exam_input(exam, blx__field_string(service, "missing_source")),
			"the service %s cannot start or fail over: there is no %s", name,
			blx__field_string(service, "missing_source"));
	}
	if (json_object_get(service, "unmet") != NULL) {
		bool is_stuck = is(service, "wanted", "Running") &&
				!is(service, "state", "Running") &&
				is(service, "reason", "NoPlace");

		blx__exam_add(exam, is_stuck ? CRITICAL : WARNING, CONSTRAINT,
			"the service %s %s: %s", name,
			is_stuck ? "does not run" : "cannot be placed or fail over",
			blx__field_string(service, "unmet"));
	} else if (json_object_get(service, "confined") != NULL) {
		exam->about.node = blx__field_string(service, "owner");
		blx__exam_add(exam, WARNING, CONFINED,
			"the service %s cannot fail over from %s, because its constraints rule out "
			"every other node; %s",
			name, blx__field_string(service, "owner"),
			blx__field_string(service, "confined"));
	}
}

/* A healthy node confirms the stop by itself. */
void blx__findings_check_left(struct exam *exam, const char *name, const json_t *service)
{
	const json_t *nodes = json_object_get(exam->survey, "nodes");
	const json_t *left;
	size_t i;

	json_array_foreach(json_object_get(service, "left"), i, left)
	{
		const json_t *node = json_object_get(nodes, json_string_value(left));

		if (node != NULL && !is(node, "health", "Healthy")) {
			bool is_gone = json_is_true(json_object_get(node, "gone"));

			exam->about.node = json_string_value(left);
			blx__exam_add(exam, WARNING, is_gone ? LEFT_GONE : LEFT,
				"the service %s may still run on %s, which has not confirmed its "
				"stop",
				name, json_string_value(left));
		}
	}
}
