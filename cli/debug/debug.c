/* SPDX-License-Identifier: Apache-2.0 */
/* debug rpc. */
#include "cli.h"

VERB(debug_rpc, VERB_CONNECTED)
{
	blx_call_opts opts = {
		sizeof opts, .timeout_ms = ctx_left_ms(ctx), .id = opt_text(&ctx->args, OPT_ID)};
	const char *text = arg_word(ctx, 2, "");
	void *answer = NULL;
	size_t len = 0;

	CALL(ctx, blx_call, ctx->args.words[0], ctx->args.words[1], text, strlen(text), &opts,
		&answer, &len);
	KEEP(ctx, (char *)answer);
	if (ctx->json) {
		return out_json(ctx, out_json_add_value(json_object(), answer, len));
	}
	out_value(answer, len, "\n");
	return EXIT_OK;
}
