/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the values of options and arguments by blixard/parse.h, and prints what is wrong. */
#include "cli.h"

const char *arg_word(const struct ctx *ctx, size_t i, const char *usual)
{
	return i < ctx->args.words_count ? ctx->args.words[i] : usual;
}

const char *arg_needed(const struct ctx *ctx, const struct opt_name *option, const char *argument)
{
	REFUSE_IF(ctx, !opt_flag(&ctx->args, option), "needs --%s%s", option->text, argument);
	return opt_text(&ctx->args, option);
}

const char *arg_path(const struct ctx *ctx, const char *directory, const char *rule)
{
	const char *name = ctx->args.words[0];
	const char *path = ctx_format(ctx, "%s/%s", directory, name);

	REFUSE_IF(ctx,
		name[0] == '\0' || strchr(name, '/') != NULL || strlen(path) > BLX_PATH_LEN_MAX,
		"\"%.80s\": %s", name, rule);
	return path;
}

void arg_exclude(const struct ctx *ctx, const struct opt_name *one, const struct opt_name *other)
{
	REFUSE_IF(ctx, opt_flag(&ctx->args, one) && opt_flag(&ctx->args, other),
		"--%s and --%s exclude each other", one->text, other->text);
}

void arg_parsed(const struct ctx *ctx, const char *label, const char *warning, int code)
{
	const char *space = label[0] != '\0' ? " " : "";

	REFUSE_IF(
		ctx, code != 0 && code != BLX_ENOMEM, "%s%s%s", label, space, ctx->error->message);
	must(ctx, code);
	if (warning != NULL && warning[0] != '\0') {
		hint(ctx, "blixard: warning: %s%s%s", label, space, warning);
	}
}

json_t *arg_parsed_json(const struct ctx *ctx, const char *label, const char *warning, int code)
{
	arg_parsed(ctx, label, warning, code);
	return KEEP(ctx, must_answer(ctx, code));
}

uint64_t arg_parse(const struct ctx *ctx, const char *label, const char *text, int kind,
	uint64_t min, uint64_t max)
{
	/* These say their unit in their name, or are often small. */
	bool is_plain = strstr(label, "-ms") != NULL || kind == BLX_QUANTITY_BYTES;
	char warning[BLX_ERROR_MESSAGE_SIZE];
	uint64_t value = 0;

	arg_parsed(ctx, label, is_plain ? NULL : warning,
		blx_parse_quantity(text, kind, min, max, &value, warning, ctx->error));
	return value;
}

uint64_t arg_quantity(const struct ctx *ctx, const struct opt_name *option, int kind, uint64_t min,
	uint64_t max, uint64_t usual)
{
	const char *text = opt_text(&ctx->args, option);

	return text != NULL
		       ? arg_parse(ctx, ctx_format(ctx, "--%s", option->text), text, kind, min, max)
		       : usual;
}

uint64_t arg_number(const struct ctx *ctx, const struct opt_name *option, uint64_t min,
	uint64_t max, uint64_t usual)
{
	return arg_quantity(ctx, option, BLX_QUANTITY_COUNT, min, max, usual);
}

uint32_t arg_duration(
	const struct ctx *ctx, const struct opt_name *option, uint32_t min_ms, uint32_t usual)
{
	return (uint32_t)arg_quantity(
		ctx, option, BLX_QUANTITY_DURATION, min_ms, CTX_DAY_MS, usual);
}

uint32_t arg_duration_or_ms(
	const struct ctx *ctx, const struct opt_name *option, uint32_t min_ms, uint32_t usual)
{
	return (uint32_t)arg_quantity(ctx, option, BLX_QUANTITY_MS, min_ms, CTX_DAY_MS, usual);
}

int arg_name(const struct ctx *ctx, const char *label, const char *text, const char *const *names)
{
	size_t index = 0;

	if (text != NULL) {
		arg_parsed(ctx, label, NULL, blx_parse_name(text, names, &index, ctx->error));
	}
	return (int)index;
}

json_t *arg_items(const struct ctx *ctx, const char *label, const char *text)
{
	return arg_parsed_json(ctx, label, NULL, blx_parse_list(text, ctx->answer, ctx->error));
}

json_t *arg_field(
	const struct ctx *ctx, const char *label, int kind, const char *field, const char *text)
{
	char warning[BLX_ERROR_MESSAGE_SIZE];

	return arg_parsed_json(ctx, label, warning,
		blx_parse_field(kind, field, text, ctx->answer, warning, ctx->error));
}

json_t *arg_pairs(const struct ctx *ctx, const char *label, const char *text)
{
	return arg_field(ctx, label, BLX_RECORD_HOST, "labels", text);
}

void arg_set_field(const struct ctx *ctx, const char *label, blx_record *record, const char *field,
	const char *text)
{
	record_set(
		ctx, record, field, arg_field(ctx, label, blx_record_kind_of(record), field, text));
}
