/* SPDX-License-Identifier: Apache-2.0 */
/* node rebuild: empties the replicas of a stopped member, which fetches them at its next start. */
#include "ctx.h"
#include "out.h"
#include "verb.h"

#include <stdio.h>

static int node_rebuild(struct ctx *ctx)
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

static const struct opt opts_rebuild[] = {
	OPT_DATA_DIR,
	{"force", 0, NULL, "empty all its replicas, also if none has diverged"},
	{0},
};

const struct verb verb_node_rebuild = {"node", "rebuild", "", 0, 0, 0,
	.summary = "empty the diverged replica of a stopped member",
	.notes = "At its next start, the member fetches the data from the others. It keeps its\n"
		 "name and its keys. Copy its data directory first if you want the old data.\n",
	.opts = opts_rebuild, .run = node_rebuild};
