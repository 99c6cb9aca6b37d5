/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/table/fields.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/record/table/dict.h"
#include "store/record/service/ports.h"
#include "store/record/table/structs.h"
#include "store/record/table/words.h"

#include <stdlib.h>
#include <string.h>

static void *at(const void *base, size_t offset)
{
	return (char *)(uintptr_t)base + offset;
}

const struct blx__field *blx__field_find(const struct blx__record *record, const char *name)
{
	size_t i;

	for (i = 0; i < record->count; i++) {
		if (record->fields[i].name[0] == name[0] && record->fields[i].name[1] == name[1] &&
			strcmp(record->fields[i].name, name) == 0) {
			return &record->fields[i];
		}
	}
	return NULL;
}

int blx__field_enum(const struct blx__field *field, const char *name)
{
	for (int i = 0; name != NULL && field->names[i] != NULL; i++) {
		if (strcmp(field->names[i], name) == 0) {
			return i;
		}
	}
	return -1;
}

/* ---- reading -------------------------------------------------------------------- */

/* The state of reading a record. Messages name the field. */
struct read {
	const struct blx__record *record;
	const struct blx__field *field;
	blx_error *error;
};

static int fail(const struct read *read, const char *must_be)
{
	return blx__error_set(read->error, BLX_EINVAL, "%s: \"%s\" must be %s", read->record->what,
		read->field->name, must_be);
}

/* Refuses a list or an object with more items than the field takes. */
static int check_count(const struct read *read, size_t count)
{
	return count <= (size_t)read->field->max
		       ? 0
		       : blx__error_set(read->error, BLX_EINVAL,
				 "%s: \"%s\" has %zu items, and may have at most %lld",
				 read->record->what, read->field->name, count,
				 (long long)read->field->max);
}

/* Says why text_take() has failed. item counts from 1; 0: the string is the whole value. */
static int fail_text(const struct read *read, const json_t *json, size_t item, size_t size)
{
	char which[32] = "";

	if (item > 0) {
		(void)snprintf(which, sizeof which, ": item %zu", item);
	}
	return json_string_length(json) >= size
		       ? blx__error_set(read->error, BLX_EINVAL,
				 "%s: \"%s\"%s must be a string of at most %zu bytes, but has %zu",
				 read->record->what, read->field->name, which, size - 1,
				 json_string_length(json))
		       : blx__error_set(read->error, BLX_EINVAL, "%s: \"%s\"%s must be a string%s",
				 read->record->what, read->field->name, which,
				 json_is_string(json) ? " without a NUL" : "");
}

/* Returns false if the value is not a text, is too long for size, or has a NUL. */
static bool text_take(const json_t *json, char *to, size_t size)
{
	size_t len = json_string_length(json);
	const char *text = json_string_value(json);

	PRE(size > 0);

	if (text == NULL || len >= size || strlen(text) != len) {
		return false;
	}
	memcpy(to, text, len + 1);
	return true;
}

static bool is_within_rule(const struct blx__field *field, const char *text)
{
	return field->rule == NULL || text[0] == '\0' || field->rule->ok(text);
}

static int read_text(const struct read *read, const json_t *json, char *to)
{
	if (!text_take(json, to, read->field->size)) {
		return fail_text(read, json, 0, read->field->size);
	}
	return is_within_rule(read->field, to) ? 0 : fail(read, read->field->rule->must_be);
}

static int read_enum(const struct read *read, const json_t *json, int *to)
{
	const char *const *names = read->field->names;
	char must_be[200] = "one of";
	int i = blx__field_enum(read->field, json_string_value(json));

	if (i >= 0) {
		*to = i;
		return 0;
	}
	for (i = 0; names[i] != NULL; i++) {
		if (names[i][0] != '\0') {
			(void)strncat(must_be, " ", sizeof must_be - strlen(must_be) - 1);
			(void)strncat(must_be, names[i], sizeof must_be - strlen(must_be) - 1);
		}
	}
	return fail(read, must_be);
}

static int read_integer(const struct read *read, const json_t *json, int64_t *to)
{
	if (!json_is_integer(json) || json_integer_value(json) < read->field->min ||
		json_integer_value(json) > read->field->max) {
		return blx__error_set(read->error, BLX_EINVAL,
			"%s: \"%s\" must be an integer from %lld to %lld", read->record->what,
			read->field->name, (long long)read->field->min,
			(long long)read->field->max);
	}
	*to = json_integer_value(json);
	return 0;
}

static int read_texts(const struct read *read, const json_t *json, char *to, size_t *count)
{
	size_t i;

	if (!json_is_array(json)) {
		return fail(read, "a list of strings");
	}
	if (check_count(read, json_array_size(json)) != 0) {
		return BLX_EINVAL;
	}
	for (i = 0; i < json_array_size(json); i++) {
		const json_t *item = json_array_get(json, i);

		if (!text_take(item, to + i * read->field->size, read->field->size)) {
			return fail_text(read, item, i + 1, read->field->size);
		}
	}
	*count = json_array_size(json);
	return 0;
}

static int read_words(const struct read *read, const json_t *json, char *to, size_t *count)
{
	const struct blx__field *field = read->field;
	char must_be[BLX__WORDS_FAULT_SIZE];

	return blx__words_read(json, to, field->size, (size_t)field->max, count, must_be)
		       ? 0
		       : fail(read, must_be);
}

static int read_map(
	const struct read *read, const json_t *json, struct blx__label *to, size_t *count)
{
	const char *key;
	json_t *value;
	size_t i = 0;

	if (!json_is_object(json)) {
		return fail(read, "an object of strings");
	}
	if (check_count(read, json_object_size(json)) != 0) {
		return BLX_EINVAL;
	}
	json_object_foreach((json_t *)(uintptr_t)json, key, value)
	{
		if (strlen(key) >= sizeof to->key) {
			return blx__error_set(read->error, BLX_EINVAL,
				"%s: \"%s\": the name of item %zu has %zu bytes, and may have at "
				"most %zu",
				read->record->what, read->field->name, i + 1, strlen(key),
				sizeof to->key - 1);
		}
		if (!text_take(value, to[i].value, sizeof to->value)) {
			return fail_text(read, value, i + 1, sizeof to->value);
		}
		memcpy(to[i].key, key, strlen(key) + 1);
		i++;
	}
	*count = i;
	return 0;
}

static int read_dict(const struct read *read, const json_t *json, char *to)
{
	int rv = blx__dict_check(read->record->what, read->field, json, read->error);

	if (rv == 0) {
		blx__dict_pack(json, to);
	}
	return rv;
}

static int read_objects(const struct read *read, const json_t *json, char *to, size_t *count)
{
	const struct blx__field *field = read->field;
	size_t i;

	if (!json_is_array(json)) {
		return fail(read, "a list of objects");
	}
	if (check_count(read, json_array_size(json)) != 0) {
		return BLX_EINVAL;
	}
	for (i = 0; i < json_array_size(json); i++) {
		int rv = blx__record_read(
			field->of, json_array_get(json, i), to + i * field->size, read->error);

		if (rv != 0) {
			return rv;
		}
	}
	*count = json_array_size(json);
	return 0;
}

static int read_ports(
	const struct read *read, const json_t *json, struct blx__port *to, size_t *count)
{
	const char *must_be;

	if (check_count(read, json_object_size(json)) != 0) {
		return BLX_EINVAL;
	}
	must_be = blx__ports_read(json, to, count);
	return must_be != NULL ? fail(read, must_be) : 0;
}

static int read_value(const struct read *read, const json_t *json, void *to, size_t *count)
{
	const struct blx__field *field = read->field;

	switch (field->type) {
	case BLX__FIELD_TEXT:
		return read_text(read, json, to);
	case BLX__FIELD_ENUM:
		return read_enum(read, json, to);
	case BLX__FIELD_BOOL:
		*(int *)to = json_is_true(json);
		return json_is_boolean(json) ? 0 : fail(read, "true or false");
	case BLX__FIELD_INTEGER:
		return read_integer(read, json, to);
	case BLX__FIELD_TIME:
		return json_is_string(json) && blx__time_parse(json_string_value(json), to)
			       ? 0
			       : fail(read, "a time in UTC, like 2026-01-31T12:00:00.000Z");
	case BLX__FIELD_TEXTS:
		return read_texts(read, json, to, count);
	case BLX__FIELD_WORDS:
		return read_words(read, json, to, count);
	case BLX__FIELD_MAP:
		return read_map(read, json, to, count);
	case BLX__FIELD_DICT:
		return read_dict(read, json, to);
	case BLX__FIELD_OBJECTS:
		return read_objects(read, json, to, count);
	case BLX__FIELD_OBJECT:
		return blx__record_read(field->of, json, to, read->error);
	case BLX__FIELD_PORTS:
		return read_ports(read, json, to, count);
	}
	IMPOSSIBLE("a field of no known type");
}

int blx__field_read(const struct blx__record *record, const struct blx__field *field,
	const json_t *json, void *base)
{
	return read_value(&(struct read){.record = record, .field = field}, json,
		at(base, field->at), at(base, field->count_at));
}

/* Reads the value of an added field only to check it. */
static int try_added(const struct read *read, const json_t *json)
{
	const struct blx__field *field = read->field;
	bool has_items = field->count_at != 0 && field->type != BLX__FIELD_WORDS;
	size_t size = field->size * (has_items ? (size_t)field->max : 1);
	struct blx__check scratch; /* the largest other added field */
	size_t count;

	if (field->type == BLX__FIELD_DICT) {
		return blx__dict_check(read->record->what, field, json, read->error);
	}
	PRE(size <= sizeof scratch);
	memset(&scratch, 0, size);
	return read_value(read, json, &scratch, &count);
}

/* Returns whether the value of an added field belongs to the unknown ones. */
static bool is_foreign(
	const struct blx__record *record, const struct blx__field *field, const json_t *json)
{
	return field->is_added && json != NULL &&
	       try_added(&(struct read){.record = record, .field = field}, json) != 0;
}

int blx__field_check_added(
	const struct blx__record *record, const char *name, const json_t *value, blx_error *error)
{
	const struct read read = {record, blx__field_find(record, name), error};

	return read.field != NULL && read.field->is_added && value != NULL ? try_added(&read, value)
									   : 0;
}

int blx__record_check_added(const struct blx__record *record, const json_t *root, blx_error *error)
{
	int rv = 0;

	for (size_t i = 0; rv == 0 && i < record->count; i++) {
		const char *name = record->fields[i].name;

		rv = blx__field_check_added(record, name, json_object_get(root, name), error);
	}
	return rv;
}

/* Stores the fields that the table does not have, or refuses them. */
static int keep_unknown(
	const struct blx__record *record, const json_t *root, void *to, blx_error *error)
{
	json_t *rest = json_copy((json_t *)(uintptr_t)root);
	char *text = NULL;
	size_t i;

	/* json_copy() omits a field for which it has no memory. */
	if (json_object_size(rest) != json_object_size(root)) {
		json_decref(rest);
		rest = NULL;
	}
	for (i = 0; i < record->count; i++) {
		const struct blx__field *field = &record->fields[i];

		if (!is_foreign(record, field, json_object_get(root, field->name))) {
			(void)json_object_del(rest, field->name);
		}
	}
	if (rest != NULL && json_object_size(rest) > 0 && record->extra_at == 0) {
		(void)blx__error_set(error, BLX_EINVAL, "%s: unknown field \"%s\"", record->what,
			json_object_iter_key(json_object_iter(rest)));
		json_decref(rest);
		return BLX_EINVAL;
	}
	if (rest != NULL && json_object_size(rest) > 0) {
		text = blx__json_text(rest, JSON_COMPACT | JSON_SORT_KEYS);
		*(char **)at(to, record->extra_at) = text != NULL ? blx__strdup(text) : NULL;
	}
	if (rest == NULL ||
		(json_object_size(rest) > 0 && *(char **)at(to, record->extra_at) == NULL)) {
		json_decref(rest);
		blx__free(text);
		return blx__error_set(error, BLX_ENOMEM, "%s: out of memory", record->what);
	}
	json_decref(rest);
	blx__free(text);
	return 0;
}

int blx__record_read(
	const struct blx__record *record, const json_t *root, void *to, blx_error *error)
{
	struct read read = {.record = record, .error = error};
	size_t keys = json_object_size(root);
	size_t known = 0;
	int rv = 0;
	size_t i;

	memset(to, 0, record->size);
	if (!json_is_object(root)) {
		return blx__error_set(error, BLX_EINVAL, "%s: must be a JSON object", record->what);
	}
	for (i = 0; rv == 0 && i < record->count && known < keys; i++) {
		const json_t *json = json_object_get(root, record->fields[i].name);

		read.field = &record->fields[i];
		if (json != NULL && !is_foreign(record, read.field, json)) {
			known++;
			rv = read_value(
				&read, json, at(to, read.field->at), at(to, read.field->count_at));
		}
	}
	if (rv == 0 && known != keys) {
		rv = keep_unknown(record, root, to, error);
	}
	if (rv != 0) {
		memset(to, 0, record->size);
	}
	return rv;
}

/* ---- checking ------------------------------------------------------------------- */

static int names_count(const char *const *names)
{
	int count = 0;

	while (names[count] != NULL) {
		count++;
	}
	return count;
}

int blx__field_check(const struct blx__record *record, const struct blx__field *field,
	const void *base, blx_error *error)
{
	const void *from = at(base, field->at);
	bool ok = true;

	switch (field->type) {
	case BLX__FIELD_TEXT:
		ok = memchr(from, 0, field->size) != NULL && is_within_rule(field, from);
		break;
	case BLX__FIELD_ENUM:
		ok = *(const int *)from >= 0 && *(const int *)from < names_count(field->names);
		break;
	case BLX__FIELD_INTEGER:
		ok = *(const int64_t *)from >= field->min && *(const int64_t *)from <= field->max;
		break;
	case BLX__FIELD_TEXTS:
	case BLX__FIELD_WORDS:
	case BLX__FIELD_MAP:
	case BLX__FIELD_OBJECTS:
	case BLX__FIELD_PORTS:
		ok = *(const size_t *)at(base, field->count_at) <= (size_t)field->max;
		break;
	default:
		break;
	}
	return ok ? 0
		  : blx__error_set(error, BLX_EINVAL, "%s: \"%s\" has an invalid value",
			    record->what, field->name);
}
