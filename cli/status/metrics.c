/* SPDX-License-Identifier: Apache-2.0 */
/* metrics. */
#include "cli.h"

VERB(metrics, VERB_CONNECTED)
{
	char *text;

	must(ctx, (ctx->json ? blx_metrics_json : blx_metrics_text)(ctx->client,
			  arg_word(ctx, 0, NULL), ctx_left_ms(ctx), &text, ctx->error));
	if (ctx->json) {
		puts(text);
	} else {
		out_lines(stdout, text);
	}
	blx_free(text);
	return EXIT_OK;
}
