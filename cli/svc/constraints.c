/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the constraint options, which "place" and "svc define" share. */
#include "constraints.h"

#include <jansson.h>
#include <string.h>

struct option {
	const char *name;
	const char *kind;
	/* Appends the constraints of the option's value. */
	int (*take)(
		const struct ctx *ctx, const struct option *option, const char *text, json_t *list);
};

/* Each kind of constraint on a label, and its negation. */
static const char *const opposites[][2] = {
	{"label-in", "label-not-in"}, {"label-exists", "label-absent"}};

const char *constraints_opposite(const char *kind)
{
	for (size_t i = 0; i < 2 * sizeof opposites / sizeof opposites[0]; i++) {
		if (strcmp(opposites[i / 2][i % 2], kind) == 0) {
			return opposites[i / 2][1 - i % 2];
		}
	}
	return NULL;
}

static int added(const struct ctx *ctx, int rv)
{
	return rv == 0 ? EXIT_OK : fail_with(ctx, BLX_ENOMEM, "constraints");
}

static int take_names(
	const struct ctx *ctx, const struct option *option, const char *text, json_t *list)
{
	json_t *names = NULL;
	int rv = ctx_items(ctx, option->name, text, &names);

	if (rv == EXIT_OK && json_array_size(names) == 0) {
		rv = fail_usage(ctx, "%s \"%.60s\": must be NAME[,NAME ...]", option->name, text);
	}
	rv = rv != EXIT_OK ? rv
			   : added(ctx, json_array_append_new(
						list, json_pack("{s:s, s:O}", "kind", option->kind,
							      "values", names)));
	json_decref(names);
	return rv;
}

/* --remove takes any name, so that a stored one can be removed. A question about a placement
 * stores nothing, so it has its answer for any name. */
static int take_nodes(
	const struct ctx *ctx, const struct option *option, const char *text, json_t *list)
{
	static const char allowed[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
	size_t at = json_array_size(list);
	int rv = take_names(ctx, option, text, list);
	const json_t *names = json_object_get(json_array_get(list, at), "values");

	for (size_t i = 0; i < json_array_size(names) && !opt_flag(&ctx->args, "remove"); i++) {
		const char *name = json_string_value(json_array_get(names, i));
		char fault[BLX_ERROR_MESSAGE_SIZE];

		if (name[strspn(name, allowed)] == '\0') {
			continue;
		}
		(void)snprintf(fault, sizeof fault,
			"%s \"%.60s\": the name of a node consists of a-z A-Z 0-9 - _ .",
			option->name, name);
		if (strcmp(ctx->verb->noun, "place") != 0) {
			return fail_usage(ctx, "%s", fault);
		}
		hint(ctx, "blixard: warning: %s", fault);
	}
	return rv;
}

/* --not-label negates each term. */
static int take_selector(
	const struct ctx *ctx, const struct option *option, const char *text, json_t *list)
{
	bool negates = strcmp(option->kind, "label-not-in") == 0;
	blx_error error = BLX_ERROR_INIT;
	json_t *terms = NULL;
	char *json = NULL;
	int rv;

	(void)blx_parse_selector(text, &json, &error);
	rv = ctx_parsed_json(ctx, option->name, json, NULL, &error, &terms);
	if (rv == EXIT_OK && json_array_size(terms) == 0) {
		rv = fail_usage(ctx, "%s needs a selector, such as disk=ssd", option->name);
	}
	for (size_t i = 0; rv == EXIT_OK && negates && i < json_array_size(terms); i++) {
		json_t *kind = json_object_get(json_array_get(terms, i), "kind");

		rv = added(
			ctx, json_string_set(kind, constraints_opposite(json_string_value(kind))));
	}
	rv = rv != EXIT_OK ? rv : added(ctx, json_array_extend(list, terms));
	json_decref(terms);
	return rv;
}

static int take_limits(
	const struct ctx *ctx, const struct option *option, const char *text, json_t *list)
{
	json_t *pairs = NULL;
	const char *key;
	json_t *value;
	int rv = strchr(text, '=') != NULL && text[0] != '{'
			 ? ctx_pairs(ctx, option->name, text, &pairs)
			 : fail_usage(ctx, "%s \"%.60s\": must be KEY=N", option->name, text);

	json_object_foreach(pairs, key, value)
	{
		uint64_t limit = 0;

		rv = rv != EXIT_OK ? rv
				   : ctx_parse(ctx, option->name, json_string_value(value),
					     BLX_QUANTITY_COUNT, 1, INT32_MAX, &limit);
		rv = rv != EXIT_OK
			     ? rv
			     : added(ctx, json_array_append_new(list,
						  json_pack("{s:s, s:s, s:I}", "kind", option->kind,
							  "key", key, "limit", (json_int_t)limit)));
	}
	json_decref(pairs);
	return rv;
}

static const struct option options[] = {
	{"--on", "node", take_nodes},
	{"--not-on", "not-node", take_nodes},
	{"--needs", "capability", take_names},
	{"--label", "label-in", take_selector},
	{"--not-label", "label-not-in", take_selector},
	{"--apart-from", "apart-from", take_names},
	{"--together-with", "together-with", take_names},
	{"--max-per-node", "max-per-node", take_limits},
	{"--spread", "spread", take_limits},
	{"--tolerate", "tolerate", take_names},
};

/* Returns NULL if the option is not about constraints. */
static const struct option *option_of(const char *name)
{
	size_t i;

	for (i = 0; i < sizeof options / sizeof options[0]; i++) {
		if (strcmp(options[i].name + strlen("--"), name) == 0) {
			return &options[i];
		}
	}
	return NULL;
}

const char *constraints_kind_of(const char *option)
{
	const struct option *found = option_of(option);

	return found != NULL ? found->kind : NULL;
}

int constraints_of(const struct ctx *ctx, char **ret_json)
{
	json_t *list = json_array();
	char *json;
	size_t i;
	int rv = EXIT_OK;

	for (i = 0; rv == EXIT_OK && i < ctx->args.given_count; i++) {
		const struct option *option = option_of(ctx->args.given[i].opt->name);

		rv = option != NULL ? option->take(ctx, option, ctx->args.given[i].value, list)
				    : EXIT_OK;
	}
	json = rv == EXIT_OK ? json_dumps(list, JSON_COMPACT) : NULL;
	json_decref(list);
	if (rv == EXIT_OK && json == NULL) {
		return fail_with(ctx, BLX_ENOMEM, "constraints");
	}
	*ret_json = json;
	return rv;
}
