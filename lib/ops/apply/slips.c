/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/slips_impl.h"

#include "ops/apply/file_entry.h"
#include "ops/apply/files.h"
#include "ops/apply/jobs.h"
#include "ops/base/json.h"

#include <blixard/parse.h>
#include <blixard/record.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The fields whose keys are names that the author chooses. */
static const char *const free_mappings[] = {"env", "ports", "secrets", "files", NULL};

void blx__slip_warn(const struct search *search, const struct node *node, const char *format, ...)
{
	char message[BLX_ERROR_MESSAGE_SIZE];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(message, sizeof message, format, args);
	va_end(args);
	blx__problems_warn(search->syntax->problems,
		(struct place){search->syntax->file, node->line}, "%s %s: %s",
		search->section->kind, search->name, message);
}

/* Returns NULL if the map lacks the key. map may be NULL, or of any kind. */
static const struct node *value_of(const struct node *map, const char *key)
{
	for (size_t i = 0; map != NULL && map->kind == NODE_MAP && i < map->count; i += 2) {
		if (strcmp(map->items[i]->text, key) == 0) {
			return map->items[i + 1];
		}
	}
	return NULL;
}

/* Likewise, and also if the field has no value. */
static const struct node *field_of(const struct node *map, const char *name)
{
	const struct node *value = value_of(map, name);

	return value != NULL && !blx__node_is_null(value) &&
			       (value->count > 0 || value->text[0] != '\0')
		       ? value
		       : NULL;
}

static bool is_free_mapping(const char *name)
{
	for (size_t i = 0; free_mappings[i] != NULL; i++) {
		if (strcmp(free_mappings[i], name) == 0) {
			return true;
		}
	}
	return false;
}

static bool is_section(const char *name)
{
	for (size_t i = 0; i < SECTIONS; i++) {
		if (strcmp(blx__apply_sections[i].name, name) == 0) {
			return true;
		}
	}
	return false;
}

static bool is_field(const json_t *shape, const char *name)
{
	return json_object_get(shape, name) != NULL || strcmp(name, "on") == 0;
}

/* In YAML, quotes say that a key is meant as a name. */
static bool is_bare(const struct search *search, const struct node *key)
{
	return key->kind == NODE_PLAIN || search->syntax->is_json;
}

/* ---- levels ----------------------------------------------------------------------- */

/* A port "check", or a secret "env", has a value that the field of this name could not have. row
 * may be NULL. */
static bool fits_only_mapping(const char *field, const json_t *row, const struct node *value)
{
	bool needs_pairs =
		blx__field_is(row, "type", "map") || blx__field_is(row, "type", "object");

	if (blx__field_has_file_entries(field) && value->kind == NODE_MAP) {
		struct file_entry entry;

		return blx__file_entry_read(field, value, &entry) == NULL;
	}
	if (strcmp(field, "files") == 0) {
		return strncmp(value->text, FILES_PREFIX, strlen(FILES_PREFIX)) == 0;
	}
	return (strcmp(field, "ports") == 0 || strcmp(field, "secrets") == 0) && needs_pairs &&
	       value->text[0] != '\0' && strchr(value->text, '=') == NULL;
}

/* A field that is indented too far becomes a key of the mapping above it. owner is the mapping that
 * the field would belong to, and shape has its fields. */
static void search_mapping(const struct search *search, const char *field, const struct node *owner,
	const json_t *shape)
{
	const struct node *map = value_of(owner, field);

	for (size_t i = 0; map != NULL && map->kind == NODE_MAP && i < map->count; i += 2) {
		const struct node *key = map->items[i];

		if (!is_bare(search, key) || !is_field(shape, key->text) ||
			value_of(owner, key->text) != NULL ||
			fits_only_mapping(
				field, json_object_get(shape, key->text), map->items[i + 1])) {
			continue;
		}
		blx__slip_warn(search, key, "%s: \"%s\" is the name of a field; %s", field,
			key->text,
			search->syntax->is_json
				? "move it out of these braces, or set the field too, if only to "
				  "null"
				: "indent it less, or quote it if it belongs there");
	}
}

/* Returns whether the definition would also be a value of the field that it is named after. */
static bool is_value_of_field(const char *field, const struct node *definition)
{
	bool is_check = strcmp(field, "check") == 0;

	for (size_t i = 0; i < definition->count; i += 2) {
		const char *key = definition->items[i]->text;
		bool runs = strcmp(key, "command") == 0;

		if (is_check ? !runs && strcmp(key, "timeout") != 0
			     : runs || strcmp(key, "unit") == 0 || strcmp(key, "wanted") == 0 ||
					blx__node_text(definition->items[i + 1]) == NULL) {
			return false;
		}
	}
	return definition->count > 0 && (is_check || is_free_mapping(field));
}

static void search_level(
	const struct search *search, const struct node *name, const struct node *definition)
{
	if (!is_bare(search, name)) {
		return;
	}
	if (definition->kind == NODE_EMPTY && is_field(search->shape, name->text)) {
		blx__slip_warn(search, name,
			"this is the name of a field; indent it further, or write %s: {}",
			name->text);
	} else if (is_field(search->shape, name->text) &&
		   is_value_of_field(name->text, definition)) {
		blx__slip_warn(search, name, "this is the name of a field; %s",
			search->syntax->is_json
				? "move it into the entry above, or give it a further field"
				: "indent it further, or quote the name");
	} else if (definition->count == 0 && is_section(name->text) &&
		   !is_field(search->shape, name->text)) {
		blx__slip_warn(search, name,
			"this is the name of a section; move it to the top level, or give it a "
			"field");
	} else if (strncmp(name->text, "x-", 2) == 0 && definition->is_aliased) {
		blx__slip_warn(search, name,
			"this defines a %s; \"x-\" keys are ignored only at the top level",
			search->section->kind);
	} else if (definition->kind == NODE_EMPTY && blx__section_has_jobs(search->section)) {
		blx__slip_warn(search, name,
			"it has no fields, so the unit %s.service runs at once; write {} if that "
			"is meant",
			name->text);
	}
}

/* ---- units ------------------------------------------------------------------------ */

bool blx__name_is_of_unit(const char *name)
{
	static const char *const suffixes[] = {
		".service", ".socket", ".timer", ".target", ".mount", ".path"};
	const char *suffix = strrchr(name, '.');

	for (size_t i = 0; suffix != NULL && i < sizeof suffixes / sizeof suffixes[0]; i++) {
		if (strcmp(suffix, suffixes[i]) == 0) {
			return true;
		}
	}
	return false;
}

static void search_unit(
	const struct search *search, const struct node *name, const struct node *definition)
{
	const struct node *unit = field_of(definition, "unit");
	const struct node *command = value_of(definition, "command");
	const char *suffix = strrchr(name->text, '.');

	if (unit != NULL && strstr(unit->text, "@.") != NULL &&
		value_of(definition, "copies") == NULL) {
		blx__slip_warn(search, unit,
			"unit: %.80s is a template, which cannot start; name an instance behind "
			"the \"@\"",
			unit->text);
	} else if (unit == NULL && blx__name_is_of_unit(name->text)) {
		bool is_service = strcmp(suffix, ".service") == 0;

		blx__slip_warn(search, name, "its unit is %s.service; for the unit %s, %s %.*s",
			name->text, name->text, is_service ? "name the service" : "write unit:",
			(int)(is_service ? (size_t)(suffix - name->text) : strlen(name->text)),
			name->text);
	} else if (unit == NULL && command != NULL && command->kind == NODE_LIST &&
		   command->count == 0 && field_of(definition, "manager") == NULL) {
		blx__slip_warn(search, command,
			"command: the list is empty, so it runs the installed unit %s.service; "
			"remove the field if that is meant",
			name->text);
	}
}

/* ---- constraints ------------------------------------------------------------------ */

static void search_constraint(const struct search *search, const struct node *map)
{
	static const char *const kinds[] = {"node", "not-node", "capability", "apart-from",
		"together-with", "tolerate", "label-in", "label-not-in", "label-exists",
		"label-absent", "max-per-node", "spread", NULL};
	enum { FIRST_WITH_KEY = 6, FIRST_WITHOUT_VALUES = 8, FIRST_WITH_LIMIT = 10 };
	const struct node *kind = field_of(map, "kind");
	const struct node *key = field_of(map, "key");
	const struct node *values = field_of(map, "values");
	const struct node *limit = field_of(map, "limit");
	size_t at;

	if (kind == NULL || blx_parse_name(kind->text, kinds, &at, NULL) != 0) {
		return;
	}
	/* Without the field that it needs, the constraint gets an error instead. */
	if (key != NULL && values != NULL && at < FIRST_WITH_KEY) {
		blx__slip_warn(search, key, "constraints: %s ignores \"key\"", kinds[at]);
	} else if (key != NULL && values != NULL && at >= FIRST_WITHOUT_VALUES) {
		blx__slip_warn(search, values, "constraints: %s ignores \"values\"", kinds[at]);
	} else if (limit != NULL && strcmp(limit->text, "0") != 0 && at < FIRST_WITH_LIMIT) {
		blx__slip_warn(search, limit, "constraints: %s ignores \"limit\"", kinds[at]);
	} else if (key != NULL && strchr(key->text, '=') != NULL && at >= FIRST_WITH_KEY &&
		   at < FIRST_WITH_LIMIT) {
		blx__slip_warn(search, key,
			"constraints: key \"%.60s\": no label has \"=\" in its name; the value "
			"belongs in \"values\"",
			key->text);
	}
}

static bool list_has(const struct node *list, const char *word)
{
	for (size_t i = 0; i < list->count; i++) {
		if (strcmp(list->items[i]->text, word) == 0) {
			return true;
		}
	}
	return list->count == 0 && strstr(list->text, word) != NULL;
}

/* Returns whether no name is in both. A single value may have several, so it is only searched. */
static bool are_disjoint(const struct node *a, const struct node *b)
{
	for (size_t i = 0; i < a->count; i++) {
		if (list_has(b, a->items[i]->text)) {
			return false;
		}
	}
	return a->count > 0 || (strpbrk(a->text, ", ") == NULL && !list_has(b, a->text));
}

static const char *text_of(const struct node *map, const char *field)
{
	const struct node *value = field_of(map, field);

	return value != NULL ? value->text : "";
}

/* People write two constraints for "this node or that one", but both must hold. */
static void search_alternatives(const struct search *search, const struct node *list, size_t at)
{
	const struct node *own = list->items[at];
	const struct node *values = field_of(own, "values");
	const char *kind = text_of(own, "kind");

	if (values == NULL || (strcmp(kind, "node") != 0 && strcmp(kind, "label-in") != 0)) {
		return;
	}
	for (size_t i = 0; i < at; i++) {
		const struct node *other = list->items[i];

		if (strcmp(text_of(other, "kind"), kind) == 0 &&
			strcmp(text_of(other, "key"), text_of(own, "key")) == 0 &&
			field_of(other, "values") != NULL &&
			are_disjoint(values, field_of(other, "values"))) {
			blx__slip_warn(search, own,
				"constraints: no node fits both this %s and that of line %zu; for "
				"alternatives, list all values in one",
				kind, other->line);
			return;
		}
	}
}

static void search_constraints(const struct search *search, const struct node *list)
{
	for (size_t i = 0; i < list->count; i++) {
		const struct node *values = field_of(list->items[i], "values");

		search_constraint(search, list->items[i]);
		search_alternatives(search, list, i);
		if (values != NULL && values->count > 0 && list_has(values, "")) {
			blx__slip_warn(search, values, "constraints: a value is empty");
		}
	}
}

/* ---- entries and files ------------------------------------------------------------ */

static void search_check(const struct search *search, const struct node *check)
{
	const struct node *command = value_of(check, "command");

	search_mapping(search, "headers", check,
		json_object_get(json_object_get(search->shape, "check"), "fields"));
	if (command != NULL && command->kind == NODE_LIST && command->count == 0 &&
		check->count == 2) {
		blx__slip_warn(search, command,
			"check: command: the list is empty, so nothing is checked");
	}
}

/* data may be NULL. */
static void search_data(const struct search *search, const struct node *data)
{
	char text[BLX_ERROR_MESSAGE_SIZE];

	if (data != NULL && blx__data_has_slip(data, text)) {
		blx__slip_warn(search, data, "data: %s", text);
	}
}

static bool has_auto_port(const struct node *definition)
{
	const struct node *ports = value_of(definition, "ports");
	bool has = ports != NULL && strstr(ports->text, "=auto") != NULL;

	for (size_t i = 1; ports != NULL && i < ports->count; i += 2) {
		has = has || strcmp(ports->items[i]->text, "auto") == 0 ||
		      strcmp(ports->items[i]->text, "0") == 0;
	}
	return has;
}

/* Other tools mean the group of a process by that word. */
static void search_group(const struct search *search, const struct node *definition)
{
	const struct node *group = field_of(definition, "group");

	if (group != NULL && group->kind == NODE_PLAIN && field_of(definition, "user") != NULL &&
		value_of(definition, "groups") == NULL &&
		field_of(definition, "constraints") == NULL) {
		blx__problems_advise(search->syntax->problems,
			(struct place){search->syntax->file, group->line},
			"%s %s: group: this is for placement, and the process does not get it; "
			"write "
			"\"groups: [%.32s]\" for that, or quote the name",
			search->section->kind, search->name, group->text);
	}
}

static void search_low_ports(const struct search *search, const struct node *definition)
{
	const struct node *ports = field_of(definition, "ports");
	const struct node *user = field_of(definition, "user");
	bool is_root = user != NULL ? strcmp(user->text, "root") == 0
				    : field_of(definition, "program") == NULL;

	if (is_root || ports == NULL || ports->kind != NODE_MAP ||
		value_of(definition, "privileged_ports") != NULL) {
		return;
	}
	for (size_t i = 1; i < ports->count; i += 2) {
		unsigned long number = strtoul(ports->items[i]->text, NULL, 10);

		if (number > 0 && number < 1024) {
			blx__problems_advise(search->syntax->problems,
				(struct place){search->syntax->file, ports->items[i]->line},
				"%s %s: ports: only root may listen on %lu; add "
				"\"privileged_ports: true\", or false if the hosts permit it",
				search->section->kind, search->name, number);
			return;
		}
	}
}

static bool has_mapping(const struct node *sources)
{
	bool has = false;

	for (size_t i = 1; sources != NULL && i < sources->count; i += 2) {
		has = has || sources->items[i]->kind == NODE_MAP;
	}
	return has;
}

static bool has_files_dir(const struct node *definition)
{
	return field_of(definition, "reload") != NULL ||
	       field_of(definition, "file_options") != NULL ||
	       has_mapping(field_of(definition, "files")) ||
	       has_mapping(field_of(definition, "secrets"));
}

void blx__slips_warn(struct syntax *syntax, const struct section *section, const json_t *shape,
	const struct node *name, const struct node *definition)
{
	const struct search search = {syntax, section, shape, name->text, has_auto_port(definition),
		has_files_dir(definition), field_of(definition, "state_directory") != NULL,
		value_of(definition, "ports"), value_of(definition, "env")};
	const struct node *env = field_of(definition, "env");
	const struct node *check = field_of(definition, "check");
	const struct node *constraints = field_of(definition, "constraints");

	search_level(&search, name, definition);
	for (size_t i = 0; free_mappings[i] != NULL; i++) {
		search_mapping(&search, free_mappings[i], definition, shape);
	}
	blx__slips_of_fields(&search, "", shape, definition);
	if (section->record == BLX_RECORD_SERVICE) {
		search_unit(&search, name, definition);
		search_group(&search, definition);
		search_low_ports(&search, definition);
	}
	if (env != NULL) {
		blx__slips_of_env(&search, env);
	}
	if (check != NULL) {
		search_check(&search, check);
	}
	search_data(&search, value_of(definition, "data"));
	if (constraints != NULL) {
		search_constraints(&search, constraints);
	}
}

void blx__slips_warn_of_node(
	struct syntax *syntax, const struct node *name, const struct node *fields)
{
	const struct search search = {.syntax = syntax,
		.section = &blx__apply_sections[SECTION_NODES],
		.name = name->text};
	json_t *shape = json_pack("{s:{s:s}}", "fence_options", "type", "map");

	blx__slips_of_fields(&search, "", shape, fields);
	json_decref(shape);
}

void blx__slips_warn_of_ignored(
	struct syntax *syntax, const struct node *name, const struct node *value)
{
	for (size_t i = 0; value->kind == NODE_MAP && !value->is_aliased && i < value->count;
		i += 2) {
		const struct node *key = value->items[i];

		if (is_section(key->text) && value->items[i + 1]->kind == NODE_MAP &&
			!value->items[i + 1]->is_aliased) {
			blx__problems_warn(syntax->problems,
				(struct place){syntax->file, key->line},
				"\"%s\" is below %.64s, so it is ignored; move it to the top level",
				key->text, name->text);
		}
	}
}
