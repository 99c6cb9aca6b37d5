/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the names in "after" that are probably slips. A cluster may have what the files lack. */
#include "ops/apply/run.h"

#include "core/base/spelling/near.h"
#include "ops/apply/slips.h"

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
