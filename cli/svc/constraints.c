/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the constraint options, which "place" and "svc define" share. */
#include "constraints.h"

#include <jansson.h>
#include <string.h>

struct option {
	const char *name;
	const char *kind;
	char form; /* v: values, k: key and values, n: key and number */
};

static const struct option options[] = {
	{"on", "node", 'v'},
	{"not-on", "not-node", 'v'},
	{"needs", "capability", 'v'},
	{"label", "label-in", 'k'},
	{"not-label", "label-not-in", 'k'},
	{"apart-from", "apart-from", 'v'},
	{"together-with", "together-with", 'v'},
	{"max-per-node", "max-per-node", 'n'},
	{"spread", "spread", 'n'},
	{"tolerate", "tolerate", 'v'},
};

/* Returns NULL if the option is not about constraints. */
static const struct option *option_of(const char *name)
{
	size_t i;

	for (i = 0; i < sizeof options / sizeof options[0]; i++) {
		if (strcmp(options[i].name, name) == 0) {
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

/* Parses "VALUE[,VALUE ...]", "KEY=VALUE[,VALUE ...]" or "KEY=N". Returns NULL if text has another
 * form. */
static json_t *constraint_of(const struct option *option, const char *text)
{
	const char *equals = option->form != 'v' ? strchr(text, '=') : NULL;
	const char *rest = equals != NULL ? equals + 1 : text;
	int key_len = equals != NULL ? (int)(equals - text) : 0;
	json_t *values;
	uint64_t limit;

	if (option->form != 'v' && equals == NULL) {
		return NULL;
	}
	if (option->form == 'n') {
		return opt_parse_number(rest, 1, INT32_MAX, &limit)
			       ? json_pack("{s:s, s:s%, s:I}", "kind", option->kind, "key", text,
					 (size_t)key_len, "limit", (json_int_t)limit)
			       : NULL;
	}
	values = opt_parse_names(rest);
	if (json_array_size(values) == 0) {
		json_decref(values);
		return NULL;
	}
	return json_pack("{s:s, s:s%, s:o}", "kind", option->kind, "key", text, (size_t)key_len,
		"values", values);
}

static int add_constraint(const struct ctx *ctx, json_t *list, const struct opt_given *given)
{
	const struct option *option = option_of(given->opt->name);

	if (option == NULL ||
		json_array_append_new(list, constraint_of(option, given->value)) == 0) {
		return EXIT_OK;
	}
	return fail_usage(ctx, "--%s \"%.60s\": must be %s", given->opt->name, given->value,
		option->form == 'n'   ? "KEY=N"
		: option->form == 'k' ? "KEY=VALUE[,VALUE ...]"
				      : "NAME[,NAME ...]");
}

int constraints_of(const struct ctx *ctx, char **ret_json)
{
	json_t *list = json_array();
	char *json;
	size_t i;
	int rv = EXIT_OK;

	for (i = 0; rv == EXIT_OK && i < ctx->args.given_count; i++) {
		rv = add_constraint(ctx, list, &ctx->args.given[i]);
	}
	json = rv == EXIT_OK ? json_dumps(list, JSON_COMPACT) : NULL;
	json_decref(list);
	if (rv == EXIT_OK && json == NULL) {
		return fail_with(ctx, BLX_ENOMEM, "constraints");
	}
	*ret_json = json;
	return rv;
}
