/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/slips.h"

#include <blixard/parse.h>
#include <blixard/record.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

struct search {
	struct syntax *syntax;
	const struct section *section;
	const char *name;
};

__attribute__((format(printf, 3, 4))) static void search_warn(
	const struct search *search, const struct node *node, const char *format, ...)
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

/* Returns NULL if the map lacks the field, or the field has no value. */
static const struct node *field_of(const struct node *map, const char *name)
{
	for (size_t i = 0; map->kind == NODE_MAP && i < map->count; i += 2) {
		const struct node *value = map->items[i + 1];

		if (strcmp(map->items[i]->text, name) == 0 && !blx__node_is_null(value) &&
			(value->count > 0 || value->text[0] != '\0')) {
			return value;
		}
	}
	return NULL;
}

static void search_name(const struct search *search, const json_t *shape, const struct node *name,
	const struct node *definition)
{
	const char *suffix = strrchr(name->text, '.');

	if (definition->kind == NODE_EMPTY && json_object_get(shape, name->text) != NULL) {
		search_warn(search, name,
			"this is the name of a field; indent it further, or write %s: {}",
			name->text);
	} else if (search->section->record == BLX_RECORD_SERVICE && suffix != NULL &&
		   strcmp(suffix, ".service") == 0 && field_of(definition, "unit") == NULL) {
		search_warn(search, name,
			"its unit is %s.service; for the unit %s, name the service %.*s",
			name->text, name->text, (int)(suffix - name->text), name->text);
	}
}

/* A quoted argument is what its author meant. The program is checked where it is read. */
static void search_command(const struct search *search, const struct node *list)
{
	bool has_blanks = false; /* behind some comma */

	for (size_t i = 1; i < list->count; i++) {
		has_blanks = has_blanks || !list->items[i]->is_tight;
	}
	for (size_t i = 1; i < list->count; i++) {
		const struct node *before = list->items[i - 1];
		const struct node *word = list->items[i];

		if (word->kind != NODE_PLAIN) {
			continue;
		}
		if (word->is_folded && strstr(word->text, " - ") != NULL) {
			search_warn(search, word,
				"command: \"%.60s\" is one argument, because a \"-\" is indented "
				"further than the one above it",
				word->text);
		} else if (word->text[0] == '-' && word->text[strcspn(word->text, " =")] == ' ') {
			search_warn(search, word,
				"command: \"%.60s\" is one argument; give the option and its value "
				"as two items, or quote it",
				word->text);
		} else if (word->is_tight && has_blanks && before->kind == NODE_PLAIN) {
			search_warn(search, word,
				"command: the comma splits \"%.40s\" from \"%.40s\"; quote an "
				"argument that has a comma",
				before->text, word->text);
		}
	}
}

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
		search_warn(search, key, "constraints: %s ignores \"key\"", kinds[at]);
	} else if (key != NULL && values != NULL && at >= FIRST_WITHOUT_VALUES) {
		search_warn(search, values, "constraints: %s ignores \"values\"", kinds[at]);
	} else if (limit != NULL && strcmp(limit->text, "0") != 0 && at < FIRST_WITH_LIMIT) {
		search_warn(search, limit, "constraints: %s ignores \"limit\"", kinds[at]);
	} else if (key != NULL && strchr(key->text, '=') != NULL && at >= FIRST_WITH_KEY &&
		   at < FIRST_WITH_LIMIT) {
		search_warn(search, key,
			"constraints: key \"%.60s\": no label has \"=\" in its name; the value "
			"belongs in \"values\"",
			key->text);
	}
}

void blx__slips_warn(struct syntax *syntax, const struct section *section, const json_t *shape,
	const struct node *name, const struct node *definition)
{
	const struct search search = {syntax, section, name->text};
	const struct node *command = field_of(definition, "command");
	const struct node *constraints = field_of(definition, "constraints");

	search_name(&search, shape, name, definition);
	if (command != NULL) {
		search_command(&search, command);
	}
	for (size_t i = 0; constraints != NULL && i < constraints->count; i++) {
		search_constraint(&search, constraints->items[i]);
	}
}
