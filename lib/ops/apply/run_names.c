/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the names in constraints, "after", "secrets" and "files" that stand for nothing. Members
 * store them, because what they name may come later. Until then, "not-node: [N1]" keeps nothing off
 * n1, and "after: [dbb]" waits. */
#include "ops/apply/run.h"

#include "ops/apply/files.h"
#include "ops/base/json.h"
#include "ops/base/members.h"
#include "ops/apply/slips.h"
#include "core/base/spelling/near.h"

#include <blixard/blixard.h>
#include <stdio.h>

struct search {
	struct run *run;
	json_t *nodes;    /* owned: the set of the names that were looked up */
	json_t *services; /* owned: likewise */
	json_t *sources;  /* owned: likewise, the paths of secrets and files */
	bool has_failed;
};

/* With is_job, only the service of a job counts. */
static bool search_lacks(struct search *search, int kind, bool is_job, const char *name)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_record *record = NULL;
	int rv;

	opts.timeout_ms = search->run->opts.timeout_ms;
	opts.consistency = BLX_READ_LINEARIZABLE;
	rv = blx_record_get(search->run->client, kind, name, &opts, &record, NULL);
	if (rv == 0 && is_job && blx_record_integer(record, "job_state") == 0) {
		rv = BLX_ENOENT;
	}
	blx_record_free(record);
	search->has_failed = rv != 0 && rv != BLX_ENOENT && rv != BLX_EPERM && rv != BLX_EINVAL;
	return rv == BLX_ENOENT;
}

/* Returns whether the section lacks the name after the run. */
static bool search_section_lacks(struct search *search, size_t index, const char *name)
{
	const struct run *run = search->run;
	const json_t *entries = run->desired->entries[index];

	if (entries == NULL) {
		return search_lacks(
			search, blx__apply_sections[index].record, index == SECTION_JOBS, name);
	}
	return json_object_get(entries, name) == NULL &&
	       (run->opts.prune || json_object_get(run->stored.values[index], name) == NULL);
}

/* For placement, a VM or a reservation is on a node as a service is. */
static bool search_lacks_service(struct search *search, const char *name)
{
	return search_section_lacks(search, SECTION_SERVICES, name) &&
	       search_section_lacks(search, SECTION_VMS, name) &&
	       search_section_lacks(search, SECTION_JOBS, name) &&
	       search_lacks(search, BLX_RECORD_RESERVATION, false, name);
}

static void search_warn(
	struct search *search, const struct step *step, const char *kind, const char *name)
{
	const struct run *run = search->run;
	bool is_of_nodes = strcmp(kind, "node") == 0 || strcmp(kind, "not-node") == 0;

	if (is_of_nodes && blx__is_member(run->client, name, run->opts.timeout_ms)) {
		blx__problems_warn(run->problems, blx__entry_place(step->entry),
			"%s %s: %s: the member %s runs no services", step->section->kind,
			step->name, kind, name);
	} else {
		blx__problems_warn(run->problems, blx__entry_place(step->entry),
			"%s %s: %s: there is no %s %s", step->section->kind, step->name, kind,
			is_of_nodes ? "node" : "service or VM", name);
	}
}

static void search_constraint(
	struct search *search, const struct step *step, const json_t *constraint)
{
	const char *kind = blx__field_string(constraint, "kind");
	const json_t *values = json_object_get(constraint, "values");
	bool is_of_nodes = strcmp(kind, "node") == 0 || strcmp(kind, "not-node") == 0;
	json_t *seen = is_of_nodes ? search->nodes : search->services;

	if (!is_of_nodes && strcmp(kind, "apart-from") != 0 && strcmp(kind, "together-with") != 0) {
		return;
	}
	for (size_t i = 0; i < json_array_size(values) && !search->has_failed; i++) {
		const char *name = json_string_value(json_array_get(values, i));

		if (json_object_get(seen, name) == NULL &&
			json_object_set_new(seen, name, json_true()) == 0 &&
			(is_of_nodes ? search_lacks(search, BLX_RECORD_HOST, false, name)
				     : search_lacks_service(search, name))) {
			search_warn(search, step, kind, name);
		}
	}
}

static bool search_is_job(struct search *search, const char *name)
{
	json_t *const *entries = search->run->desired->entries;
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = search->run->opts.timeout_ms};
	blx_record *record = NULL;
	bool is;

	for (size_t i = SECTION_SERVICES; i < SECTIONS; i++) {
		if (json_object_get(entries[i], name) != NULL) {
			return i == SECTION_JOBS;
		}
	}
	is = blx_record_get(search->run->client, BLX_RECORD_SERVICE, name, &opts, &record, NULL) ==
		     0 &&
	     blx_record_integer(record, "job_state") != 0;
	blx_record_free(record);
	return is;
}

static bool search_lacks_value(struct search *search, const char *path)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_value *value = NULL;
	bool lacks;
	int rv;

	opts.timeout_ms = search->run->opts.timeout_ms;
	opts.consistency = BLX_READ_LINEARIZABLE;
	rv = blx_get(search->run->client, path, &opts, &value, NULL, NULL);
	blx_value_free(value);
	lacks = rv == BLX_ENOENT || rv == BLX_ENOVALUE;
	search->has_failed = rv != 0 && !lacks && rv != BLX_EPERM && rv != BLX_EINVAL;
	return lacks;
}

/* The run has read the deployments only if the files may have some. */
static bool search_lacks_deployment(struct search *search, const char *name)
{
	char path[PLAN_PATH_SIZE];

	if (search->run->desired->entries[SECTION_DEPLOYMENTS] != NULL) {
		return search_section_lacks(search, SECTION_DEPLOYMENTS, name);
	}
	(void)snprintf(path, sizeof path, "%s/%s",
		blx__apply_sections[SECTION_DEPLOYMENTS].directory, name);
	return search_lacks_value(search, path);
}

static bool plan_changes(const struct plan *plan, const char *name)
{
	for (size_t i = SECTION_SERVICES; i < SECTIONS; i++) {
		if (blx__plan_find(plan, i, name) < plan->count) {
			return true;
		}
	}
	return false;
}

/* A stopped entry waits for nothing yet. So only its new names are looked up. fields NULL: the
 * entry is unchanged, and only the names count that the plan changes. */
static void search_after(struct search *search, const struct step *step, const json_t *fields)
{
	const struct run *run = search->run;
	json_t *awaited = blx__after_awaited(
		&run->plan.after, (size_t)(step->section - blx__apply_sections), step->name);
	const json_t *names =
		awaited != NULL ? awaited : json_object_get(json_object_get(fields, "after"), "to");

	for (size_t i = 0; i < json_array_size(names) && !search->has_failed; i++) {
		const char *name = json_string_value(json_array_get(names, i));
		bool is_stopped = awaited != NULL && blx__after_is_stopped(&run->plan.after, name);

		if (fields == NULL && !plan_changes(&run->plan, name)) {
			continue;
		}
		/* The service of a job is stopped between two runs. */
		if (is_stopped ? !search_is_job(search, name)
			       : search_lacks_service(search, name) &&
					 search_lacks_deployment(search, name)) {
			blx__problems_warn(run->problems, blx__entry_place(step->entry),
				"%s %s: after: its start waits for %s, which %s",
				step->section->kind, step->name, name,
				is_stopped ? "is stopped; give that \"wanted: running\""
					   : "does not exist");
		}
	}
	json_decref(awaited);
}

/* An entry runs on without what it is after, and would fail only at its next start. */
static void search_unchanged(struct search *search, size_t index)
{
	const struct run *run = search->run;
	const char *name;
	json_t *entry;

	json_object_foreach(run->desired->entries[index], name, entry)
	{
		struct step step = {
			.section = &blx__apply_sections[index], .name = name, .entry = entry};

		if (blx__plan_find(&run->plan, index, name) == run->plan.count) {
			search_after(search, &step, NULL);
		}
	}
}

/* A dry run has not written the files of the plan. */
static bool search_is_planned(const struct search *search, const char *path)
{
	char name[FILE_NAME_SIZE];

	return blx__file_name(path, name) == NULL &&
	       json_object_get(search->run->desired->entries[SECTION_FILES], name) != NULL;
}

static void search_sources(
	struct search *search, const struct step *step, const json_t *fields, bool are_secrets)
{
	json_t *sources =
		json_object_get(json_object_get(fields, are_secrets ? "secrets" : "files"), "to");
	char path[BLX_PATH_LEN_MAX + 1];

	for (void *at = json_object_iter(sources); at != NULL && !search->has_failed;
		at = json_object_iter_next(sources, at)) {
		const char *source = blx__field_string(sources, json_object_iter_key(at));

		(void)snprintf(path, sizeof path, "%s%s", are_secrets ? "/:secrets/" : "", source);
		if (json_object_get(search->sources, path) == NULL &&
			json_object_set_new(search->sources, path, json_true()) == 0 &&
			!search_is_planned(search, path) && search_lacks_value(search, path)) {
			blx__problems_warn(search->run->problems, blx__entry_place(step->entry),
				"%s %s: it cannot start until there is the %s %s; see \"blixard %s "
				"put\"",
				step->section->kind, step->name, are_secrets ? "secret" : "file",
				source, are_secrets ? "secret" : "kv");
		}
	}
}

void blx__run_warn_of_names(struct run *run)
{
	struct search search = {.run = run,
		.nodes = json_object(),
		.services = json_object(),
		.sources = json_object()};

	for (size_t i = 0; i < run->plan.count && run->problems->warnings < PROBLEMS_MAX; i++) {
		const json_t *fields =
			json_object_get(json_array_get(run->plan.changes, i), "fields");
		const json_t *constraints =
			json_object_get(json_object_get(fields, "constraints"), "to");

		for (size_t k = 0; k < json_array_size(constraints); k++) {
			search_constraint(
				&search, &run->plan.steps[i], json_array_get(constraints, k));
		}
		search_after(&search, &run->plan.steps[i], fields);
		search_sources(&search, &run->plan.steps[i], fields, true);
		search_sources(&search, &run->plan.steps[i], fields, false);
	}
	for (size_t i = SECTION_SERVICES; i < SECTIONS && run->plan.count > 0; i++) {
		search_unchanged(&search, i);
	}
	json_decref(search.sources);
	json_decref(search.nodes);
	json_decref(search.services);
}

/* ---- without a cluster ------------------------------------------------------------ */

static bool is_in_files(const struct desired *desired, const char *name)
{
	for (size_t i = SECTION_SERVICES; i < SECTIONS; i++) {
		if (json_object_get(desired->entries[i], name) != NULL) {
			return true;
		}
	}
	return false;
}

/* Returns the entry other than own that the name probably means; NULL: none. */
static const char *find_meant(const struct desired *desired, const char *name, const char *own)
{
	struct near near;

	near_begin(&near, name, strlen(name));
	for (size_t i = SECTION_SERVICES; i < SECTIONS; i++) {
		json_t *entries = desired->entries[i];

		for (void *at = json_object_iter(entries); at != NULL;
			at = json_object_iter_next(entries, at)) {
			if (strcmp(json_object_iter_key(at), own) != 0) {
				near_try(&near, json_object_iter_key(at));
			}
		}
	}
	return near_best(&near);
}

static void warn_of_unknown(const struct run *run, const struct step *step, const char *name)
{
	const char *meant = find_meant(run->desired, name, step->name);

	if (blx__name_is_of_unit(name)) {
		blx__problems_warn(run->problems, blx__entry_place(step->entry),
			"%s %s: after: it takes the names of services, and %s is that of a unit",
			step->section->kind, step->name, name);
	} else if (meant != NULL) {
		blx__problems_warn(run->problems, blx__entry_place(step->entry),
			"%s %s: after: the files have no %s; did you mean %s?", step->section->kind,
			step->name, name, meant);
	}
}

void blx__run_warn_of_misspelt_names(const struct run *run)
{
	size_t searches = 0; /* each compares a name with all entries */

	for (size_t i = 0; i < run->plan.count && searches < PROBLEMS_MAX; i++) {
		const json_t *fields =
			json_object_get(json_array_get(run->plan.changes, i), "fields");
		const json_t *names = json_object_get(json_object_get(fields, "after"), "to");

		for (size_t k = 0; k < json_array_size(names); k++) {
			const char *name = json_string_value(json_array_get(names, k));

			if (!is_in_files(run->desired, name)) {
				warn_of_unknown(run, &run->plan.steps[i], name);
				searches++;
			}
		}
	}
}
