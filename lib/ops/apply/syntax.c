/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/syntax.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NODE_WEIGHT 16

int blx__syntax_refuse(struct syntax *syntax, size_t line, const char *format, ...)
{
	char message[BLX_ERROR_MESSAGE_SIZE];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(message, sizeof message, format, args);
	va_end(args);
	return blx__problems_add(
		syntax->problems, (struct place){syntax->file, line}, BLX_EINVAL, "%s", message);
}

/* ---- nodes ------------------------------------------------------------------------ */

struct node *blx__node_create(
	struct syntax *syntax, enum node_kind kind, size_t line, const char *text, size_t len)
{
	struct node *node = calloc(1, sizeof *node + len + 1);

	if (node == NULL) {
		(void)blx__problems_no_memory(syntax->problems);
		return NULL;
	}
	node->kind = kind;
	node->line = line;
	node->weight = NODE_WEIGHT + len;
	node->older = syntax->newest;
	memcpy(node->text, text, len);
	syntax->newest = node;
	return node;
}

int blx__node_append(struct syntax *syntax, struct node *parent, struct node *item)
{
	/* The capacity is the next power of two. */
	if ((parent->count & (parent->count - 1)) == 0) {
		size_t capacity = parent->count > 0 ? 2 * parent->count : 1;
		struct node **items = realloc(parent->items, capacity * sizeof *items);

		if (items == NULL) {
			return blx__problems_no_memory(syntax->problems);
		}
		parent->items = items;
	}
	parent->items[parent->count++] = item;
	parent->weight += item->weight;
	return 0;
}

bool blx__node_is_null(const struct node *node)
{
	static const char *const words[] = {"null", "Null", "NULL", "~"};

	for (size_t i = 0; node->kind == NODE_PLAIN && i < sizeof words / sizeof words[0]; i++) {
		if (strcmp(node->text, words[i]) == 0) {
			return true;
		}
	}
	return node->kind == NODE_EMPTY || node->kind == NODE_NULL;
}

const char *blx__node_text(const struct node *node)
{
	return node->kind == NODE_PLAIN || node->kind == NODE_STRING || node->kind == NODE_BLOCK
		       ? node->text
		       : NULL;
}

const char *blx__node_what(const struct node *node)
{
	if (node->kind == NODE_LIST || node->kind == NODE_MAP) {
		return node->kind == NODE_LIST ? "a list" : "a mapping";
	}
	if (blx__node_is_null(node)) {
		return node->kind == NODE_EMPTY ? "empty" : "null";
	}
	return "a single value";
}

/* ---- maps ------------------------------------------------------------------------- */

struct closing {
	struct syntax *syntax;
	struct node *map;
	json_t *lines; /* owned: the line of each key that the map has */
};

static bool is_merge_key(const struct node *key)
{
	return key->kind == NODE_PLAIN && strcmp(key->text, "<<") == 0;
}

static int closing_add(struct closing *closing, struct node *const pair[2], bool is_merged)
{
	const json_t *first = json_object_get(closing->lines, pair[0]->text);
	int rv;

	if (first != NULL) {
		if (!is_merged) {
			(void)blx__syntax_refuse(closing->syntax, pair[0]->line,
				"duplicate key \"%.64s\"; the first is on line %lld", pair[0]->text,
				(long long)json_integer_value(first));
		}
		return 0;
	}
	if (json_object_set_new_nocheck(
		    closing->lines, pair[0]->text, json_integer((json_int_t)pair[0]->line)) != 0) {
		return blx__problems_no_memory(closing->syntax->problems);
	}
	rv = blx__node_append(closing->syntax, closing->map, pair[0]);
	return rv != 0 ? rv : blx__node_append(closing->syntax, closing->map, pair[1]);
}

/* The map's own keys win, and then those of the earlier source (yaml.org/type/merge.html). */
static int closing_merge(struct closing *closing, struct node *const pair[2])
{
	bool is_list = pair[1]->kind == NODE_LIST;
	int rv = 0;

	for (size_t i = 0; rv == 0 && i < (is_list ? pair[1]->count : 1); i++) {
		const struct node *source = is_list ? pair[1]->items[i] : pair[1];

		if (source->kind != NODE_MAP) {
			return blx__syntax_refuse(closing->syntax, pair[0]->line,
				"\"<<\" merges a mapping or a list of mappings, as in <<: "
				"*defaults");
		}
		for (size_t k = 0; rv == 0 && k < source->count; k += 2) {
			rv = closing_add(closing, &source->items[k], true);
		}
	}
	return rv;
}

int blx__node_close_map(struct syntax *syntax, struct node *map)
{
	struct closing closing = {syntax, map, json_object()};
	struct node **items = map->items;
	size_t count = map->count;
	int rv = closing.lines != NULL ? 0 : blx__problems_no_memory(syntax->problems);

	map->items = NULL;
	map->count = 0;
	map->weight = NODE_WEIGHT;
	for (size_t i = 0; rv == 0 && i < count; i += 2) {
		rv = is_merge_key(items[i]) ? 0 : closing_add(&closing, &items[i], false);
	}
	for (size_t i = 0; rv == 0 && i < count; i += 2) {
		rv = is_merge_key(items[i]) ? closing_merge(&closing, &items[i]) : 0;
	}
	json_decref(closing.lines);
	free(items);
	return rv;
}

void blx__syntax_finish(struct syntax *syntax)
{
	while (syntax->newest != NULL) {
		struct node *node = syntax->newest;

		syntax->newest = node->older;
		free(node->items);
		free(node);
	}
}
