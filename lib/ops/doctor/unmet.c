/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/unmet.h"

#include "ops/base/json.h"
#include "ops/base/members.h"

#include <stdbool.h>
#include <string.h>

struct lookup {
	blx_client *client;
	const blx_read_opts *opts;
	const json_t *survey; /* its records need no read */
};

static bool is_kind(const json_t *constraint, const char *kind)
{
	return strcmp(blx__field_string(constraint, "kind"), kind) == 0;
}

static bool is_absent(const struct lookup *lookup, int kind, const char *name)
{
	blx_record *record = NULL;
	int rv = blx_record_get(lookup->client, kind, name, lookup->opts, &record, NULL);

	blx_record_free(record);
	return rv == BLX_ENOENT;
}

static bool lacks_node(const struct lookup *lookup, const char *name)
{
	return json_object_get(json_object_get(lookup->survey, "nodes"), name) == NULL &&
	       is_absent(lookup, BLX_RECORD_HOST, name);
}

/* For placement, a VM or a reservation is on a node as a service is. */
static bool lacks_service(const struct lookup *lookup, const char *name)
{
	return json_object_get(json_object_get(lookup->survey, "services"), name) == NULL &&
	       is_absent(lookup, BLX_RECORD_SERVICE, name) &&
	       is_absent(lookup, BLX_RECORD_VM, name) &&
	       is_absent(lookup, BLX_RECORD_RESERVATION, name);
}

/* Returns why no node can meet the constraint; NULL: one may. A service needs only one of its
 * nodes, but all of its partners. */
static json_t *unmet_of(const struct lookup *lookup, const json_t *constraint)
{
	const json_t *values = json_object_get(constraint, "values");
	const char *first = json_string_value(json_array_get(values, 0));
	size_t count = json_array_size(values);
	size_t i;

	for (i = 0; i < count; i++) {
		const char *name = json_string_value(json_array_get(values, i));

		if (is_kind(constraint, "together-with") && lacks_service(lookup, name)) {
			return json_sprintf(
				"it must run together with %s, and there is no such service or VM",
				name);
		}
		if (is_kind(constraint, "node") && !lacks_node(lookup, name)) {
			return NULL;
		}
	}
	if (!is_kind(constraint, "node") || count == 0) {
		return NULL;
	}
	if (blx__status_has_member(json_object_get(lookup->survey, "status"), first)) {
		return json_sprintf("it must run on %s, which runs no services%s", first,
			count > 1 ? ", or on another of its list, and there is no such node" : "");
	}
	return json_sprintf("it must run on %s%s, and there is no such node", first,
		count > 1 ? " or another of its list" : "");
}

void blx__survey_mark_unmet(blx_client *client, const blx_read_opts *opts, json_t *survey)
{
	struct lookup lookup = {.client = client, .opts = opts, .survey = survey};
	const char *name;
	json_t *service;

	json_object_foreach(json_object_get(survey, "services"), name, service)
	{
		const json_t *constraints = json_object_get(service, "constraints");
		json_t *why = NULL;
		size_t i;

		for (i = 0; why == NULL && i < json_array_size(constraints); i++) {
			why = unmet_of(&lookup, json_array_get(constraints, i));
		}
		if (why != NULL) {
			(void)json_object_set_new(service, "unmet", why);
		}
	}
}
