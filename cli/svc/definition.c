/* SPDX-License-Identifier: Apache-2.0 */
#include "definition.h"

#include "cli.h"

json_t *definition_defaults(const struct ctx *ctx, int kind)
{
	return KEEP(ctx,
		must_answer(ctx, blx_definition_defaults(kind, NULL, ctx->answer, ctx->error)));
}

const struct opt_name *definition_option(const struct ctx *ctx, const char *field)
{
	/* Each use of these options gives one entry. */
	bool is_plural = is_among(field, "secrets files");
	char *text = ctx_format(ctx, "%.*s", (int)strlen(field) - is_plural, field);
	struct opt_name *option = ctx_alloc(ctx, sizeof *option);

	for (char *at = strchr(text, '_'); at != NULL; at = strchr(at, '_')) {
		*at = '-';
	}
	*option = (struct opt_name){text, .is_optional = true};
	return option;
}

/* Returns all values of an option with commas between them. */
static const char *join_values(const struct ctx *ctx, const struct opt_name *option)
{
	const char *joined = "";

	FOREACH_VALUE (text, ctx, option) {
		joined = ctx_format(ctx, "%s%s%s", joined, joined[0] != '\0' ? "," : "", text);
	}
	return joined;
}

static json_t *entries_of(const struct ctx *ctx, const struct opt_name *option)
{
	json_t *entries = KEEP(ctx, json_object());

	FOREACH_VALUE (text, ctx, option) {
		const char *equals = strchr(text, '=');
		json_t *value = equals != NULL ? json_string(equals + 1) : NULL;
		char name[256];

		(void)snprintf(name, sizeof name, "%.*s", (int)strcspn(text, "="), text);
		REFUSE_IF(ctx, json_object_set_new(entries, name, value) != 0,
			"--%s \"%.64s\": must be %s, in UTF-8", option->text, name,
			opt_find(ctx->verb->opts, option->text, strlen(option->text))->arg);
	}
	return entries;
}

/* The type of the field is that of its default. A boolean is a flag. */
static void set_field(
	const struct ctx *ctx, blx_record *record, const char *field, const json_t *usual)
{
	const struct opt_name *option = definition_option(ctx, field);
	const char *label = ctx_format(ctx, "--%s", option->text);
	const char *text = opt_text(&ctx->args, option);

	if ((json_is_array(usual) && !is_among(field, "enforce after")) ||
		!opt_flag(&ctx->args, option)) {
		return;
	}
	if (is_among(field, "after ports check")) {
		arg_set_field(ctx, label, record, field, join_values(ctx, option));
	} else if (is_among(field, "env secrets files")) {
		record_set(ctx, record, field, entries_of(ctx, option));
	} else {
		arg_set_field(ctx, label, record, field, text != NULL ? text : "true");
	}
}

void definition_options(const struct ctx *ctx, blx_record *record)
{
	const json_t *constraints;

	FOREACH_FIELD (field, usual, definition_defaults(ctx, blx_record_kind_of(record))) {
		set_field(ctx, record, field, usual);
	}
	constraints = constraints_of(ctx);
	if (json_array_size(constraints) > 0) {
		record_set(ctx, record, "constraints", constraints);
	}
}

blx_record *definition_create(const struct ctx *ctx, int kind)
{
	const char *defaults = ctx_dump(ctx, definition_defaults(ctx, kind));
	blx_record *record = NULL;

	must(ctx, blx_record_create(kind, defaults, strlen(defaults), &record, ctx->error));
	return KEEP(ctx, record);
}

blx_record *definition_of_service(const struct ctx *ctx)
{
	blx_record *service = definition_create(ctx, BLX_RECORD_SERVICE);

	definition_options(ctx, service);
	must(ctx, blx_record_set_items(service, "command", ctx->args.words + 1,
			  ctx->args.words_count - 1, ctx->error));
	return service;
}

json_t *definition_fields(const struct ctx *ctx, const blx_record *service)
{
	json_t *fields = definition_defaults(ctx, blx_record_kind_of(service));

	must_have_memory(ctx,
		json_object_update_existing(fields, record_get(ctx, service, NULL)) == 0,
		"read the options");
	return fields;
}
