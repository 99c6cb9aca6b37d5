/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/copies.h"

#include "ops/apply/definition.h"
#include "ops/base/json.h"
#include "ops/base/json_text.h"

#include <blixard/parse.h>
#include <blixard/record.h>
#include <stdlib.h>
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

/* The library parses the spelling of a value. Returns 0 or the code of the reported error. */
static int scalar_read(struct syntax *syntax, const char *name, json_t *fields,
	const struct node *key, const struct node *value)
{
	if (blx__node_is_null(value)) {
		return 0;
	}
	if (blx__node_text(value) == NULL) {
		return blx__syntax_refuse(syntax, key->line,
			"deployment %.64s: %.40s: must be a single value, but is %s", name,
			key->text, blx__node_what(value));
	}
	return json_object_set_new(fields, key->text, json_string(value->text)) == 0
		       ? 0
		       : blx__problems_no_memory(syntax->problems);
}

static int update_read(
	struct syntax *syntax, const char *name, json_t *fields, const struct node *map)
{
	json_t *update;
	int rv = 0;

	if (blx__node_is_null(map)) {
		return 0;
	}
	if (map->kind != NODE_MAP) {
		return blx__syntax_refuse(syntax, map->line,
			"deployment %.64s: update: must be a mapping such as {parallel: 2}, but is "
			"%s",
			name, blx__node_what(map));
	}
	update = json_object();
	for (size_t i = 0; rv == 0 && i < map->count; i += 2) {
		rv = scalar_read(syntax, name, update, map->items[i], map->items[i + 1]);
	}
	return json_object_set_new(fields, "update", update) == 0 || rv != 0
		       ? rv
		       : blx__problems_no_memory(syntax->problems);
}

/* Reads the deployment's own fields, and appends the others to service. */
static int split(
	struct syntax *syntax, const struct node *const pair[2], json_t *own, struct node *service)
{
	const struct node *map = pair[1];
	int code = 0;

	for (size_t i = 0; i < map->count; i += 2) {
		struct node *key = map->items[i];
		struct node *value = map->items[i + 1];
		int rv;

		if (!is_own_key(key->text)) {
			rv = blx__node_append(syntax, service, key);
			rv = rv != 0 ? rv : blx__node_append(syntax, service, value);
			if (rv != 0) {
				return rv;
			}
		} else if (strcmp(key->text, "update") == 0) {
			rv = update_read(syntax, pair[0]->text, own, value);
		} else {
			rv = scalar_read(syntax, pair[0]->text, own, key, value);
		}
		code = code != 0 ? code : rv;
	}
	return code;
}

int blx__copies_read(struct syntax *syntax, const struct section *section, json_t *shape,
	const struct node *const pair[2], char **ret_text)
{
	struct node *service = blx__node_create(syntax, NODE_MAP, pair[1]->line, "", 0);
	json_t *own =
		section->record == BLX_RECORD_VM ? json_pack("{s:b}", "vm", 1) : json_object();
	json_t *fields = NULL;
	char *text = NULL;
	int rv = service != NULL ? split(syntax, pair, own, service) : BLX_ENOMEM;

	if (rv != BLX_ENOMEM) {
		int code = blx__definition_read(
			syntax, section, shape, (const struct node *[]){pair[0], service}, &text);

		rv = rv != 0 ? rv : code;
	}
	if (rv == 0) {
		fields = json_loads(text, 0, NULL);
		*ret_text = json_object_update(fields, own) == 0
				    ? blx__json_text_dump(fields, JSON_COMPACT)
				    : NULL;
		rv = *ret_text != NULL ? 0 : blx__problems_no_memory(syntax->problems);
	}
	free(text);
	json_decref(fields);
	json_decref(own);
	return rv;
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
	for (size_t i = 0; rv == 0 && i < sizeof names / sizeof names[0]; i++) {
		json_t *field = json_object_get(record, names[i]);

		rv = field != NULL ? json_object_set(fields, names[i], field) : 0;
	}
	text = rv == 0 ? blx__json_text_dump(fields, JSON_COMPACT) : NULL;
	json_decref(record);
	return text;
}

/* ---- to a file -------------------------------------------------------------------- */

/* A file must give a duration its unit. */
static json_t *update_value_shown(const char *name, json_t *value)
{
	bool is_duration = strcmp(name, "healthy_for") == 0 || strcmp(name, "deadline") == 0 ||
			   strcmp(name, "shutdown_delay") == 0;
	char text[BLX_QUANTITY_SIZE];

	return is_duration && json_is_integer(value) &&
			       blx_format_quantity((uint64_t)json_integer_value(value),
				       BLX_QUANTITY_DURATION, text) == 0
		       ? json_string(text)
		       : json_incref(value);
}

json_t *blx__copies_shown(json_t *shown, const json_t *definition)
{
	json_t *copies = json_object_get(definition, "copies");
	json_t *update = json_object();
	const char *name;
	json_t *value;
	int rv = copies != NULL ? json_object_set(shown, "copies", copies) : 0;

	json_object_foreach(json_object_get(definition, "update"), name, value)
	{
		rv |= json_object_set_new(update, name, update_value_shown(name, value));
	}
	if (json_object_size(update) > 0) {
		rv |= json_object_set(shown, "update", update);
	}
	json_decref(update);
	if (rv != 0) {
		json_decref(shown);
		return NULL;
	}
	return shown;
}
