/* SPDX-License-Identifier: Apache-2.0 */
#include "desired.h"

#include "json_text.h"
#include "near.h"

#include <blixard/blixard.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *const service_fields[] = {"wanted", "unit", "command", "manager", "shared",
	"cpu", "memory", "priority", "group", "constraints", "stop_timeout", "failures_max", NULL};
static const char *const vm_fields[] = {"wanted", "config_hash", "cpu", "memory", "priority",
	"group", "constraints", "stop_timeout", "failures_max", "networks", "vsock_cid", "cid_pool",
	"disks", "home", NULL};

const struct section sections[SECTIONS] = {
	{"settings", "setting", "/:config", -1, NULL},
	{"services", "service", "/:services", BLX_RECORD_SERVICE, service_fields},
	{"vms", "vm", "/:vms", BLX_RECORD_VM, vm_fields},
};

int desired_refuse(char fault[DESIRED_FAULT_SIZE], int code, const char *format, ...)
{
	char text[DESIRED_FAULT_SIZE]; /* the fault itself may be an argument */
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	memcpy(fault, text, sizeof text);
	return code;
}

int desired_whole(
	int kind, const json_t *record, json_t **ret_whole, char fault[DESIRED_FAULT_SIZE])
{
	char *text = record != NULL ? json_dumps(record, JSON_COMPACT) : strdup("{}");
	blx_error error = BLX_ERROR_INIT;
	blx_record *parsed = NULL;
	char *whole = NULL;
	int rv = text != NULL ? blx_record_create(kind, text, strlen(text), &parsed, &error)
			      : BLX_ENOMEM;

	rv = rv != 0 ? rv : blx_record_json(parsed, NULL, &whole, &error);
	*ret_whole = rv == 0 ? json_loads(whole, 0, NULL) : NULL;
	free(text);
	blx_free(whole);
	blx_record_free(parsed);
	return *ret_whole != NULL
		       ? 0
		       : desired_refuse(fault, rv != 0 ? rv : BLX_ENOMEM, "%s", error.message);
}

void desired_drop_empty(json_t *list)
{
	const char *name;
	json_t *field;
	json_t *item;
	void *next;
	size_t i;

	json_array_foreach(list, i, item)
	{
		json_object_foreach_safe(item, next, name, field)
		{
			if (json_string_length(field) == 0 && json_array_size(field) == 0 &&
				json_integer_value(field) == 0 && !json_is_true(field)) {
				(void)json_object_del(item, name);
			}
		}
	}
}

/* The store keeps fields that it does not know, so a typing error would go unnoticed. */
static int check_names(json_t *object, const char *const *known, char fault[DESIRED_FAULT_SIZE])
{
	const char *name;
	json_t *value;

	if (!json_is_object(object)) {
		return desired_refuse(fault, BLX_EINVAL, "must be a JSON object");
	}
	json_object_foreach(object, name, value)
	{
		const char *meant;
		struct near near;
		size_t i;

		near_begin(&near, name, strlen(name));
		for (i = 0; known[i] != NULL && strcmp(known[i], name) != 0; i++) {
			near_try(&near, known[i]);
		}
		meant = near_best(&near);
		if (known[i] == NULL) {
			return desired_refuse(fault, BLX_EINVAL, "unknown field \"%.40s\"%s%s%s",
				name, meant != NULL ? "; did you mean \"" : "",
				meant != NULL ? meant : "", meant != NULL ? "\"?" : "");
		}
	}
	return 0;
}

static int check_items(const json_t *record, char fault[DESIRED_FAULT_SIZE])
{
	static const struct {
		const char *list;
		const char *fields[8];
	} lists[] = {{"constraints", {"kind", "key", "values", "limit"}},
		{"disks", {"path", "shared"}},
		{"networks", {"address", "vlan", "mac", "tap", "address_pool", "vlan_pool",
				     "mac_pool"}}};
	json_t *item;
	size_t i;
	size_t k;

	for (k = 0; k < sizeof lists / sizeof lists[0]; k++) {
		json_array_foreach(json_object_get(record, lists[k].list), i, item)
		{
			if (check_names(item, lists[k].fields, fault) != 0) {
				return desired_refuse(
					fault, BLX_EINVAL, "%s: %s", lists[k].list, fault);
			}
		}
	}
	return 0;
}

/* What blx_service_define() and blx_vm_define() check, and the store does not. */
static int check_values(const json_t *record, char fault[DESIRED_FAULT_SIZE])
{
	const char *program =
		json_string_value(json_array_get(json_object_get(record, "command"), 0));
	const json_t *wanted = json_object_get(record, "wanted");
	const char *state = json_is_string(wanted) ? json_string_value(wanted) : "";

	if (wanted != NULL && strcmp(state, "Running") != 0 && strcmp(state, "Stopped") != 0) {
		return desired_refuse(fault, BLX_EINVAL, "\"wanted\" must be Running or Stopped");
	}
	if (program != NULL && program[0] != '/') {
		return desired_refuse(fault, BLX_EINVAL,
			"\"%.80s\": the program must be an absolute path", program);
	}
	return 0;
}

static int take_record(
	const struct section *section, json_t *record, char fault[DESIRED_FAULT_SIZE])
{
	json_t *whole = NULL;
	const char *name;
	json_t *value;
	int rv = check_names(record, section->fields, fault);

	rv = rv != 0 ? rv : check_items(record, fault);
	rv = rv != 0 ? rv : check_values(record, fault);
	rv = rv != 0 ? rv : desired_whole(section->record, record, &whole, fault);
	json_object_foreach(record, name, value)
	{
		if (rv == 0 && json_object_set(record, name, json_object_get(whole, name)) != 0) {
			rv = desired_refuse(fault, BLX_ENOMEM, "out of memory");
		}
	}
	json_decref(whole);
	return rv;
}

static int take_setting(json_t *settings, const char *name, char fault[DESIRED_FAULT_SIZE])
{
	const json_t *value = json_object_get(settings, name);

	if (strcmp(name, "version") == 0) {
		return desired_refuse(fault, BLX_EINVAL, "only members write it");
	}
	if (json_is_integer(value) &&
		json_object_set_new(settings, name,
			json_sprintf("%lld", (long long)json_integer_value(value))) != 0) {
		return desired_refuse(fault, BLX_ENOMEM, "out of memory");
	}
	value = json_object_get(settings, name);
	return json_is_string(value) || json_is_null(value)
		       ? 0
		       : desired_refuse(fault, BLX_EINVAL, "must be a text, an integer or null");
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
		return desired_refuse(fault, BLX_EINVAL,
			"\"%s\" must be a JSON object, with a field for each name", section->name);
	}
	json_object_foreach(things, name, thing)
	{
		int rv = section->record < 0 ? take_setting(things, name, fault)
					     : take_record(section, thing, fault);

		if (!is_name(name)) {
			rv = desired_refuse(fault, BLX_EINVAL,
				"a name has 1 to 63 letters, digits and \"_.-@:\", and no leading "
				"dot");
		}
		if (rv != 0) {
			return desired_refuse(
				fault, rv, "%s %.64s: %s", section->kind, name, fault);
		}
	}
	return 0;
}

/* The order of a file changes neither the diff nor the id of its plan. Takes ownership of desired.
 */
static int sort(json_t *desired, json_t **ret_sorted, char fault[DESIRED_FAULT_SIZE])
{
	char *text = json_dumps(desired, JSON_COMPACT | JSON_SORT_KEYS);

	json_decref(desired);
	*ret_sorted = text != NULL ? json_loads(text, 0, NULL) : NULL;
	free(text);
	return *ret_sorted != NULL ? 0 : desired_refuse(fault, BLX_ENOMEM, "out of memory");
}

int desired_parse(
	const char *text, size_t len, json_t **ret_desired, char fault[DESIRED_FAULT_SIZE])
{
	const char *names[SECTIONS + 1] = {sections[0].name, sections[1].name, sections[2].name};
	const char *why = json_text_begin(&text, &len);
	json_error_t error;
	json_t *desired;
	size_t i;
	int rv;

	if (why != NULL) {
		return desired_refuse(fault, BLX_EINVAL, "line 1: %s", why);
	}
	desired = json_loadb(text, len, JSON_REJECT_DUPLICATES, &error);
	if (desired == NULL) {
		return desired_refuse(
			fault, BLX_EINVAL, "line %d: invalid JSON: %s", error.line, error.text);
	}
	rv = check_names(desired, names, fault);
	for (i = 0; rv == 0 && i < SECTIONS; i++) {
		rv = take_section(&sections[i], json_object_get(desired, names[i]), fault);
	}
	if (rv != 0) {
		json_decref(desired);
		return rv;
	}
	return sort(desired, ret_desired, fault);
}
