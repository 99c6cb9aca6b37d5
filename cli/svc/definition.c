/* SPDX-License-Identifier: Apache-2.0 */
#include "definition.h"

#include "constraints.h"
#include "records.h"
#include "status.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

json_t *definition_defaults(int kind)
{
	char *text = NULL;

	(void)blx_definition_defaults(kind, NULL, &text, NULL);
	return status_take(text);
}

const char *definition_option(const char *field, char ret_option[DEFINITION_OPTION_SIZE])
{
	/* Each use of these options gives one entry. */
	field = strcmp(field, "secrets") == 0 ? "secret"
		: strcmp(field, "files") == 0 ? "file"
					      : field;
	(void)snprintf(ret_option, DEFINITION_OPTION_SIZE, "%s", field);
	for (char *at = strchr(ret_option, '_'); at != NULL; at = strchr(at, '_')) {
		*at = '-';
	}
	return ret_option;
}

/* Returns all values of an option with commas between them, for free(). NULL: out of memory. */
static char *join_values(const struct ctx *ctx, const char *option)
{
	char *joined = NULL;
	size_t len = 0;
	FILE *to = open_memstream(&joined, &len);

	for (size_t i = 0; to != NULL && i < ctx->args.given_count; i++) {
		if (strcmp(ctx->args.given[i].opt->name, option) == 0) {
			fprintf(to, "%s%s", ftell(to) > 0 ? "," : "", ctx->args.given[i].value);
		}
	}
	if (to != NULL && fclose(to) != 0) {
		free(joined);
		return NULL;
	}
	return joined;
}

static int add_entry(const struct ctx *ctx, const struct opt_given *given, json_t *entries)
{
	const char *equals = strchr(given->value, '=');
	char name[256];

	(void)snprintf(name, sizeof name, "%.*s", (int)strcspn(given->value, "="), given->value);
	return equals != NULL && json_object_set_new(entries, name, json_string(equals + 1)) == 0
		       ? EXIT_OK
		       : fail_usage(ctx, "--%s \"%.64s\": must be %s, in UTF-8", given->opt->name,
				 name, given->opt->arg);
}

static int set_entries(
	const struct ctx *ctx, blx_record *record, const char *field, const char *option)
{
	blx_error error = BLX_ERROR_INIT;
	json_t *entries = json_object();
	char *json;
	int rv = EXIT_OK;

	for (size_t i = 0; rv == EXIT_OK && i < ctx->args.given_count; i++) {
		const struct opt_given *given = &ctx->args.given[i];

		rv = strcmp(given->opt->name, option) == 0 ? add_entry(ctx, given, entries)
							   : EXIT_OK;
	}
	json = rv == EXIT_OK ? json_dumps(entries, JSON_COMPACT) : NULL;
	if (rv == EXIT_OK && blx_record_set_json(record, field, json, &error) != 0) {
		rv = fail(ctx, &error);
	}
	free(json);
	json_decref(entries);
	return rv;
}

/* The type of the field is that of its default. A boolean is a flag. */
static int set_field(
	const struct ctx *ctx, blx_record *record, const char *field, const json_t *usual)
{
	char label[sizeof "--" + DEFINITION_OPTION_SIZE] = "--";
	const char *option = definition_option(field, label + strlen(label));
	const char *text = opt_text(&ctx->args, option);

	if ((json_is_array(usual) && strcmp(field, "enforce") != 0 &&
		    strcmp(field, "after") != 0) ||
		!opt_flag(&ctx->args, option)) {
		return EXIT_OK;
	}
	if (strcmp(field, "after") == 0 || strcmp(field, "ports") == 0 ||
		strcmp(field, "check") == 0) {
		char *joined = join_values(ctx, option);
		int rv = joined != NULL ? ctx_set_field(ctx, label, record, field, joined)
					: fail_with(ctx, BLX_ENOMEM, "read the options");

		free(joined);
		return rv;
	}
	if (strcmp(field, "env") == 0 || strcmp(field, "secrets") == 0 ||
		strcmp(field, "files") == 0) {
		return set_entries(ctx, record, field, option);
	}
	return ctx_set_field(ctx, label, record, field, text != NULL ? text : "true");
}

static int set_constraints(const struct ctx *ctx, blx_record *record)
{
	blx_error error = BLX_ERROR_INIT;
	char *json = NULL;
	int rv = constraints_of(ctx, &json);

	if (rv == EXIT_OK && strcmp(json, "[]") != 0 &&
		blx_record_set_json(record, "constraints", json, &error) != 0) {
		rv = fail(ctx, &error);
	}
	free(json);
	return rv;
}

int definition_options(const struct ctx *ctx, blx_record *record)
{
	json_t *defaults = definition_defaults(blx_record_kind_of(record));
	int rv = defaults != NULL ? EXIT_OK : fail_with(ctx, BLX_ENOMEM, "read the options");
	const char *field;
	json_t *usual;

	json_object_foreach(defaults, field, usual)
	{
		rv = rv != EXIT_OK ? rv : set_field(ctx, record, field, usual);
	}
	json_decref(defaults);
	return rv == EXIT_OK ? set_constraints(ctx, record) : rv;
}

int definition_create(const struct ctx *ctx, int kind, blx_record **ret_record)
{
	blx_error error = BLX_ERROR_INIT;
	char *defaults = NULL;
	int rv = blx_definition_defaults(kind, NULL, &defaults, &error);

	rv = rv != 0 ? rv : blx_record_create(kind, defaults, strlen(defaults), ret_record, &error);
	blx_free(defaults);
	return rv == 0 ? EXIT_OK : fail(ctx, &error);
}

int definition_of_service(const struct ctx *ctx, blx_record **ret_service)
{
	blx_error error = BLX_ERROR_INIT;
	int rv = definition_create(ctx, BLX_RECORD_SERVICE, ret_service);

	rv = rv != EXIT_OK ? rv : definition_options(ctx, *ret_service);
	if (rv == EXIT_OK && blx_record_set_items(*ret_service, "command", ctx->args.words + 1,
				     ctx->args.words_count - 1, &error) != 0) {
		rv = fail(ctx, &error);
	}
	return rv;
}

json_t *definition_fields(const blx_record *service)
{
	json_t *fields = definition_defaults(BLX_RECORD_SERVICE);
	json_t *given = record_whole(service);

	if (json_object_update_existing(fields, given) != 0) {
		json_decref(fields);
		fields = NULL;
	}
	json_decref(given);
	return fields;
}
