/* SPDX-License-Identifier: Apache-2.0 */
/* svc maintenance, confirm-stopped; node maintenance, confirm-off. */
#include "cli.h"

typedef int (*maintenance_call)(
	blx_client *client, const char *name, int is_on, uint32_t timeout_ms, blx_error *error);

static int set_maintenance(struct ctx *ctx)
{
	const maintenance_call *call = ctx->verb->data;
	static const char *const states[] = {"off", "on", NULL};
	int is_on = arg_name(ctx, "maintenance", ctx->args.words[1], states);

	ctx_connect(ctx);
	must(ctx, (*call)(ctx->client, ctx->args.words[0], is_on, ctx_left_ms(ctx), ctx->error));
	return out_done(ctx);
}

const struct verb verb_svc_maintenance = {"svc", "maintenance", "NAME on|off", 2, 2, VERB_MEMBER,
	.summary = "suspend the management of a service or VM, and stop nothing",
	.notes = "The cluster does not restart, move or fail over it by itself, and it keeps\n"
		 "running without a quorum. Commands such as \"svc restart\" still work.\n",
	.run = set_maintenance, .data = VERB_CALL(maintenance_call, blx_service_set_maintenance)};

const struct verb verb_node_maintenance = {"node", "maintenance", "NAME on|off", 2, 2, VERB_MEMBER,
	.summary = "suspend the management of a node's services, and stop nothing",
	.notes = "As \"svc maintenance\" for each of them. The node gets no further services.\n",
	.run = set_maintenance, .data = VERB_CALL(maintenance_call, blx_host_set_maintenance)};

const struct verb verb_node_confirm_off = {"node", "confirm-off", "NAME", 1, 1, VERB_MEMBER,
	.summary = "confirm that a host is off, so that services that stay move",
	.notes = "Make sure first. If the host is only cut off, these services run twice.\n",
	.call = blx_host_confirm_off};

const struct verb verb_svc_confirm_stopped = {"svc", "confirm-stopped", "NAME", 1, 1, VERB_MEMBER,
	.summary = "confirm that no host runs a service or VM that stays",
	.notes = "For a silent host, and after a recovery or a forced promotion. Make sure first,\n"
		 "or the service runs twice.\n",
	.call = blx_service_confirm_stopped};
