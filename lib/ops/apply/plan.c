/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/plan.h"

#include "core/base/error.h"
#include "ops/apply/copies.h"
#include "ops/apply/files.h"
#include "ops/apply/jobs.h"
#include "ops/apply/nodes.h"
#include "ops/apply/plan_files.h"
#include "ops/base/json.h"
#include "ops/base/json_text.h"

#include <blixard/blixard.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- one entry -------------------------------------------------------------------- */

static int no_memory(blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "out of memory");
}

static const char *step_path(const struct step *step, char path[PLAN_PATH_SIZE])
{
	(void)snprintf(path, PLAN_PATH_SIZE, "%s/%s", step->section->directory, step->name);
	return path;
}

static int setting_add(blx_txn *txn, struct step *step, const json_t *stored, json_t **ret_change,
	blx_error *error)
{
	uint64_t revision = (uint64_t)json_integer_value(json_object_get(stored, "revision"));
	json_t *before = json_object_get(stored, "value");
	json_t *after = json_object_get(step->entry, "value");
	char path[PLAN_PATH_SIZE];

	after = json_is_string(after) ? after : NULL;
	(void)step_path(step, path);
	(void)(revision > 0 ? blx_txn_if_revision(txn, path, revision)
			    : blx_txn_if_absent(txn, path));
	if (before == after || json_equal(before, after) ||
		json_equal(before, json_object_get(step->entry, "typed"))) {
		return 0;
	}
	if (json_object_get(step->entry, "fault") != NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "%s", blx__field_string(step->entry, "fault"));
	}
	step->bytes = json_string_length(after);
	(void)(after != NULL ? blx_txn_put(txn, path, json_string_value(after), step->bytes)
			     : blx_txn_delete(txn, path));
	*ret_change = json_pack("{s:s, s:s, s:s, s:{s:{s:O?, s:O?}}}", "action",
		before == NULL ? "add" : (after == NULL ? "remove" : "change"), "kind",
		step->section->kind, "name", step->name, "fields", "value", "from", before, "to",
		after);
	return *ret_change != NULL ? 0 : no_memory(error);
}

static int record_add(const struct plan *plan, blx_txn *txn, struct step *step,
	const json_t *stored, json_t **ret_change, blx_error *error)
{
	const char *definition = blx__after_definition(
		&plan->after, (size_t)(step->section - blx__apply_sections), step->name);
	blx_define_opts opts = blx__stored_opts(stored);
	char *text = NULL;
	int rv = blx__section_has_copies(step->section) ? blx_txn_define_deployment(txn, step->name,
								  definition, &opts, &text, error)
		 : blx__section_has_jobs(step->section)
			 ? (plan->jobs_done ? blx__job_define_done : blx__job_define)(
				   txn, plan->stored, step->name, definition, &text, error)
			 : blx_txn_define(txn, step->section->record, step->name, definition, &opts,
				   &text, error);

	if (rv != 0 || text == NULL) {
		return rv;
	}
	*ret_change = json_loads(text, 0, NULL);
	blx_free(text);
	step->bytes = (size_t)json_integer_value(json_object_get(*ret_change, "bytes"));
	(void)json_object_del(*ret_change, "bytes");
	return *ret_change != NULL ? 0 : no_memory(error);
}

/* Adds the guard, and the write if there is a change. *ret_change stays NULL if there is none. */
static int step_add(const struct plan *plan, blx_txn *txn, struct step *step, json_t **ret_change,
	blx_error *error)
{
	const json_t *stored = json_object_get(
		plan->stored->values[step->section - blx__apply_sections], step->name);

	if (blx__section_has_files(step->section)) {
		return blx__plan_add_file(plan, txn, step, ret_change, error);
	}
	if (blx__section_has_nodes(step->section)) {
		return blx__plan_add_node(plan, txn, step, ret_change, error);
	}
	return step->section->record < 0 ? setting_add(txn, step, stored, ret_change, error)
					 : record_add(plan, txn, step, stored, ret_change, error);
}

/* The else-branch tells a failed guard from a write that the store refuses. It reads what one of
 * the steps guards, so it needs no further right. Returns the first error of the transaction's
 * lines. */
static int txn_end(blx_txn *txn, const struct step *step)
{
	char path[PLAN_PATH_SIZE];

	(void)blx_txn_else(txn);
	return blx_txn_get(txn, step_path(step, path));
}

/* ---- the plan --------------------------------------------------------------------- */

/* Entries without a change get a guard, too: all files hold at the revision of the commit. */
static void plan_entry(struct plan *plan, struct step step, struct problems *problems)
{
	blx_error why = BLX_ERROR_INIT;
	json_t *change = NULL;

	if (step_add(plan, plan->whole, &step, &change, &why) != 0) {
		bool runs = step.entry == NULL && step.section->record >= 0 &&
			    why.code == BLX_ECONFLICT && !plan->may_stop;

		(void)blx__problems_add(problems, blx__entry_place(step.entry), why.code, "%s%s",
			why.message, runs ? ", or apply with --stop" : "");
	} else if (change != NULL && json_array_append_new(plan->changes, change) != 0) {
		(void)blx__problems_no_memory(problems);
	} else if (change != NULL) {
		step.name = blx__field_string(change, "name");
		plan->steps[plan->count++] = step;
	}
}

/* A file that forgets the access rules must not turn them off. */
static bool is_spared(size_t index, const char *name)
{
	return index == SECTION_SETTINGS &&
	       (blx__setting_is_of_cluster(name) || strcmp(name, "acl.enabled") == 0);
}

/* No file has copies. It prunes deployments only by the section in which it would have them. */
static bool is_out_of_scope(const struct plan *plan, size_t index, const json_t *value)
{
	char *definition;
	size_t parent;

	if (index != SECTION_DEPLOYMENTS) {
		return (index == SECTION_SERVICES || index == SECTION_VMS) &&
		       blx__copies_is_copy(value);
	}
	definition = blx__copies_definition(value);
	parent = blx__copies_section(definition);
	free(definition);
	return plan->desired->entries[parent] == NULL;
}

bool blx__plan_prunes(const struct plan *plan, size_t section, const char *name)
{
	const json_t *entries = plan->desired->entries[section];
	const json_t *stored = json_object_get(plan->stored->values[section], name);

	/* A rollback leaves a file to the entries that it does not return. */
	if (json_object_get(plan->desired->removed[section], name) != NULL) {
		return stored != NULL &&
		       (section != SECTION_FILES || json_object_get(plan->users, name) == NULL);
	}
	return plan->prunes && entries != NULL && stored != NULL &&
	       json_object_get(entries, name) == NULL && !is_spared(section, name) &&
	       !is_out_of_scope(plan, section, json_object_get(stored, "value"));
}

static bool is_removal_refused(const struct plan *plan, struct step step)
{
	blx_txn *scratch = NULL;
	json_t *change = NULL;
	bool is = step.section->record >= 0 && blx_txn_create(&scratch) == 0 &&
		  step_add(plan, scratch, &step, &change, NULL) == BLX_ECONFLICT;

	json_decref(change);
	blx_txn_free(scratch);
	return is;
}

static void plan_removal(
	struct plan *plan, size_t index, const char *name, struct problems *problems)
{
	struct step step = {.section = &blx__apply_sections[index], .name = name};

	if (plan->may_stop && is_removal_refused(plan, step) &&
		(blx__stored_assume_stopped(plan->stored, index, name) != 0 ||
			json_array_append_new(
				plan->stops, json_pack("{s:s, s:s}", "kind", step.section->kind,
						     "name", name)) != 0)) {
		(void)blx__problems_no_memory(problems);
	}
	plan_entry(plan, step, problems);
}

static void plan_removals(struct plan *plan, size_t index, struct problems *problems)
{
	const struct section *section = &blx__apply_sections[index];
	json_t *stored = plan->stored->values[index];

	/* A new entry would have to be pruned as well. A client without deployments may lack the
	 * right to count them. Files are no children, but a tree. */
	if (plan->prunes && (section->record < 0 || !plan->is_sharded) &&
		!plan->is_uncounted[index] && !blx__section_has_files(section) &&
		(!blx__section_has_copies(section) || json_object_size(stored) > 0) &&
		json_object_size(stored) <= BLX_TXN_OPS_MAX) {
		(void)blx_txn_if_children(plan->whole, section->directory, BLX_COMPARE_EQUAL,
			json_object_size(stored));
	}
	for (void *at = json_object_iter(stored); at != NULL;
		at = json_object_iter_next(stored, at)) {
		const char *name = json_object_iter_key(at);

		if (blx__plan_prunes(plan, index, name)) {
			plan_removal(plan, index, name, problems);
		}
	}
}

/* Removals come first, so that a new service can take the unit of a pruned one. The order of the
 * files changes neither the diff nor the id of the plan. */
static void plan_section(struct plan *plan, size_t index, struct problems *problems)
{
	json_t *entries = plan->desired->entries[index];
	const char **names = blx__names_sorted(entries);

	if (names == NULL) {
		(void)blx__problems_no_memory(problems);
		return;
	}
	if (entries != NULL && (plan->prunes || plan->desired->removed[index] != NULL)) {
		plan_removals(plan, index, problems);
	}
	for (size_t i = 0; names[i] != NULL; i++) {
		plan_entry(plan,
			(struct step){.section = &blx__apply_sections[index],
				.name = names[i],
				.entry = json_object_get(entries, names[i])},
			problems);
	}
	free(names);
}

static bool plan_name(struct plan *plan)
{
	char *text = blx__json_text_dump(plan->changes, JSON_COMPACT | JSON_SORT_KEYS);
	unsigned char hash[SHA256_DIGEST_LENGTH];
	bool is_hashed = text != NULL && SHA256((unsigned char *)text, strlen(text), hash) != NULL;

	free(text);
	for (size_t i = 0; is_hashed && i < PLAN_ID_SIZE / 2; i++) {
		(void)snprintf(plan->id + 2 * i, 3, "%02x", hash[i]);
	}
	return is_hashed;
}

bool blx__plan_index(struct plan *plan)
{
	int rv = 0;

	for (size_t i = 0; i < plan->count; i++) {
		json_t **indexes = &plan->indexes[plan->steps[i].section - blx__apply_sections];

		if (*indexes == NULL) {
			*indexes = json_object();
		}
		rv |= json_object_set_new(
			*indexes, plan->steps[i].name, json_integer((json_int_t)i));
	}
	return rv == 0;
}

size_t blx__plan_find(const struct plan *plan, size_t section, const char *name)
{
	const json_t *index = json_object_get(plan->indexes[section], name);

	return index != NULL ? (size_t)json_integer_value(index) : plan->count;
}

int blx__plan_make(struct plan *plan, struct problems *problems)
{
	struct batch all = {0};
	size_t most = 1;

	for (size_t i = 0; i < SECTIONS; i++) {
		most += json_object_size(plan->desired->entries[i]) +
			json_object_size(plan->stored->values[i]);
	}
	plan->changes = json_array();
	plan->stops = json_array();
	plan->steps = calloc(most, sizeof *plan->steps);
	plan->after = (struct after){.desired = plan->desired, .stored = plan->stored};
	if (plan->changes == NULL || plan->steps == NULL || !blx__after_find(&plan->after) ||
		!blx__plan_find_users(plan) || blx_txn_create(&plan->whole) != 0) {
		return blx__problems_no_memory(problems);
	}
	for (size_t i = 0; i < SECTIONS; i++) {
		plan_section(plan, i, problems);
	}
	all.end = plan->count;
	blx__plan_fit(plan, &all);
	if (plan->count == 0 || all.end < plan->count) {
		blx_txn_free(plan->whole);
		plan->whole = NULL;
	}
	/* The id does not depend on the number of transactions, so it comes before the ties. */
	if (!plan_name(plan) || !blx__plan_index(plan) || !blx__plan_find_touched(plan) ||
		(all.end < plan->count && !blx__plan_tie_files(plan))) {
		(void)blx__problems_no_memory(problems);
	}
	return problems->first.code;
}

bool blx__plan_end_whole(struct plan *plan)
{
	return plan->whole != NULL && txn_end(plan->whole, plan->steps) == 0;
}

void blx__plan_finish(struct plan *plan)
{
	blx__after_finish(&plan->after);
	for (size_t i = 0; i < SECTIONS; i++) {
		json_decref(plan->indexes[i]);
		plan->indexes[i] = NULL;
		json_decref(plan->touched[i]);
		plan->touched[i] = NULL;
	}
	json_decref(plan->users);
	plan->users = NULL;
	json_decref(plan->stops);
	plan->stops = NULL;
	json_decref(plan->changes);
	free(plan->steps);
	blx_txn_free(plan->whole);
	plan->changes = NULL;
	plan->steps = NULL;
	plan->whole = NULL;
	plan->count = 0;
}

/* ---- batches ---------------------------------------------------------------------- */

void blx__plan_fit(const struct plan *plan, struct batch *batch)
{
	size_t lines = batch->is_probe ? 3 : 1;
	size_t bytes = 0;

	for (size_t i = batch->first; i < batch->end; i++) {
		const struct step *step = &plan->steps[i];

		/* A guard and a write. A pruned service takes its placement along. */
		lines += step->entry == NULL && step->section->record == BLX_RECORD_SERVICE ? 3 : 2;
		lines +=
			blx__section_has_jobs(step->section) ? 2 : 0; /* and those of its service */
		bytes += step->bytes;
		if (i > batch->first && (lines > BLX_TXN_OPS_MAX || bytes > BLX_TXN_RECORDS_MAX)) {
			size_t cut = i;

			while (cut > batch->first && plan->steps[cut].is_tied) {
				cut--;
			}
			batch->end = cut > batch->first ? cut : i;
		}
	}
}

static int batch_fill(struct plan *plan, const struct batch *batch, blx_txn *txn, blx_error *error)
{
	int rv = 0;

	if (batch->is_probe) {
		char path[PLAN_PATH_SIZE];

		(void)blx_txn_if_absent(txn, step_path(&plan->steps[batch->first], path));
		(void)blx_txn_if_exists(txn, path);
	}
	for (size_t i = batch->first; rv == 0 && i < batch->end; i++) {
		struct step *step = &plan->steps[i];
		json_t *change = NULL;

		rv = step_add(plan, txn, step, &change, error);
		if (rv == 0 && !json_equal(change, json_array_get(plan->changes, i))) {
			rv = blx__error_set(error, BLX_ECONFLICT,
				"%s %s has changed since the plan", step->section->kind,
				step->name);
		}
		json_decref(change);
	}
	(void)txn_end(txn, &plan->steps[batch->first]); /* the commit reports its errors */
	return rv;
}

int blx__plan_txn(struct plan *plan, struct batch *batch, blx_txn **ret_txn, blx_error *error)
{
	blx__plan_fit(plan, batch);
	for (;;) {
		size_t end = batch->end;
		blx_txn *txn = NULL;
		int rv = blx_txn_create(&txn) == 0 ? batch_fill(plan, batch, txn, error)
						   : no_memory(error);

		blx__plan_fit(plan, batch); /* members may have added to the records */
		if (rv == 0 && batch->end == end) {
			*ret_txn = txn;
			return 0;
		}
		blx_txn_free(txn);
		if (rv != 0) {
			return rv;
		}
	}
}
