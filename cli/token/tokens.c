/* SPDX-License-Identifier: Apache-2.0 */
/* token create, ls, rm: invitations to the cluster. client enroll, ls, rm: clients of other hosts.
 */
#include "cli.h"
#include "tokens.h"

#define TOKEN_SIZE 4096

const char *token_read(const struct ctx *ctx)
{
	return ctx_format(
		ctx, "%.*s", TOKEN_SIZE - 1, input_text(ctx, "-", (size_t)2 * TOKEN_SIZE).bytes);
}

const char *token_take(const struct ctx *ctx)
{
	const char *text = opt_text(&ctx->args, "token");

	REFUSE_IF(ctx, text == NULL, "needs --token");
	return strcmp(text, "-") == 0 ? token_read(ctx)
				      : ctx_format(ctx, "%.*s", TOKEN_SIZE - 1, text);
}

static int print_token(const struct ctx *ctx, const blx_token_opts *opts, const char *token)
{
	if (ctx->json) {
		return out_json(ctx,
			json_pack("{s:o, s:s}", "name", out_json_text(opts->name), "token", token));
	}
	printf("%s\n", token);
	if (opts->role == BLX_TOKEN_CLIENT) {
		hint(ctx, "next, on the client's host: blixard client enroll --token - "
			  "--credentials FILE");
	} else if (opts->role == BLX_TOKEN_REGION) {
		hint(ctx, "next, at the other cluster: blixard region follow -");
	} else {
		hint(ctx,
			"next, on the host of %s: blixard cluster join --token - --address "
			"HOST:PORT",
			opts->name);
	}
	return EXIT_OK;
}

int token_make(struct ctx *ctx, blx_token_opts *opts)
{
	char *token = NULL;

	opts->ttl_ms = (uint32_t)arg_quantity(
		ctx, "ttl", BLX_QUANTITY_DURATION, 1000, UINT64_C(7) * CTX_DAY_MS, 0);
	ctx_connect(ctx);
	opts->timeout_ms = ctx_left_ms(ctx);
	must(ctx, blx_token_create(ctx->client, opts, &token, ctx->error));
	return print_token(ctx, opts, KEEP(ctx, token));
}

static int token_create(struct ctx *ctx)
{
	static const char *const roles[] = {"voter", "learner", "client", NULL};
	blx_token_opts opts = BLX_TOKEN_OPTS_INIT;

	opts.name = opt_text(&ctx->args, "name");
	REFUSE_IF(ctx, opts.name == NULL, "needs --name");
	opts.role = arg_name(ctx, "--role", opt_text(&ctx->args, "role"), roles);
	return token_make(ctx, &opts);
}

static const struct opt opts_token[] = {
	{"name", 0, "NAME", "name of the new member or client"},
	{"role", 0, "voter|learner|client", "role of the new member or client (voter)"},
	{"ttl", 0, "TIME", "how long the token can be used, up to 7d (15m)"},
	{0},
};

const struct verb verb_token_create = {"token", "create", "", 0, 0, VERB_MEMBER,
	.summary = "create a token with which one member can join",
	.notes = "Prints one word. Keep it secret until it is used. It works once.\n",
	.opts = opts_token, .run = token_create};

static int client_enroll(struct ctx *ctx)
{
	blx_enroll_opts opts = BLX_ENROLL_OPTS_INIT;

	REFUSE_IF(ctx, ctx->credentials == NULL, "needs --credentials");
	opts.token = token_take(ctx);
	opts.credentials = ctx->credentials;
	opts.timeout_ms = ctx_left_ms(ctx);
	must(ctx, blx_client_enroll(&opts, ctx->error));
	hint(ctx, "next: blixard --credentials %s cluster status", opts.credentials);
	return out_result(
		ctx, json_pack("{s:o}", "credentials", out_json_text(opts.credentials)), "%s", "");
}

static const struct opt opts_enroll[] = {
	{"token", 0, "TOKEN|-", "a token by \"token create\"; -: read it from standard input"},
	{"credentials", 0, "FILE", "the credentials file to create"},
	{0},
};

const struct verb verb_client_enroll = {"client", "enroll", "", 0, 0, VERB_TIMEOUT,
	.summary = "make this host a client of a cluster on other hosts",
	.notes = "The token is for the role client. Then use --credentials FILE with other verbs.\n"
		 "If this command fails, repeat it with the same file.\n",
	.opts = opts_enroll, .run = client_enroll};

int tokens_remove_below(struct ctx *ctx)
{
	const char *path =
		ctx_format(ctx, "%s/%s", (const char *)ctx->verb->data, ctx->args.words[0]);

	REFUSE_IF(ctx, strlen(path) >= 128, "\"%.40s...\": too long", ctx->args.words[0]);
	(void)ctx_delete(ctx, path);
	return out_done(ctx);
}

const struct verb verb_token_rm = {"token", "rm", "NAME", 1, 1, VERB_MEMBER,
	.summary = "remove a token", .run = tokens_remove_below, .data = "/:tokens"};

const struct verb verb_client_rm = {"client", "rm", "NAME", 1, 1, VERB_MEMBER,
	.summary = "revoke the access of a remote client", .run = tokens_remove_below,
	.data = "/:clients"};

const struct verb verb_token_ls = {"token", "ls", "", 0, 0, VERB_MEMBER,
	.summary = "list the unused tokens", .opts = opts_consistent, .run = record_verb_ls,
	.record = BLX_RECORD_TOKEN};

const struct verb verb_client_ls = {"client", "ls", "", 0, 0, VERB_MEMBER,
	.summary = "list the remote clients", .opts = opts_consistent, .run = record_verb_ls,
	.record = BLX_RECORD_CLIENT};
