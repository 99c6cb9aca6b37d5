/* SPDX-License-Identifier: Apache-2.0 */
/* svc cas: sets fields of a service's record if its state and node are as expected. Concurrent
 * changes of other fields are kept. */
#include "cli.h"

/* The number of attempts if others change the record at the same time. */
#define TRIES_MAX 16

/* Reads the record and its revision. */
static int read_service(
	struct ctx *ctx, const char *path, json_t **ret_root, uint64_t *ret_revision)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_value *value;

	opts.timeout_ms = ctx_left_ms(ctx);
	if (blx_get_consistent(ctx->client, path, &opts, &value, NULL, &error) != 0) {
		return fail(ctx, &error);
	}
	*ret_root = json_loadb(blx_value_data(value), blx_value_len(value), 0, NULL);
	*ret_revision = blx_value_revision(value);
	blx_value_free(value);
	return json_is_object(*ret_root)
		       ? EXIT_OK
		       : fail_with(ctx, BLX_EINVAL, "%s: the value is not a JSON object", path);
}

/* What the command line expects and sets. Both are objects of fields. */
struct wish {
	json_t *expected;
	json_t *changes;
};

static int take_expected(
	const struct ctx *ctx, json_t *expected, const char *label, const char *field)
{
	const char *text = opt_text(&ctx->args, label + strlen("--"));
	json_t *value = NULL;
	int rv = text != NULL && text[0] != '\0'
			 ? ctx_field(ctx, label, BLX_RECORD_SERVICE, field, text, &value)
			 : EXIT_OK;

	if (rv == EXIT_OK && text != NULL &&
		json_object_set_new(expected, field, value != NULL ? value : json_string("")) !=
			0) {
		return fail_with(ctx, BLX_ENOMEM, "read %s", label);
	}
	return rv;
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
	static const char *const words[] = {"stage", "shard", "share", "shares", "managed"};
	size_t len = strlen(name);
	char stem[BLX_NAME_SIZE];
	char plural[BLX_NAME_SIZE + 1];

	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
		if (strcmp(name, words[i]) == 0) {
			return true;
		}
	}
	if (strcmp(name, "cpus") == 0 || strcmp(name, "constraint") == 0) {
		return false; /* these mean the field */
	}
	(void)snprintf(stem, sizeof stem, "%.*s", (int)len - 1, name);
	(void)snprintf(plural, sizeof plural, "%.63ss", name);
	return is_field(plural) || (strchr("s0123456789", name[len - 1]) != NULL && is_field(stem));
}

/* Reads the value of a known field in any spelling. An unknown field is stored literally, unless
 * its name is mistyped. */
static int value_of(const struct ctx *ctx, const char *field, const char *text, json_t **ret_value)
{
	char warning[BLX_ERROR_MESSAGE_SIZE];
	blx_error error = BLX_ERROR_INIT;
	char *json = NULL;
	int code;

	if (opt_flag(&ctx->args, "force")) {
		*ret_value = literal_of(text);
		return EXIT_OK;
	}
	code = blx_parse_field(BLX_RECORD_SERVICE, field, text, &json, warning, &error);
	if (code == BLX_ENOENT || (code == BLX_EINVAL && !is_field(field) && is_word(field))) {
		hint(ctx, "blixard: warning: members ignore the %s", error.message);
	} else if (code != 0 && !is_field(field)) {
		return fail_usage(ctx, "%s (--force stores it)", error.message);
	} else if (text[0] != '"' && strcmp(text, "null") != 0) {
		return ctx_parsed_json(ctx, field, json, warning, &error, ret_value);
	}
	blx_free(json);
	*ret_value = literal_of(text);
	return EXIT_OK;
}

static int take_change(const struct ctx *ctx, json_t *changes, const char *word)
{
	const char *equals = strchr(word, '=');
	char field[64];
	json_t *value = NULL;
	int rv;

	if (equals == NULL || equals == word || (size_t)(equals - word) >= sizeof field) {
		return fail_usage(ctx, "\"%.80s\": must be FIELD=VALUE", word);
	}
	memcpy(field, word, (size_t)(equals - word));
	field[equals - word] = '\0';
	rv = value_of(ctx, field, equals + 1, &value);
	return rv != EXIT_OK || json_object_set_new(changes, field, value) == 0
		       ? rv
		       : fail_usage(ctx, "\"%.80s\": must be UTF-8", word);
}

static int take_wish(const struct ctx *ctx, struct wish *wish)
{
	int rv = take_expected(ctx, wish->expected, "--expect-state", "state");

	rv = rv != EXIT_OK ? rv : take_expected(ctx, wish->expected, "--expect-node", "node");
	for (size_t i = 1; rv == EXIT_OK && i < ctx->args.words_count; i++) {
		rv = take_change(ctx, wish->changes, ctx->args.words[i]);
	}
	return rv;
}

/* Updates the timestamp if the state or the node changes. */
static void stamp(json_t *root, const json_t *before)
{
	char text[UTC_SIZE];

	if (json_equal(json_object_get(root, "state"), json_object_get(before, "state")) &&
		json_equal(json_object_get(root, "node"), json_object_get(before, "node"))) {
		return;
	}
	(void)json_object_set_new(
		root, "timestamp", json_string(blx__utc_text(blx__utc_now_ms(), text)));
}

static int change(const struct ctx *ctx, const struct wish *wish, json_t *root)
{
	const char *field;
	json_t *expected;
	json_t *before;
	int rv;

	json_object_foreach(wish->expected, field, expected)
	{
		if (strcmp(status_text(root, field), json_string_value(expected)) != 0) {
			return fail_with(ctx, BLX_ECONFLICT, "%s is \"%s\", not \"%s\"", field,
				status_text(root, field), json_string_value(expected));
		}
	}
	before = json_copy(root);
	rv = json_object_update(root, wish->changes);
	stamp(root, before);
	json_decref(before);
	return rv == 0 ? EXIT_OK : fail_with(ctx, BLX_ENOMEM, "change the record");
}

/* Reads, changes and writes the record once. *ret_code is the result of the write; BLX_ECONFLICT
 * means that the record has changed since the read. */
static int cas_once(struct ctx *ctx, const char *path, const struct wish *wish, int *ret_code,
	uint64_t *ret_revision)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	json_t *root = NULL;
	uint64_t revision = 0;
	char *text = NULL;
	int rv = read_service(ctx, path, &root, &revision);

	if (rv == EXIT_OK) {
		rv = change(ctx, wish, root);
	}
	if (rv == EXIT_OK && (text = json_dumps(root, JSON_COMPACT)) == NULL) {
		rv = fail_with(ctx, BLX_ENOMEM, "write the record");
	}
	if (rv == EXIT_OK) {
		opts.timeout_ms = ctx_left_ms(ctx);
		*ret_code = blx_cas_revision(ctx->client, path, revision, text, strlen(text), &opts,
			ret_revision, &error);
		if (*ret_code != 0 && *ret_code != BLX_ECONFLICT) {
			rv = fail(ctx, &error);
		}
	}
	free(text);
	json_decref(root);
	return rv;
}

static int svc_cas(struct ctx *ctx)
{
	char path[BLX_PATH_LEN_MAX + 1];
	uint64_t revision = 0;
	int code = BLX_ECONFLICT;
	struct wish wish;
	int tries;
	int rv;

	wish = (struct wish){json_object(), json_object()};
	rv = record_path(ctx, BLX_RECORD_SERVICE, path);
	rv = rv != EXIT_OK ? rv : take_wish(ctx, &wish);
	rv = rv != EXIT_OK ? rv : ctx_connect(ctx);
	for (tries = 0; rv == EXIT_OK && code == BLX_ECONFLICT && tries < TRIES_MAX; tries++) {
		rv = cas_once(ctx, path, &wish, &code, &revision);
	}
	json_decref(wish.expected);
	json_decref(wish.changes);
	if (rv == EXIT_OK && code == BLX_ECONFLICT) {
		rv = fail_with(ctx, code,
			"%s: too many concurrent changes; nothing was changed, try again",
			ctx->args.words[0]);
	}
	return rv == EXIT_OK ? out_revision(ctx, path, revision) : rv;
}

static const struct opt opts_svc_cas[] = {
	{"expect-state", 0, "STATE", "the expected state: Running, Stopped, Failed and so on"},
	{"expect-node", 0, "NODE", "the expected node; empty: on no node"},
	{"force", 0, NULL, "store fields and values as typed, such as those of a newer release"},
	{0},
};

const struct verb verb_svc_cas = {"svc", "cas", "NAME FIELD=VALUE [...]", 2, VERB_WORDS_ANY,
	VERB_MEMBER, .summary = "set fields of a service's record if it is as expected",
	.notes = "All other fields keep their values. VALUE is JSON, or as for an option: "
		 "memory=1GiB.\n"
		 "Exit 5: the state or the node is not the expected one.\n",
	.opts = opts_svc_cas, .run = svc_cas};
