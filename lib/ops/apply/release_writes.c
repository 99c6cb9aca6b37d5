/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/release_writes.h"

#include "ops/apply/copies.h"
#include "ops/apply/dump.h"
#include "ops/apply/files.h"
#include "ops/base/json.h"
#include "ops/base/json_text.h"

#include <stdlib.h>

/* All pointers to JSON are owned. */
struct writing {
	const struct plan *plan;
	int64_t number;
	struct desired stored; /* the entries of the steps, as the cluster has them */
	json_t *sides;
	json_t *changes;
	int failed; /* out of memory */
};

/* Takes the value. */
static void writing_add(
	struct writing *writing, enum side side, size_t section, const char *name, json_t *value)
{
	size_t step = blx__plan_find(writing->plan, section, name);

	writing->failed |= json_array_append_new(
		side == SIDE_CHANGE ? writing->changes : writing->sides,
		json_pack("{s:o, s:o, s:I}", "path",
			blx__release_path(side, writing->number, section, name), "value", value,
			"step", (json_int_t)(step < writing->plan->count ? step : 0)));
}

/* Equal definitions get equal text. NULL: out of memory. */
static json_t *text_of(const json_t *object)
{
	char *text = blx__json_text_dump(object, JSON_COMPACT | JSON_SORT_KEYS);
	json_t *string = json_string(text);

	free(text);
	return string;
}

/* ---- stored records --------------------------------------------------------------- */

/* NULL: there is none. */
static json_t *record_of(const struct plan *plan, size_t section, const char *name)
{
	return json_loads(
		blx__field_string(json_object_get(plan->stored->values[section], name), "value"), 0,
		NULL);
}

/* NULL: it has no files, which a large site need not parse its records for. */
static json_t *record_with_files(const struct plan *plan, size_t section, const char *name)
{
	const json_t *stored = json_object_get(plan->stored->values[section], name);

	return strstr(blx__field_string(stored, "value"), "\"files\"") != NULL
		       ? record_of(plan, section, name)
		       : NULL;
}

static const json_t *last_version(const json_t *record)
{
	const json_t *versions = json_object_get(record, "versions");

	return json_array_get(versions, json_array_size(versions) - 1);
}

/* Returns whether a service or a deployment uses that file. With NULL, any file that the plan
 * changes counts. */
static bool uses_file(const struct plan *plan, const json_t *record, const char *wanted)
{
	const json_t *template = json_object_get(last_version(record), "template");
	const char *key;
	json_t *path;

	json_object_foreach(
		json_object_get(template != NULL ? template : record, "files"), key, path)
	{
		char file[FILE_NAME_SIZE];

		if (json_is_string(path) && blx__file_name(json_string_value(path), file) == NULL &&
			(wanted != NULL ? strcmp(file, wanted) == 0
					: blx__plan_find(plan, SECTION_FILES, file) <
						  plan->count)) {
			return true;
		}
	}
	return false;
}

bool blx__plan_concerns(const struct plan *plan, size_t section, const char *name)
{
	json_t *record;
	bool uses;

	if (json_object_get(plan->desired->entries[section], name) != NULL ||
		blx__plan_find(plan, section, name) < plan->count) {
		return true;
	}
	record = json_object_size(plan->desired->entries[SECTION_FILES]) > 0
			 ? record_with_files(plan, section, name)
			 : NULL;
	uses = blx__field_is(record, "copy_of", "") &&
	       json_object_get(record, "job_state") == NULL && uses_file(plan, record, NULL);
	json_decref(record);
	return uses;
}

/* ---- definitions ------------------------------------------------------------------ */

/* NULL: the entry has none. */
static json_t *definition_of(struct writing *writing, const json_t *entry)
{
	const char *text = json_string_value(json_object_get(entry, "value"));
	json_t *definition = text != NULL ? json_loads(text, 0, NULL) : NULL;

	writing->failed |= text != NULL && definition == NULL;
	(void)json_object_del(definition, "run"); /* a rollback has added these */
	(void)json_object_del(definition, "past");
	return definition;
}

/* The plan that removes an entry is made after its stop. */
static json_t *definition_before(
	struct writing *writing, size_t section, const char *name, const json_t *stopped)
{
	json_t *definition;

	writing->failed |=
		blx__dump_add_entry(&writing->stored, writing->plan->stored, section, name);
	definition =
		definition_of(writing, json_object_get(writing->stored.entries[section], name));
	for (size_t i = 0; definition != NULL && i < json_array_size(stopped); i++) {
		if (blx__field_is(json_array_get(stopped, i), "name", name)) {
			writing->failed |=
				section == SECTION_JOBS
					? json_object_set_new(definition, "suspended", json_false())
					: json_object_set_new(
						  definition, "wanted", json_string("Running"));
		}
	}
	return definition;
}

/* Notes the program of a definition in a change, and its size if the files tell that. */
static void change_note_program(
	struct writing *writing, json_t *change, const char *key, const json_t *definition)
{
	json_t *sha256 = json_object_get(json_object_get(definition, "program"), "sha256");
	const char *path;
	json_t *package;

	if (json_string_length(sha256) == 0) {
		return;
	}
	writing->failed |= json_object_set(change, key, sha256);
	json_object_foreach(writing->plan->desired->packages, path, package)
	{
		if (json_equal(json_object_get(package, "sha256"),
			    json_object_get(change, "program"))) {
			writing->failed |= json_object_set(
				change, "program_bytes", json_object_get(package, "bytes"));
		}
	}
}

/* Notes the version that a deployment gets. Its own fields make no new one. */
static void change_note_version(
	struct writing *writing, json_t *change, const json_t *record, json_t *fields)
{
	json_int_t version = json_integer_value(json_object_get(last_version(record), "version"));
	size_t own = (size_t)(json_object_get(fields, "copies") != NULL) +
		     (json_object_get(fields, "wanted") != NULL) +
		     (json_object_get(fields, "update") != NULL);

	version += version == 0 || json_object_size(fields) > own;
	writing->failed |= json_object_set_new(change, "version", json_integer(version));
}

/* Returns the digest of the run's definition, borrowed; NULL: the job has none. */
static json_t *digest_of(const json_t *job, const json_t *run)
{
	const json_t *digests = json_object_get(job, "run_digests");

	for (size_t i = 0; i < json_array_size(digests); i++) {
		const json_t *entry = json_array_get(digests, i);

		if (json_equal(json_object_get(entry, "run"), json_object_get(run, "number"))) {
			return json_object_get(entry, "digest");
		}
	}
	return NULL;
}

/* Returns the latest success of each definition in the history of a job. A run without the digest
 * of its definition counts only as the last one. NULL: out of memory. */
static json_t *successes_of(const json_t *job)
{
	const json_t *runs = json_object_get(job, "runs");
	json_t *successes = json_array();

	for (size_t i = json_array_size(runs); successes != NULL && i-- > 0;) {
		json_t *run = json_array_get(runs, i);
		json_t *digest = digest_of(job, run);
		bool counts = blx__field_is(run, "state", "Succeeded") &&
			      json_object_get(run, "args") == NULL &&
			      (digest != NULL || i + 1 == json_array_size(runs));

		for (size_t k = 0; counts && k < json_array_size(successes); k++) {
			counts = !json_equal(
				digest, json_object_get(json_array_get(successes, k), "digest"));
		}
		if (counts &&
			json_array_insert_new(successes, 0,
				json_pack("{s:O, s:O*}", "run", run, "digest", digest)) != 0) {
			json_decref(successes);
			return NULL;
		}
	}
	return successes;
}

/* Notes what has let services start, as far as the step may lose it: the successes of a job, or the
 * clearances of an entry that is removed. */
static void change_note_past(
	struct writing *writing, json_t *change, size_t section, const json_t *record)
{
	json_t *past = NULL;

	if (section == SECTION_JOBS) {
		past = successes_of(record);
		writing->failed |= past == NULL;
	} else if (blx__field_is(change, "action", "remove")) {
		past = json_incref(json_object_get(record, "clearances"));
	}
	if (json_array_size(past) > 0) {
		writing->failed |= json_object_set(change, "past", past);
	}
	json_decref(past);
}

/* Notes what sets the failures of a service or a job apart from those of its former definition. A
 * queued run will execute the new one. */
static void change_note_failures(struct writing *writing, json_t *change, const json_t *record)
{
	json_t *failed_at = json_object_get(record, "failed_at");
	const json_t *runs = json_object_get(record, "runs");

	if (failed_at != NULL) {
		writing->failed |= json_object_set(change, "failed_at", failed_at);
	}
	for (size_t i = 0; i < json_array_size(runs); i++) {
		const json_t *run = json_array_get(runs, i);
		json_t *number = json_object_get(run, "number");

		if (number != NULL && json_object_get(run, "state") != NULL &&
			!blx__field_is(run, "state", "Queued")) {
			writing->failed |= json_object_set(change, "last_run", number);
		}
	}
}

/* Notes the last version of each deployment that uses a file. */
static void change_note_users(struct writing *writing, json_t *change, const char *file)
{
	json_t *users = json_object();
	const char *name;
	json_t *stored;

	json_object_foreach(writing->plan->stored->values[SECTION_DEPLOYMENTS], name, stored)
	{
		json_t *record = record_with_files(writing->plan, SECTION_DEPLOYMENTS, name);
		char key[RELEASE_USER_SIZE];

		if (uses_file(writing->plan, record, file)) {
			writing->failed |= json_object_set_new(users, blx__release_user(name, key),
				json_integer((json_int_t)blx__field_number(
					last_version(record), "version")));
		}
		json_decref(record);
	}
	writing->failed |= json_object_set_new(change, "users", users);
}

static void writing_add_definitions(
	struct writing *writing, const struct step *step, json_t *change, const json_t *stopped)
{
	size_t section = (size_t)(step->section - blx__apply_sections);
	json_t *before = definition_before(writing, section, step->name, stopped);
	json_t *after = definition_of(writing, step->entry);

	if (!json_is_true(json_object_get(after != NULL ? after : before, "vm")) ||
		section != SECTION_DEPLOYMENTS) {
		if (before != NULL) {
			writing_add(writing, SIDE_BEFORE, section, step->name, text_of(before));
		}
		if (after != NULL) {
			writing_add(writing, SIDE_AFTER, section, step->name, text_of(after));
		}
	} else {
		writing->failed |= json_object_set_new(change, "vm", json_true());
	}
	change_note_program(writing, change, "program", after);
	change_note_program(writing, change, "former_program", before);
	json_decref(before);
	json_decref(after);
}

/* ---- entries ---------------------------------------------------------------------- */

static void writing_add_contents(struct writing *writing, const struct step *step)
{
	json_t *before = json_object_get(
		json_object_get(writing->plan->stored->values[SECTION_FILES], step->name), "value");
	json_t *after = json_object_get(step->entry, "content");

	if (before != NULL) {
		writing_add(writing, SIDE_BEFORE, SECTION_FILES, step->name, json_incref(before));
	}
	if (after != NULL) {
		writing_add(writing, SIDE_AFTER, SECTION_FILES, step->name, json_incref(after));
	}
}

/* The first change of a release that is written ahead marks it until the plan is applied. */
static void writing_add_change(struct writing *writing, size_t index, json_t *change)
{
	const struct step *step = &writing->plan->steps[index];
	size_t section = (size_t)(step->section - blx__apply_sections);
	json_t *text = text_of(change);

	if (index > 0 || json_object_get(change, "ahead") == NULL) {
		writing_add(writing, SIDE_CHANGE, section, step->name, text);
		return;
	}
	writing->failed |= json_object_set_new(change, "incomplete", json_true());
	writing_add(writing, SIDE_CHANGE, section, step->name, text_of(change));
	writing->failed |=
		json_object_set_new(json_array_get(writing->changes, 0), "final_value", text);
}

static void writing_add_step(
	struct writing *writing, size_t index, const json_t *about, const json_t *stopped)
{
	const struct step *step = &writing->plan->steps[index];
	size_t section = (size_t)(step->section - blx__apply_sections);
	const json_t *planned = json_array_get(writing->plan->changes, index);
	json_t *fields = json_object_get(planned, "fields");
	json_t *change =
		json_pack("{s:O, s:[]}", "action", json_object_get(planned, "action"), "fields");
	const char *field;
	json_t *value;

	writing->failed |= json_object_update(change, (json_t *)(uintptr_t)about);
	json_object_foreach(
		blx__field_is(planned, "action", "change") ? fields : NULL, field, value)
	{
		writing->failed |= json_array_append_new(
			json_object_get(change, "fields"), json_string(field));
	}
	if (section == SECTION_FILES) {
		writing_add_contents(writing, step);
		if (blx__field_is(planned, "action", "change")) {
			change_note_users(writing, change, step->name);
		}
	} else if (blx__section_rolls_back(section)) {
		json_t *record = record_of(writing->plan, section, step->name);

		writing_add_definitions(writing, step, change, stopped);
		change_note_past(writing, change, section, record);
		if (section == SECTION_DEPLOYMENTS) {
			change_note_version(writing, change, record, fields);
		} else {
			change_note_failures(writing, change, record);
		}
		json_decref(record);
	}
	writing_add_change(writing, index, change);
	json_decref(change);
}

/* An entry that was changed by other means, and then in its file, makes no step. The release keeps
 * it nevertheless, or a rollback to this release would take the entry from an earlier one. */
static void writing_add_unchanged(
	struct writing *writing, const struct releases *releases, size_t section)
{
	const char *name;
	json_t *history;

	json_object_foreach(releases->entries[section], name, history)
	{
		const json_t *entry =
			json_object_get(writing->plan->desired->entries[section], name);
		int64_t last = blx__releases_last_of(releases, history, INT64_MAX);
		json_t *definition = NULL;
		json_t *value;

		if (entry == NULL || last == 0 ||
			blx__plan_find(writing->plan, section, name) < writing->plan->count) {
			continue;
		}
		definition = section != SECTION_FILES ? definition_of(writing, entry) : NULL;
		value = definition != NULL ? text_of(definition)
					   : json_incref(json_object_get(entry, "content"));
		if (!json_equal(value, blx__release_side(history, last, SIDE_AFTER)) &&
			!json_is_true(json_object_get(definition, "vm"))) {
			writing_add(writing, SIDE_AFTER, section, name, json_incref(value));
		}
		json_decref(value);
		json_decref(definition);
	}
}

json_t *blx__release_writes(const struct plan *plan, const struct releases *releases,
	const json_t *about, const json_t *stopped)
{
	struct writing writing = {
		plan, releases->count + 1, .sides = json_array(), .changes = json_array()};

	for (size_t i = 0; i < plan->count; i++) {
		writing_add_step(&writing, i, about, stopped);
	}
	for (size_t i = 0; i < SECTIONS; i++) {
		if (blx__section_rolls_back(i)) {
			writing_add_unchanged(&writing, releases, i);
		}
	}
	writing.failed |= json_array_extend(writing.sides, writing.changes);
	json_decref(writing.changes);
	blx__desired_finish(&writing.stored);
	if (writing.failed != 0) {
		json_decref(writing.sides);
		return NULL;
	}
	return writing.sides;
}
