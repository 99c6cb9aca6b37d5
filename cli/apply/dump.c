/* SPDX-License-Identifier: Apache-2.0 */
/* dump: prints the cluster as a file for "apply". */
#include "ctx.h"
#include "out.h"
#include "plan_print.h"

static int dump_run(struct ctx *ctx)
{
	blx_error error = BLX_ERROR_INIT;
	blx_apply *apply = NULL;
	const char *text = NULL;
	int rv = EXIT_OK;

	if (blx_apply_create("{}", 2, &apply, &error) != 0 ||
		blx_apply_add_cluster(apply, ctx->client, ctx_left_ms(ctx), &error) != 0 ||
		blx_apply_format(
			apply, ctx->json ? BLX_APPLY_JSON : BLX_APPLY_YAML, &text, &error) != 0) {
		rv = fail(ctx, &error);
	} else {
		plan_print_problems(ctx, apply);
		rv = ctx->json ? out_json(ctx, json_loads(text, 0, NULL)) : fputs(text, stdout) < 0;
	}
	blx_apply_free(apply);
	return rv;
}

const struct verb verb_dump = {"dump", NULL, "", 0, 0, VERB_CONNECTED,
	.summary = "print the services, VMs and settings as a file for apply",
	.notes = "The file is YAML, or JSON with -o json. Applying it changes nothing.\n",
	.run = dump_run};
