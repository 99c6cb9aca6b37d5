/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/copies.h"

#include "ops/base/json.h"
#include "ops/base/json_text.h"

#include <string.h>

/* ---- from a file ------------------------------------------------------------------ */

static bool is_own_key(const char *key)
{
	return strcmp(key, "copies") == 0 || strcmp(key, "update") == 0;
}

bool blx__copies_are_in(const struct node *definition)
{
	for (size_t i = 0; definition->kind == NODE_MAP && i < definition->count; i += 2) {
		if (is_own_key(definition->items[i]->text)) {
			return true;
		}
	}
	return false;
}

/* ---- from the cluster ------------------------------------------------------------- */

bool blx__copies_is_copy(const json_t *value)
{
	const char *text = json_string_value(value);
	json_t *record = text != NULL && strstr(text, "copy_digest") != NULL
				 ? json_loads(text, 0, NULL)
				 : NULL;
	bool is = json_integer_value(json_object_get(record, "copy_digest")) > 0 &&
		  blx__field_string(record, "copy_of")[0] != '\0';

	json_decref(record);
	return is;
}

size_t blx__copies_section(const char *definition)
{
	json_t *fields = definition != NULL ? json_loads(definition, 0, NULL) : NULL;
	bool is_vm = json_is_true(json_object_get(fields, "vm"));

	json_decref(fields);
	return is_vm ? SECTION_VMS : SECTION_SERVICES;
}

char *blx__copies_definition(const json_t *value)
{
	static const char *const names[] = {"copies", "wanted", "update"};
	json_t *record = json_loads(json_string_value(value), 0, NULL);
	json_t *versions = json_object_get(record, "versions");
	json_t *fields = json_object_get(
		json_array_get(versions, json_array_size(versions) - 1), "template");
	int rv = json_is_object(fields) ? 0 : -1;
	char *text;

	(void)json_object_del(fields, "restart");
	(void)json_object_del(fields, "reloaded");
	for (size_t i = 0; rv == 0 && i < sizeof names / sizeof names[0]; i++) {
		json_t *field = json_object_get(record, names[i]);

		rv = field != NULL ? json_object_set(fields, names[i], field) : 0;
	}
	text = rv == 0 ? blx__json_text_dump(fields, JSON_COMPACT) : NULL;
	json_decref(record);
	return text;
}
