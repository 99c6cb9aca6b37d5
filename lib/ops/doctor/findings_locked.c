/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_locked.h"

#include "ops/doctor/survey.h"

/* Returns a string of the list's strings with commas between them. NULL: none, or out of memory. */
static json_t *joined(const json_t *list)
{
	json_t *text = NULL;
	const json_t *one;
	size_t i;

	json_array_foreach(list, i, one)
	{
		json_t *before = text;

		text = json_sprintf("%s%s%s", before != NULL ? json_string_value(before) : "",
			before != NULL ? ", " : "",
			json_is_string(one) ? json_string_value(one) : "?");
		json_decref(before);
	}
	return text;
}

static void report_known(struct exam *exam, const json_t *locked)
{
	json_t *paths = joined(json_object_get(locked, "paths"));

	blx__exam_add(exam, CRITICAL, LOCKED_KEYS,
		"keys of group %.0f stay locked, because group %.0f has no leader to decide "
		"%.0f of their transactions%s%s",
		blx__field_number(locked, "group"), blx__field_number(locked, "home"),
		blx__field_number(locked, "transactions"), paths != NULL ? ": " : "",
		paths != NULL ? json_string_value(paths) : "");
	json_decref(paths);
}

static bool has_name(const json_t *names, const json_t *name)
{
	size_t i;

	for (i = 0; i < json_array_size(names); i++) {
		if (json_equal(json_array_get(names, i), name)) {
			return true;
		}
	}
	return false;
}

static bool lacks_leader(const json_t *group)
{
	return json_is_null(json_object_get(group, "leader"));
}

/* A member knows only the number of the locks in a group of which it has no replica. */
static void report_unknown(struct exam *exam, const json_t *shards, const json_t *group)
{
	const json_t *member = json_object_get(shards, "member");

	if (blx__field_number(group, "locks") > 0 && !lacks_leader(group) &&
		!has_name(json_object_get(group, "voters"), member) &&
		!has_name(json_object_get(group, "learners"), member)) {
		blx__exam_add(exam, WARNING, LOCKED_KEYS,
			"%.0f keys of group %.0f are locked, and may wait for a group without a "
			"leader; \"blixard doctor\" at %s names them if they do",
			blx__field_number(group, "locks"), blx__field_number(group, "group"),
			blx__field_string(group, "leader"));
	}
}

void blx__findings_check_locked(struct exam *exam, const json_t *shards)
{
	const json_t *groups = json_object_get(shards, "groups");
	bool has_outage = false;
	const json_t *one;
	size_t i;

	json_array_foreach(json_object_get(shards, "locked"), i, one)
	{
		report_known(exam, one);
	}
	json_array_foreach(groups, i, one)
	{
		has_outage = has_outage || lacks_leader(one);
	}
	for (i = 0; has_outage && i < json_array_size(groups); i++) {
		report_unknown(exam, shards, json_array_get(groups, i));
	}
}
