/* SPDX-License-Identifier: Apache-2.0 */
/* pool set, ls and rm. */
#include "cli.h"

VERB(pool_set, VERB_MEMBER)
{
	static const char *const fields[] = {"kind", "first", "last"};
	blx_record *pool = NULL;

	must(ctx, blx_record_create(BLX_RECORD_POOL, NULL, 0, &pool, ctx->error));
	KEEP(ctx, pool);
	for (size_t i = 0; i < COUNT(fields); i++) {
		arg_set_field(ctx, fields[i], pool, fields[i], ctx->args.words[1 + i]);
	}
	CALL(ctx, blx_record_put, ctx->args.words[0], pool, WRITE_OPTS(ctx));
	return out_done(ctx);
}

VERB(pool_rm, VERB_MEMBER)
{
	(void)ctx_delete(ctx, record_path(ctx, BLX_RECORD_POOL));
	return out_done(ctx);
}

VERB_BY(pool_ls, record_verb_ls, VERB_MEMBER, .record = BLX_RECORD_POOL);
