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

static int check(const struct ctx *ctx, const json_t *root, const char *option, const char *field)
{
	const char *expected = opt_text(&ctx->args, option);
	const char *is = json_string_value(json_object_get(root, field));

	if (expected == NULL || strcmp(expected, is != NULL ? is : "") == 0) {
		return EXIT_OK;
	}
	return fail_with(ctx, BLX_ECONFLICT, "%s is \"%s\", not \"%s\"", field,
		is != NULL ? is : "", expected);
}

/* Sets the field of "FIELD=VALUE". The value is JSON if it parses as such, otherwise text. */
static int set_field(const struct ctx *ctx, json_t *root, const char *word)
{
	const char *equals = strchr(word, '=');
	char field[64];
	json_t *value;

	if (equals == NULL || equals == word || (size_t)(equals - word) >= sizeof field) {
		return fail_usage(ctx, "\"%.80s\": must be FIELD=VALUE", word);
	}
	memcpy(field, word, (size_t)(equals - word));
	field[equals - word] = '\0';
	value = json_loads(equals + 1, JSON_DECODE_ANY, NULL);
	if (value == NULL) {
		value = json_string(equals + 1);
	}
	return json_object_set_new(root, field, value) == 0
		       ? EXIT_OK
		       : fail_usage(ctx, "\"%.80s\": must be UTF-8", word);
}

/* Updates the timestamp if the state or the node changes. */
static void stamp(json_t *root, const json_t *before)
{
	char text[UTC_SIZE];

	if (json_equal(json_object_get(root, "state"), json_object_get(before, "state")) &&
		json_equal(json_object_get(root, "node"), json_object_get(before, "node"))) {
		return;
	}
	(void)json_object_set_new(root, "timestamp", json_string(utc_text(utc_now_ms(), text)));
}

static int change(const struct ctx *ctx, json_t *root)
{
	json_t *before = json_copy(root);
	size_t i;
	int rv = check(ctx, root, "expect-state", "state");

	if (rv == EXIT_OK) {
		rv = check(ctx, root, "expect-node", "node");
	}
	for (i = 1; rv == EXIT_OK && i < ctx->args.words_count; i++) {
		rv = set_field(ctx, root, ctx->args.words[i]);
	}
	stamp(root, before);
	json_decref(before);
	return rv;
}

/* Reads, changes and writes the record once. *ret_code is the result of the write; BLX_ECONFLICT
 * means that the record has changed since the read. */
static int cas_once(struct ctx *ctx, const char *path, int *ret_code, uint64_t *ret_revision)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	json_t *root = NULL;
	uint64_t revision = 0;
	char *text = NULL;
	int rv = read_service(ctx, path, &root, &revision);

	if (rv == EXIT_OK) {
		rv = change(ctx, root);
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
	const char *name = ctx->args.words[0];
	char path[BLX_PATH_LEN_MAX + 1];
	uint64_t revision = 0;
	int code = BLX_ECONFLICT;
	int tries;
	int rv;

	if (name[0] == '\0' || strchr(name, '/') != NULL ||
		(size_t)snprintf(path, sizeof path, "/:services/%s", name) >= sizeof path) {
		return fail_usage(ctx, "\"%.80s\": must be a name, without \"/\"", name);
	}
	rv = ctx_connect(ctx);
	for (tries = 0; rv == EXIT_OK && code == BLX_ECONFLICT && tries < TRIES_MAX; tries++) {
		rv = cas_once(ctx, path, &code, &revision);
	}
	if (rv == EXIT_OK && code == BLX_ECONFLICT) {
		rv = fail_with(ctx, code,
			"%s: too many concurrent changes; nothing was changed, try again", name);
	}
	return rv == EXIT_OK ? out_revision(ctx, path, revision) : rv;
}

static const struct opt opts_svc_cas[] = {
	{"expect-state", 0, "STATE", "the expected state: Running, Stopped, Failed and so on"},
	{"expect-node", 0, "NODE", "the expected node; empty: on no node"},
	{0},
};

const struct verb verb_svc_cas = {"svc", "cas", "NAME FIELD=VALUE [...]", 2, VERB_WORDS_ANY,
	VERB_MEMBER, .summary = "set fields of a service's record if it is as expected",
	.notes = "All other fields keep their values. VALUE is JSON or text. Exit 5: the state or\n"
		 "the node is not the expected one.\n",
	.opts = opts_svc_cas, .run = svc_cas};
