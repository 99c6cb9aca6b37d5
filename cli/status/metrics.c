/* SPDX-License-Identifier: Apache-2.0 */
/* metrics. */
#include "cli.h"

static int metrics_show(struct ctx *ctx)
{
	const char *member = ctx->args.words_count > 0 ? ctx->args.words[0] : NULL;
	blx_error error = BLX_ERROR_INIT;
	char *text;

	if ((ctx->json ? blx_metrics_json : blx_metrics_text)(
		    ctx->client, member, ctx_left_ms(ctx), &text, &error) != 0) {
		return fail(ctx, &error);
	}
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
