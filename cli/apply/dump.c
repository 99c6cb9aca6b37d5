/* SPDX-License-Identifier: Apache-2.0 */
/* dump: prints the cluster as a file for "apply". */
#include "cli.h"
#include "plan_print.h"

static int dump_run(struct ctx *ctx)
{
	blx_apply *apply = NULL;
	const char *text = NULL;

	must(ctx, blx_apply_create("{}", 2, &apply, ctx->error));
	must(ctx,
		blx_apply_add_cluster(KEEP(ctx, apply), ctx->client, ctx_left_ms(ctx), ctx->error));
	must(ctx, blx_apply_format(
			  apply, ctx->json ? BLX_APPLY_JSON : BLX_APPLY_YAML, &text, ctx->error));
	plan_print_problems(ctx, apply);
	return ctx->json ? out_json(ctx, json_loads(text, 0, NULL)) : fputs(text, stdout) < 0;
}

const struct verb verb_dump = {"dump", NULL, "", 0, 0, VERB_CONNECTED,
	.summary = "print the services, VMs and settings as a file for apply",
	.notes = "The file is YAML, or JSON with -o json. Applying it changes nothing.\n",
	.run = dump_run};
