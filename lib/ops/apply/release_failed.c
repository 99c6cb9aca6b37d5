/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the release that has not come into force, at the moment when the next one replaces it.
 * Later the deployments may have dropped the versions that tell. */
#include "ops/apply/release_writes.h"

#include "ops/apply/files.h"
#include "ops/base/json.h"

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

static bool has_returned(const json_t *version)
{
	return blx__field_is(version, "cause", "Revert") ||
	       blx__field_is(version, "cause", "Rollback");
}

/* Returns whether the deployment has left that version for an earlier one, or still depends on an
 * earlier one because neither it nor a later one is complete. */
static bool is_not_in_force(const json_t *versions, double number)
{
	const json_t *last = json_array_get(versions, json_array_size(versions) - 1);
	double complete = 0;

	if (has_returned(last) && blx__field_number(last, "from") < number &&
		blx__field_number(last, "version") > number) {
		return true;
	}
	for (size_t i = 0; i < json_array_size(versions); i++) {
		const json_t *version = json_array_get(versions, i);

		if (blx__field_is(version, "state", "Complete")) {
			complete = blx__field_number(version, "version");
		}
	}
	return complete > 0 && complete < number;
}

static int64_t earlier_of(int64_t first, int64_t number)
{
	return first == 0 || number < first ? number : first;
}

static int64_t deployment_find_failed(
	const struct releases *releases, const char *name, const json_t *record, int64_t first)
{
	const json_t *versions = json_object_get(record, "versions");
	json_t *sources = json_object_get(json_object_get(record, "inputs"), "sources");
	int64_t number;
	const json_t *change = last_change(releases, SECTION_DEPLOYMENTS, name, &number);
	const char *path;
	json_t *source;

	if (change != NULL && is_not_in_force(versions, blx__field_number(change, "version"))) {
		first = earlier_of(first, number);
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

int64_t blx__release_find_failed(const struct plan *plan, const struct releases *releases)
{
	int64_t first = 0;
	const char *name;
	json_t *entry;

	json_object_foreach(releases->kept > 0 ? plan->desired->entries[SECTION_DEPLOYMENTS] : NULL,
		name, entry)
	{
		const json_t *stored =
			json_object_get(plan->stored->values[SECTION_DEPLOYMENTS], name);
		json_t *record = json_loads(blx__field_string(stored, "value"), 0, NULL);

		first = deployment_find_failed(releases, name, record, first);
		json_decref(record);
	}
	return first;
}
