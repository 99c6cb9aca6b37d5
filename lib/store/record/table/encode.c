/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes the struct of a record as JSON, by its table of fields. */
#include "store/record/table/encode.h"

#include "core/base/assert.h"
#include "store/kv/json.h"
#include "store/record/table/dict.h"
#include "store/record/service/ports.h"
#include "store/record/table/structs.h"
#include "store/record/table/words.h"

static const void *at(const void *base, size_t offset)
{
	return (const char *)base + offset;
}

static json_t *write_texts(const char *from, size_t size, size_t count)
{
	json_t *list = json_array();
	size_t i;

	for (i = 0; i < count; i++) {
		if (json_array_append_new(list, json_string(from + i * size)) != 0) {
			json_decref(list);
			return NULL;
		}
	}
	return list;
}

static json_t *write_map(const struct blx__label *from, size_t count)
{
	json_t *map = json_object();
	size_t i;

	for (i = 0; i < count; i++) {
		if (json_object_set_new(map, from[i].key, json_string(from[i].value)) != 0) {
			json_decref(map);
			return NULL;
		}
	}
	return map;
}

static json_t *write_objects(const struct blx__field *field, const char *from, size_t count)
{
	json_t *list = json_array();
	size_t i;

	for (i = 0; i < count; i++) {
		if (json_array_append_new(list,
			    blx__record_write(field->of, from + i * field->size, NULL)) != 0) {
			json_decref(list);
			return NULL;
		}
	}
	return list;
}

static json_t *write_time(int64_t ns)
{
	char text[BLX__TIME_SIZE];

	blx__time_format(ns, text);
	return json_string(text);
}

json_t *blx__field_write_value(const struct blx__field *field, const void *from, size_t count)
{
	switch (field->type) {
	case BLX__FIELD_TEXT:
		return json_string(from);
	case BLX__FIELD_ENUM:
		return json_string(field->names[*(const int *)from]);
	case BLX__FIELD_BOOL:
		return json_boolean(*(const int *)from);
	case BLX__FIELD_INTEGER:
		return json_integer(*(const int64_t *)from);
	case BLX__FIELD_TIME:
		return write_time(*(const int64_t *)from);
	case BLX__FIELD_TEXTS:
		return write_texts(from, field->size, count);
	case BLX__FIELD_WORDS:
		return blx__words_write(from, count);
	case BLX__FIELD_MAP:
		return write_map(from, count);
	case BLX__FIELD_DICT:
		return blx__dict_unpack(from);
	case BLX__FIELD_OBJECTS:
		return write_objects(field, from, count);
	case BLX__FIELD_OBJECT:
		return blx__record_write(field->of, from, NULL);
	case BLX__FIELD_PORTS:
		return blx__ports_write(from, count);
	}
	IMPOSSIBLE("a field of no known type");
}

json_t *blx__field_write(const struct blx__field *field, const void *base)
{
	return blx__field_write_value(field, at(base, field->at), blx__field_count(field, base));
}

bool blx__fields_have_defaults(const struct blx__record *record, const void *base)
{
	for (size_t i = 0; i < record->count; i++) {
		if (!blx__field_has_default(&record->fields[i], base)) {
			return false;
		}
	}
	return true;
}

/* Adds the unknown fields as they were read. They never replace a known field. */
static int add_unknown(const struct blx__record *record, const void *from, json_t *root)
{
	const char *extra =
		record->extra_at != 0 ? *(char *const *)at(from, record->extra_at) : NULL;
	json_t *rest;
	int rv;

	if (extra == NULL) {
		return 0;
	}
	rest = blx__json_loads(extra, 0);
	rv = json_is_object(rest) ? json_object_update_missing(root, rest) : -1;
	json_decref(rest);
	return rv;
}

json_t *blx__record_write(const struct blx__record *record, const void *from, blx_error *error)
{
	json_t *root = json_object();
	int rv = 0;
	size_t i;

	if (root == NULL) {
		(void)blx__error_set(error, BLX_ENOMEM, "%s: out of memory", record->what);
		return NULL;
	}
	for (i = 0; rv == 0 && i < record->count; i++) {
		const struct blx__field *field = &record->fields[i];

		rv = blx__field_check(record, field, from, error);
		if (rv == 0 && (field->always || !blx__field_has_default(field, from)) &&
			json_object_set_new(root, field->name, blx__field_write(field, from)) !=
				0) {
			rv = blx__error_set(error, BLX_EINVAL,
				"%s: \"%s\" is not UTF-8, or out of memory", record->what,
				field->name);
		}
	}
	if (rv == 0 && add_unknown(record, from, root) != 0) {
		rv = blx__error_set(
			error, BLX_EINVAL, "%s: \"extra\" must be a JSON object", record->what);
	}
	if (rv != 0) {
		json_decref(root);
		return NULL;
	}
	return root;
}

static int add_defaults(const struct blx__record *record, const void *from, json_t *root);

/* The parts of a list were written without their defaults, like everything else. */
static int add_defaults_of_parts(
	const struct blx__field *field, const void *from, const json_t *list)
{
	const char *parts = at(from, field->at);
	int rv = 0;
	size_t i;

	PRE(json_array_size(list) == *(const size_t *)at(from, field->count_at));

	for (i = 0; rv == 0 && i < json_array_size(list); i++) {
		rv = add_defaults(field->of, parts + i * field->size, json_array_get(list, i));
	}
	return rv;
}

static int add_defaults(const struct blx__record *record, const void *from, json_t *root)
{
	int rv = 0;
	size_t i;

	for (i = 0; rv == 0 && i < record->count; i++) {
		const struct blx__field *field = &record->fields[i];
		json_t *there = json_object_get(root, field->name);

		if (there == NULL) {
			rv = json_object_set_new(root, field->name, blx__field_write(field, from));
		} else if (field->type == BLX__FIELD_OBJECTS &&
			   !blx__field_has_default(field, from)) { /* else it may be in "extra" */
			rv = add_defaults_of_parts(field, from, there);
		}
	}
	return rv;
}

json_t *blx__record_write_whole(
	const struct blx__record *record, const void *from, blx_error *error)
{
	json_t *root = blx__record_write(record, from, error);

	if (root != NULL && add_defaults(record, from, root) != 0) {
		(void)blx__error_set(error, BLX_ENOMEM, "%s: out of memory", record->what);
		json_decref(root);
		return NULL;
	}
	return root;
}

char *blx__record_encode(const struct blx__record *record, const void *from, blx_error *error)
{
	json_t *root = blx__record_write(record, from, error);
	char *text = blx__json_text(root, JSON_COMPACT);

	if (root != NULL && text == NULL) {
		(void)blx__error_set(error, BLX_ENOMEM, "%s: out of memory", record->what);
	}
	json_decref(root);
	return text;
}
