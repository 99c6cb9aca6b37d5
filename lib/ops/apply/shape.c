/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/shape.h"

#include <blixard/blixard.h>

/* Returns -1 if out of memory. */
static int add_rows(json_t *shape, int kind, bool is_job)
{
	char *text = NULL;
	json_t *rows =
		blx_definition_fields(kind, &text, NULL) == 0 ? json_loads(text, 0, NULL) : NULL;
	int rv = rows != NULL ? 0 : -1;
	const char *name;
	json_t *row;

	json_object_foreach(rows, name, row)
	{
		if (!is_job || !json_is_false(json_object_get(row, "jobs"))) {
			rv |= json_object_set_new(row, "kind", json_integer(kind));
			rv |= json_object_set(shape, name, row);
		}
	}
	json_decref(rows);
	blx_free(text);
	return rv;
}

json_t *blx__shape_create(int kind, bool is_job)
{
	json_t *shape = is_job ? json_object()
			       : json_pack("{s:{s:s, s:s, s:i}}", "wanted", "type", "wanted",
					 "default", "Unknown", "kind", kind);

	if (add_rows(shape, is_job ? BLX_DEFINITION_JOB : kind, is_job) != 0 ||
		add_rows(shape, is_job ? kind : BLX_DEFINITION_DEPLOYMENT, is_job) != 0) {
		json_decref(shape);
		return NULL;
	}
	return shape;
}

bool blx__row_is_of_record(const json_t *row)
{
	return blx__row_integer(row, "kind") < BLX_RECORD_KINDS;
}
