/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/survey_site.h"

#include "ops/base/json.h"
#include "ops/base/pager.h"
#include "ops/discovery/endpoints.h"
#include "ops/doctor/findings_record.h"
#include "ops/doctor/findings_job.h"
#include "ops/doctor/summary.h"

#define PAGE_ENTRIES 256

json_t *blx__survey_addressed(const json_t *survey)
{
	const json_t *status = json_object_get(survey, "status");
	json_t *addressed = json_object();
	const char *name;
	json_t *node;

	json_object_foreach(json_object_get(survey, "nodes"), name, node)
	{
		char buffer[ENDPOINT_HOST_SIZE];
		const char *host =
			blx__node_host(name, json_object_get(node, "labels"), status, buffer);

		(void)json_object_set_new(addressed, name, json_boolean(host[0] != '\0'));
	}
	return addressed;
}

bool blx__summary_has_address(const json_t *service, const json_t *addressed)
{
	return json_is_true(json_object_get(addressed, blx__field_string(service, "owner"))) ||
	       json_object_get(service, "address") != NULL ||
	       json_object_get(service, "has_guest_address") != NULL;
}

void blx__survey_add_served(json_t *survey)
{
	json_t *addressed = blx__survey_addressed(survey);
	json_t *served = json_is_object(json_object_get(survey, "nodes")) ? json_object() : NULL;
	const char *name;
	json_t *service;

	json_object_foreach(json_object_get(survey, "services"), name, service)
	{
		char buffer[BLX_NAME_SIZE];
		const char *own = blx__summary_served_name(name, service, buffer);
		bool has_ports = json_object_get(service, "has_ports") != NULL;

		if ((has_ports || own != name) && json_object_get(service, "is_ready") != NULL &&
			!json_is_true(json_object_get(served, own))) {
			(void)json_object_set_new_nocheck(served, own,
				json_boolean(!has_ports ||
					     blx__summary_has_address(service, addressed)));
		}
	}
	(void)json_object_set_new(survey, "served", served);
	json_decref(addressed);
}

/* Each finding of findings_copies.c needs one of these words in the record. */
static bool may_be_in_trouble(const blx_list_entry *entry)
{
	return blx__entry_may_have(entry, "detail") || blx__entry_may_have(entry, "paused") ||
	       blx__entry_may_have(entry, "Failed") || blx__entry_may_have(entry, "Revert") ||
	       blx__entry_may_have(entry, "outdated") || blx__entry_may_have(entry, "missing") ||
	       blx__entry_may_have(entry, "address") || blx__entry_may_have(entry, "failed_on");
}

/* Leaves out a deployment that is gone, or not valid. */
static int add_deployment(blx_client *client, const char *name, const blx_read_opts *opts,
	json_t *by_name, blx_error *error)
{
	char *text = NULL;
	int rv = blx_deployment_status(client, name, opts, &text, error);
	json_t *status = rv == 0 ? json_loads(text, 0, NULL) : NULL;
	const json_t *versions = json_object_get(status, "versions");
	const json_t *target = json_array_get(versions, json_array_size(versions) - 1);

	blx_free(text);
	if (blx__field_is(target, "cause", "Rollback")) {
		(void)json_object_set_new(status, "rolled_back", json_true());
	}
	(void)json_object_del(status, "copies");
	(void)json_object_del(status, "definition");
	(void)json_object_del(status, "versions");
	(void)json_object_set_new(by_name, name, status);
	return rv == BLX_ENOENT || rv == BLX_EINVAL ? 0 : rv;
}

/* The check of the copies' sources needs the missing inputs. */
static bool is_needed(const json_t *survey, const char *name, const json_t *status)
{
	return json_array_size(json_object_get(status, "missing_inputs")) > 0 ||
	       blx__findings_concern(survey, "deployments", name, status);
}

int blx__survey_add_deployments(blx_client *client, const blx_read_opts *opts, bool is_brief,
	json_t *survey, blx_error *error)
{
	struct pager pager = {.client = client,
		.dir = "/:deployments",
		.opts = {.size = sizeof pager.opts,
			.timeout_ms = opts->timeout_ms,
			.limit = PAGE_ENTRIES}};
	json_t *by_name = json_object();
	int rv = 0;

	while (rv == 0 && blx__pager_next(&pager, error)) {
		const char *name = pager.entry.name;

		if (!may_be_in_trouble(&pager.entry)) {
			continue;
		}
		rv = add_deployment(client, name, opts, by_name, error);
		if (is_brief && !is_needed(survey, name, json_object_get(by_name, name))) {
			(void)json_object_del(by_name, name);
		}
	}
	(void)json_object_set_new(survey, "deployments", by_name);
	return blx__pager_finish(&pager, rv);
}

/* Leaves out a job that is gone, or not valid. */
static int add_job(blx_client *client, const char *name, const blx_read_opts *opts, json_t *jobs,
	blx_error *error)
{
	char *text = NULL;
	int rv = blx_job_status(client, name, opts, &text, error);
	json_t *status = rv == 0 ? json_loads(text, 0, NULL) : NULL;

	blx_free(text);
	if (blx__job_failed_run(status) != NULL) {
		(void)json_array_append(jobs, status);
	}
	json_decref(status);
	return rv == BLX_ENOENT || rv == BLX_EINVAL ? 0 : rv;
}

int blx__survey_add_jobs(
	blx_client *client, const blx_read_opts *opts, json_t *survey, blx_error *error)
{
	struct pager pager = {.client = client,
		.dir = "/:jobs",
		.opts = {.size = sizeof pager.opts,
			.timeout_ms = opts->timeout_ms,
			.limit = PAGE_ENTRIES}};
	const blx_list_entry *entry = &pager.entry;
	json_t *jobs = json_array();
	int rv = 0;

	while (rv == 0 && blx__pager_next(&pager, error)) {
		if (blx__entry_may_have(entry, "Failed") ||
			blx__entry_may_have(entry, "TimedOut") ||
			blx__entry_may_have(entry, "Lost")) {
			rv = add_job(client, entry->name, opts, jobs, error);
		}
	}
	(void)json_object_set_new(survey, "jobs", jobs);
	return blx__pager_finish(&pager, rv);
}
