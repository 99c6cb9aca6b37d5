/* SPDX-License-Identifier: Apache-2.0 */
/* blx_definition_fields(): the rows of a table as JSON, for code that has only public calls. */
#include <blixard/definition.h>

#include "core/base/assert.h"
#include "core/base/opts.h"
#include "store/kv/json.h"
#include "store/record/table/defined.h"

static json_t *fields_json(const struct blx__record *record);

static const char *type_name(const struct blx__field *field)
{
	switch (field->type) {
	case BLX__FIELD_TEXT:
		return "string";
	case BLX__FIELD_ENUM:
		return "name";
	case BLX__FIELD_BOOL:
		return "boolean";
	case BLX__FIELD_INTEGER:
		return "integer";
	case BLX__FIELD_TEXTS:
		return "list";
	case BLX__FIELD_WORDS:
		return "command";
	case BLX__FIELD_DICT:
		return "map";
	case BLX__FIELD_PORTS:
		return "ports";
	case BLX__FIELD_OBJECT:
		return "object";
	case BLX__FIELD_OBJECTS:
		return "objects";
	default:
		IMPOSSIBLE("no definition has a field of this type");
	}
}

static bool is_parsed(const struct blx__field *field)
{
	return field->is_parsed || field->type == BLX__FIELD_ENUM ||
	       field->type == BLX__FIELD_BOOL || field->type == BLX__FIELD_INTEGER ||
	       field->type == BLX__FIELD_TEXTS;
}

/* Like the setters of jansson, the next two return -1 if out of memory. */
static int add_limits(json_t *row, const struct blx__field *field)
{
	bool is_integer = field->type == BLX__FIELD_INTEGER;
	int rv = 0;

	if (is_integer || field->is_omitted) {
		rv |= json_object_set_new(row, "min", json_integer(field->min + field->is_omitted));
	}
	if (is_integer || field->max > 0) {
		rv |= json_object_set_new(row, "max", json_integer(field->max));
	}
	if (is_integer) {
		rv |= json_object_set_new(row, "quantity", json_integer(field->unit));
	}
	if (field->type == BLX__FIELD_TEXT || field->type == BLX__FIELD_TEXTS ||
		field->type == BLX__FIELD_WORDS) {
		rv |= json_object_set_new(row, "bytes", json_integer((json_int_t)field->size - 1));
	}
	return rv;
}

static int add_names(json_t *row, const char *const *names)
{
	int rv = json_object_set_new(row, "names", json_array());

	for (; rv == 0 && *names != NULL; names++) {
		if ((*names)[0] != '\0') {
			rv = json_array_append_new(
				json_object_get(row, "names"), json_string(*names));
		}
	}
	return rv;
}

/* NOLINTNEXTLINE(misc-no-recursion): the tables limit the depth */
static json_t *row_json(const struct blx__field *field)
{
	json_t *row = json_pack("{s:s}", "type", type_name(field));
	const char *const texts[][2] = {
		{"option", field->option}, {"help", field->help}, {"example", field->example}};
	int rv = add_limits(row, field);

	if (!field->always) {
		rv |= json_object_set_new(row, "default", blx__field_default(field));
	}
	if (field->names != NULL) {
		rv |= add_names(row, field->names);
	}
	if (field->of != NULL) {
		rv |= json_object_set_new(row, "fields", fields_json(field->of));
	}
	if (is_parsed(field)) {
		rv |= json_object_set_new(row, "parsed", json_true());
	}
	if (field->is_not_of_job) {
		rv |= json_object_set_new(row, "jobs", json_false());
	}
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		if (texts[i][1] != NULL) {
			rv |= json_object_set_new(row, texts[i][0], json_string(texts[i][1]));
		}
	}
	if (rv != 0) {
		json_decref(row);
		return NULL;
	}
	return row;
}

/* NULL: out of memory. */
/* NOLINTNEXTLINE(misc-no-recursion): the tables limit the depth */
static json_t *fields_json(const struct blx__record *record)
{
	json_t *fields = json_object();

	BLX__DEFINED_FOREACH (field, record) {
		if (json_object_set_new(fields, field->name, row_json(field)) != 0) {
			json_decref(fields);
			return NULL;
		}
	}
	return fields;
}

int blx_definition_fields(int kind, char **ret_json, blx_error *error)
{
	BLX__ENTER(error);

	const struct blx__record *record = blx__defined_table(kind);
	json_t *fields;
	char *text;

	if (record == NULL || blx__defined_next(record, NULL) == NULL || ret_json == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"a definition: needs ret_json, and as its kind a service, a VM, a "
			"deployment or a job");
	}
	fields = fields_json(record);
	text = blx__json_text(fields, JSON_COMPACT);
	json_decref(fields);
	if (text == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "a definition: out of memory");
	}
	*ret_json = text;
	return 0;
}
