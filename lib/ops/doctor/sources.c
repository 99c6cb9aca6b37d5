/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/sources.h"

#include <stdbool.h>
#include <stdio.h>

struct lookup {
	blx_client *client;
	const blx_read_opts *opts;
	json_t *missing; /* owned; a boolean for each path that was read */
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
		if (path[0] == '/' && is_missing(lookup, path)) {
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
		mark_service(&lookup, service, false);
		mark_service(&lookup, service, true);
	}
	json_decref(lookup.missing);
}
