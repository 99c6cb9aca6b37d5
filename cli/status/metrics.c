/* SPDX-License-Identifier: Apache-2.0 */
/* metrics. */
#include "cli.h"

static int metrics_show(struct ctx *ctx)
{
	char *text;

	must(ctx, (ctx->json ? blx_metrics_json : blx_metrics_text)(ctx->client,
			  arg_word(ctx, 0, NULL), ctx_left_ms(ctx), &text, ctx->error));
	if (ctx->json) {
		puts(text);
		blx_metrics_json_free(text);
	} else {
		out_lines(stdout, text);
		blx_free(text);
	}
	return EXIT_OK;
}

const struct verb verb_metrics = {"metrics", NULL, "[MEMBER]", 0, 1, VERB_CONNECTED,
	.summary = "print the metrics of a member, for Prometheus", .run = metrics_show};
