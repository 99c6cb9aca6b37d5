/* SPDX-License-Identifier: Apache-2.0 */
/* svc migrate and reassign, migrate abort and history, failover, node drain and undrain. */
#include "cli.h"

/* Without --timeout, the wait for a copy of local data. */
#define COPY_WAIT_MS (24 * 3600 * 1000)

int migrate_by(struct ctx *ctx, const blx_vm_migrate_opts *how)
{
	const char *to = arg_needed(ctx, OPT_TO, " NODE");
	char id[BLX_ID_SIZE] = "";
	blx_service_opts opts = svc_opts_of(ctx);

	must_wait(ctx, TRY(ctx, blx_vm_migrate, ctx->args.words[0], to, how, &opts, id));
	progress_end();
	return out_result(ctx, json_pack("{s:s}", "id", id), "%s\n", id);
}

VERB(svc_migrate, VERB_MEMBER)
{
	blx_vm_migrate_opts how = BLX_VM_MIGRATE_OPTS_INIT;

	how.copy_disks = opt_flag(&ctx->args, OPT_COPY_DATA);
	how.replace_disks = opt_flag(&ctx->args, OPT_REPLACE);
	how.bandwidth = take_bandwidth(ctx);
	how.copy_timeout_ms = arg_duration(ctx, OPT_COPY_TIMEOUT, 1, 0);
	REFUSE_IF(ctx,
		!how.copy_disks &&
			(how.replace_disks || how.bandwidth != 0 || how.copy_timeout_ms != 0),
		"--replace, --bandwidth and --copy-timeout require --copy-data");
	if (how.copy_disks && opt_flag(&ctx->args, OPT_WAIT)) {
		ctx_default_timeout(ctx, COPY_WAIT_MS);
	}
	return migrate_by(ctx, &how);
}

VERB(svc_reassign, VERB_MEMBER)
{
	const char *from = arg_needed(ctx, OPT_FROM, " NODE");
	blx_service_opts opts = svc_opts_of(ctx);

	must_wait(ctx, TRY(ctx, blx_service_reassign, ctx->args.words[0], from, &opts));
	return out_done(ctx);
}

VERB(failover, VERB_MEMBER)
{
	if (opt_flag(&ctx->args, OPT_DRY_RUN)) {
		return place_without(ctx, BLX_PLACE_LEAST_ALLOCATED, false);
	}
	ctx_call(ctx, blx_host_failover);
	return out_done(ctx);
}

/* ---- drain ---------------------------------------------------------------------- */

/* Without --timeout, the time that services get to stop after the deadline. */
#define AFTER_DEADLINE_MS 60000
#define REPORT_MS         5000 /* a long wait says after this time what is left */

static int wait_empty(struct ctx *ctx, const char *node, uint32_t deadline_ms)
{
	int rv;

	if (opt_flag(&ctx->args, OPT_COPY_DATA)) {
		ctx_default_timeout(ctx, COPY_WAIT_MS);
	} else if (deadline_ms > 0) {
		ctx_default_timeout(ctx, deadline_ms + AFTER_DEADLINE_MS);
	}
	progress_begin(ctx);
	if (ctx_left_ms(ctx) > 2 * REPORT_MS &&
		TRY(ctx, blx_host_drain_wait, node, REPORT_MS) == BLX_ETIMEOUT) {
		hint(ctx, "%s", ctx->error->message);
	}
	if (TRY(ctx, blx_host_drain_wait, node, ctx_left_ms(ctx)) == 0) {
		return out_done(ctx);
	}
	rv = fail_wait(ctx, ctx->error);
	hint(ctx, "the drain has begun; \"blixard node undrain %s\" ends it", node);
	return rv;
}

VERB(node_drain, VERB_MEMBER)
{
	uint32_t deadline_ms = arg_duration_or_ms(ctx, OPT_DEADLINE, 1, 0);
	const char *node = ctx->args.words[0];

	CALL(ctx, blx_host_drain, node, deadline_ms, ctx_left_ms(ctx));
	if (opt_flag(&ctx->args, OPT_COPY_DATA)) {
		CALL(ctx, blx_host_set, node, "{\"copy_data\": true}", ctx_left_ms(ctx));
	}
	vm_hint_ties_at(ctx, node);
	return opt_flag(&ctx->args, OPT_WAIT) ? wait_empty(ctx, node, deadline_ms) : out_done(ctx);
}

VERB_CALLS(node_undrain, blx_host_undrain);
VERB_BY(migrate_ls, record_verb_ls, VERB_MEMBER, .record = BLX_RECORD_MIGRATION);
VERB_BY(migrate_show, record_verb_show, VERB_MEMBER, .record = BLX_RECORD_MIGRATION);
VERB_CALLS(migrate_abort, blx_migration_abort);
VERB_BY(migrate_history, record_verb_ls, VERB_MEMBER, .record = BLX_RECORD_MIGRATED);
