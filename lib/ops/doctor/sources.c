/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/sources.h"

#include "ops/doctor/summary.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

struct lookup {
	blx_client *client;
	const blx_read_opts *opts;
	json_t *missing;          /* owned; a boolean for each path that was read */
	const json_t *deployment; /* borrowed; the status of the service's; NULL: none */
	bool has_failed;
};

static bool is_missing(struct lookup *lookup, const char *path)
{
	const json_t *known = json_object_get(lookup->missing, path);
	blx_value *value = NULL;
	bool is;
	int rv;

	if (known != NULL || lookup->has_failed) {
		return json_is_true(known);
	}
	rv = blx_get(lookup->client, path, lookup->opts, &value, NULL, NULL);
	blx_value_free(value);
	is = rv == BLX_ENOENT || rv == BLX_ENOVALUE;
	lookup->has_failed = rv != 0 && rv != BLX_EPERM && !is;
	(void)json_object_set_new(lookup->missing, path, json_boolean(is));
	return is;
}

static bool has_path(const json_t *list, const char *path)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		const char *text = json_string_value(json_array_get(list, i));

		if (text != NULL && strcmp(text, path) == 0) {
			return true;
		}
	}
	return false;
}

/* A copy still starts with a removed file that its version keeps. */
static bool is_kept(const struct lookup *lookup, const char *path)
{
	return has_path(json_object_get(lookup->deployment, "missing_inputs"), path) &&
	       !has_path(json_object_get(lookup->deployment, "unkept_inputs"), path);
}

static void mark_service(struct lookup *lookup, json_t *service, bool are_secrets)
{
	char path[BLX_PATH_LEN_MAX + 1];
	const char *name;
	json_t *source;

	json_object_foreach(
		json_object_get(service, are_secrets ? "secrets" : "files"), name, source)
	{
		const char *text = json_is_string(source) ? json_string_value(source) : "";

		(void)snprintf(path, sizeof path, "%s%s", are_secrets ? "/:secrets/" : "", text);
		if (path[0] == '/' && is_missing(lookup, path) && !is_kept(lookup, path)) {
			(void)json_object_set_new(service, "missing_source",
				json_sprintf("%s %s", are_secrets ? "secret" : "file", text));
		}
	}
}

void blx__survey_mark_sources(blx_client *client, const blx_read_opts *opts, json_t *survey)
{
	struct lookup lookup = {.client = client, .opts = opts, .missing = json_object()};
	const char *name;
	json_t *service;

	json_object_foreach(json_object_get(survey, "services"), name, service)
	{
		char buffer[BLX_NAME_SIZE];

		if (json_object_get(service, "secrets") == NULL &&
			json_object_get(service, "files") == NULL) {
			continue;
		}
		lookup.deployment = json_object_get(json_object_get(survey, "deployments"),
			blx__summary_served_name(name, service, buffer));
		mark_service(&lookup, service, false);
		mark_service(&lookup, service, true);
	}
	json_decref(lookup.missing);
}
