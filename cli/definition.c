/* SPDX-License-Identifier: Apache-2.0 */
#include "definition.h"

#include "constraints.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

int definition_text(
	const struct ctx *ctx, blx_record *record, const char *option, const char *field)
{
	const char *text = opt_text(&ctx->args, option);
	blx_error error = BLX_ERROR_INIT;

	return text == NULL || blx_record_set_text(record, field, text, &error) == 0
		       ? EXIT_OK
		       : fail(ctx, &error);
}

int definition_number(
	const struct ctx *ctx, blx_record *record, const char *option, const char *field)
{
	const char *text = opt_text(&ctx->args, option);
	blx_error error = BLX_ERROR_INIT;
	char *end = NULL;
	long long value;

	if (text == NULL) {
		return EXIT_OK;
	}
	errno = 0;
	value = strtoll(text, &end, 10);
	if (end == text || *end != '\0' || errno != 0) {
		return fail_usage(ctx, "--%s \"%.40s\": must be a number", option, text);
	}
	return blx_record_set_integer(record, field, value, &error) == 0 ? EXIT_OK
									 : fail(ctx, &error);
}

static int set_stop_timeout(const struct ctx *ctx, blx_record *record)
{
	const char *text = opt_text(&ctx->args, "stop-timeout");
	blx_error error = BLX_ERROR_INIT;
	uint32_t ms;

	if (text == NULL) {
		return EXIT_OK;
	}
	if (!ctx_parse_duration(ctx, "stop-timeout", &ms)) {
		return fail_usage(ctx, "--stop-timeout \"%.40s\": must be a time like 5s", text);
	}
	return blx_record_set_integer(record, "stop_timeout", ms, &error) == 0 ? EXIT_OK
									       : fail(ctx, &error);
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

int definition_common(const struct ctx *ctx, blx_record *record)
{
	static const char *const numbers[][2] = {{"cpu", "cpu"}, {"memory", "memory"},
		{"priority", "priority"}, {"failures-max", "failures_max"}};
	int rv = definition_text(ctx, record, "group", "group");
	size_t i;

	for (i = 0; rv == EXIT_OK && i < sizeof numbers / sizeof numbers[0]; i++) {
		rv = definition_number(ctx, record, numbers[i][0], numbers[i][1]);
	}
	if (rv == EXIT_OK) {
		rv = set_stop_timeout(ctx, record);
	}
	return rv == EXIT_OK ? set_constraints(ctx, record) : rv;
}

int definition_of_service(const struct ctx *ctx, blx_record **ret_service)
{
	blx_error error = BLX_ERROR_INIT;
	blx_record *service;
	int rv;

	if (blx_record_create(BLX_RECORD_SERVICE, NULL, 0, ret_service, &error) != 0) {
		return fail(ctx, &error);
	}
	service = *ret_service;
	rv = definition_text(ctx, service, "unit", "unit");
	rv = rv != EXIT_OK ? rv : definition_text(ctx, service, "manager", "manager");
	rv = rv != EXIT_OK ? rv : definition_common(ctx, service);
	if (rv == EXIT_OK && (blx_record_set_integer(service, "shared",
				      opt_flag(&ctx->args, "shared"), &error) != 0 ||
				     blx_record_set_items(service, "command", ctx->args.words + 1,
					     ctx->args.words_count - 1, &error) != 0)) {
		rv = fail(ctx, &error);
	}
	return rv;
}
