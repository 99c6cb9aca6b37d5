/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the release that has not come into force. The records tell that only until the next one
 * replaces it, so that one keeps the answer. */
#include "ops/apply/release_writes.h"

#include "ops/apply/files.h"
#include "ops/base/json.h"
#include "ops/base/pager.h"

#include <blixard/blixard.h>

/* Returns the change that has given the entry its last state, and sets its release. NULL: there is
 * none, or it is a rollback, which an operator has chosen. */
static const json_t *last_change(
	const struct releases *releases, size_t section, const char *name, int64_t *ret_number)
{
	const json_t *history = json_object_get(releases->entries[section], name);
	const json_t *change;

	*ret_number = blx__releases_last_of(releases, history, INT64_MAX);
	change = blx__release_side(history, *ret_number, SIDE_CHANGE);
	return json_object_get(change, "rollback_to") == NULL ? change : NULL;
}

static int64_t earlier_of(int64_t first, int64_t number)
{
	return first == 0 || (number != 0 && number < first) ? number : first;
}

/* ---- deployments ------------------------------------------------------------------ */

static bool has_returned(const json_t *version)
{
	return blx__field_is(version, "cause", "Revert") ||
	       blx__field_is(version, "cause", "Rollback");
}

/* Returns whether the last version stems from a return past that one. */
static bool has_left(const json_t *versions, double number)
{
	double next = blx__field_number(
		json_array_get(versions, json_array_size(versions) - 1), "version");

	for (size_t i = json_array_size(versions); i-- > 0 && next > number;) {
		const json_t *version = json_array_get(versions, i);

		if (blx__field_number(version, "version") == next) {
			next = blx__field_number(version, "from");
			if (has_returned(version) && next < number) {
				return true;
			}
		}
	}
	return false;
}

/* Returns whether the deployment has left that version for an earlier one, or has failed at it.
 * With is_due, also whether it still depends on an earlier one because no later one is complete. */
static bool is_not_in_force(const json_t *versions, double number, bool is_due)
{
	const json_t *last = json_array_get(versions, json_array_size(versions) - 1);
	double complete = 0;

	if (has_left(versions, number)) {
		return true;
	}
	if (!is_due) {
		return blx__field_is(last, "state", "Failed") &&
		       blx__field_number(last, "version") == number;
	}
	for (size_t i = 0; i < json_array_size(versions); i++) {
		const json_t *version = json_array_get(versions, i);

		if (blx__field_is(version, "state", "Complete")) {
			complete = blx__field_number(version, "version");
		}
	}
	return complete > 0 && complete < number;
}

static int64_t deployment_find_failed(
	const struct releases *releases, const char *name, const json_t *record, bool is_due)
{
	int64_t first = 0;
	const json_t *versions = json_object_get(record, "versions");
	json_t *sources = json_object_get(json_object_get(record, "inputs"), "sources");
	int64_t number;
	const json_t *change = last_change(releases, SECTION_DEPLOYMENTS, name, &number);
	const char *path;
	json_t *source;

	if (change != NULL &&
		is_not_in_force(versions, blx__field_number(change, "version"), is_due)) {
		first = number;
	}
	if (!has_returned(json_array_get(versions, json_array_size(versions) - 1))) {
		return first;
	}
	json_object_foreach(sources, path, source)
	{
		char file[FILE_NAME_SIZE];

		if (json_is_true(json_object_get(source, "outdated")) &&
			strncmp(path, FILES_PREFIX, strlen(FILES_PREFIX)) == 0 &&
			blx__file_name(path, file) == NULL &&
			last_change(releases, SECTION_FILES, file, &number) != NULL) {
			first = earlier_of(first, number);
		}
	}
	return first;
}

/* ---- services and jobs ------------------------------------------------------------ */

/* A service that keeps crashing is up at times. change is its last one, and may be NULL. */
static bool service_has_failed(const json_t *record, const json_t *change)
{
	return blx__field_is(record, "wanted", "Running") &&
	       (blx__field_number(record, "reload_failed") != 0 ||
		       (blx__field_number(record, "failures") > 1 &&
			       !blx__field_is(record, "failed_at",
				       blx__field_string(change, "failed_at"))));
}

static bool service_is_failing(const json_t *stored, const json_t *record, const json_t *change)
{
	const char *text = blx__field_string(stored, "value");
	int verdict = BLX_VERDICT_IDLE;
	blx_record *service = NULL;

	if (!blx__field_is(record, "wanted", "Running")) {
		return false;
	}
	if (blx_record_create(BLX_RECORD_SERVICE, text, strlen(text), &service, NULL) == 0) {
		(void)blx_service_verdict(service, NULL, 0, &verdict, NULL, NULL);
	}
	blx_record_free(service);
	return verdict == BLX_VERDICT_DOWN || json_is_true(json_object_get(record, "awaits_job")) ||
	       json_is_true(json_object_get(record, "awaits_program")) ||
	       service_has_failed(record, change);
}

/* Returns whether a run has failed since the change, and none has succeeded. A run with arguments
 * may have failed for these. */
static bool job_is_failing(const json_t *record, const json_t *change)
{
	const json_t *runs = json_object_get(record, "runs");
	bool has_failed = false;

	for (size_t i = 0; i < json_array_size(runs); i++) {
		const json_t *run = json_array_get(runs, i);

		if (blx__field_number(run, "number") <= blx__field_number(change, "last_run")) {
			continue;
		}
		if (blx__field_is(run, "state", "Succeeded")) {
			return false;
		}
		has_failed |= json_array_size(json_object_get(run, "args")) == 0 &&
			      (blx__field_is(run, "state", "Failed") ||
				      blx__field_is(run, "state", "TimedOut"));
	}
	return has_failed;
}

static bool plan_changes(const struct plan *plan, size_t section, const char *name)
{
	return plan != NULL && blx__plan_find(plan, section, name) < plan->count;
}

/* Returns the last release that has changed a failing entry or one of its files; 0: none, or a
 * rollback. The failure need not be that release's fault. So an older release than the latest
 * counts only if the plan changes the entry or a file, and a rollback would thus bring it back.
 * plan may be NULL. */
static int64_t find_culprit(const struct plan *plan, const struct releases *releases,
	size_t section, const char *name, json_t *files)
{
	int64_t last;
	const json_t *change = last_change(releases, section, name, &last);
	bool is_changed = plan_changes(plan, section, name);
	const char *key;
	json_t *path;

	json_object_foreach(files, key, path)
	{
		char file[FILE_NAME_SIZE];
		const json_t *of_file;
		int64_t number;

		if (!json_is_string(path) ||
			blx__file_name(json_string_value(path), file) != NULL) {
			continue;
		}
		of_file = last_change(releases, SECTION_FILES, file, &number);
		is_changed = is_changed || plan_changes(plan, SECTION_FILES, file);
		if (number > last) {
			last = number;
			change = of_file;
		}
	}
	return change != NULL && (is_changed || last == blx__releases_latest(releases)) ? last : 0;
}

static int64_t entry_find_failed(
	const struct plan *plan, const struct releases *releases, size_t section, const char *name)
{
	const json_t *stored = json_object_get(plan->stored->values[section], name);
	json_t *record = json_loads(blx__field_string(stored, "value"), 0, NULL);
	int64_t number;
	const json_t *change = last_change(releases, section, name, &number);
	int64_t failed = 0;

	if (section == SECTION_DEPLOYMENTS) {
		failed = deployment_find_failed(releases, name, record, true);
	} else if (section == SECTION_JOBS ? job_is_failing(record, change)
					   : service_is_failing(stored, record, change)) {
		failed = find_culprit(
			plan, releases, section, name, json_object_get(record, "files"));
	}
	json_decref(record);
	return failed;
}

/* Returns the earliest incomplete release that is the last one of a step's entry; 0: none. The
 * entry may never have been as that release says. */
static int64_t find_incomplete(const struct plan *plan, const struct releases *releases)
{
	int64_t first = 0;

	for (size_t i = 0; releases->kept > 0 && i < plan->count; i++) {
		const struct step *step = &plan->steps[i];
		int64_t number;

		if (last_change(releases, (size_t)(step->section - blx__apply_sections), step->name,
			    &number) != NULL &&
			blx__release_is_incomplete(releases, number)) {
			first = earlier_of(first, number);
		}
	}
	return first;
}

int64_t blx__release_find_failed(const struct plan *plan, const struct releases *releases)
{
	int64_t first = find_incomplete(plan, releases);

	for (size_t i = SECTION_SERVICES; releases->kept > 0 && i < SECTIONS; i++) {
		const char *name;
		json_t *stored;

		json_object_foreach(
			blx__section_rolls_back(i) ? plan->stored->values[i] : NULL, name, stored)
		{
			if (blx__plan_concerns(plan, i, name)) {
				first = earlier_of(
					first, entry_find_failed(plan, releases, i, name));
			}
		}
	}
	return first;
}

/* ---- the latest release ----------------------------------------------------------- */

static bool latest_changes(const struct releases *releases, size_t section)
{
	const char *name;
	json_t *history;

	json_object_foreach(releases->entries[section], name, history)
	{
		if (blx__release_side(history, blx__releases_latest(releases), SIDE_CHANGE) !=
			NULL) {
			return true;
		}
	}
	return false;
}

bool blx__releases_may_fail_in(const struct releases *releases, size_t section)
{
	return blx__section_rolls_back(section) &&
	       (latest_changes(releases, section) ||
		       (section != SECTION_JOBS && latest_changes(releases, SECTION_FILES)));
}

bool blx__deployment_fails_latest(
	const struct releases *releases, const char *name, const json_t *record)
{
	return deployment_find_failed(releases, name, record, false) ==
	       blx__releases_latest(releases);
}

/* Of a service or a job. */
static bool entry_fails_latest(
	const struct releases *releases, size_t section, const blx_list_entry *entry)
{
	bool may_fail = section != SECTION_SERVICES || blx__entry_may_have(entry, "failed_at") ||
			blx__entry_may_have(entry, "reload_failed");
	json_t *record = may_fail ? json_loadb(entry->value, entry->value_len, 0, NULL) : NULL;
	int64_t number;
	const json_t *change = last_change(releases, section, entry->name, &number);
	int64_t failed = 0;

	if (section == SECTION_JOBS ? job_is_failing(record, change)
				    : blx__field_is(record, "copy_of", "") &&
					      service_has_failed(record, change)) {
		failed = find_culprit(
			NULL, releases, section, entry->name, json_object_get(record, "files"));
	}
	json_decref(record);
	return failed == blx__releases_latest(releases);
}

int blx__releases_read_failure(const struct releases *releases, blx_client *client,
	const blx_list_opts *opts, bool *ret_has_failed, blx_error *error)
{
	bool has_failed = false;
	int rv = 0;

	for (size_t i = SECTION_SERVICES; rv == 0 && i < SECTIONS; i++) {
		bool is_needed = i != SECTION_DEPLOYMENTS && blx__releases_may_fail_in(releases, i);
		struct pager pager = {
			.client = client, .dir = blx__apply_sections[i].directory, .opts = *opts};

		while (is_needed && !has_failed && blx__pager_next(&pager, error)) {
			has_failed = entry_fails_latest(releases, i, &pager.entry);
		}
		rv = blx__pager_finish(&pager, 0);
		if (rv == BLX_EPERM) {
			blx_error_init(error);
			rv = 0;
		}
	}
	if (rv == 0) {
		*ret_has_failed = has_failed;
	}
	return rv;
}
