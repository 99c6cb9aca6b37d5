/* SPDX-License-Identifier: Apache-2.0 */
/* The latest changes of a service, from the history that the member keeps for watches. */
#include "core/base/error.h"
#include "ops/dashboard/page.h"

#include <blixard/definition.h>
#include <blixard/history.h>
#include <stdio.h>

#define SERVICES_DIR "/:services/"
#define CHANGES_MAX  60
#define HISTORY_MS   5000

/* The values of other fields stay out: an earlier definition may have had a password in it. */
static bool says_how_it_runs(const char *field)
{
	static const char *const fields[] = {"state", "wanted", "owner", "detail", "readiness",
		"migration", "restart", "withdrawn", "maintenance"};

	for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
		if (strcmp(field, fields[i]) == 0) {
			return true;
		}
	}
	return false;
}

/* defined has the fields of a definition. Members write the others as they go. */
static json_t *event_of(const json_t *change, const json_t *defined)
{
	static const char *const copied[] = {"time", "subject", "operation", "created", "cause"};
	const char *slash = strrchr(blx__field_string(change, "path"), '/');
	json_t *event = json_pack(
		"{s:s, s:{}, s:[]}", "name", slash != NULL ? slash + 1 : "", "values", "others");
	const char *field;
	json_t *value;

	for (size_t i = 0; i < sizeof copied / sizeof copied[0]; i++) {
		(void)json_object_set(event, copied[i], json_object_get(change, copied[i]));
	}
	json_object_foreach(json_object_get(change, "fields"), field, value)
	{
		if (says_how_it_runs(field)) {
			(void)json_object_set(json_object_get(event, "values"), field,
				json_object_get(value, "to"));
		} else if (json_object_get(defined, field) != NULL) {
			(void)json_array_append_new(
				json_object_get(event, "others"), json_string(field));
		}
	}
	if (blx__field_is(json_object_get(json_object_get(change, "fields"), "readiness"), "from",
		    "Ready")) {
		(void)json_object_set_new(event, "was_ready", json_true());
	}
	return event;
}

int blx__page_events(blx_client *client, const json_t *query, json_t **ret_json, blx_error *error)
{
	bool is_deployment = blx__field_is(query, "kind", "deployments");
	const char *name = blx__field_string(query, "name");
	char pattern[sizeof SERVICES_DIR + BLX_NAME_SIZE + 2];
	const json_t *changes;
	json_t *defined;
	json_t *history;
	char *text;
	int rv;

	if (!is_deployment && !blx__field_is(query, "kind", "services")) {
		return blx__error_set(error, BLX_EINVAL, "kind must be services or deployments");
	}
	if (name[0] == '\0' || strlen(name) >= BLX_NAME_SIZE || strpbrk(name, "/*") != NULL) {
		return blx__error_set(error, BLX_EINVAL, "\"%.40s\" is not a valid name", name);
	}
	(void)snprintf(
		pattern, sizeof pattern, SERVICES_DIR "%s%s", name, is_deployment ? ".*" : "");
	rv = blx_history_get(client, pattern, CHANGES_MAX, HISTORY_MS, &text, error);
	if (rv != 0) {
		return rv;
	}
	history = blx__page_parse(text);
	changes = json_object_get(history, "changes");
	defined = blx_definition_fields(BLX_RECORD_SERVICE, &text, NULL) == 0
			  ? blx__page_parse(text)
			  : NULL;
	*ret_json = history != NULL && defined != NULL ? json_array() : NULL;
	for (size_t i = 0; i < json_array_size(changes); i++) {
		(void)json_array_append_new(
			*ret_json, event_of(json_array_get(changes, i), defined));
	}
	json_decref(defined);
	json_decref(history);
	return 0;
}
