/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/dashboard/page_kind.h"

#include "ops/doctor/findings_job.h"
#include "core/base/error.h"
#include "ops/base/verdicts.h"

/* A stored record may omit a field that has its default. */
static bool is_other(const json_t *item, const char *field, const char *fallback, const char *text)
{
	const char *value = blx__field_string(item, field);

	return strcmp(value[0] != '\0' ? value : fallback, text) != 0;
}

static bool is_unwell(const json_t *item)
{
	return !blx__verdicts_object_is_well(item) ||
	       json_array_size(json_object_get(item, "unreachable_ports")) > 0;
}

static bool is_unavailable(const json_t *node)
{
	return is_other(node, "health", "Healthy", "Healthy") ||
	       is_other(node, "status", "Active", "Active");
}

static bool is_unsettled(const json_t *deployment)
{
	return !json_is_true(json_object_get(deployment, "settled")) ||
	       blx__field_string(deployment, "failure")[0] != '\0';
}

/* "wanted" counts the copies also for "each-node". "nodes" are those of the copies that run. */
static void flatten_deployment(json_t *item)
{
	const json_t *copies = json_object_get(item, "copies");
	json_t *number = json_object_get(json_object_get(item, "definition"), "copies");
	json_t *nodes = json_array();
	json_int_t active = 0;

	for (size_t i = 0; i < json_array_size(copies); i++) {
		const json_t *copy = json_array_get(copies, i);

		active += !json_is_true(json_object_get(copy, "withdrawn"));
		if (blx__field_is(copy, "state", "Running")) {
			(void)json_array_append(nodes, json_object_get(copy, "node"));
		}
	}
	active = json_is_integer(number) ? json_integer_value(number) : (active > 0 ? active : 1);
	(void)json_object_set_new(item, "wanted",
		json_integer(blx__field_is(item, "rollout", "Stopped") ? 0 : active));
	(void)json_object_set_new(item, "nodes", nodes);
	(void)json_object_set(
		item, "copies", json_object_get(json_object_get(item, "definition"), "copies"));
}

/* The row has the fields of the last run. Its detail is that of an earlier failure which stands. */
static void flatten_job(json_t *item)
{
	static const char *const fields[] = {"state", "node", "started_at", "detail"};
	const json_t *runs = json_object_get(item, "runs");
	const json_t *run = json_array_get(runs, json_array_size(runs) - 1);
	const json_t *failed = blx__job_failed_run(item);

	for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
		(void)json_object_set(item, fields[i], json_object_get(run, fields[i]));
	}
	if (failed != NULL && failed != run) {
		(void)json_object_set_new(item, "detail",
			json_sprintf("run %.0f is %s: %s", blx__field_number(failed, "number"),
				blx__field_string(failed, "state"),
				blx__field_string(failed, "detail")));
	}
}

static bool has_failed(const json_t *job)
{
	return blx__job_failed_run(job) != NULL;
}

static const struct page_kind kinds[] = {
	{"services", "/:services", BLX_RECORD_SERVICE,
		.fields = (const char *const[]){"state", "wanted", "node", "readiness", "unit",
			"command", "group", "copy_of", "reason", "detail", "timestamp", "verdict",
			"starting", "cause", "unreachable_ports", "job_state", NULL},
		.needs_attention = is_unwell},
	{"vms", "/:vms", BLX_RECORD_VM,
		.fields = (const char *const[]){"state", "wanted", "host_node", "cpu", "memory",
			"networks", "group", "reason", "detail", "timestamp", "verdict", "starting",
			"cause", NULL},
		.needs_attention = is_unwell},
	{"nodes", "/:nodes", BLX_RECORD_HOST,
		.fields = (const char *const[]){"health", "status", "zone", "address", "labels",
			"taints", "capabilities", "cpu", "memory", NULL},
		.needs_attention = is_unavailable},
	{"deployments", "/:deployments", .status = blx_deployment_status,
		.flatten = flatten_deployment,
		.fields = (const char *const[]){"rollout", "version", "copies", "ready", "updated",
			"wanted", "nodes", "detail", "failure", "verdict", "starting", "cause",
			NULL},
		.needs_attention = is_unsettled},
	{"jobs", "/:jobs", .status = blx_job_status, .flatten = flatten_job,
		.fields = (const char *const[]){"calendar", "suspended", "next_at", "state", "node",
			"started_at", "detail", NULL},
		.needs_attention = has_failed},
};

const struct page_kind *blx__page_kind_of(const json_t *query, blx_error *error)
{
	for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
		if (blx__field_is(query, "kind", kinds[i].name)) {
			return &kinds[i];
		}
	}
	(void)blx__error_set(
		error, BLX_EINVAL, "unknown kind \"%.40s\"", blx__field_string(query, "kind"));
	return NULL;
}
