/* SPDX-License-Identifier: Apache-2.0 */
#include "definition.h"

#include "cli.h"
#include "svc/program.h"

static json_t *defaults_of(const struct ctx *ctx, int kind)
{
	return KEEP(ctx,
		must_answer(ctx, blx_definition_defaults(kind, NULL, ctx->answer, ctx->error)));
}

json_t *definition_rows(const struct ctx *ctx, int kind)
{
	return KEEP(ctx, must_answer(ctx, blx_definition_fields(kind, ctx->answer, ctx->error)));
}

const struct opt_name *definition_option(
	const struct ctx *ctx, const char *field, const json_t *row)
{
	const char *own = json_string_value(json_object_get(row, "option"));
	char *text = ctx_format(ctx, "%s", own != NULL ? own : field);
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

/* Returns the value of an option that was given. A boolean may be a flag. */
static const char *text_of(const struct ctx *ctx, const struct opt_name *option)
{
	const char *text = opt_text(&ctx->args, option);

	return text != NULL ? text : "true";
}

static void set_field(
	const struct ctx *ctx, blx_record *record, const char *field, const json_t *row)
{
	const struct opt_name *option = definition_option(ctx, field, row);
	const char *label = ctx_format(ctx, "--%s", option->text);
	const char *type = status_text(row, "type");

	if (!opt_flag(&ctx->args, option) ||
		(strcmp(field, "program") == 0 && program_is_path(text_of(ctx, option)))) {
		return;
	}
	if (is_among(type, "list ports object")) {
		arg_set_field(ctx, label, record, field, join_values(ctx, option));
	} else if (is_among(type, "map")) {
		record_set(ctx, record, field, entries_of(ctx, option));
	} else {
		arg_set_field(ctx, label, record, field, text_of(ctx, option));
	}
}

/* Sets each field that has an option, and the members of each object. */
/* NOLINTNEXTLINE(misc-no-recursion): the tables limit the depth */
static void add_typed(const struct ctx *ctx, json_t *fields, json_t *rows)
{
	FOREACH_FIELD (field, row, rows) {
		const struct opt_name *option = definition_option(ctx, field, row);
		json_t *members = json_object_get(row, "fields");

		if (members != NULL) {
			json_t *object = KEEP(ctx, json_object());

			add_typed(ctx, object, members);
			if (json_object_size(object) > 0) {
				ctx_set(ctx, fields, field, object);
			}
		} else if (opt_flag(&ctx->args, option)) {
			const char *text = text_of(ctx, option);

			/* The library would take an unset variable of the shell for none. */
			REFUSE_IF(ctx,
				text[0] == '\0' && status_is(row, "type", "string") &&
					status_integer(row, "min") > 0,
				"--%s: must not be empty; to have none, leave it out",
				option->text);
			REFUSE_IF(ctx, json_object_set_new(fields, field, json_string(text)) != 0,
				"--%s: must be UTF-8", option->text);
		}
	}
}

json_t *definition_add_own(const struct ctx *ctx, int kind, json_t *fields)
{
	add_typed(ctx, fields, definition_rows(ctx, kind));
	return fields;
}

void definition_options(const struct ctx *ctx, blx_record *record)
{
	const json_t *constraints;

	FOREACH_FIELD (field, row, definition_rows(ctx, blx_record_kind_of(record))) {
		set_field(ctx, record, field, row);
	}
	constraints = constraints_of(ctx);
	if (json_array_size(constraints) > 0) {
		record_set(ctx, record, "constraints", constraints);
	}
}

blx_record *definition_create(const struct ctx *ctx, int kind)
{
	const char *defaults = ctx_dump(ctx, defaults_of(ctx, kind));
	blx_record *record = NULL;

	must(ctx, blx_record_create(kind, defaults, strlen(defaults), &record, ctx->error));
	return KEEP(ctx, record);
}

blx_record *definition_of_service(struct ctx *ctx)
{
	const char *program = opt_text(&ctx->args, OPT_PROGRAM);
	blx_record *service = definition_create(ctx, BLX_RECORD_SERVICE);

	definition_options(ctx, service);
	must(ctx, blx_record_set_items(service, "command", ctx->args.words + 1,
			  ctx->args.words_count - 1, ctx->error));
	if (program != NULL && program_is_path(program)) {
		program_send(ctx, program, service);
	}
	return service;
}

json_t *definition_fields(const struct ctx *ctx, const blx_record *service)
{
	json_t *fields = defaults_of(ctx, blx_record_kind_of(service));

	must_have_memory(ctx,
		json_object_update_existing(fields, record_get(ctx, service, NULL)) == 0,
		"read the options");
	return fields;
}
