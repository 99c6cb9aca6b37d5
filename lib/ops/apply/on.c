/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/on.h"

#include "ops/base/json.h"

#include <string.h>

#define NODE_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

static bool is_node_name(const char *name)
{
	return name != NULL && name[0] != '\0' && name[strspn(name, NODE_CHARS)] == '\0';
}

/* ---- from a file ------------------------------------------------------------------ */

static struct node *field_of(const struct node *map, const char *name)
{
	for (size_t i = 0; map->kind == NODE_MAP && i < map->count; i += 2) {
		if (strcmp(map->items[i]->text, name) == 0) {
			return map->items[i + 1];
		}
	}
	return NULL;
}

/* A single value may have several names, as the option has. */
static bool names_nodes(const struct node *on)
{
	if (on->kind != NODE_LIST) {
		return on->text[strspn(on->text, ", ")] != '\0' &&
		       on->text[strspn(on->text, NODE_CHARS ", ")] == '\0';
	}
	for (size_t i = 0; i < on->count; i++) {
		if (!is_node_name(blx__node_text(on->items[i]))) {
			return false;
		}
	}
	return on->count > 0;
}

static struct node *word_create(struct syntax *syntax, size_t line, const char *word)
{
	return blx__node_create(syntax, NODE_STRING, line, word, strlen(word));
}

/* Appends the items, of which any may be NULL after a lack of memory. Returns parent, or NULL. */
static struct node *node_extend(
	struct syntax *syntax, struct node *parent, struct node *const *items, size_t count)
{
	for (size_t i = 0; parent != NULL && i < count; i++) {
		if (items[i] == NULL || blx__node_append(syntax, parent, items[i]) != 0) {
			return NULL;
		}
	}
	return parent;
}

/* others is a list, or NULL. */
static struct node *constraints_create(
	struct syntax *syntax, struct node *on, const struct node *others)
{
	struct node *fields[] = {word_create(syntax, on->line, "kind"),
		word_create(syntax, on->line, "node"), word_create(syntax, on->line, "values"), on};
	struct node *first =
		node_extend(syntax, blx__node_create(syntax, NODE_MAP, on->line, "", 0), fields, 4);
	struct node *list = node_extend(
		syntax, blx__node_create(syntax, NODE_LIST, on->line, "", 0), &first, 1);

	return others != NULL ? node_extend(syntax, list, others->items, others->count) : list;
}

/* Aliases may share the definition, so it is copied. */
static const struct node *definition_expand(
	struct syntax *syntax, const struct node *definition, struct node *on)
{
	const struct node *others = field_of(definition, "constraints");
	struct node *map = blx__node_create(syntax, NODE_MAP, definition->line, "", 0);
	/* Constraints that are no list stay, and get their own error. */
	bool adds = !blx__node_is_null(on) &&
		    (others == NULL || others->kind == NODE_LIST || blx__node_is_null(others));

	for (size_t i = 0; i < definition->count; i += 2) {
		const char *key = definition->items[i]->text;

		if (strcmp(key, "on") != 0 && !(adds && strcmp(key, "constraints") == 0)) {
			map = node_extend(syntax, map, &definition->items[i], 2);
		}
	}
	if (adds) {
		struct node *pair[] = {word_create(syntax, on->line, "constraints"),
			constraints_create(syntax, on, others)};

		map = node_extend(syntax, map, pair, 2);
	}
	return map;
}

const struct node *blx__on_expand(
	struct syntax *syntax, const struct section *section, const struct node *const pair[2])
{
	const struct node *converted = field_of(pair[1], "true");
	struct node *on = field_of(pair[1], "on");

	if (converted != NULL) {
		(void)blx__syntax_refuse(syntax, converted->line,
			"%s %s: unknown field \"true\"; a tool for YAML 1.1 makes that of on, so "
			"write \"on\" in quotes",
			section->kind, pair[0]->text);
		return NULL;
	}
	if (on != NULL && !blx__node_is_null(on) && !names_nodes(on)) {
		(void)blx__syntax_refuse(syntax, on->line,
			"%s %s: on: must be a node or a list of nodes, such as [n1, n2]; a name "
			"consists of a-z A-Z 0-9 - _ .",
			section->kind, pair[0]->text);
		return NULL;
	}
	if (on != NULL && on->kind == NODE_EMPTY) {
		blx__problems_warn(syntax->problems, (struct place){syntax->file, on->line},
			"%s %s: on: the value is empty, so any node may run it; write null if that "
			"is meant",
			section->kind, pair[0]->text);
	}
	return on != NULL ? definition_expand(syntax, pair[1], on) : pair[1];
}

/* ---- to a file -------------------------------------------------------------------- */

/* Only the first constraint is shortened, so that the order stays. */
static int definition_shorten(json_t *definition)
{
	json_t *constraints = json_object_get(definition, "constraints");
	json_t *first = json_array_get(constraints, 0);
	json_t *values = json_object_get(first, "values");
	bool is_short = blx__field_is(first, "kind", "node") && json_object_size(first) == 2 &&
			json_array_size(values) > 0;

	for (size_t i = 0; i < json_array_size(values); i++) {
		is_short = is_short && is_node_name(json_string_value(json_array_get(values, i)));
	}
	if (!is_short) {
		return 0;
	}
	if (json_object_set(definition, "on", values) != 0) {
		return -1;
	}
	return json_array_size(constraints) > 1 ? json_array_remove(constraints, 0)
						: json_object_del(definition, "constraints");
}

int blx__on_shorten(json_t *document)
{
	int rv = 0;

	for (const char *const *part = (const char *[]){"services", "vms", "jobs", NULL};
		*part != NULL; part++) {
		const char *name;
		json_t *definition;

		json_object_foreach(json_object_get(document, *part), name, definition)
		{
			rv |= definition_shorten(definition);
		}
	}
	return rv;
}
