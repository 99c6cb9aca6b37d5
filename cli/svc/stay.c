/* SPDX-License-Identifier: Apache-2.0 */
/* svc maintenance, confirm-stopped; node maintenance, confirm-off. */
#include "cli.h"

typedef int (*maintenance_call)(
	blx_client *client, const char *name, int is_on, uint32_t timeout_ms, blx_error *error);

static int set_maintenance(struct ctx *ctx)
{
	const maintenance_call *call = ctx->verb->code->data;
	static const char *const states[] = {"off", "on", NULL};
	int is_on = arg_name(ctx, "maintenance", ctx->args.words[1], states);

	CALL(ctx, *call, ctx->args.words[0], is_on, ctx_left_ms(ctx));
	return out_done(ctx);
}

VERB_BY(svc_maintenance, set_maintenance, VERB_MEMBER,
	.data = VERB_DATA(maintenance_call, blx_service_set_maintenance));
VERB_BY(node_maintenance, set_maintenance, VERB_MEMBER,
	.data = VERB_DATA(maintenance_call, blx_host_set_maintenance));
VERB_CALLS(svc_confirm_stopped, blx_service_confirm_stopped);

VERB(node_confirm_off, VERB_MEMBER)
{
	bool is_all = opt_flag(&ctx->args, OPT_FORMER);

	REFUSE_IF(ctx, is_all == (ctx->args.words_count > 0), "give either NAME or --former");
	CALL(ctx, blx_host_confirm_off, is_all ? BLX_FORMER_HOSTS : ctx->args.words[0],
		ctx_left_ms(ctx));
	return out_done(ctx);
}
