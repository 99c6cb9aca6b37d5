/* SPDX-License-Identifier: Apache-2.0 */
/* token create, ls, rm: invitations to the cluster. client enroll, ls, rm: clients of other hosts.
 */
#include "cli.h"
#include "tokens.h"

int token_read(const struct ctx *ctx, char ret_token[TOKEN_SIZE])
{
	struct input input;
	int rv = input_text(ctx, "-", (size_t)2 * TOKEN_SIZE, &input);

	if (rv == 0) {
		(void)snprintf(ret_token, TOKEN_SIZE, "%s", input.bytes);
		input_finish(&input);
	}
	return rv;
}

int token_take(const struct ctx *ctx, char ret_token[TOKEN_SIZE])
{
	const char *text = opt_text(&ctx->args, "token");

	if (text == NULL) {
		return fail_usage(ctx, "needs --token");
	}
	if (strcmp(text, "-") == 0) {
		return token_read(ctx, ret_token);
	}
	(void)snprintf(ret_token, TOKEN_SIZE, "%s", text);
	return 0;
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
	uint64_t ttl_ms = 0;
	blx_error error = BLX_ERROR_INIT;
	char *token = NULL;
	int rv;

	if (ctx_quantity(ctx, "ttl", BLX_QUANTITY_DURATION, 1000, UINT64_C(7) * CTX_DAY_MS,
		    &ttl_ms) != 0) {
		return EXIT_USAGE;
	}
	opts->ttl_ms = (uint32_t)ttl_ms;
	rv = ctx_connect(ctx);
	if (rv != 0) {
		return rv;
	}
	opts->timeout_ms = ctx_left_ms(ctx);
	if (blx_token_create(ctx->client, opts, &token, &error) != 0) {
		return fail(ctx, &error);
	}
	rv = print_token(ctx, opts, token);
	blx_free(token);
	return rv;
}

static int token_create(struct ctx *ctx)
{
	static const char *const roles[] = {"voter", "learner", "client", NULL};
	blx_token_opts opts = BLX_TOKEN_OPTS_INIT;
	int rv;

	opts.name = opt_text(&ctx->args, "name");
	if (opts.name == NULL) {
		return fail_usage(ctx, "needs --name");
	}
	rv = ctx_name(ctx, "role", roles, &opts.role);
	return rv != 0 ? rv : token_make(ctx, &opts);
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
	blx_error error = BLX_ERROR_INIT;
	char token[TOKEN_SIZE];
	int rv;

	if (ctx->credentials == NULL) {
		return fail_usage(ctx, "needs --credentials");
	}
	rv = token_take(ctx, token);
	if (rv != 0) {
		return rv;
	}
	opts.token = token;
	opts.credentials = ctx->credentials;
	opts.timeout_ms = ctx_left_ms(ctx);
	if (blx_client_enroll(&opts, &error) != 0) {
		return fail(ctx, &error);
	}
	if (ctx->json) {
		return out_json(
			ctx, json_pack("{s:o}", "credentials", out_json_text(opts.credentials)));
	}
	hint(ctx, "next: blixard --credentials %s cluster status", opts.credentials);
	return EXIT_OK;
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

int tokens_remove_below(struct ctx *ctx, const char *dir)
{
	char path[128];
	int rv = (size_t)snprintf(path, sizeof path, "%s/%s", dir, ctx->args.words[0]) < sizeof path
			 ? ctx_delete(ctx, path, NULL)
			 : fail_usage(ctx, "\"%.40s...\": too long", ctx->args.words[0]);

	return rv != 0 ? rv : out_done(ctx);
}

static int token_rm(struct ctx *ctx)
{
	return tokens_remove_below(ctx, "/:tokens");
}

const struct verb verb_token_rm = {
	"token", "rm", "NAME", 1, 1, VERB_MEMBER, .summary = "remove a token", .run = token_rm};

static int client_rm(struct ctx *ctx)
{
	return tokens_remove_below(ctx, "/:clients");
}

const struct verb verb_client_rm = {"client", "rm", "NAME", 1, 1, VERB_MEMBER,
	.summary = "revoke the access of a remote client", .run = client_rm};

const struct verb verb_token_ls = {"token", "ls", "", 0, 0, VERB_MEMBER,
	.summary = "list the unused tokens", .opts = opts_consistent, .run = record_verb_ls,
	.record = BLX_RECORD_TOKEN};

const struct verb verb_client_ls = {"client", "ls", "", 0, 0, VERB_MEMBER,
	.summary = "list the remote clients", .opts = opts_consistent, .run = record_verb_ls,
	.record = BLX_RECORD_CLIENT};
