/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/table/dict.h"

int blx__dict_check(
	const char *what, const struct blx__field *field, const json_t *json, blx_error *error)
{
	const struct blx__dict_rule *rule = field->dict;
	size_t len = 0;
	const char *name;
	json_t *value;

	if (!json_is_object(json)) {
		return blx__error_set(error, BLX_EINVAL, "%s: \"%s\" must be an object of strings",
			what, field->name);
	}
	if (json_object_size(json) > (size_t)field->max) {
		return blx__error_set(error, BLX_EINVAL,
			"%s: \"%s\" has %zu items, and may have at most %d", what, field->name,
			json_object_size(json), (int)field->max);
	}
	json_object_foreach((json_t *)(uintptr_t)json, name, value)
	{
		const char *text = json_string_value(value);

		if (!rule->name.ok(name)) {
			return blx__error_set(error, BLX_EINVAL,
				"%s: \"%s\": the name \"%.64s\" must be %s", what, field->name,
				name, rule->name.must_be);
		}
		if (text == NULL || strlen(text) != json_string_length(value) ||
			!rule->value.ok(text)) {
			return blx__error_set(error, BLX_EINVAL,
				"%s: \"%s\": the value of %.64s must be %s", what, field->name,
				name, rule->value.must_be);
		}
		len += strlen(name) + strlen(text) + 2;
	}
	return len < field->size ? 0
				 : blx__error_set(error, BLX_EINVAL,
					   "%s: \"%s\" has %zu bytes, and must have fewer than %zu",
					   what, field->name, len, field->size);
}

void blx__dict_pack(const json_t *json, char *to)
{
	const char *last = "";

	for (size_t i = 0; i < json_object_size(json); i++) {
		const char *least = NULL;
		const char *text = "";
		const char *name;
		json_t *value;

		json_object_foreach((json_t *)(uintptr_t)json, name, value)
		{
			if (strcmp(name, last) > 0 && (least == NULL || strcmp(name, least) < 0)) {
				least = name;
				text = json_string_value(value);
			}
		}
		if (least != NULL) {
			to = stpcpy(stpcpy(to, least) + 1, text) + 1;
			last = least;
		}
	}
}

json_t *blx__dict_unpack(const char *dict)
{
	json_t *object = json_object();

	BLX__DICT_FOREACH (name, dict) {
		if (json_object_set_new(object, name, json_string(blx__dict_value(name))) != 0) {
			json_decref(object);
			return NULL;
		}
	}
	return object;
}

size_t blx__dict_len(const char *dict)
{
	const char *end = dict;

	while (*end != '\0') {
		end = blx__dict_value(blx__dict_value(end));
	}
	return (size_t)(end - dict);
}
