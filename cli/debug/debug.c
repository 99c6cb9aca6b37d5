/* SPDX-License-Identifier: Apache-2.0 */
/* debug rpc. */
#include "cli.h"

static int debug_rpc(struct ctx *ctx)
{
	blx_call_opts opts = {
		sizeof opts, .timeout_ms = ctx_left_ms(ctx), .id = opt_text(&ctx->args, "id")};
	const char *text = arg_word(ctx, 2, "");
	void *answer = NULL;
	size_t len = 0;

	must(ctx, blx_call(ctx->client, ctx->args.words[0], ctx->args.words[1], text, strlen(text),
			  &opts, &answer, &len, ctx->error));
	KEEP(ctx, (char *)answer);
	if (ctx->json) {
		return out_json(ctx, out_json_add_value(json_object(), answer, len));
	}
	out_value(answer, len, "\n");
	return EXIT_OK;
}

static const struct opt opts_rpc[] = {
	{"id", 0, "ID", "id of the call; a repeated call does not run twice"},
	{0},
};

const struct verb verb_debug_rpc = {"debug", "rpc", "MEMBER FUNCTION [TEXT]", 2, 3, VERB_CONNECTED,
	.summary = "call a function that a program serves at its member",
	.notes = "Prints the answer. Every member serves \"ping\".\n", .opts = opts_rpc,
	.run = debug_rpc};
