/* SPDX-License-Identifier: Apache-2.0 */
#include "examiner.h"

#include "journal.h"
#include "survey.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Both are borrowed, and set before the member starts. */
static const struct config *own_config;
static blx_client *own_client;

static int add_unit(json_t *units, const char *name, const json_t *service, blx_error *error)
{
	const char *manager = survey_text(service, "manager");
	const char *given = survey_text(service, "unit");
	blx_units_opts opts = {.size = sizeof opts,
		.manager = manager[0] != '\0' ? manager : own_config->manager,
		.bus_address = manager[0] != '\0' ? NULL : own_config->bus};
	blx_unit_files files = BLX_UNIT_FILES_INIT;
	char unit[BLX_UNIT_NAME_SIZE];
	int rv;

	if (json_array_size(json_object_get(service, "command")) > 0) {
		return 0;
	}
	(void)snprintf(unit, sizeof unit, given[0] != '\0' ? "%s" : "%s.service",
		given[0] != '\0' ? given : name);
	rv = blx_unit_files_get(&opts, unit, &files, error);
	if (rv != 0) { /* another manager than the member's own need not run on each host */
		return rv == BLX_ECONNECT && manager[0] == '\0' ? rv : 0;
	}
	(void)json_object_set_new(units, name,
		json_pack("{s:s, s:s?, s:b, s:b, s:I, s:f}", "unit", unit, "load",
			blx_unit_load_text(files.load), "is_stale", files.is_stale, "is_gated",
			files.is_gated, "checksum", (json_int_t)files.checksum, "stop_timeout_ms",
			(double)files.stop_timeout_ms));
	return 0;
}

/* Runs on a thread of its own, and answers unless it fails. */
static int examine(blx_client *client, void *data, blx_error *error)
{
	json_t *services = json_object();
	json_t *units = json_object();
	int rv = survey_records(client, BLX_RECORD_SERVICE, "/:services", services, error);
	char *text;
	void *at;

	for (at = json_object_iter(services); rv == 0 && at != NULL;
		at = json_object_iter_next(services, at)) {
		rv = add_unit(units, json_object_iter_key(at), json_object_iter_value(at), error);
	}
	text = rv == 0 ? json_dumps(units, JSON_COMPACT) : NULL;
	json_decref(services);
	json_decref(units);
	if (text == NULL) {
		return rv != 0 ? rv : BLX_ENOMEM;
	}
	blx_incoming_answer(data, text, strlen(text));
	free(text);
	return 0;
}

static void on_examined(int code, const blx_error *error, void *data)
{
	if (code != 0) {
		blx_incoming_refuse(data, code, error->message);
	}
}

static void on_call(blx_incoming *request, void *data)
{
	blx_error error = BLX_ERROR_INIT;

	on_examined(blx_async(own_client, examine, on_examined, request, NULL, &error), &error,
		request);
}

void examiner_attach(blx_node *node, const struct config *config)
{
	blx_error error = BLX_ERROR_INIT;

	own_config = config;
	own_client = blx_node_client(node);
	if (config->services &&
		blx_node_serve(node, EXAMINER_FUNCTION, on_call, NULL, &error) != 0) {
		journal(BLX_LOG_WARN, "the doctor cannot check the unit files here: %s",
			error.message);
	}
}
