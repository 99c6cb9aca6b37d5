/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/desired.h"

#include "ops/base/json_text.h"
#include "core/base/spelling/near.h"

#include <blixard/blixard.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const struct section blx__apply_sections[SECTIONS] = {
	{"settings", "setting", "/:config", -1},
	{"services", "service", "/:services", BLX_RECORD_SERVICE},
	{"vms", "vm", "/:vms", BLX_RECORD_VM},
};

int blx__desired_refuse(char fault[DESIRED_FAULT_SIZE], int code, const char *format, ...)
{
	char text[DESIRED_FAULT_SIZE]; /* the fault itself may be an argument */
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	memcpy(fault, text, sizeof text);
	return code;
}

static json_t *desired_defaults(int kind, const char *field)
{
	char *text = NULL;
	json_t *defaults = blx_definition_defaults(kind, field, &text, NULL) == 0
				   ? json_loads(text, 0, NULL)
				   : NULL;

	blx_free(text);
	return defaults;
}

/* Suggests the field of known that a typing error means. */
static int check_names(json_t *object, json_t *known, char fault[DESIRED_FAULT_SIZE])
{
	const char *name;
	json_t *value;

	if (known == NULL) {
		return blx__desired_refuse(fault, BLX_ENOMEM, "out of memory");
	}
	if (!json_is_object(object)) {
		return blx__desired_refuse(fault, BLX_EINVAL, "must be a JSON object");
	}
	json_object_foreach(object, name, value)
	{
		const char *meant;
		struct near near;

		if (json_object_get(known, name) != NULL) {
			continue;
		}
		near_begin(&near, name, strlen(name));
		json_object_foreach(known, meant, value)
		{
			near_try(&near, meant);
		}
		meant = near_best(&near);
		return blx__desired_refuse(fault, BLX_EINVAL, "unknown field \"%.40s\"%s%s%s", name,
			meant != NULL ? "; did you mean \"" : "", meant != NULL ? meant : "",
			meant != NULL ? "\"?" : "");
	}
	return 0;
}

static int check_items(
	int kind, const char *field, const json_t *list, char fault[DESIRED_FAULT_SIZE])
{
	json_t *known = json_array_size(list) > 0 ? desired_defaults(kind, field) : NULL;
	int rv = 0;

	/* The library refuses all that passes here. */
	for (size_t i = 0; rv == 0 && known != NULL && i < json_array_size(list); i++) {
		rv = check_names(json_array_get(list, i), known, fault);
	}
	json_decref(known);
	return rv == 0 ? 0 : blx__desired_refuse(fault, rv, "%s: %s", field, fault);
}

static int take_record(
	const struct section *section, json_t *record, char fault[DESIRED_FAULT_SIZE])
{
	json_t *known = desired_defaults(section->record, NULL);
	int rv = check_names(record,
		json_object_set_new(known, "wanted", json_null()) == 0 ? known : NULL, fault);
	const char *name;
	json_t *value;

	json_decref(known);
	json_object_foreach(record, name, value)
	{
		rv = rv != 0 ? rv : check_items(section->record, name, value, fault);
	}
	return rv;
}

static int take_setting(json_t *settings, const char *name, char fault[DESIRED_FAULT_SIZE])
{
	const json_t *value = json_object_get(settings, name);

	if (strcmp(name, "version") == 0) {
		return blx__desired_refuse(fault, BLX_EINVAL, "only members write it");
	}
	if (json_is_integer(value) &&
		json_object_set_new(settings, name,
			json_sprintf("%lld", (long long)json_integer_value(value))) != 0) {
		return blx__desired_refuse(fault, BLX_ENOMEM, "out of memory");
	}
	value = json_object_get(settings, name);
	return json_is_string(value) || json_is_null(value)
		       ? 0
		       : blx__desired_refuse(
				 fault, BLX_EINVAL, "must be a text, an integer or null");
}

/* Such a name needs no escape in a path, and is valid in a unit's name. */
static bool is_name(const char *name)
{
	size_t len =
		strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-@:");

	return len > 0 && len < BLX_NAME_SIZE && name[len] == '\0' && name[0] != '.';
}

static int take_section(
	const struct section *section, json_t *things, char fault[DESIRED_FAULT_SIZE])
{
	const char *name;
	json_t *thing;

	if (things != NULL && !json_is_object(things)) {
		return blx__desired_refuse(fault, BLX_EINVAL,
			"\"%s\" must be a JSON object, with a field for each name", section->name);
	}
	json_object_foreach(things, name, thing)
	{
		int rv = section->record < 0 ? take_setting(things, name, fault)
					     : take_record(section, thing, fault);

		if (!is_name(name)) {
			rv = blx__desired_refuse(fault, BLX_EINVAL,
				"a name has 1 to 63 letters, digits and \"_.-@:\", and no leading "
				"dot");
		}
		if (rv != 0) {
			return blx__desired_refuse(
				fault, rv, "%s %.64s: %s", section->kind, name, fault);
		}
	}
	return 0;
}

/* The order of a file changes neither the diff nor the id of its plan. Takes ownership of desired.
 */
static int sort(json_t *desired, json_t **ret_sorted, char fault[DESIRED_FAULT_SIZE])
{
	char *text = blx__json_text_dump(desired, JSON_COMPACT | JSON_SORT_KEYS);

	json_decref(desired);
	*ret_sorted = text != NULL ? json_loads(text, 0, NULL) : NULL;
	free(text);
	return *ret_sorted != NULL ? 0 : blx__desired_refuse(fault, BLX_ENOMEM, "out of memory");
}

int blx__desired_parse(
	const char *text, size_t len, json_t **ret_desired, char fault[DESIRED_FAULT_SIZE])
{
	const char *why = blx__json_text_begin(&text, &len);
	json_error_t error;
	json_t *desired;
	json_t *names;
	size_t i;
	int rv;

	if (why != NULL) {
		return blx__desired_refuse(fault, BLX_EINVAL, "line 1: %s", why);
	}
	desired = json_loadb(text, len, JSON_REJECT_DUPLICATES, &error);
	if (desired == NULL) {
		return blx__desired_refuse(
			fault, BLX_EINVAL, "line %d: invalid JSON: %s", error.line, error.text);
	}
	names = json_pack("{s:n, s:n, s:n}", blx__apply_sections[0].name,
		blx__apply_sections[1].name, blx__apply_sections[2].name);
	rv = check_names(desired, names, fault);
	json_decref(names);
	for (i = 0; rv == 0 && i < SECTIONS; i++) {
		rv = take_section(&blx__apply_sections[i],
			json_object_get(desired, blx__apply_sections[i].name), fault);
	}
	if (rv != 0) {
		json_decref(desired);
		return rv;
	}
	return sort(desired, ret_desired, fault);
}
