/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_unfenceable.h"

#include "ops/doctor/survey.h"

/* told has the last cause of each service that has a finding. Most causes are the same on every
 * node. */
static void check_rows(struct exam *exam, const char *node, const json_t *rows, json_t *told)
{
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const char *name = blx__field_string(json_array_get(rows, i), "service");
		const char *cause = blx__field_string(json_array_get(rows, i), "unfenceable");

		if (cause[0] != '\0' && !blx__field_is(told, name, cause) &&
			json_object_get(json_object_get(exam->survey, "services"), name) != NULL) {
			(void)json_object_set_new(told, name, json_string(cause));
			blx__exam_add(exam, CRITICAL, UNFENCEABLE,
				"service %s cannot be fenced on %s, and may run twice: %s", name,
				node, cause);
		}
	}
}

/* A member that is cut off cannot store its report, so its status has the same rows. */
void blx__findings_check_unfenceable(struct exam *exam)
{
	const json_t *status = json_object_get(exam->survey, "status");
	json_t *reports = json_object_get(exam->survey, "reports");
	json_t *told = json_object();

	for (void *at = json_object_iter(reports); at != NULL;
		at = json_object_iter_next(reports, at)) {
		check_rows(exam, json_object_iter_key(at),
			json_object_get(json_object_iter_value(at), "units"), told);
	}
	check_rows(exam, blx__field_string(status, "name"), json_object_get(status, "unfenceable"),
		told);
	json_decref(told);
}
