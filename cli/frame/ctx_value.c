/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the values of options and arguments by blixard/parse.h, and prints what is wrong. */
#include "ctx.h"

#include <stdio.h>
#include <string.h>

#define LABEL_SIZE 64

static const char *label_of(const char *option, char ret_label[LABEL_SIZE])
{
	(void)snprintf(ret_label, LABEL_SIZE, "--%s", option);
	return ret_label;
}

int ctx_parsed(
	const struct ctx *ctx, const char *label, const char *warning, const blx_error *error)
{
	const char *space = label[0] != '\0' ? " " : "";

	if (error->code == BLX_ENOMEM) {
		return fail(ctx, error);
	}
	if (error->code != 0) {
		return fail_usage(ctx, "%s%s%s", label, space, error->message);
	}
	if (warning != NULL && warning[0] != '\0') {
		hint(ctx, "blixard: warning: %s%s%s", label, space, warning);
	}
	return EXIT_OK;
}

int ctx_parsed_json(const struct ctx *ctx, const char *label, char *json, const char *warning,
	const blx_error *error, json_t **ret_value)
{
	int rv = ctx_parsed(ctx, label, warning, error);

	*ret_value = rv == EXIT_OK ? json_loads(json, JSON_DECODE_ANY, NULL) : NULL;
	blx_free(json);
	return rv == EXIT_OK && *ret_value == NULL ? fail_with(ctx, BLX_ENOMEM, "read %s", label)
						   : rv;
}

int ctx_parse(const struct ctx *ctx, const char *label, const char *text, int kind, uint64_t min,
	uint64_t max, uint64_t *ret_value)
{
	/* These say their unit in their name, or are often small. */
	bool is_plain = strstr(label, "-ms") != NULL || kind == BLX_QUANTITY_BYTES;
	char warning[BLX_ERROR_MESSAGE_SIZE];
	blx_error error = BLX_ERROR_INIT;

	(void)blx_parse_quantity(text, kind, min, max, ret_value, warning, &error);
	return ctx_parsed(ctx, label, is_plain ? NULL : warning, &error);
}

int ctx_quantity(const struct ctx *ctx, const char *option, int kind, uint64_t min, uint64_t max,
	uint64_t *ret_value)
{
	const char *text = opt_text(&ctx->args, option);
	char label[LABEL_SIZE];

	return text != NULL
		       ? ctx_parse(ctx, label_of(option, label), text, kind, min, max, ret_value)
		       : EXIT_OK;
}

int ctx_number(
	const struct ctx *ctx, const char *option, uint64_t min, uint64_t max, uint64_t *ret_number)
{
	return ctx_quantity(ctx, option, BLX_QUANTITY_COUNT, min, max, ret_number);
}

static int take_ms(
	const struct ctx *ctx, const char *option, int kind, uint32_t min_ms, uint32_t *ms)
{
	uint64_t value = *ms;
	int rv = ctx_quantity(ctx, option, kind, min_ms, CTX_DAY_MS, &value);

	*ms = (uint32_t)value;
	return rv;
}

int ctx_duration(const struct ctx *ctx, const char *option, uint32_t min_ms, uint32_t *ms)
{
	return take_ms(ctx, option, BLX_QUANTITY_DURATION, min_ms, ms);
}

int ctx_duration_or_ms(const struct ctx *ctx, const char *option, uint32_t min_ms, uint32_t *ms)
{
	return take_ms(ctx, option, BLX_QUANTITY_MS, min_ms, ms);
}

int ctx_name(const struct ctx *ctx, const char *option, const char *const *names, int *ret_index)
{
	const char *text = opt_text(&ctx->args, option);
	blx_error error = BLX_ERROR_INIT;
	char label[LABEL_SIZE];
	size_t index = 0;

	if (text != NULL) {
		(void)blx_parse_name(text, names, &index, &error);
	}
	*ret_index = (int)index;
	return ctx_parsed(ctx, label_of(option, label), NULL, &error);
}

int ctx_items(const struct ctx *ctx, const char *label, const char *text, json_t **ret_list)
{
	blx_error error = BLX_ERROR_INIT;
	char *json = NULL;

	(void)blx_parse_list(text, &json, &error);
	return ctx_parsed_json(ctx, label, json, NULL, &error, ret_list);
}

int ctx_field(const struct ctx *ctx, const char *label, int kind, const char *field,
	const char *text, json_t **ret_value)
{
	char warning[BLX_ERROR_MESSAGE_SIZE];
	blx_error error = BLX_ERROR_INIT;
	char *json = NULL;

	(void)blx_parse_field(kind, field, text, &json, warning, &error);
	return ctx_parsed_json(ctx, label, json, warning, &error, ret_value);
}

int ctx_pairs(const struct ctx *ctx, const char *label, const char *text, json_t **ret_object)
{
	return ctx_field(ctx, label, BLX_RECORD_HOST, "labels", text, ret_object);
}

int ctx_set_field(const struct ctx *ctx, const char *label, blx_record *record, const char *field,
	const char *text)
{
	char warning[BLX_ERROR_MESSAGE_SIZE];
	blx_error error = BLX_ERROR_INIT;
	char *json = NULL;
	int rv;

	(void)blx_parse_field(blx_record_kind_of(record), field, text, &json, warning, &error);
	rv = ctx_parsed(ctx, label, warning, &error);
	if (rv == EXIT_OK && blx_record_set_json(record, field, json, &error) != 0) {
		rv = fail(ctx, &error);
	}
	blx_free(json);
	return rv;
}
