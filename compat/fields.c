/* SPDX-License-Identifier: Apache-2.0 */
#include "fields.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#define NS_PER_MS INT64_C(1000000)
#define NS_PER_S  INT64_C(1000000000)

const struct blx__compat_field *blx__compat_field_find(
	const struct blx__compat_field *fields, const char *name, size_t len)
{
	for (; fields->name != NULL; fields++) {
		if (strlen(fields->name) == len && memcmp(fields->name, name, len) == 0) {
			return fields;
		}
	}
	return NULL;
}

const char *blx__compat_enum_name(const struct blx__compat_field *field, int value)
{
	int i = 0;

	while (field->names[i] != NULL && i != value) {
		i++;
	}
	return field->names[i];
}

int blx__compat_enum_value(const struct blx__compat_field *field, const char *name)
{
	int i;

	for (i = 0; name != NULL && field->names[i] != NULL; i++) {
		if (strcmp(field->names[i], name) == 0) {
			return i;
		}
	}
	return -1;
}

int blx__compat_json_text(const json_t *json, char **ret_text, blx_error *error)
{
	size_t len = json_dumpb(json, NULL, 0, JSON_COMPACT);
	char *text = len > 0 ? blx__compat_malloc(len + 1) : NULL;

	if (text == NULL || json_dumpb(json, text, len, JSON_COMPACT) != len) {
		blx_free(text);
		return blx__compat_no_memory(error, "encode a record");
	}
	text[len] = '\0';
	*ret_text = text;
	return 0;
}

/* ---- encoding: each function returns NULL for an invalid value ------------------------- */

static size_t count_of(const struct blx__compat_field *field, const char *base)
{
	return *(const size_t *)(base + field->count_at);
}

static json_t *encode_text(const char *text, size_t size)
{
	return memchr(text, '\0', size) != NULL ? json_string(text) : NULL;
}

static json_t *encode_time(int64_t ns)
{
	time_t seconds = (time_t)(ns / NS_PER_S);
	char text[sizeof "1970-01-01T00:00:00"];
	struct tm utc;

	if (ns <= 0) {
		return json_string("");
	}
	if (gmtime_r(&seconds, &utc) == NULL ||
		strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &utc) == 0) {
		return NULL;
	}
	return json_sprintf("%s.%03dZ", text, (int)(ns % NS_PER_S / NS_PER_MS));
}

static bool encode_item(const struct blx__compat_field *field, const char *item, json_t *list)
{
	const blx_label *label = (const blx_label *)item;
	json_t *object = NULL;

	switch (field->type) {
	case BLX__COMPAT_TEXTS:
		return json_array_append_new(list, encode_text(item, field->size)) == 0;
	case BLX__COMPAT_LABELS:
		return memchr(label->key, '\0', sizeof label->key) != NULL &&
		       json_object_set_new(list, label->key,
			       encode_text(label->value, sizeof label->value)) == 0;
	default:
		return blx__compat_struct_encode(field->of, item, &object, NULL) == 0 &&
		       json_array_append_new(list, object) == 0;
	}
}

static json_t *encode_list(const struct blx__compat_field *field, const char *base)
{
	json_t *list = field->type == BLX__COMPAT_LABELS ? json_object() : json_array();
	bool is_valid = count_of(field, base) <= field->max;
	size_t i;

	for (i = 0; is_valid && i < count_of(field, base); i++) {
		is_valid = encode_item(field, base + field->at + i * field->size, list);
	}
	if (!is_valid) {
		json_decref(list);
		return NULL;
	}
	return list;
}

static json_t *encode_value(const struct blx__compat_field *field, const char *base)
{
	const void *from = base + field->at;

	switch (field->type) {
	case BLX__COMPAT_TEXT:
		return encode_text(from, field->size);
	case BLX__COMPAT_ENUM:
		return json_string(blx__compat_enum_name(field, *(const int *)from));
	case BLX__COMPAT_BOOL:
		return json_boolean(*(const int *)from);
	case BLX__COMPAT_INTEGER:
		return json_integer(*(const int64_t *)from);
	case BLX__COMPAT_TIME:
		return encode_time(*(const int64_t *)from);
	default:
		return encode_list(field, base);
	}
}

static bool has_default(const struct blx__compat_field *field, const char *base)
{
	switch (field->type) {
	case BLX__COMPAT_TEXT:
		return base[field->at] == '\0';
	case BLX__COMPAT_ENUM:
	case BLX__COMPAT_BOOL:
		return *(const int *)(base + field->at) == 0;
	case BLX__COMPAT_INTEGER:
	case BLX__COMPAT_TIME:
		return *(const int64_t *)(base + field->at) == 0;
	default:
		return count_of(field, base) == 0;
	}
}

int blx__compat_field_encode(
	const struct blx__compat_field *field, const void *from, json_t *object, blx_error *error)
{
	if (json_object_set_new(object, field->name, encode_value(field, from)) != 0) {
		return blx__compat_fail(error, BLX_EINVAL,
			"encode a record: \"%s\" has an unknown value, too many items, or a string "
			"that is not terminated UTF-8",
			field->name);
	}
	return 0;
}

int blx__compat_struct_encode(const struct blx__compat_field *fields, const void *from,
	json_t **ret_object, blx_error *error)
{
	json_t *object = json_object();
	int rv = object != NULL ? 0 : blx__compat_no_memory(error, "encode a record");

	for (; rv == 0 && fields->name != NULL; fields++) {
		if (fields->always || !has_default(fields, from)) {
			rv = blx__compat_field_encode(fields, from, object, error);
		}
	}
	if (rv != 0) {
		json_decref(object);
		return rv;
	}
	*ret_object = object;
	return 0;
}

/* ---- decoding: each function returns false for a value that does not fit --------------- */

static bool decode_text(const char *text, char *to, size_t size)
{
	return text != NULL && (size_t)snprintf(to, size, "%s", text) < size;
}

/* An object in a list has no "extra", so a later field would be lost at the next write. */
static bool decode_object(const struct blx__compat_field *fields, json_t *object, char *to)
{
	const char *name;
	json_t *value;

	if (blx__compat_struct_decode(fields, NULL, object, to, NULL) != 0) {
		return false;
	}
	json_object_foreach(object, name, value)
	{
		if (!json_is_string(value) || json_string_length(value) > 0) {
			return false;
		}
	}
	return true;
}

static bool decode_list(const struct blx__compat_field *field, json_t *list, char *base)
{
	bool fits = json_array_size(list) <= field->max;
	size_t i;

	for (i = 0; fits && i < json_array_size(list); i++) {
		json_t *item = json_array_get(list, i);
		char *to = base + field->at + i * field->size;

		fits = field->type == BLX__COMPAT_TEXTS
			       ? decode_text(json_string_value(item), to, field->size)
			       : decode_object(field->of, item, to);
	}
	*(size_t *)(base + field->count_at) = i;
	return fits;
}

static bool decode_labels(const struct blx__compat_field *field, json_t *object, char *base)
{
	blx_label *label = (blx_label *)(base + field->at);
	const char *key;
	json_t *value;

	if (json_object_size(object) > field->max) {
		return false;
	}
	json_object_foreach(object, key, value)
	{
		if (!decode_text(key, label->key, sizeof label->key) ||
			!decode_text(json_string_value(value), label->value, sizeof label->value)) {
			return false;
		}
		label++;
	}
	*(size_t *)(base + field->count_at) = json_object_size(object);
	return true;
}

static bool decode_value(
	const struct blx__compat_field *field, const blx_record *record, json_t *value, char *base)
{
	void *to = base + field->at;

	switch (field->type) {
	case BLX__COMPAT_TEXT:
		return decode_text(json_string_value(value), to, field->size);
	case BLX__COMPAT_ENUM:
		*(int *)to = blx__compat_enum_value(field, json_string_value(value));
		return *(int *)to >= 0;
	case BLX__COMPAT_BOOL:
		*(int *)to = json_is_true(value);
		return true;
	case BLX__COMPAT_INTEGER:
		*(int64_t *)to = json_integer_value(value);
		return true;
	case BLX__COMPAT_TIME: /* objects in lists have no times */
		*(int64_t *)to = blx_record_integer(record, field->name);
		return true;
	case BLX__COMPAT_LABELS:
		return decode_labels(field, value, base);
	default:
		return decode_list(field, value, base);
	}
}

int blx__compat_struct_decode(const struct blx__compat_field *fields, const blx_record *record,
	json_t *object, void *to, blx_error *error)
{
	for (; fields->name != NULL; fields++) {
		json_t *value = json_object_get(object, fields->name);

		if (value != NULL && !decode_value(fields, record, value, to)) {
			return blx__compat_fail(error, BLX_EVERSION,
				"decode a record: \"%s\" has more than the struct of release "
				"2efc159 "
				"can hold; read it with blx_get()",
				fields->name);
		}
		(void)json_object_del(object, fields->name);
	}
	return 0;
}
