/* SPDX-License-Identifier: Apache-2.0 */
/* token create, ls, rm: invitations to the cluster. client enroll, ls, rm: clients of other hosts.
 */
#include "cli.h"

#define TOKEN_SIZE 4096

const char *token_read(const struct ctx *ctx)
{
	return ctx_format(
		ctx, "%.*s", TOKEN_SIZE - 1, input_text(ctx, "-", (size_t)2 * TOKEN_SIZE).bytes);
}

const char *token_take(const struct ctx *ctx)
{
	const char *text = arg_needed(ctx, OPT_TOKEN, "");

	return strcmp(text, "-") == 0 ? token_read(ctx)
				      : ctx_format(ctx, "%.*s", TOKEN_SIZE - 1, text);
}

static int print_token(const struct ctx *ctx, const blx_token_opts *opts, const char *token)
{
	int rv = out_say(ctx,
		json_pack("{s:o, s:s}", "name", out_json_text(opts->name), "token", token),
		"{token}\n");

	if (opts->role == BLX_TOKEN_CLIENT) {
		hint(ctx, "next, on the client's host: blixard client enroll --token - "
			  "--credentials FILE");
	} else if (opts->role == BLX_TOKEN_REGION) {
		hint(ctx, "next, at the other cluster: blixard region follow -");
	} else if (opts->name[0] == '@') {
		hint(ctx, "next, on each new host: blixard cluster join --token - --address "
			  "NAME=HOST:PORT");
	} else {
		hint(ctx,
			"next, on the host of %s: blixard cluster join --token - --address "
			"HOST:PORT",
			opts->name);
	}
	return rv;
}

int token_make(struct ctx *ctx, blx_token_opts *opts)
{
	char *token = NULL;

	opts->ttl_ms = (uint32_t)arg_quantity(
		ctx, OPT_TTL, BLX_QUANTITY_DURATION, 1000, UINT64_C(7) * CTX_DAY_MS, 0);
	opts->timeout_ms = ctx_connect_left_ms(ctx);
	CALL(ctx, blx_token_create, opts, &token);
	return print_token(ctx, opts, KEEP(ctx, token));
}

VERB(token_create, VERB_MEMBER)
{
	static const char *const roles[] = {"voter", "learner", "client", NULL};
	blx_token_opts opts = {sizeof opts, .name = arg_needed(ctx, OPT_NAME, "")};

	opts.role = arg_name(ctx, "--role", opt_text(&ctx->args, OPT_ROLE), roles);
	return token_make(ctx, &opts);
}

VERB(client_enroll, VERB_TIMEOUT)
{
	blx_enroll_opts opts = {sizeof opts, .credentials = ctx->credentials};

	REFUSE_IF(ctx, ctx->credentials == NULL, "needs --credentials");
	opts.token = token_take(ctx);
	opts.timeout_ms = ctx_left_ms(ctx);
	must(ctx, blx_client_enroll(&opts, ctx->error));
	hint(ctx, "next: blixard --credentials %s cluster status", opts.credentials);
	return out_result(
		ctx, json_pack("{s:o}", "credentials", out_json_text(opts.credentials)), "%s", "");
}

int tokens_remove_below(struct ctx *ctx)
{
	const char *path =
		ctx_format(ctx, "%s/%s", (const char *)ctx->verb->code->data, ctx->args.words[0]);

	REFUSE_IF(ctx, strlen(path) >= 128, "\"%.40s...\": too long", ctx->args.words[0]);
	(void)ctx_delete(ctx, path);
	return out_done(ctx);
}

VERB_BY(token_rm, tokens_remove_below, VERB_MEMBER, .data = "/:tokens");
VERB_BY(client_rm, tokens_remove_below, VERB_MEMBER, .data = "/:clients");
VERB_BY(token_ls, record_verb_ls, VERB_MEMBER, .record = BLX_RECORD_TOKEN);
VERB_BY(client_ls, record_verb_ls, VERB_MEMBER, .record = BLX_RECORD_CLIENT);
