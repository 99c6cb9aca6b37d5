/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/define/definition.h"

#include "store/record/table/defined.h"
#include "store/record/table/public.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/record/service/definition.h"
#include "store/record/table/fields.h"

#include <blixard/service.h>
#include <stdbool.h>
#include <string.h>

#define ADD    "add_constraints"
#define REMOVE "remove_constraints"

static int no_memory(blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "out of memory");
}

/* ---- checks ---------------------------------------------------------------------- */

static const char *noun_of(int kind, const char *name)
{
	return name == NULL ? "invalid" : kind == BLX_RECORD_VM ? "VM" : "service";
}

int blx__definition_constraints_check(
	int kind, const char *name, const void *record, blx_error *error)
{
	const struct blx__service *service = record;
	const struct blx__vm *vm = record;
	const char *what = noun_of(kind, name);

	return kind == BLX_RECORD_VM ? blx__constraints_check(what, name, vm->constraints,
					       vm->constraints_count, error)
				     : blx__constraints_check(what, name, service->constraints,
					       service->constraints_count, error);
}

int blx_definition_check(const blx_record *record, const char *name, blx_error *error)
{
	BLX__ENTER(error);

	int kind = blx_record_kind_of(record) == BLX_RECORD_VM ? BLX_RECORD_VM : BLX_RECORD_SERVICE;
	const struct blx__constraint *constraints;
	size_t count;

	if (blx__record_expect(record, kind, error) != 0) {
		return BLX_EINVAL;
	}
	constraints = blx__packed_value(
		record->packed, blx__field_find(blx__record_of(kind), "constraints"), &count);
	return blx__constraints_check(noun_of(kind, name), name, constraints, count, error);
}

/* ---- constraints ----------------------------------------------------------------- */

static const char *text_of(const json_t *constraint, const char *field)
{
	const char *text = json_string_value(json_object_get(constraint, field));

	return text != NULL ? text : "";
}

static json_t *values_of(const json_t *constraint)
{
	return json_object_get(constraint, "values");
}

/* Returns the size of the list if it lacks the value. */
static size_t index_of(const json_t *list, const json_t *value)
{
	size_t i = 0;

	while (i < json_array_size(list) && !json_equal(json_array_get(list, i), value)) {
		i++;
	}
	return i;
}

/* A pattern without a key matches every key. */
static bool matches(const json_t *constraint, const json_t *pattern)
{
	return strcmp(text_of(constraint, "kind"), text_of(pattern, "kind")) == 0 &&
	       (text_of(pattern, "key")[0] == '\0' ||
		       strcmp(text_of(constraint, "key"), text_of(pattern, "key")) == 0);
}

/* Removes the pattern's values. Returns whether nothing is left of the constraint. */
static bool subtract(json_t *constraint, const json_t *pattern)
{
	const json_t *removed = values_of(pattern);
	json_t *values = values_of(constraint);
	size_t i;

	for (i = json_array_size(values); i > 0; i--) {
		if (index_of(removed, json_array_get(values, i - 1)) < json_array_size(removed)) {
			(void)json_array_remove(values, i - 1);
		}
	}
	return json_array_size(removed) == 0 || json_array_size(values) == 0;
}

static void remove_constraint(json_t *list, const json_t *pattern)
{
	size_t i;

	for (i = json_array_size(list); i > 0; i--) {
		json_t *constraint = json_array_get(list, i - 1);

		if (matches(constraint, pattern) && subtract(constraint, pattern)) {
			(void)json_array_remove(list, i - 1);
		}
	}
}

/* Returns -1 if out of memory, like the setters of jansson. */
static int merge(json_t *constraint, const json_t *added)
{
	json_t *values = values_of(constraint);
	json_t *value;
	size_t i;
	int rv = 0;

	if (json_object_get(added, "limit") != NULL) {
		rv = json_object_set(constraint, "limit", json_object_get(added, "limit"));
	}
	json_array_foreach(values_of(added), i, value)
	{
		if (index_of(values, value) == json_array_size(values)) {
			rv |= json_array_append(values, value);
		}
	}
	return rv;
}

/* A node must meet all constraints, so a second one of these kinds would not widen the choice. */
static bool lists_alternatives(const json_t *constraint)
{
	return strcmp(text_of(constraint, "kind"), "node") == 0 ||
	       strcmp(text_of(constraint, "kind"), "label-in") == 0;
}

static int add_constraint(json_t *list, const json_t *added)
{
	size_t count = json_array_size(values_of(added));
	bool is_merged = false;
	json_t *constraint;
	size_t i;
	int rv = 0;

	json_array_foreach(list, i, constraint)
	{
		bool fits = json_array_size(values_of(constraint)) + count <= BLX__VALUES_MAX;

		if (matches(constraint, added) &&
			strcmp(text_of(constraint, "key"), text_of(added, "key")) == 0 &&
			(fits || lists_alternatives(added))) {
			rv |= merge(constraint, added);
			is_merged = true;
		}
	}
	return is_merged ? rv : json_array_append_new(list, json_deep_copy(added));
}

/* ---- edits ----------------------------------------------------------------------- */

static bool is_dict(int kind, const char *name)
{
	const struct blx__field *field = blx__defined_find(blx__record_of(kind), name);

	return field != NULL && field->type == BLX__FIELD_DICT;
}

/* A misspelt "values" in a removal would remove the whole constraint. */
static bool is_constraint(json_t *constraint)
{
	const struct blx__record *table =
		blx__field_find(blx__record_of(BLX_RECORD_SERVICE), "constraints")->of;
	BLX__CLEANUP_FREE struct blx__constraint *parsed = blx__calloc(1, sizeof *parsed);
	const char *name;
	json_t *value;

	json_object_foreach(constraint, name, value)
	{
		if (blx__field_find(table, name) == NULL) {
			return false;
		}
	}
	return text_of(constraint, "kind")[0] != '\0' &&
	       (parsed == NULL || blx__record_read(table, constraint, parsed, NULL) != BLX_EINVAL);
}

static int check_key(int kind, bool is_whole, const char *field, json_t *value, blx_error *error)
{
	bool ok = json_is_array(value);

	if (blx__defined_find(blx__record_of(kind), field) != NULL) {
		return 0;
	}
	if (is_whole || (strcmp(field, ADD) != 0 && strcmp(field, REMOVE) != 0)) {
		return blx__error_set(error, BLX_EINVAL, "unknown field \"%.40s\"%s", field,
			kind == BLX_RECORD_VM ? " of a VM" : "");
	}
	for (size_t i = 0; ok && i < json_array_size(value); i++) {
		ok = is_constraint(json_array_get(value, i));
	}
	return ok ? 0
		  : blx__error_set(error, BLX_EINVAL,
			    "\"%s\" must be a list of constraints, each with a known kind and at "
			    "most %d values",
			    field, BLX__VALUES_MAX);
}

/* Keeps the entries that the patch does not name. Returns -1 if out of memory. */
static int patch_dict(json_t *record, const char *field, json_t *patch)
{
	int rv = json_is_object(json_object_get(record, field))
			 ? 0
			 : json_object_set_new(record, field, json_object());
	json_t *dict = json_object_get(record, field);
	const char *name;
	json_t *value;

	json_object_foreach(patch, name, value)
	{
		if (json_is_null(value)) {
			(void)json_object_del(dict, name);
		} else {
			rv |= json_object_set(dict, name, value);
		}
	}
	return rv;
}

/* Returns -1 if out of memory. */
static int edit_json(int kind, bool is_whole, json_t *record, json_t *changes)
{
	const char *field;
	json_t *value;
	json_t *list;
	size_t i;
	int rv = 0;

	json_object_foreach(changes, field, value)
	{
		if (json_is_null(value) && is_whole) {
			continue; /* record has the default */
		}
		if (json_is_null(value)) {
			(void)json_object_del(record, field);
		} else if (is_dict(kind, field) && json_is_object(value)) {
			rv |= patch_dict(record, field, value);
		} else if (strcmp(field, ADD) != 0 && strcmp(field, REMOVE) != 0) {
			rv |= json_object_set_new(record, field, json_deep_copy(value));
		}
	}
	if (json_object_get(record, "constraints") == NULL) {
		rv |= json_object_set_new(record, "constraints", json_array());
	}
	list = json_object_get(record, "constraints");
	if (!json_is_array(list)) {
		return rv; /* the table of the record refuses it by name */
	}
	json_array_foreach(json_object_get(changes, REMOVE), i, value)
	{
		remove_constraint(list, value);
	}
	json_array_foreach(json_object_get(changes, ADD), i, value)
	{
		rv |= add_constraint(list, value);
	}
	return rv;
}

/* Reading would take an invalid value of an added field for an unknown field. Only the result of a
 * patch shows whether the entries fit. */
static int edit_checked(int kind, bool is_whole, json_t *record, json_t *changes, blx_error *error)
{
	const char *field;
	json_t *value;

	json_object_foreach(changes, field, value)
	{
		if (check_key(kind, is_whole, field, value, error) != 0) {
			return BLX_EINVAL;
		}
	}
	if (edit_json(kind, is_whole, record, changes) != 0) {
		return no_memory(error);
	}
	json_object_foreach(changes, field, value)
	{
		int rv = blx__field_check_added(
			blx__record_of(kind), field, json_object_get(record, field), error);

		if (rv != 0) {
			return rv;
		}
	}
	return 0;
}

void blx__definition_drop_extra(int kind, void *record)
{
	char **extra = (char **)(void *)((char *)record + blx__record_of(kind)->extra_at);

	blx__free(*extra);
	*extra = NULL;
}

int blx__definition_edit(
	int kind, const void *base, json_t *changes, void *ret_edited, blx_error *error)
{
	const struct blx__record *table = blx__record_of(kind);
	json_t *record = base != NULL ? blx__record_write_whole(table, base, NULL)
				      : blx__defined_defaults(table);
	int rv = record != NULL ? edit_checked(kind, base == NULL, record, changes, error)
				: no_memory(error);

	if (rv == 0) {
		rv = blx__record_read(table, record, ret_edited, error);
	}
	if (rv == 0) {
		blx__definition_drop_extra(kind, ret_edited);
	}
	json_decref(record);
	return rv;
}

int blx__definition_unwrap(const blx_record *record, int kind,
	union blx__definition **ret_definition, blx_error *error)
{
	union blx__definition *definition = blx__calloc(1, sizeof *definition);
	int rv;

	if (definition == NULL) {
		return no_memory(error);
	}
	rv = blx__record_unwrap(record, kind, definition, error);
	if (rv == 0) {
		blx__definition_drop_extra(kind, definition);
		rv = blx__record_check_added(
			blx__record_of(kind), blx__packed_unknown(record->packed), error);
	}
	if (rv != 0) {
		blx__free(definition);
		return rv;
	}
	*ret_definition = definition;
	return 0;
}
