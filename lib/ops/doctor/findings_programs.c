/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_programs.h"

#include "ops/base/json.h"

/* What a node that is gone or down has reported counts for nothing. */
static const json_t *rows_of(const struct exam *exam, const char *name, const json_t *report)
{
	const json_t *node = json_object_get(json_object_get(exam->survey, "nodes"), name);

	return node == NULL || json_is_true(json_object_get(node, "gone")) ||
			       blx__field_is(node, "health", "Failed")
		       ? NULL
		       : json_object_get(report, "programs");
}

static bool is_on_some_node(const struct exam *exam, const char *id)
{
	const char *node;
	json_t *report;

	json_object_foreach(json_object_get(exam->survey, "reports"), node, report)
	{
		const json_t *rows = rows_of(exam, node, report);

		for (size_t i = 0; i < json_array_size(rows); i++) {
			if (blx__field_is(json_array_get(rows, i), "id", id) &&
				blx__field_is(json_array_get(rows, i), "state", "Present")) {
				return true;
			}
		}
	}
	return false;
}

/* lost has the ids of the programs that were found on no node, each of which gets one finding. */
static void check_row(struct exam *exam, const char *node, const json_t *row, json_t *lost)
{
	const char *id = blx__field_string(row, "id");
	const char *name = blx__field_string(row, "service");
	const char *cause = blx__field_string(row, "cause");

	name = name[0] != '\0' ? name : id;
	if (blx__field_is(row, "state", "Slow")) {
		blx__exam_add(exam, WARNING, PROGRAM_SLOW,
			"%s is still fetching the program of %s, and cannot take it over", node,
			name);
	} else if (!blx__field_is(row, "state", "Failed") || json_object_get(lost, id) != NULL) {
		return;
	} else if (is_on_some_node(exam, id)) {
		blx__exam_add(exam, WARNING, PROGRAM_LACKS, "%s cannot get the program of %s: %s",
			node, name, cause);
	} else {
		(void)json_object_set_new(lost, id, json_true());
		blx__exam_add(exam, CRITICAL, PROGRAM_LOST,
			"no node has the program of %s (sha256 %s...); %s says: %s", name, id, node,
			cause);
		blx__exam_await(exam, "program", name, json_string("blixard apply FILE"));
	}
}

void blx__findings_check_programs(struct exam *exam)
{
	json_t *lost = json_object();
	const char *node;
	json_t *report;

	json_object_foreach(json_object_get(exam->survey, "reports"), node, report)
	{
		const json_t *rows = rows_of(exam, node, report);

		for (size_t i = 0; i < json_array_size(rows); i++) {
			check_row(exam, node, json_array_get(rows, i), lost);
		}
	}
	json_decref(lost);
}
