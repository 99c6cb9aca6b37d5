/* SPDX-License-Identifier: Apache-2.0 */
#include "definition.h"

#include "cli.h"

/* Removes the empty fields from the items of a list, such as "networks". */
static void drop_empty(json_t *list)
{
	const char *name;
	json_t *field;
	void *next;

	FOREACH_ITEM (item, list) {
		json_object_foreach_safe(item, next, name, field)
		{
			if (json_string_length(field) == 0 && json_array_size(field) == 0 &&
				json_integer_value(field) == 0 && !json_is_true(field)) {
				(void)json_object_del(item, name);
			}
		}
	}
}

static void print_value(FILE *to, const json_t *value, enum colour colour)
{
	json_t *shown = json_deep_copy(value);
	char *text;

	drop_empty(shown);
	text = json_dumps(shown, JSON_COMPACT | JSON_ENCODE_ANY);
	json_decref(shown);
	colour_set(to, colour);
	out_text(to, json_is_null(value) ? "(none)" : text != NULL ? text : "?");
	colour_set(to, COLOUR_NONE);
	free(text);
}

void diff_print_field(FILE *to, const json_t *field, bool is_change)
{
	const json_t *before = json_object_get(field, "from");
	const json_t *after = json_object_get(field, "to");
	bool has_arrow = is_change || (!json_is_null(before) && !json_is_null(after));

	if (has_arrow || !json_is_null(before)) {
		print_value(to, before, COLOUR_BAD);
	}
	fprintf(to, "%s", has_arrow ? " -> " : "");
	if (has_arrow || !json_is_null(after)) {
		print_value(to, after, COLOUR_GOOD);
	}
	fprintf(to, "\n");
}

void diff_print_fields(FILE *to, json_t *fields, bool is_change)
{
	FOREACH_FIELD (name, field, fields) {
		fprintf(to, "    %s: ", name);
		diff_print_field(to, field, is_change);
	}
}

int diff_done(const struct ctx *ctx, const char *heading, json_t *fields)
{
	if (ctx->json) {
		return out_json(ctx, json_pack("{s:s, s:o, s:o}", "done", ctx->verb->name, "name",
					     out_json_text(ctx->args.words[0]), "changes", fields));
	}
	if (json_object_size(fields) > 0) {
		hint(ctx, "%s: %s", ctx->args.words[0], heading);
		diff_print_fields(stderr, fields, true);
	}
	json_decref(fields);
	return EXIT_OK;
}
