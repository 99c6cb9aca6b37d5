/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/plan_files.h"

#include "core/base/assert.h"
#include "core/base/error.h"
#include "ops/apply/copies.h"
#include "ops/apply/files.h"
#include "ops/base/json.h"

#include <stdio.h>
#include <stdlib.h>

/* ---- users ------------------------------------------------------------------------ */

/* These return -1 if out of memory. */
static int user_add(json_t *users, const char *path, size_t index, const char *name)
{
	char file[FILE_NAME_SIZE];

	if (path == NULL || blx__file_name(path, file) != NULL) {
		return 0;
	}
	if (json_object_get(users, file) == NULL) {
		(void)json_object_set_new(users, file, json_array());
	}
	return json_array_append_new(json_object_get(users, file),
		json_pack("{s:i, s:s}", "section", (int)index, "name", name));
}

static int definition_add(json_t *users, const char *definition, size_t index, const char *name)
{
	json_t *fields = definition != NULL && strstr(definition, "files") != NULL
				 ? json_loads(definition, 0, NULL)
				 : NULL;
	const char *credential;
	json_t *path;
	int rv = 0;

	json_object_foreach(json_object_get(fields, "files"), credential, path)
	{
		rv |= user_add(users, json_string_value(path), index, name);
	}
	json_decref(fields);
	return rv;
}

static bool is_of_job(const json_t *value)
{
	const char *text = json_string_value(value);
	json_t *record = text != NULL && strstr(text, "job_state") != NULL
				 ? json_loads(text, 0, NULL)
				 : NULL;
	bool is = !blx__field_is(record, "job_state", "") &&
		  !blx__field_is(record, "job_state", "None");

	json_decref(record);
	return is;
}

/* The service of a job has its files, and a deployment speaks for its copies. */
static int stored_add(struct plan *plan, size_t index, const char *name, const json_t *value)
{
	size_t own = index == SECTION_SERVICES && is_of_job(value) ? SECTION_JOBS : index;
	char *definition;
	int rv;

	if (value == NULL || json_object_get(plan->desired->entries[own], name) != NULL ||
		blx__plan_prunes(plan, own, name)) {
		return 0;
	}
	if (index == SECTION_SERVICES) {
		return blx__copies_is_copy(value)
			       ? 0
			       : definition_add(plan->users, json_string_value(value), own, name);
	}
	definition = blx__copies_definition(value);
	rv = definition_add(plan->users, definition, own, name);
	free(definition);
	return rv;
}

bool blx__plan_find_users(struct plan *plan)
{
	int rv = 0;

	if (plan->desired->entries[SECTION_FILES] == NULL) {
		return true;
	}
	plan->users = json_object();
	for (size_t i = SECTION_SERVICES; plan->users != NULL && i < SECTIONS; i++) {
		json_t *stored = i == SECTION_SERVICES || i == SECTION_DEPLOYMENTS
					 ? plan->stored->values[i]
					 : NULL;
		const char *name;
		json_t *one;

		json_object_foreach(plan->desired->entries[i], name, one)
		{
			rv |= definition_add(plan->users, blx__field_string(one, "value"), i, name);
		}
		json_object_foreach(stored, name, one)
		{
			rv |= stored_add(plan, i, name, json_object_get(one, "value"));
		}
	}
	return plan->users != NULL && rv == 0;
}

bool blx__plan_find_touched(struct plan *plan)
{
	int rv = 0;

	for (size_t i = 0; i < plan->count; i++) {
		const json_t *users = blx__section_has_files(plan->steps[i].section)
					      ? json_object_get(plan->users, plan->steps[i].name)
					      : NULL;

		for (size_t k = 0; k < json_array_size(users); k++) {
			const json_t *user = json_array_get(users, k);
			json_t **set = &plan->touched[blx__user_section(user)];

			*set = *set != NULL ? *set : json_object();
			rv |= json_object_set_new(
				*set, blx__field_string(user, "name"), json_true());
		}
	}
	return rv == 0;
}

/* ---- one file --------------------------------------------------------------------- */

static json_t *base64_or_null(const json_t *content)
{
	return content != NULL ? blx__file_base64(content) : json_null();
}

static json_t *difference_of(json_t *before, json_t *after)
{
	if (blx__file_is_text(before) && blx__file_is_text(after)) {
		return json_pack("{s:{s:O?, s:O?}}", "content", "from", before, "to", after);
	}
	return json_pack("{s:{s:o, s:o}}", "base64", "from", base64_or_null(before), "to",
		base64_or_null(after));
}

int blx__plan_add_file(const struct plan *plan, blx_txn *txn, struct step *step,
	json_t **ret_change, blx_error *error)
{
	const json_t *stored = json_object_get(plan->stored->values[SECTION_FILES], step->name);
	const json_t *user = json_array_get(json_object_get(plan->users, step->name), 0);
	json_t *before = json_object_get(stored, "value");
	json_t *after = json_object_get(step->entry, "content");
	char path[PLAN_PATH_SIZE];

	if (after == NULL && user != NULL) {
		return blx__error_set(error, BLX_ECONFLICT,
			"file %.200s: it cannot be pruned, because %s %s uses it; add it to "
			"\"files\", as \"blixard dump\" prints it",
			step->name, blx__apply_sections[blx__user_section(user)].kind,
			blx__field_string(user, "name"));
	}
	(void)snprintf(path, sizeof path, FILES_PREFIX "%s", step->name);
	(void)(before != NULL ? blx_txn_if_revision(txn, path, blx__stored_opts(stored).revision)
			      : blx_txn_if_absent(txn, path));
	if (before == after || json_equal(before, after)) {
		return 0;
	}
	step->bytes = json_string_length(after);
	(void)(after != NULL ? blx_txn_put(txn, path, json_string_value(after), step->bytes)
			     : blx_txn_delete(txn, path));
	*ret_change = json_pack("{s:s, s:s, s:s, s:o}", "action",
		before == NULL ? "add" : (after == NULL ? "remove" : "change"), "kind",
		step->section->kind, "name", step->name, "fields", difference_of(before, after));
	return *ret_change != NULL ? 0 : blx__error_set(error, BLX_ENOMEM, "out of memory");
}

/* ---- ties ------------------------------------------------------------------------- */

/* The awaited jobs form one group, with all that their files tie to them. */
enum rank { RANK_ALONE, RANK_AWAITED, RANK_LATE, RANK_REMOVED_FILE };

/* Bounds the search in a cycle of "after", which the members refuse. */
#define DEPTH_MAX 64

/* The sort key of a step. Tied steps form a tree by their groups, whose root is its own group. */
struct slot {
	enum rank rank;
	size_t group;
	size_t depth; /* the number of changed jobs that it is after, in a row */
	size_t index;
	bool is_awaited;
};

static size_t root_of(struct slot *slots, size_t i)
{
	while (slots[i].group != i) {
		slots[i].group = slots[slots[i].group].group;
		i = slots[i].group;
	}
	return i;
}

static void slots_tie(const struct plan *plan, struct slot *slots, size_t file)
{
	const json_t *users = json_object_get(plan->users, plan->steps[file].name);

	for (size_t i = 0; i < json_array_size(users); i++) {
		const json_t *user = json_array_get(users, i);
		size_t at = blx__plan_find(
			plan, blx__user_section(user), blx__field_string(user, "name"));

		if (at < plan->count) {
			size_t root = root_of(slots, file);

			slots[file].rank = slots[at].rank = RANK_LATE;
			slots[root_of(slots, at)].group = root;
		}
	}
}

/* Puts a step deeper than the changed jobs in its "after". Returns whether it was not. */
static bool slots_deepen(const struct plan *plan, struct slot *slots, size_t at)
{
	const struct step *step = &plan->steps[at];
	json_t *names = step->entry != NULL && step->section->record >= 0
				? blx__after_awaited(&plan->after,
					  (size_t)(step->section - blx__apply_sections), step->name)
				: NULL;
	size_t before = slots[at].depth;

	for (size_t i = 0; i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));
		size_t job = name != NULL ? blx__plan_find(plan, SECTION_JOBS, name) : plan->count;

		if (job < plan->count && slots[job].depth >= slots[at].depth) {
			slots[at].depth = slots[job].depth + 1;
			slots[at].rank = RANK_LATE;
		}
		slots[job].is_awaited = true; /* there is a slot beyond the last step */
	}
	json_decref(names);
	return slots[at].depth != before;
}

/* A definition that came before its job would be cleared by the success of the former job. */
static void slots_order_jobs(const struct plan *plan, struct slot *slots)
{
	size_t root = plan->count;
	bool has_changed = true;

	for (size_t round = 0; has_changed && round < DEPTH_MAX; round++) {
		has_changed = false;
		for (size_t i = 0; i < plan->count; i++) {
			has_changed = slots_deepen(plan, slots, i) || has_changed;
		}
	}
	for (size_t i = 0; i < plan->count; i++) {
		if (slots[i].is_awaited) {
			root = root < plan->count ? root : root_of(slots, i);
			slots[root_of(slots, i)].group = root;
		}
	}
	for (size_t i = 0; i < plan->count; i++) {
		slots[i].rank = root_of(slots, i) == root ? RANK_AWAITED : slots[i].rank;
	}
}

static int slots_compare(const void *left, const void *right)
{
	const struct slot *a = left;
	const struct slot *b = right;

	if (a->rank != b->rank) {
		return a->rank < b->rank ? -1 : 1;
	}
	if (a->group != b->group) {
		return a->group < b->group ? -1 : 1;
	}
	if (a->depth != b->depth) {
		return a->depth < b->depth ? -1 : 1;
	}
	return (a->index > b->index) - (a->index < b->index);
}

static void slots_fill(const struct plan *plan, struct slot *slots)
{
	for (size_t i = 0; i < plan->count; i++) {
		slots[i] = (struct slot){.rank = RANK_ALONE, .group = i, .index = i};
	}
	for (size_t i = 0; i < plan->count; i++) {
		if (blx__section_has_files(plan->steps[i].section)) {
			slots[i].rank =
				plan->steps[i].entry == NULL ? RANK_REMOVED_FILE : RANK_ALONE;
			slots_tie(plan, slots, i);
		}
	}
	slots_order_jobs(plan, slots);
	for (size_t i = 0; i < plan->count; i++) {
		slots[i].group = root_of(slots, i);
	}
	qsort(slots, plan->count, sizeof *slots, slots_compare);
}

bool blx__plan_tie_files(struct plan *plan)
{
	struct slot *slots = calloc(plan->count + 1, sizeof *slots);
	struct step *steps = calloc(plan->count + 1, sizeof *steps);
	json_t *changes = json_array();
	bool ok = slots != NULL && steps != NULL && changes != NULL;

	PRE(json_array_size(plan->changes) == plan->count);

	if (ok) {
		slots_fill(plan, slots);
	}
	for (size_t i = 0; ok && i < plan->count; i++) {
		steps[i] = plan->steps[slots[i].index];
		steps[i].is_tied =
			i > 0 && slots[i].group == slots[i - 1].group &&
			(steps[i - 1].is_tied || blx__section_has_files(steps[i - 1].section));
		ok = json_array_append(changes, json_array_get(plan->changes, slots[i].index)) == 0;
	}
	if (ok) {
		memcpy(plan->steps, steps, plan->count * sizeof *steps);
		json_decref(plan->changes);
		plan->changes = json_incref(changes);
	}
	json_decref(changes);
	free(steps);
	free(slots);
	return ok && blx__plan_index(plan);
}
