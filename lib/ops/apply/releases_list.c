/* SPDX-License-Identifier: Apache-2.0 */
/* Describes the releases, and finds the release of each entry. Clients have written the changes,
 * so each field is taken by its type. */
#include "ops/apply/release_writes.h"

#include "core/base/error.h"
#include "ops/apply/files.h"
#include "ops/base/json.h"
#include "ops/base/json_text.h"
#include "ops/base/pager.h"

#include <stdio.h>
#include <stdlib.h>

static json_int_t integer_of(const json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

/* NULL: out of memory, here and in the functions below. */
static json_t *strings_of(const json_t *list)
{
	json_t *strings = json_array();

	for (size_t i = 0; i < json_array_size(list); i++) {
		json_t *item = json_array_get(list, i);

		if (json_is_string(item) && json_array_append(strings, item) != 0) {
			json_decref(strings);
			return NULL;
		}
	}
	return strings;
}

static json_t *change_shown(const json_t *change, size_t section, const char *name)
{
	const char *action = blx__field_is(change, "action", "add")      ? "add"
			     : blx__field_is(change, "action", "remove") ? "remove"
									 : "change";

	return json_pack("{s:s, s:s, s:s, s:o, s:s, s:s, s:I}", "action", action, "kind",
		blx__apply_sections[section].kind, "name", name, "fields",
		strings_of(json_object_get(change, "fields")), "program",
		blx__field_string(change, "program"), "former_program",
		blx__field_string(change, "former_program"), "program_bytes",
		integer_of(change, "program_bytes"));
}

static json_t *changes_shown(const struct releases *releases, int64_t number)
{
	json_t *changes = json_array();
	int rv = 0;

	for (size_t i = 0; i < SECTIONS; i++) {
		const char **names = blx__names_sorted(releases->entries[i]);

		rv |= names == NULL;
		for (size_t k = 0; rv == 0 && names[k] != NULL; k++) {
			const json_t *change =
				blx__release_side(json_object_get(releases->entries[i], names[k]),
					number, SIDE_CHANGE);

			if (change != NULL) {
				rv = json_array_append_new(
					changes, change_shown(change, i, names[k]));
			}
		}
		free((void *)names);
	}
	if (rv != 0) {
		json_decref(changes);
		return NULL;
	}
	return changes;
}

static bool has_failed(const struct releases *releases, int64_t number)
{
	for (size_t i = 0; i < releases->kept && releases->numbers[i] > number; i++) {
		if (integer_of(blx__releases_describe(releases, releases->numbers[i]),
			    "follows_failed") == number) {
			return true;
		}
	}
	return false;
}

static json_t *release_shown(const struct releases *releases, int64_t number, bool is_failed)
{
	const json_t *any = blx__releases_describe(releases, number);
	json_t *to = json_object_get(any, "rollback_to");

	return json_pack("{s:I, s:s, s:s, s:s, s:O?, s:b, s:b, s:o}", "number", (json_int_t)number,
		"label", blx__field_string(any, "label"), "author",
		blx__field_string(any, "author"), "created_at",
		blx__field_string(any, "created_at"), "rollback_to",
		json_is_integer(to) ? to : NULL, "failed", is_failed, "incomplete",
		blx__release_is_incomplete(releases, number), "changes",
		changes_shown(releases, number));
}

/* ---- the release of an entry ------------------------------------------------------ */

/* Returns the last release that has changed the entry, or else 0. With a version, only those count
 * that have left a deployment with it. */
static int64_t find_change(const struct releases *releases, const json_t *history, int64_t version)
{
	for (size_t i = 0; i < releases->kept; i++) {
		const json_t *change =
			blx__release_side(history, releases->numbers[i], SIDE_CHANGE);

		if (change != NULL && (version == 0 || integer_of(change, "version") == version)) {
			return blx__field_is(change, "action", "remove") ? 0 : releases->numbers[i];
		}
	}
	return 0;
}

/* Returns the last release that has changed a file of a version while the deployment had an earlier
 * version; 0: none. */
static int64_t find_file_change(
	const struct releases *releases, const char *name, const json_t *version)
{
	const json_t *paths = json_object_get(version, "changed_inputs");
	char key[RELEASE_USER_SIZE];

	(void)blx__release_user(name, key);
	for (size_t i = 0; i < releases->kept; i++) {
		for (size_t k = 0; k < json_array_size(paths); k++) {
			const char *path = json_string_value(json_array_get(paths, k));
			char file[FILE_NAME_SIZE];
			const json_t *change;
			json_int_t before;

			if (path == NULL ||
				strncmp(path, FILES_PREFIX, strlen(FILES_PREFIX)) != 0 ||
				blx__file_name(path, file) != NULL) {
				continue;
			}
			change = blx__release_side(
				json_object_get(releases->entries[SECTION_FILES], file),
				releases->numbers[i], SIDE_CHANGE);
			before = integer_of(json_object_get(change, "users"), key);
			if (before > 0 && before < integer_of(version, "version")) {
				return releases->numbers[i];
			}
		}
	}
	return 0;
}

/* Returns {VERSION: release}. A version that takes the content of a release's file has that
 * release. Any other revert, rollback or restart has the release of its source, and any other
 * version for new inputs has that of the one before it. */
static json_t *versions_shown(const struct releases *releases, const char *name,
	const json_t *history, const json_t *versions)
{
	json_t *shown = json_object();

	for (size_t i = 0; shown != NULL && i < json_array_size(versions); i++) {
		const json_t *version = json_array_get(versions, i);
		json_int_t own = integer_of(version, "version");
		json_int_t from = integer_of(version, "from");
		json_int_t number = own > 0 ? find_change(releases, history, own) : 0;
		char key[24];
		json_int_t of_file =
			number == 0 && (blx__field_is(version, "cause", "Inputs") ||
					       blx__field_is(version, "cause", "Restart"))
				? find_file_change(releases, name, version)
				: 0;

		if (number == 0 && (from != 0 || blx__field_is(version, "cause", "Inputs"))) {
			(void)snprintf(
				key, sizeof key, "%lld", (long long)(from != 0 ? from : own - 1));
			number = integer_of(shown, key);
			number = number == 0 && from > 0 ? find_change(releases, history, from)
							 : number;
		}
		number = of_file > number ? of_file : number;
		(void)snprintf(key, sizeof key, "%lld", (long long)own);
		if (number != 0 && json_object_set_new(shown, key, json_integer(number)) != 0) {
			json_decref(shown);
			return NULL;
		}
	}
	return shown;
}

/* Returns -1 if out of memory, like the next. */
static int entries_add_deployment(json_t *entries, const struct releases *releases,
	const char *name, const json_t *history, const json_t *versions)
{
	json_t *shown = versions_shown(releases, name, history, versions);
	char key[24];
	int rv = shown != NULL ? 0 : -1;

	(void)snprintf(key, sizeof key, "%lld",
		(long long)integer_of(
			json_array_get(versions, json_array_size(versions) - 1), "version"));
	if (json_object_size(shown) > 0) {
		rv = json_object_set_new(entries, name,
			json_pack("{s:O?, s:O}", "release", json_object_get(shown, key), "versions",
				shown));
	}
	json_decref(shown);
	return rv;
}

static int entries_add(json_t *entries, const struct releases *releases, json_t *deployments)
{
	const char *name;
	json_t *value;
	int rv = 0;

	for (size_t i = SECTION_SERVICES; i < SECTIONS; i++) {
		json_object_foreach(
			i != SECTION_DEPLOYMENTS ? releases->entries[i] : NULL, name, value)
		{
			json_int_t number = find_change(releases, value, 0);

			if (number != 0) {
				rv |= json_object_set_new(
					entries, name, json_pack("{s:I}", "release", number));
			}
		}
	}
	json_object_foreach(deployments, name, value)
	{
		rv |= entries_add_deployment(entries, releases, name,
			json_object_get(releases->entries[SECTION_DEPLOYMENTS], name), value);
	}
	return rv;
}

static json_t *releases_shown(
	const struct releases *releases, json_t *deployments, bool has_latest_failed)
{
	json_t *root = json_pack("{s:[], s:{}}", "releases", "entries");
	int rv = root != NULL ? entries_add(json_object_get(root, "entries"), releases, deployments)
			      : -1;

	for (size_t i = releases->kept; rv == 0 && i-- > 0;) {
		rv = json_array_append_new(json_object_get(root, "releases"),
			release_shown(releases, releases->numbers[i],
				i == 0 ? has_latest_failed
				       : has_failed(releases, releases->numbers[i])));
	}
	if (rv != 0) {
		json_decref(root);
		return NULL;
	}
	return root;
}

/* A deployment that was removed by hand, and defined again, has nothing of the earlier releases,
 * although its versions have the same numbers. A release that is written ahead precedes the record
 * that it adds. */
static void history_drop_before(const struct releases *releases, json_t *history, uint64_t created)
{
	for (size_t i = 0; i < releases->kept; i++) {
		json_t *change = blx__release_side(history, releases->numbers[i], SIDE_CHANGE);

		if ((uint64_t)integer_of(change, "revision") < created &&
			!(blx__field_is(change, "action", "add") &&
				json_object_get(change, "ahead") != NULL)) {
			(void)json_object_del(change, "version");
		}
	}
}

/* Returns whether a release has changed a file of the deployment. Those from before its creation
 * are dropped, as above. With name NULL, any deployment counts. */
static bool files_keep_user(const struct releases *releases, const char *name, uint64_t created)
{
	char key[RELEASE_USER_SIZE];
	const char *file;
	json_t *history;
	bool has = false;

	json_object_foreach(releases->entries[SECTION_FILES], file, history)
	{
		for (size_t i = 0; i < releases->kept; i++) {
			json_t *change =
				blx__release_side(history, releases->numbers[i], SIDE_CHANGE);
			json_t *users = json_object_get(change, "users");

			if (name == NULL) {
				has = has || json_object_size(users) > 0;
			} else if ((uint64_t)integer_of(change, "revision") < created) {
				(void)json_object_del(users, blx__release_user(name, key));
			} else {
				has = has ||
				      json_object_get(users, blx__release_user(name, key)) != NULL;
			}
		}
	}
	return has;
}

/* Sets the versions of each deployment that a release has changed, or whose file it has changed.
 * Sets *has_latest_failed if one has failed the latest release. */
static int deployments_read(json_t *deployments, const struct releases *releases,
	struct pager *pager, bool *has_latest_failed, blx_error *error)
{
	bool is_needed = releases->entries[SECTION_DEPLOYMENTS] != NULL;
	bool has_users = files_keep_user(releases, NULL, 0);
	bool may_fail =
		!*has_latest_failed && blx__releases_may_fail_in(releases, SECTION_DEPLOYMENTS);
	int rv = 0;

	while (rv == 0 && (is_needed || has_users || may_fail) && blx__pager_next(pager, error)) {
		const blx_list_entry *entry = &pager->entry;
		json_t *history =
			json_object_get(releases->entries[SECTION_DEPLOYMENTS], entry->name);
		bool is_shown = files_keep_user(releases, entry->name, entry->create_revision) ||
				history != NULL;
		json_t *record = is_shown || may_fail
					 ? json_loadb(entry->value, entry->value_len, 0, NULL)
					 : NULL;
		json_t *versions = is_shown ? json_object_get(record, "versions") : NULL;

		if (may_fail && blx__deployment_fails_latest(releases, entry->name, record)) {
			*has_latest_failed = true;
		}
		history_drop_before(releases, history, entry->create_revision);
		if (versions != NULL && json_object_set(deployments, entry->name, versions) != 0) {
			rv = blx__error_set(error, BLX_ENOMEM, "list releases: out of memory");
		}
		json_decref(record);
	}
	rv = blx__pager_finish(pager, rv);
	if (rv == BLX_EPERM && !is_needed) { /* the files alone need no right there */
		blx_error_init(error);
		return 0;
	}
	return rv;
}

int blx__releases_list(
	blx_client *client, const blx_read_opts *opts, char **ret_json, blx_error *error)
{
	struct pager pager = {.client = client,
		.dir = blx__apply_sections[SECTION_DEPLOYMENTS].directory,
		.opts = {sizeof pager.opts, opts->timeout_ms, opts->consistency, opts->min_revision,
			.max_age_ms = opts->max_age_ms}};
	json_t *deployments = json_object();
	struct releases releases = {0};
	int rv = blx__releases_read(&releases, client, opts, 0, error);
	bool has_latest_failed = false;
	json_t *root;
	char *text;

	rv = rv != 0 ? rv
		     : blx__releases_read_failure(
			       &releases, client, &pager.opts, &has_latest_failed, error);
	rv = rv != 0 ? rv
		     : deployments_read(deployments, &releases, &pager, &has_latest_failed, error);
	root = rv == 0 ? releases_shown(&releases, deployments, has_latest_failed) : NULL;
	text = blx__json_text_result(root);
	json_decref(root);
	json_decref(deployments);
	blx__releases_finish(&releases);
	if (text == NULL) {
		return rv != 0 ? rv
			       : blx__error_set(error, BLX_ENOMEM, "list releases: out of memory");
	}
	*ret_json = text;
	return 0;
}
