/* SPDX-License-Identifier: Apache-2.0 */
/* svc migrate and reassign, migrate abort and history, failover, node drain and undrain. */
#include "cli.h"
#include "vms.h"

int migrate_by(struct ctx *ctx, const blx_vm_migrate_opts *how)
{
	const char *to = opt_text(&ctx->args, "to");
	char id[BLX_ID_SIZE] = "";
	blx_service_opts opts;

	REFUSE_IF(ctx, to == NULL, "needs --to NODE");
	opts = svc_opts_of(ctx);
	must_wait(ctx,
		blx_vm_migrate(ctx->client, ctx->args.words[0], to, how, &opts, id, ctx->error));
	progress_end();
	return out_result(ctx, json_pack("{s:s}", "id", id), "%s\n", id);
}

static int svc_migrate(struct ctx *ctx)
{
	return migrate_by(ctx, NULL);
}

static const struct opt opts_migrate[] = {
	{"to", 0, "NODE", "the target node"},
	OPT_WAIT,
	{0},
};

const struct verb verb_svc_migrate = {"svc", "migrate", "NAME", 1, 1, VERB_MEMBER,
	.summary = "move a service to another node",
	.notes = "Stops it on its current node and starts it on the target. If that fails, the\n"
		 "service returns to its old node.\n",
	.opts = opts_migrate, .run = svc_migrate};

static int svc_reassign(struct ctx *ctx)
{
	const char *from = opt_text(&ctx->args, "from");
	blx_service_opts opts;

	REFUSE_IF(ctx, from == NULL, "needs --from NODE");
	opts = svc_opts_of(ctx);
	must_wait(ctx,
		blx_service_reassign(ctx->client, ctx->args.words[0], from, &opts, ctx->error));
	return out_done(ctx);
}

static const struct opt opts_reassign[] = {
	{"from", 0, "NODE", "the node that has failed"},
	OPT_WAIT,
	{0},
};

const struct verb verb_svc_reassign = {"svc", "reassign", "NAME", 1, 1, VERB_MEMBER,
	.summary = "move a service away from a failed node",
	.notes = "Another node is chosen at once. It starts the service as soon as the old node\n"
		 "cannot be running it any more.\n",
	.opts = opts_reassign, .run = svc_reassign};

/* ---- failover ------------------------------------------------------------------- */

static int failover(struct ctx *ctx)
{
	if (opt_flag(&ctx->args, "dry-run")) {
		return place_without(ctx, BLX_PLACE_LEAST_ALLOCATED, false);
	}
	ctx_call(ctx, blx_host_failover);
	return out_done(ctx);
}

static const struct opt opts_failover[] = {
	{"dry-run", 0, NULL, "change nothing; print where each service would go"},
	{0},
};

const struct verb verb_failover = {"failover", NULL, "NODE", 1, 1, VERB_MEMBER,
	.summary = "declare a node dead and move its services",
	.notes = "The services move as soon as the node cannot be running them any more. \"node\n"
		 "undrain\" reverts this.\n",
	.opts = opts_failover, .run = failover};

/* ---- drain ---------------------------------------------------------------------- */

/* Without --timeout, the time that services get to stop after the deadline. */
#define AFTER_DEADLINE_MS 60000

static int wait_empty(struct ctx *ctx, const char *node, uint32_t deadline_ms)
{
	int rv;

	if (deadline_ms > 0) {
		ctx_default_timeout(ctx, deadline_ms + AFTER_DEADLINE_MS);
	}
	progress_begin(ctx);
	if (blx_host_drain_wait(ctx->client, node, ctx_left_ms(ctx), ctx->error) == 0) {
		return out_done(ctx);
	}
	rv = fail_wait(ctx, ctx->error);
	hint(ctx, "the drain has begun; \"blixard node undrain %s\" ends it", node);
	return rv;
}

static int node_drain(struct ctx *ctx)
{
	uint32_t deadline_ms = arg_duration_or_ms(ctx, "deadline", 1, 0);
	const char *node = ctx->args.words[0];

	ctx_connect(ctx);
	must(ctx, blx_host_drain(ctx->client, node, deadline_ms, ctx_left_ms(ctx), ctx->error));
	vm_hint_ties_at(ctx, node);
	return opt_flag(&ctx->args, "wait") ? wait_empty(ctx, node, deadline_ms) : out_done(ctx);
}

static const struct opt opts_drain[] = {
	{"deadline", 0, "DURATION", "stop services that remain after this time (no deadline)"},
	{"wait", 0, NULL, "wait until the node is empty"},
	{0},
};

const struct verb verb_node_drain = {"node", "drain", "NAME", 1, 1, VERB_MEMBER,
	.summary = "migrate all services away from a node",
	.notes = "The node accepts no new services. The highest priority moves first, then by\n"
		 "name; /:config/drain.parallel limits simultaneous migrations. Services that fit\n"
		 "on no other node stay.\n",
	.opts = opts_drain, .run = node_drain};

const struct verb verb_node_undrain = {"node", "undrain", "NAME", 1, 1, VERB_MEMBER,
	.summary = "accept services again, after a drain or a failover", .call = blx_host_undrain};

const struct verb verb_migrate_ls = {"migrate", "ls", "", 0, 0, VERB_MEMBER,
	.summary = "list the migrations in progress", .opts = opts_consistent,
	.run = record_verb_ls, .record = BLX_RECORD_MIGRATION};

const struct verb verb_migrate_show = {"migrate", "show", "ID", 1, 1, VERB_MEMBER,
	.summary = "show the progress of a migration", .opts = opts_consistent,
	.run = record_verb_show, .record = BLX_RECORD_MIGRATION};

const struct verb verb_migrate_abort = {"migrate", "abort", "ID", 1, 1, VERB_MEMBER,
	.summary = "roll a migration back", .call = blx_migration_abort};

const struct verb verb_migrate_history = {"migrate", "history", "", 0, 0, VERB_MEMBER,
	.summary = "list the latest completed migrations", .opts = opts_consistent,
	.run = record_verb_ls, .record = BLX_RECORD_MIGRATED};
