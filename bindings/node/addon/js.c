/* SPDX-License-Identifier: Apache-2.0 */
#include "js.h"

#include <stdlib.h>
#include <string.h>

/* Makes a call of Node-API, unless an earlier one has failed. */
#define TRY(js, function, ...) (!(js)->has_failed && js_check(js, function((js)->env, __VA_ARGS__)))

bool js_check(struct js *js, napi_status status)
{
	js->has_failed = js->has_failed || status != napi_ok;
	return !js->has_failed;
}

void strings_free(struct strings *strings)
{
	while (strings != NULL) {
		struct strings *next = strings->next;

		free(strings);
		strings = next;
	}
}

/* ---- from JavaScript ------------------------------------------------------------ */

napi_value js_get(struct js *js, const char *name)
{
	napi_valuetype type = napi_undefined;
	napi_value value = NULL;

	return TRY(js, napi_get_named_property, js->given, name, &value) &&
			       TRY(js, napi_typeof, value, &type) && type != napi_undefined &&
			       type != napi_null
		       ? value
		       : NULL;
}

const char *js_to_string(struct js *js, napi_value value)
{
	struct strings *string;
	size_t len = 0;

	if (value == NULL || !TRY(js, napi_get_value_string_utf8, value, NULL, 0, &len)) {
		return NULL;
	}
	string = malloc(sizeof *string + len + 1);
	if (string == NULL) {
		js->has_failed = true;
		return NULL;
	}
	string->next = js->strings;
	js->strings = string;
	return TRY(js, napi_get_value_string_utf8, value, string->text, len + 1, &len)
		       ? string->text
		       : NULL;
}

const char *js_get_string(struct js *js, const char *name)
{
	return js_to_string(js, js_get(js, name));
}

struct bytes js_get_bytes(struct js *js, const char *name)
{
	napi_value value = js_get(js, name);
	struct bytes bytes = {NULL, 0};

	(void)(value != NULL && TRY(js, napi_get_buffer_info, value, &bytes.data, &bytes.len));
	return bytes;
}

bool js_get_flag(struct js *js, const char *name)
{
	napi_value value = js_get(js, name);
	bool flag = false;

	return value != NULL && TRY(js, napi_get_value_bool, value, &flag) && flag;
}

int64_t js_get_number(struct js *js, const char *name)
{
	napi_value value = js_get(js, name);
	int64_t number = 0;

	return value != NULL && TRY(js, napi_get_value_int64, value, &number) ? number : 0;
}

uint64_t js_get_bigint(struct js *js, const char *name)
{
	napi_value value = js_get(js, name);
	uint64_t number = 0;
	bool is_lossless;

	return value != NULL && TRY(js, napi_get_value_bigint_uint64, value, &number, &is_lossless)
		       ? number
		       : 0;
}

void *js_get_pointer(struct js *js, const char *name)
{
	return (void *)(uintptr_t)js_get_bigint(js, name);
}

uint32_t js_length(struct js *js, napi_value array)
{
	uint32_t length = 0;

	return TRY(js, napi_get_array_length, array, &length) ? length : 0;
}

napi_value js_item(struct js *js, napi_value array, uint32_t index)
{
	napi_value item = NULL;

	return TRY(js, napi_get_element, array, index, &item) ? item : NULL;
}

/* ---- to JavaScript -------------------------------------------------------------- */

napi_value js_null(struct js *js)
{
	napi_value made = NULL;

	return TRY(js, napi_get_null, &made) ? made : NULL;
}

napi_value js_flag(struct js *js, bool value)
{
	napi_value made = NULL;

	return TRY(js, napi_get_boolean, value, &made) ? made : NULL;
}

napi_value js_number(struct js *js, int64_t value)
{
	napi_value made = NULL;

	return TRY(js, napi_create_int64, value, &made) ? made : NULL;
}

napi_value js_bigint(struct js *js, uint64_t value)
{
	napi_value made = NULL;

	return TRY(js, napi_create_bigint_uint64, value, &made) ? made : NULL;
}

napi_value js_string(struct js *js, const char *text)
{
	napi_value made = NULL;

	return TRY(js, napi_create_string_utf8, text, strlen(text), &made) ? made : NULL;
}

napi_value js_bytes(struct js *js, bool exists, const void *data, size_t len)
{
	napi_value made = NULL;

	if (!exists) {
		return js_null(js);
	}
	return TRY(js, napi_create_buffer_copy, len, len > 0 ? data : "", NULL, &made) ? made
										       : NULL;
}

napi_value js_path(struct js *js, const char *text)
{
	return js_bytes(js, true, text, text != NULL ? strlen(text) : 0);
}

napi_value js_array(struct js *js)
{
	napi_value made = NULL;

	return TRY(js, napi_create_array, &made) ? made : NULL;
}

void js_set_item(struct js *js, napi_value array, size_t index, napi_value value)
{
	(void)TRY(js, napi_set_element, array, (uint32_t)index, value);
}

napi_value js_object(struct js *js, const struct property *properties)
{
	napi_value made = NULL;

	(void)TRY(js, napi_create_object, &made);
	for (; properties->name != NULL; properties++) {
		(void)TRY(js, napi_set_named_property, made, properties->name, properties->value);
	}
	return made;
}

napi_value js_error(struct js *js, int code, const blx_error *error)
{
	return JS_OBJECT(js, {"code", js_number(js, code)},
		{"outcome", js_number(js, error->outcome)},
		{"revision", js_bigint(js, error->revision)},
		{"message", js_string(js, error->message)});
}

napi_value js_event(struct js *js, const blx_event *event)
{
	return JS_OBJECT(js, {"kind", js_number(js, event->kind)},
		{"path", js_path(js, event->path)},
		{"data",
			js_bytes(js, event->kind == BLX_EVENT_PUT, event->value, event->value_len)},
		{"revision", js_bigint(js, event->revision)});
}
