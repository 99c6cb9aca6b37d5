/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and checks what an edit asks for, by the tables of its kind. */
#include "workload/define/edit.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/record/deployment/deployment.h"
#include "store/record/table/defined.h"
#include "store/record/table/field_text.h"

#include <string.h>

static bool is_own(const struct blx__kind_row *kind, const char *name)
{
	const char *const *other = kind->others;

	while (*other != NULL && strcmp(*other, name) != 0) {
		other++;
	}
	return *other != NULL || (kind->table != blx__record_of(kind->record) &&
					 blx__defined_find(kind->table, name) != NULL);
}

static int parse_text(struct blx__edit *edit, blx_error *error)
{
	bool is_nomem = false;
	const char *name;
	json_t *value;
	void *next;

	edit->fields =
		blx__json_parse(edit->text, strlen(edit->text), JSON_REJECT_DUPLICATES, &is_nomem);
	edit->own = json_object();
	if (is_nomem || edit->own == NULL) {
		return blx__edit_no_memory(error);
	}
	if (!json_is_object(edit->fields)) {
		return blx__error_set(error, BLX_EINVAL, "the %s must be a JSON object",
			edit->action == BLX__EDIT_SET ? "changes" : "definition");
	}
	json_object_foreach_safe(edit->fields, next, name, value)
	{
		if (!is_own(&blx__kinds[edit->kind], name)) {
			continue;
		}
		if (json_object_set(edit->own, name, value) != 0) {
			return blx__edit_no_memory(error);
		}
		(void)json_object_del(edit->fields, name);
	}
	if (blx__template_kind(edit->own) == BLX_RECORD_VM) {
		edit->record = BLX_RECORD_VM;
	}
	return 0;
}

static int check_definition(struct blx__edit *edit, blx_error *error)
{
	int rv = blx__kinds[edit->kind].check(edit, error);

	edit->is_named = rv != 0;
	return rv;
}

/* base NULL: the fields are a whole definition. */
static int read_fields(struct blx__edit *edit, const void *base, blx_error *error)
{
	int rv;

	if (edit->from == NULL) {
		edit->from = blx__calloc(1, sizeof *edit->from);
	}
	if (edit->from == NULL) {
		return blx__edit_no_memory(error);
	}
	rv = blx__definition_edit(edit->record, base, edit->fields, edit->from, error);
	return rv != 0 ? rv : check_definition(edit, error);
}

int blx__edit_resolve(struct blx__edit *edit, const void *base, blx_error *error)
{
	PRE(edit->action == BLX__EDIT_SET ? base != NULL : edit->from != NULL);

	return edit->action == BLX__EDIT_SET ? read_fields(edit, base, error) : 0;
}

int blx__edit_wanted(const struct blx__edit *edit, blx_error *error)
{
	const json_t *given = json_object_get(edit->own, "wanted");
	int wanted = blx__field_enum(
		blx__field_find(blx__record_of(edit->record), "wanted"), json_string_value(given));

	if (given == NULL) {
		return BLX_SERVICE_UNKNOWN;
	}
	if (edit->action == BLX__EDIT_SET) {
		return blx__error_set(error, BLX_EINVAL, "unknown field \"wanted\"");
	}
	return wanted == BLX_SERVICE_RUNNING || wanted == BLX_SERVICE_STOPPED
		       ? wanted
		       : blx__error_set(error, BLX_EINVAL, "\"wanted\" must be Running or Stopped");
}

/* given NULL: the default. */
static int take_value(
	json_t *object, const struct blx__field *field, json_t *given, blx_error *error)
{
	json_t *usual = blx__field_default(field);
	json_t *value = NULL;
	int rv = given != NULL ? blx__field_take(field, given, &value, error) : 0;

	if (rv == 0 && (value == NULL || (!field->always && json_equal(value, usual)))) {
		(void)json_object_del(object, field->name);
	} else if (rv == 0 && (usual == NULL || json_object_set(object, field->name, value) != 0)) {
		rv = blx__edit_no_memory(error);
	}
	json_decref(usual);
	json_decref(value);
	return rv;
}

/* Keeps the members that given does not name. */
static int take_members(
	json_t *record, const struct blx__field *field, json_t *given, blx_error *error)
{
	json_t *object = json_object_get(record, field->name);
	const char *name;
	json_t *value;

	if (!json_is_object(given)) {
		return blx__error_set(error, BLX_EINVAL, "\"%s\" must be an object", field->name);
	}
	if (object == NULL) {
		object = json_object();
		if (json_object_set_new(record, field->name, object) != 0) {
			return blx__edit_no_memory(error);
		}
	}
	json_object_foreach(given, name, value)
	{
		const struct blx__field *member = blx__defined_find(field->of, name);
		blx_error why = BLX_ERROR_INIT;
		int rv = member != NULL ? take_value(object, member,
						  json_is_null(value) ? NULL : value, &why)
					: blx__field_refuse_unknown(field->of, name, &why);

		if (rv != 0) {
			return blx__error_set(error, rv, "%s: %.400s", field->name, why.message);
		}
	}
	if (json_object_size(object) == 0) {
		(void)json_object_del(record, field->name);
	}
	return 0;
}

int blx__edit_take_own(const struct blx__edit *edit, json_t *record, blx_error *error)
{
	BLX__DEFINED_FOREACH (field, blx__kinds[edit->kind].table) {
		json_t *given = json_object_get(edit->own, field->name);
		int rv;

		if (!field->is_kept && (edit->action == BLX__EDIT_DEFINE || json_is_null(given))) {
			(void)json_object_del(record, field->name);
		}
		if (given == NULL || json_is_null(given)) {
			continue;
		}
		rv = field->type == BLX__FIELD_OBJECT ? take_members(record, field, given, error)
						      : take_value(record, field, given, error);
		if (rv != 0) {
			return rv;
		}
	}
	return 0;
}

int blx__edit_parse(struct blx__edit *edit, blx_error *error)
{
	int rv;

	if (edit->from != NULL) {
		return check_definition(edit, error);
	}
	if (edit->text == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "its definition or changes must not be NULL");
	}
	rv = parse_text(edit, error);
	return rv == 0 && edit->action == BLX__EDIT_DEFINE ? read_fields(edit, NULL, error) : rv;
}
