/* SPDX-License-Identifier: Apache-2.0 */
/* The difference between the stored definition and that of an edit. */
#include "workload/define/edit.h"

#include "core/base/mem.h"
#include "store/record/table/defined.h"
#include "store/record/table/same.h"

static int note(
	struct blx__edit *edit, const char *field, json_t *from, json_t *to, blx_error *error)
{
	json_t *entry = json_pack("{s:O?, s:O?}", "from", from, "to", to);

	return json_object_set_new(edit->diff, field, entry) == 0 ? 0 : blx__edit_no_memory(error);
}

int blx__edit_note(
	struct blx__edit *edit, const char *field, json_t *from, json_t *to, blx_error *error)
{
	return from == to || json_equal(from, to) ? 0 : note(edit, field, from, to, error);
}

/* Returns a field with the defaults of its items; NULL: out of memory. */
static json_t *field_whole(const struct blx__field *field, const void *record)
{
	json_t *value = blx__field_write(field, record);

	for (size_t i = 0; field->type == BLX__FIELD_OBJECTS && i < json_array_size(value); i++) {
		const char *item = (const char *)record + field->at + i * field->size;
		json_t *whole = blx__record_write_whole(field->of, item, NULL);

		if (json_array_set_new(value, i, whole) != 0) {
			json_decref(value);
			return NULL;
		}
	}
	return value;
}

static int compare_field(struct blx__edit *edit, const struct blx__field *field, const void *before,
	const void *after, const void *zero, blx_error *error)
{
	const void *was = before != NULL ? before : zero;
	const void *is = after != NULL ? after : zero;
	json_t *from;
	json_t *to;
	int rv = 0;

	if (blx__field_same(field, was, is)) {
		return 0;
	}
	from = field_whole(field, was);
	to = field_whole(field, is);
	if (from == NULL || to == NULL) {
		rv = blx__edit_no_memory(error);
	} else if (!json_equal(from, to)) {
		rv = note(edit, field->name, before != NULL ? from : NULL,
			after != NULL ? to : NULL, error);
	}
	json_decref(from);
	json_decref(to);
	return rv;
}

int blx__edit_compare(struct blx__edit *edit, const struct blx__record *table, const char *also,
	const void *before, const void *after, blx_error *error)
{
	bool has_both = before != NULL && after != NULL;
	BLX__CLEANUP_FREE void *zero = has_both ? NULL : blx__calloc(1, table->size);
	int rv = has_both || zero != NULL ? 0 : blx__edit_no_memory(error);

	if (rv == 0 && also != NULL) {
		rv = compare_field(edit, blx__field_find(table, also), before, after, zero, error);
	}
	BLX__DEFINED_FOREACH (field, table) {
		if (rv == 0) {
			rv = compare_field(edit, field, before, after, zero, error);
		}
	}
	return rv;
}
