/* SPDX-License-Identifier: Apache-2.0 */
/* pool set, ls and rm. */
#include "cli.h"

static int pool_set(struct ctx *ctx)
{
	static const char *const fields[] = {"kind", "first", "last"};
	blx_record *pool = NULL;

	must(ctx, blx_record_create(BLX_RECORD_POOL, NULL, 0, &pool, ctx->error));
	KEEP(ctx, pool);
	for (size_t i = 0; i < COUNT(fields); i++) {
		arg_set_field(ctx, fields[i], pool, fields[i], ctx->args.words[1 + i]);
	}
	ctx_connect(ctx);
	must(ctx,
		blx_record_put(ctx->client, ctx->args.words[0], pool, WRITE_OPTS(ctx), ctx->error));
	return out_done(ctx);
}

const struct verb verb_pool_set = {"pool", "set", "NAME ip|mac|vlan|cid FIRST LAST", 4, 4,
	VERB_MEMBER, .summary = "define a range of addresses for VMs",
	.notes = "For example: pool set lan ip 10.0.0.10/24 10.0.0.200\n", .run = pool_set};

static int pool_rm(struct ctx *ctx)
{
	(void)ctx_delete(ctx, record_path(ctx, BLX_RECORD_POOL));
	return out_done(ctx);
}

const struct verb verb_pool_rm = {"pool", "rm", "NAME", 1, 1, VERB_MEMBER,
	.summary = "remove a pool; VMs keep their addresses", .run = pool_rm};

const struct verb verb_pool_ls = {"pool", "ls", "", 0, 0, VERB_MEMBER, .summary = "list the pools",
	.opts = opts_consistent, .run = record_verb_ls, .record = BLX_RECORD_POOL};
