/* SPDX-License-Identifier: Apache-2.0 */
/* debug rpc. */
#include "cli.h"

#include <unistd.h>

static int debug_rpc(struct ctx *ctx)
{
	const char *text = ctx->args.words_count > 2 ? ctx->args.words[2] : "";
	blx_call_opts opts = BLX_CALL_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	void *answer = NULL;
	size_t len = 0;
	int rv = 0;

	opts.timeout_ms = ctx_left_ms(ctx);
	opts.id = opt_text(&ctx->args, "id");
	if (blx_call(ctx->client, ctx->args.words[0], ctx->args.words[1], text, strlen(text), &opts,
		    &answer, &len, &error) != 0) {
		return fail(ctx, &error);
	}
	if (ctx->json) {
		rv = out_json(ctx, out_json_add_value(json_object(), answer, len));
	} else {
		if (isatty(STDOUT_FILENO)) {
			out_printable(
				stdout, answer, len); /* escape control bytes for the terminal */
		} else {
			(void)fwrite(answer, 1, len, stdout);
		}
		(void)putchar('\n');
	}
	blx_free(answer);
	return rv;
}

static const struct opt opts_rpc[] = {
	{"id", 0, "ID", "id of the call; a repeated call does not run twice"},
	{0},
};

const struct verb verb_debug_rpc = {"debug", "rpc", "MEMBER FUNCTION [TEXT]", 2, 3, VERB_CONNECTED,
	.summary = "call a function that a program serves at its member",
	.notes = "Prints the answer. Every member serves \"ping\".\n", .opts = opts_rpc,
	.run = debug_rpc};
