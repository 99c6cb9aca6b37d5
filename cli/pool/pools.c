/* SPDX-License-Identifier: Apache-2.0 */
/* pool set, ls and rm. */
#include "cli.h"

static int pool_set(struct ctx *ctx)
{
	static const char *const fields[] = {"kind", "first", "last"};
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_record *pool = NULL;
	int code = blx_record_create(BLX_RECORD_POOL, NULL, 0, &pool, &error);
	int rv = code == 0 ? EXIT_OK : fail(ctx, &error);

	for (size_t i = 0; rv == EXIT_OK && i < sizeof fields / sizeof fields[0]; i++) {
		rv = ctx_set_field(ctx, fields[i], pool, fields[i], ctx->args.words[1 + i]);
	}
	rv = rv != EXIT_OK ? rv : ctx_connect(ctx);
	opts.timeout_ms = ctx_left_ms(ctx);
	if (rv == EXIT_OK &&
		blx_record_put(ctx->client, ctx->args.words[0], pool, &opts, &error) != 0) {
		rv = fail(ctx, &error);
	}
	blx_record_free(pool);
	return rv == EXIT_OK ? out_done(ctx) : rv;
}

const struct verb verb_pool_set = {"pool", "set", "NAME ip|mac|vlan|cid FIRST LAST", 4, 4,
	VERB_MEMBER, .summary = "define a range of addresses for VMs",
	.notes = "For example: pool set lan ip 10.0.0.10/24 10.0.0.200\n", .run = pool_set};

static int pool_rm(struct ctx *ctx)
{
	char path[BLX_PATH_LEN_MAX + 1];
	int rv = record_path(ctx, BLX_RECORD_POOL, path);

	rv = rv != 0 ? rv : ctx_delete(ctx, path, NULL);
	return rv != 0 ? rv : out_done(ctx);
}

const struct verb verb_pool_rm = {"pool", "rm", "NAME", 1, 1, VERB_MEMBER,
	.summary = "remove a pool; VMs keep their addresses", .run = pool_rm};

const struct verb verb_pool_ls = {"pool", "ls", "", 0, 0, VERB_MEMBER, .summary = "list the pools",
	.opts = opts_consistent, .run = record_verb_ls, .record = BLX_RECORD_POOL};
