/* SPDX-License-Identifier: Apache-2.0 */
/* svc migrate and reassign, migrate abort and history, failover, node drain and undrain. */
#include "cli.h"
#include "migrate/drain_data.h"
#include "svc/obstacles.h"
#include "migrate/drain_v5.h"

struct move {
	const char *node;
	const blx_vm_migrate_opts *how;
	blx_service_opts opts;
	char id[BLX_ID_SIZE];
};

static int move_migrate(
	blx_client *client, const struct wait *wait, uint32_t timeout_ms, blx_error *error)
{
	struct move *move = wait->data;

	move->opts.timeout_ms = timeout_ms;
	return blx_vm_migrate(
		client, wait->name, move->node, move->how, &move->opts, move->id, error);
}

static int move_reassign(
	blx_client *client, const struct wait *wait, uint32_t timeout_ms, blx_error *error)
{
	struct move *move = wait->data;

	move->opts.timeout_ms = timeout_ms;
	return blx_service_reassign(client, wait->name, move->node, &move->opts, error);
}

/* A copy may take hours, and each step of a migration has a deadline of its own. */
int migrate_by(struct ctx *ctx, const blx_vm_migrate_opts *how)
{
	struct move move = {.node = arg_needed(ctx, OPT_TO, " NODE"), .how = how};

	move.opts = svc_opts_of(ctx);
	wait_if_wanted(ctx, &(struct wait){move_migrate, ctx->args.words[0], &move, CTX_DAY_MS});
	progress_end();
	return out_result(ctx, json_pack("{s:s}", "id", move.id), "%s\n", move.id);
}

VERB(svc_migrate, VERB_MEMBER)
{
	blx_vm_migrate_opts how = BLX_VM_MIGRATE_OPTS_INIT;
	const char *node;

	how.copy_disks = opt_flag(&ctx->args, OPT_COPY_DATA);
	how.replace_disks = opt_flag(&ctx->args, OPT_REPLACE);
	how.bandwidth = take_bandwidth(ctx);
	how.copy_timeout_ms = arg_duration(ctx, OPT_COPY_TIMEOUT, 1, 0);
	REFUSE_IF(ctx,
		!how.copy_disks &&
			(how.replace_disks || how.bandwidth != 0 || how.copy_timeout_ms != 0),
		"--replace, --bandwidth and --copy-timeout require --copy-data");
	node = arg_needed(ctx, OPT_TO, " NODE");
	ctx_connect(ctx);
	obstacles_warn_of_move(ctx, node, how.replace_disks);
	ctx_restart(ctx); /* a silent host may have taken all the time */
	return migrate_by(ctx, &how);
}

VERB(svc_reassign, VERB_MEMBER)
{
	struct move move = {.node = arg_needed(ctx, OPT_FROM, " NODE")};

	move.opts = svc_opts_of(ctx);
	wait_if_wanted(ctx, &(struct wait){move_reassign, ctx->args.words[0], &move, WAIT_MS,
				    wait_judge_start});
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

static int await_empty(
	blx_client *client, const struct wait *wait, uint32_t timeout_ms, blx_error *error)
{
	return blx_host_drain_wait(client, wait->name, timeout_ms, error);
}

static int await_movable(
	blx_client *client, const struct wait *wait, uint32_t timeout_ms, blx_error *error)
{
	return drain_wait_for_movable(client, wait->name, timeout_ms, error);
}

/* A drain that has failed is tried again, so it gets some time. */
static enum patience judge_drain(
	const struct ctx *ctx, const struct wait *wait, char cause[BLX_ERROR_MESSAGE_SIZE])
{
	enum patience patience = PATIENCE_ALL;
	blx_record *record = NULL;
	json_t *node;

	if (blx_record_get(ctx->client, BLX_RECORD_HOST, wait->name, READ_LATEST(ctx), &record,
		    NULL) != 0) {
		return patience;
	}
	node = record_whole(record);
	if (!status_flag(node, "draining")) {
		patience = PATIENCE_NONE;
	} else if (status_is(node, "drain_result", "Failed")) {
		patience = PATIENCE_LONG;
	} else if (status_is(node, "drain_result", "None")) {
		patience = drain_v5_patience(ctx, wait->name);
	}
	json_decref(node);
	blx_record_free(record);
	return patience;
}

/* A deadline moves what would stay, and within a timeout another command may stop it. */
static int wait_empty(struct ctx *ctx, const char *node, uint32_t deadline_ms, bool keeps_data)
{
	bool ends_early = keeps_data && deadline_ms == 0 && !opt_flag(&ctx->args, OPT_TIMEOUT);
	struct wait wait = {ends_early ? await_movable : await_empty, node, .limit_ms = WAIT_MS,
		.judge = deadline_ms == 0 ? judge_drain : NULL, .only_waits = true};
	int rv;

	if (opt_flag(&ctx->args, OPT_COPY_DATA)) {
		wait.limit_ms = CTX_DAY_MS;
	} else if (deadline_ms > 0) {
		wait.limit_ms += deadline_ms;
	}
	if (wait_run(ctx, &wait, ctx->error) == 0) {
		return out_done(ctx);
	}
	rv = fail(ctx, ctx->error);
	if (ctx->error->code != BLX_ECONFLICT) {
		hint(ctx, "the drain has begun; \"blixard node undrain %s\" ends it", node);
	}
	return rv;
}

VERB(node_drain, VERB_MEMBER)
{
	uint32_t deadline_ms = arg_duration_or_ms(ctx, OPT_DEADLINE, 1, 0);
	const char *node = ctx->args.words[0];
	bool keeps_data;

	CALL(ctx, blx_host_drain, node, deadline_ms, ctx_left_ms(ctx));
	if (opt_flag(&ctx->args, OPT_COPY_DATA)) {
		CALL(ctx, blx_host_set, node, "{\"copy_data\": true}", ctx_left_ms(ctx));
	}
	vm_hint_ties_at(ctx, node);
	keeps_data = drain_hint_local_data(ctx, node);
	return opt_flag(&ctx->args, OPT_WAIT) ? wait_empty(ctx, node, deadline_ms, keeps_data)
					      : out_done(ctx);
}

VERB_CALLS(node_undrain, blx_host_undrain);
VERB_BY(migrate_ls, record_verb_ls, VERB_MEMBER, .record = BLX_RECORD_MIGRATION);
VERB_BY(migrate_show, record_verb_show, VERB_MEMBER, .record = BLX_RECORD_MIGRATION);
VERB_CALLS(migrate_abort, blx_migration_abort);
VERB_BY(migrate_history, record_verb_ls, VERB_MEMBER, .record = BLX_RECORD_MIGRATED);
