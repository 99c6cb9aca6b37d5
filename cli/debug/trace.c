/* SPDX-License-Identifier: Apache-2.0 */
/* debug trace put: a write with BLX_WRITE_TRACE, and its events from the black boxes. */
#include "cli.h"

/* Writes what the path has, so that a trace loses no data, not even that of another writer. */
static int put_again(const struct ctx *ctx, const char *path, const blx_write_opts *opts)
{
	blx_value *value = NULL;
	int rv = blx_get(ctx->client, path, READ_LATEST(ctx), &value, NULL, ctx->error);

	if (rv == BLX_ENOENT || rv == BLX_ENOVALUE) {
		return blx_put_if_absent(ctx->client, path, "", 0, opts, NULL, ctx->error);
	}
	must(ctx, rv);
	KEEP(ctx, value);
	return blx_cas_revision(ctx->client, path, blx_value_revision(value), blx_value_data(value),
		blx_value_len(value), opts, NULL, ctx->error);
}

static void print(const struct ctx *ctx, const json_t *trace)
{
	static const struct status_column columns[] = {{"AFTER", "{after_us:ms3} ms"},
		{"MEMBER", "member"}, {"STEP", "step"}, {"WHAT", "text"}, {0}};

	FOREACH_FIELD (member, why, json_object_get(trace, "missing")) {
		hint(ctx, "steps of %s are missing: %s", member, json_string_value(why));
	}
	out_fill(trace, "request {request}\n");
	status_print_rows(json_object_get(trace, "steps"), columns);
}

static int show(const struct ctx *ctx, const char *id)
{
	blx_error error = BLX_ERROR_INIT;
	char *text = NULL;
	int rv = blx_history_trace(ctx->client, id, &text, &error) == 0
			 ? out_show(ctx, json_loads(text, 0, NULL), print)
			 : fail(ctx, &error);

	blx_free(text);
	return rv;
}

/* The steps of a write that got stuck show where it did. */
VERB(debug_trace, VERB_MEMBER)
{
	const char *path = ctx->args.words[1];
	char id[BLX_REQUEST_SIZE] = "";
	blx_write_opts opts = {sizeof opts, .flags = BLX_WRITE_TRACE, .ret_request = id};
	struct input value;
	int rv;

	REFUSE_IF(ctx, strcmp(ctx->args.words[0], "put") != 0,
		"\"%.40s\": only \"put\" can be traced", ctx->args.words[0]);
	value = input_value(ctx, arg_word(ctx, 2, ""));
	opts.timeout_ms = ctx_connect_left_ms(ctx);
	rv = ctx->args.words_count > 2
		     ? TRY(ctx, blx_put, path, value.bytes, value.len, &opts, NULL)
		     : put_again(ctx, path, &opts);
	if (rv == 0) {
		return show(ctx, id);
	}
	if (ctx->error->outcome == BLX_OUTCOME_UNKNOWN && !ctx->json) {
		(void)show(ctx, id); /* the failure of the write decides the exit code */
	}
	return fail(ctx, ctx->error);
}
