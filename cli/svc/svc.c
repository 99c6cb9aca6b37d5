/* SPDX-License-Identifier: Apache-2.0 */
/* svc cas: sets fields of a service's record if its state and node are as expected. Concurrent
 * changes of other fields are kept. */
#include "cli.h"

static void take_expected(
	const struct ctx *ctx, json_t *expected, const struct opt_name *option, const char *field)
{
	const char *label = ctx_format(ctx, "--%s", option->text);
	const char *text = opt_text(&ctx->args, option);

	if (text != NULL) {
		ctx_set(ctx, expected, field,
			text[0] != '\0' ? arg_field(ctx, label, BLX_RECORD_SERVICE, field, text)
					: KEEP(ctx, json_string("")));
	}
}

/* Returns the value as JSON if it is JSON, and otherwise as a string. NULL: it is not UTF-8. */
static json_t *literal_of(const char *text)
{
	json_t *value = json_loads(text, JSON_DECODE_ANY, NULL);

	return value != NULL ? value : json_string(text);
}

static bool is_field(const char *name)
{
	blx_record *record = NULL;
	char *json = NULL;
	bool is = blx_record_create(BLX_RECORD_SERVICE, NULL, 0, &record, NULL) == 0 &&
		  blx_record_json(record, name, &json, NULL) == 0;

	blx_free(json);
	blx_record_free(record);
	return is;
}

/* Returns whether a name that is one slip from a field is a word of its own, which scripts may
 * have stored for years: a plural, a singular, a numbered name, or another English word. */
static bool is_word(const char *name)
{
	size_t len = strlen(name);
	char stem[BLX_NAME_SIZE];
	char plural[BLX_NAME_SIZE + 1];

	if (is_among(name, "cpus constraint")) {
		return false; /* these mean the field */
	}
	(void)snprintf(stem, sizeof stem, "%.*s", (int)len - 1, name);
	(void)snprintf(plural, sizeof plural, "%.63ss", name);
	return is_among(name, "stage shard share shares managed") || is_field(plural) ||
	       (strchr("s0123456789", name[len - 1]) != NULL && is_field(stem));
}

/* Reads the value of a known field in any spelling. An unknown field is stored literally, unless
 * its name is mistyped. */
static json_t *value_of(const struct ctx *ctx, const char *field, const char *text)
{
	char warning[BLX_ERROR_MESSAGE_SIZE];
	int code;

	if (opt_flag(&ctx->args, OPT_FORCE)) {
		return KEEP(ctx, literal_of(text));
	}
	code = blx_parse_field(BLX_RECORD_SERVICE, field, text, ctx->answer, warning, ctx->error);
	if (code == BLX_ENOENT || (code == BLX_EINVAL && !is_field(field) && is_word(field))) {
		hint(ctx, "blixard: warning: members ignore the %s", ctx->error->message);
	} else if (code != 0 && !is_field(field)) {
		quit(ctx, fail_usage(ctx, "%s (--force stores it)", ctx->error->message));
	} else if (text[0] != '"' && strcmp(text, "null") != 0) {
		return arg_parsed_json(ctx, field, warning, code);
	} else if (code == 0) {
		json_decref(must_answer(ctx, code));
	}
	return KEEP(ctx, literal_of(text));
}

static void take_change(const struct ctx *ctx, json_t *changes, const char *word)
{
	char *text = ctx_format(ctx, "%s", word);
	const char *field = strsep(&text, "=");

	REFUSE_IF(ctx, text == NULL || field[0] == '\0' || strlen(field) >= 64,
		"\"%.80s\": must be FIELD=VALUE", word);
	REFUSE_IF(ctx, json_object_set(changes, field, value_of(ctx, field, text)) != 0,
		"\"%.80s\": must be UTF-8", word);
}

VERB(svc_cas, VERB_MEMBER)
{
	const char *path = record_path(ctx, BLX_RECORD_SERVICE);
	json_t *expected = KEEP(ctx, json_object());
	json_t *changes = KEEP(ctx, json_object());
	uint64_t revision = 0;

	take_expected(ctx, expected, OPT_EXPECT_STATE, "state");
	take_expected(ctx, expected, OPT_EXPECT_NODE, "node");
	for (size_t i = 1; i < ctx->args.words_count; i++) {
		take_change(ctx, changes, ctx->args.words[i]);
	}
	CALL(ctx, blx_service_patch, ctx->args.words[0], ctx_dump(ctx, expected),
		ctx_dump(ctx, changes), ctx_left_ms(ctx), &revision);
	return out_revision(ctx, path, revision);
}
