/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/survey_site.h"

#include "ops/base/json.h"
#include "ops/base/pager.h"
#include "ops/discovery/endpoints.h"
#include "ops/doctor/summary.h"

#define PAGE_ENTRIES 256

/* Returns for each node whether it has a valid address. */
static json_t *find_addressed(const json_t *survey)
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

static bool has_address(const json_t *service, const json_t *addressed)
{
	return json_is_true(json_object_get(addressed, blx__field_string(service, "owner"))) ||
	       json_object_get(service, "address") != NULL ||
	       json_object_get(service, "has_guest_address") != NULL;
}

void blx__survey_add_served(json_t *survey)
{
	json_t *addressed = find_addressed(survey);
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
				json_boolean(!has_ports || has_address(service, addressed)));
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
	       blx__entry_may_have(entry, "address");
}

/* Leaves out a deployment that is gone, or not valid. */
static int add_deployment(blx_client *client, const char *name, const blx_read_opts *opts,
	json_t *by_name, blx_error *error)
{
	char *text = NULL;
	int rv = blx_deployment_status(client, name, opts, &text, error);
	json_t *status = rv == 0 ? json_loads(text, 0, NULL) : NULL;

	blx_free(text);
	(void)json_object_del(status, "copies");
	(void)json_object_del(status, "definition");
	(void)json_object_del(status, "versions");
	(void)json_object_set_new(by_name, name, status);
	return rv == BLX_ENOENT || rv == BLX_EINVAL ? 0 : rv;
}

int blx__survey_add_deployments(
	blx_client *client, const blx_read_opts *opts, json_t *survey, blx_error *error)
{
	struct pager pager = {.client = client,
		.dir = "/:deployments",
		.opts = {.size = sizeof pager.opts,
			.timeout_ms = opts->timeout_ms,
			.limit = PAGE_ENTRIES}};
	json_t *by_name = json_object();
	int rv = 0;

	while (rv == 0 && blx__pager_next(&pager, error)) {
		if (may_be_in_trouble(&pager.entry)) {
			rv = add_deployment(client, pager.entry.name, opts, by_name, error);
		}
	}
	(void)json_object_set_new(survey, "deployments", by_name);
	return blx__pager_finish(&pager, rv);
}
