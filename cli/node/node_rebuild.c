/* SPDX-License-Identifier: Apache-2.0 */
/* node rebuild: empties the replicas of a stopped member, which fetches them at its next start. */
#include "ctx.h"
#include "out.h"
#include "verb.h"

#include <stdio.h>

int node_rebuild(struct ctx *ctx)
{
	const char *dir = ctx_data_dir(ctx);
	uint32_t flags = opt_flag(&ctx->args, "force") ? BLX_REBUILD_FORCE : 0;
	blx_error error = BLX_ERROR_INIT;

	if (blx_node_rebuild(dir, flags, &error) != 0) {
		return fail(ctx, &error);
	}
	if (ctx->json) {
		return out_json(ctx, json_pack("{s:o}", "data_dir", out_json_text(dir)));
	}
	printf("emptied: start the member, and it fetches its data from the others\n");
	return EXIT_OK;
}
