/* SPDX-License-Identifier: Apache-2.0 */
/* The slips that any field can have, by the type of its row. So a new field needs no code here. */
#include "ops/apply/slips_impl.h"

#include "ops/base/json.h"

#include <stdio.h>

/* This is what a template leaves of a variable that is not set. */
static bool is_empty(const struct node *value)
{
	return value->kind == NODE_EMPTY || (value->kind == NODE_STRING && value->text[0] == '\0');
}

/* NOLINTBEGIN(misc-no-recursion): a tree has at most SYNTAX_DEPTH_MAX levels */

/* The keys of a map are no fields. The command gives a map of paths or modes an option of another
 * name. */
static void search_value(
	const struct search *search, const char *field, const json_t *row, const struct node *value)
{
	bool is_map = blx__field_is(row, "type", "map") || blx__field_is(row, "type", "ports");
	char prefix[128];

	if (blx__field_is(row, "type", "command")) {
		if (value->count > 0 || value->text[0] != '\0') {
			blx__slips_of_command(search, field, value);
		}
	} else if (value->kind == NODE_LIST) {
		for (size_t i = 0; i < value->count; i++) {
			search_value(search, field, row, value->items[i]);
		}
	} else if (value->kind == NODE_MAP && is_map) {
		for (size_t i = 1; i < value->count; i += 2) {
			if (value->items[i]->kind == NODE_MAP) {
				search_value(search, field, NULL, value->items[i]);
			} else {
				blx__slips_of_word(search, field, value->items[i],
					blx__field_is(row, "type", "map") &&
						json_object_get(row, "option") == NULL);
			}
		}
	} else if (value->kind == NODE_MAP) {
		(void)snprintf(prefix, sizeof prefix, "%.100s: ", field);
		/* In JSON, the items of a record's list have all their fields. */
		if (!search->syntax->is_json || !blx__field_is(row, "type", "objects")) {
			blx__slips_of_fields(search, prefix, json_object_get(row, "fields"), value);
		}
	} else {
		blx__slips_of_word(search, field, value, false);
	}
}

void blx__slips_of_fields(const struct search *search, const char *prefix, const json_t *shape,
	const struct node *map)
{
	for (size_t i = 0; map->kind == NODE_MAP && i < map->count; i += 2) {
		const struct node *key = map->items[i];
		const struct node *value = map->items[i + 1];
		char field[128];

		(void)snprintf(field, sizeof field, "%.60s%.60s", prefix, key->text);
		if (is_empty(value)) {
			blx__slip_warn(search, key,
				"%s: the value is empty, so the default applies; write null if "
				"that is "
				"meant",
				field);
		} else if (!blx__node_is_null(value)) {
			search_value(search, field, json_object_get(shape, key->text), value);
		}
	}
}

/* NOLINTEND(misc-no-recursion) */
