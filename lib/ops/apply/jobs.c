/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/jobs.h"

#include "core/base/error.h"
#include "ops/base/json.h"

#include <blixard/blixard.h>
#include <stdlib.h>
#include <string.h>

static const json_t *stored_of(const struct stored *stored, int section, const char *name)
{
	return json_object_get(stored->values[section], name);
}

int blx__job_define(blx_txn *txn, const struct stored *stored, const char *name,
	const char *definition, char **ret_change, blx_error *error)
{
	blx_define_opts job = blx__stored_opts(stored_of(stored, SECTION_JOBS, name));
	blx_define_opts service = blx__stored_opts(stored_of(stored, SECTION_SERVICES, name));

	return blx_txn_define_job(txn, name, definition, &job, &service, ret_change, error);
}

json_t *blx__job_fields(const struct stored *stored, json_t *shape, const char *name)
{
	static const int sections[] = {SECTION_SERVICES, SECTION_JOBS};
	json_t *fields = json_object();
	int rv = 0;

	for (size_t i = 0; i < sizeof sections / sizeof sections[0]; i++) {
		json_t *record = json_loads(
			blx__field_string(stored_of(stored, sections[i], name), "value"), 0, NULL);
		const char *field;
		json_t *value;

		json_object_foreach(record, field, value)
		{
			if (json_object_get(shape, field) != NULL) {
				rv |= json_object_set(fields, field, value);
			}
		}
		json_decref(record);
	}
	if (rv != 0) {
		json_decref(fields);
		return NULL;
	}
	return fields;
}

bool blx__job_takes_args(const json_t *definition)
{
	const json_t *command = json_object_get(definition, "command");

	for (size_t i = 1; i < json_array_size(command); i++) {
		const char *word = json_string_value(json_array_get(command, i));

		if (word != NULL && strcmp(word, JOB_ARGS_WORD) == 0) {
			return true;
		}
	}
	return false;
}

bool blx__job_runs_once(const json_t *definition)
{
	return definition != NULL && blx__field_is(definition, "calendar", "") &&
	       !blx__job_takes_args(definition) &&
	       !json_is_false(json_object_get(definition, "run"));
}

int blx__job_define_done(blx_txn *txn, const struct stored *stored, const char *name,
	const char *definition, char **ret_change, blx_error *error)
{
	json_t *done = json_loads(definition, 0, NULL);
	char *text = NULL;
	int rv;

	if (done != NULL &&
		(!blx__job_runs_once(done) || json_is_true(json_object_get(done, "suspended")))) {
		json_decref(done);
		return blx__job_define(txn, stored, name, definition, ret_change, error);
	}
	if (json_object_update_new(
		    done, json_pack("{s:b, s:[{s:{s:i, s:s, s:s}}]}", "run", false, "past", "run",
				  "number", 1, "state", "Succeeded", "detail",
				  "an operator has said that its work is done")) == 0) {
		text = json_dumps(done, JSON_COMPACT);
	}
	rv = text != NULL ? blx__job_define(txn, stored, name, text, ret_change, error)
			  : blx__error_set(error, BLX_ENOMEM, "out of memory");
	free(text);
	json_decref(done);
	return rv;
}

const json_t *blx__job_run_of_definition(const json_t *status)
{
	const json_t *runs = json_object_get(status, "runs");

	for (size_t i = 0; i < json_array_size(runs); i++) {
		const json_t *run = json_array_get(runs, i);

		if (json_equal(json_object_get(run, "number"),
			    json_object_get(status, "definition_run"))) {
			return run;
		}
	}
	return NULL;
}

bool blx__job_run_is_open(const json_t *run)
{
	return blx__field_is(run, "state", "Queued") || blx__field_is(run, "state", "Starting") ||
	       blx__field_is(run, "state", "Running");
}
