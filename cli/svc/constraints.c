/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the constraint options, which "place" and "svc define" share. */
#include "definition.h"

#include "cli.h"
#include "former.h"

struct option {
	const struct opt_name *name;
	const char *kind;
	/* Appends the constraints of the option's value. */
	void (*take)(
		const struct ctx *ctx, const struct option *option, const char *text, json_t *list);
};

/* Each kind of constraint on a label, and its negation. */
static const char *const opposites[][2] = {
	{"label-in", "label-not-in"}, {"label-exists", "label-absent"}};

const char *constraints_opposite(const char *kind)
{
	for (size_t i = 0; i < 2 * COUNT(opposites); i++) {
		if (strcmp(opposites[i / 2][i % 2], kind) == 0) {
			return opposites[i / 2][1 - i % 2];
		}
	}
	return NULL;
}

static const char *label_of(const struct ctx *ctx, const struct option *option)
{
	return ctx_format(ctx, "--%s", option->name->text);
}

static void take_names(
	const struct ctx *ctx, const struct option *option, const char *text, json_t *list)
{
	json_t *names = arg_items(ctx, label_of(ctx, option), text);

	REFUSE_IF(ctx, json_array_size(names) == 0, "%s \"%.60s\": must be NAME[,NAME ...]",
		label_of(ctx, option), text);
	former_warn_list(ctx, label_of(ctx, option), text, names);
	ctx_append_new(ctx, list, json_pack("{s:s, s:O}", "kind", option->kind, "values", names));
}

/* --remove takes any name, so that a stored one can be removed. A question about a placement
 * stores nothing, so it has its answer for any name. */
static void take_nodes(
	const struct ctx *ctx, const struct option *option, const char *text, json_t *list)
{
	static const char allowed[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
	size_t at = json_array_size(list);

	take_names(ctx, option, text, list);
	FOREACH_ITEM (value, json_object_get(json_array_get(list, at), "values")) {
		const char *name = json_string_value(value);

		if (name[strspn(name, allowed)] != '\0' &&
			!opt_flag(&ctx->args, IF_DECLARED(OPT_REMOVE))) {
			const char *fault = ctx_format(ctx,
				"%s \"%.60s\": the name of a node consists of a-z A-Z 0-9 - _ .",
				label_of(ctx, option), name);

			REFUSE_IF(ctx, strcmp(ctx->verb->noun, "place") != 0, "%s", fault);
			hint(ctx, "blixard: warning: %s", fault);
		}
	}
}

/* --not-label negates each term. */
static void take_selector(
	const struct ctx *ctx, const struct option *option, const char *text, json_t *list)
{
	json_t *terms = arg_parsed_json(ctx, label_of(ctx, option), NULL,
		blx_parse_selector(text, ctx->answer, ctx->error));

	REFUSE_IF(ctx, json_array_size(terms) == 0, "%s needs a selector, such as disk=ssd",
		label_of(ctx, option));
	former_warn_selector(ctx, label_of(ctx, option), text, terms);
	FOREACH_ITEM (term, terms) {
		if (strcmp(option->kind, "label-not-in") == 0) {
			ctx_set(ctx, term, "kind",
				KEEP(ctx, json_string(constraints_opposite(
						  status_text(term, "kind")))));
		}
		ctx_append_new(ctx, list, json_incref(term));
	}
}

static void take_limits(
	const struct ctx *ctx, const struct option *option, const char *text, json_t *list)
{
	REFUSE_IF(ctx, strchr(text, '=') == NULL || text[0] == '{', "%s \"%.60s\": must be KEY=N",
		label_of(ctx, option), text);
	FOREACH_FIELD (key, value, arg_pairs(ctx, label_of(ctx, option), text)) {
		json_int_t limit = (json_int_t)arg_parse(ctx, label_of(ctx, option),
			json_string_value(value), BLX_QUANTITY_COUNT, 1, INT32_MAX);

		ctx_append_new(ctx, list,
			json_pack("{s:s, s:s, s:I}", "kind", option->kind, "key", key, "limit",
				limit));
	}
}

static const struct option options[] = {
	{OPT_ON, "node", take_nodes},
	{OPT_NOT_ON, "not-node", take_nodes},
	{OPT_NEEDS, "capability", take_names},
	{OPT_LABEL, "label-in", take_selector},
	{OPT_NOT_LABEL, "label-not-in", take_selector},
	{OPT_APART_FROM, "apart-from", take_names},
	{OPT_TOGETHER_WITH, "together-with", take_names},
	{OPT_MAX_PER_NODE, "max-per-node", take_limits},
	{OPT_SPREAD, "spread", take_limits},
	{OPT_TOLERATE, "tolerate", take_names},
};

/* Returns NULL if the option is not about constraints. */
static const struct option *option_of(const char *name)
{
	for (size_t i = 0; i < COUNT(options); i++) {
		if (strcmp(options[i].name->text, name) == 0) {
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

json_t *constraints_of(const struct ctx *ctx)
{
	json_t *list = KEEP(ctx, json_array());

	for (size_t i = 0; i < ctx->args.given_count; i++) {
		const struct option *option = option_of(ctx->args.given[i].opt->name);

		if (option != NULL) {
			option->take(ctx, option, ctx->args.given[i].value, list);
		}
	}
	return list;
}
