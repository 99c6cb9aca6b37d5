/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs that change a deployment, and wait for it. */
#include "cli.h"
#include "definition.h"

/* The default timeout of a wait. A rollout takes update.healthy_for for each batch of copies. */
#define WAIT_MS (30 * 60 * 1000U)

/* ---- waiting -------------------------------------------------------------------- */

static void wait_for(struct ctx *ctx, uint64_t version)
{
	progress_begin(ctx);
	must(ctx, blx_deployment_wait(ctx->client, ctx->args.words[0], version,
			  ctx_left_or(ctx, WAIT_MS), ctx->error));
	progress_end();
}

static int deploy_wait(struct ctx *ctx)
{
	wait_for(ctx, 0);
	return out_done(ctx);
}

const struct verb verb_deploy_wait = {"deploy", "wait", "NAME", 1, 1, VERB_CONNECTED | VERB_LONG,
	.summary = "wait for the rollout of a deployment (30m without --timeout)",
	.notes = "Exit 1: the version has failed. The wait also ends when canaries await their\n"
		 "promotion.\n",
	.run = deploy_wait};

/* clang-format off */
#define OPT_ROLLOUT {"wait", 0, NULL, "wait until this is done or has failed (30m by default)"}
#define OPTS_DEPLOY \
	{"copies", 0, "N|each-node", "how many copies, or one on each node that fits"}, \
	{"parallel", 0, "N", "copies that are replaced at a time (1)"}, \
	{"min-healthy", 0, "N", "healthy copies to keep at all times (all but --parallel)"}, \
	{"canaries", 0, "N", "copies that get a new version before its promotion (0)"}, \
	{"auto-promote", 0, "BOOL", "healthy canaries promote the version (false)"}, \
	{"healthy-for", 0, "DURATION", "how long a copy must be ready to count as healthy (10s)"}, \
	{"deadline", 0, "DURATION", "a version fails after this long without progress (5m)"}, \
	{"shutdown-delay", 0, "DURATION", "how long a withdrawn copy runs on (1s)"}, \
	{"revert", 0, "BOOL", "return from a failed version to the last complete one (true)"}, \
	{"unit", 0, "UNIT", "a template such as web@.service, or a unit (NAME.service)"}, \
	{"manager", 0, "MANAGER", "user, user:UID or driver:NAME (the system's)"}, \
	{"failures-max", 0, "N", "failures of one new copy that fail its version (3)"}, \
	{"without-quorum", 0, "failover|stay", "for the copies of a workload (failover)"}, \
	OPTS_SERVICE, \
	OPT_ROLLOUT
/* clang-format on */

static const struct opt opts_rollout[] = {OPT_ROLLOUT, {0}};

/* ---- definitions ---------------------------------------------------------------- */

typedef int (*define_call)(blx_client *client, const char *name, const char *text,
	uint32_t timeout_ms, uint64_t *ret_version, char **ret_diff, blx_error *error);

/* heading NULL: what changes is not printed. */
static int write_fields(
	struct ctx *ctx, define_call call, const json_t *fields, const char *heading)
{
	const char *text = ctx_dump(ctx, fields);
	uint64_t version = 0;
	json_t *diff;

	ctx_connect(ctx);
	diff = KEEP(
		ctx, must_answer(ctx, call(ctx->client, ctx->args.words[0], text, ctx_left_ms(ctx),
					      &version, ctx->answer, ctx->error)));
	if (heading != NULL && !ctx->json) {
		(void)diff_done(ctx, heading, json_incref(diff));
	}
	if (opt_flag(&ctx->args, "wait")) {
		wait_for(ctx, version);
	}
	return out_result(ctx,
		json_pack("{s:I, s:O}", "version", (json_int_t)version, "changes", diff), "%s", "");
}

/* The library parses the values. Takes and returns fields; NULL: out of memory. */
static json_t *add_own_options(const struct ctx *ctx, json_t *fields)
{
	static const char *const names[] = {"parallel", "min_healthy", "canaries", "auto_promote",
		"healthy_for", "deadline", "shutdown_delay", "revert"};
	json_t *update = json_object();

	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		update = out_json_add_text(
			update, names[i], opt_text(&ctx->args, definition_option(ctx, names[i])));
	}
	fields = out_json_add_text(fields, "copies", opt_text(&ctx->args, "copies"));
	if (update != NULL && json_object_size(update) == 0) {
		json_decref(update);
		return fields;
	}
	return out_json_add(fields, "update", update);
}

static int deploy_define(struct ctx *ctx)
{
	const blx_record *service;
	json_t *fields;

	REFUSE_IF(ctx, !opt_flag(&ctx->args, "copies"), "needs --copies N or --copies each-node");
	service = definition_of_service(ctx);
	ctx_connect(ctx);
	unknown_warn(ctx, service);
	fields = KEEP(ctx, add_own_options(ctx, json_incref(definition_fields(ctx, service))));
	return write_fields(ctx, blx_deployment_define, fields,
		"replaced the whole definition (\"deploy set\" changes single fields)");
}

static const struct opt opts_define[] = {OPTS_DEPLOY, {0}};

const struct verb verb_deploy_define = {"deploy", "define", "NAME [-- PROGRAM [ARGUMENT ...]]", 1,
	VERB_WORDS_ANY, VERB_MEMBER | VERB_LONG,
	.summary = "run copies of a service, or replace their whole definition",
	.notes = "A new deployment starts at once. A changed program, unit, resource or constraint "
		 "is\n"
		 "a new version, which replaces the copies a few at a time. Every option that is "
		 "not\n"
		 "given returns to its default. \"deploy set\" changes single fields.\n",
	.opts = opts_define, .run = deploy_define};

static int deploy_set(struct ctx *ctx)
{
	const blx_record *service = definition_of_service(ctx);
	json_t *changes = definition_changes(ctx, service, add_own_options(ctx, json_object()));

	return write_fields(ctx, blx_deployment_set, changes, "changed");
}

static const struct opt opts_set[] = {OPTS_DEPLOY, OPTS_SET, {0}};

const struct verb verb_deploy_set = {"deploy", "set", "NAME [-- PROGRAM [ARGUMENT ...]]", 1,
	VERB_WORDS_ANY, VERB_MEMBER | VERB_LONG,
	.summary = "change single fields of a deployment, and keep the others",
	.notes = "For example: deploy set app --wait -- /opt/app/v2/serve\n", .opts = opts_set,
	.run = deploy_set};

static int deploy_scale(struct ctx *ctx)
{
	json_t *fields = out_json_add_text(json_object(), "copies", ctx->args.words[1]);

	return write_fields(ctx, blx_deployment_set, KEEP(ctx, fields), NULL);
}

const struct verb verb_deploy_scale = {"deploy", "scale", "NAME N|each-node", 2, 2,
	VERB_MEMBER | VERB_LONG, .summary = "change the number of copies", .opts = opts_rollout,
	.run = deploy_scale};

static int set_wanted(struct ctx *ctx)
{
	json_t *fields = out_json_add_text(json_object(), "wanted", ctx->verb->data);

	return write_fields(ctx, blx_deployment_set, KEEP(ctx, fields), NULL);
}

const struct verb verb_deploy_start = {"deploy", "start", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
	.summary = "start the copies of a stopped deployment", .opts = opts_rollout,
	.run = set_wanted, .data = "Running"};

const struct verb verb_deploy_stop = {"deploy", "stop", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
	.summary = "stop all copies of a deployment", .opts = opts_rollout, .run = set_wanted,
	.data = "Stopped"};

const struct verb verb_deploy_rm = {"deploy", "rm", "NAME", 1, 1, VERB_MEMBER,
	.summary = "remove a stopped deployment and its versions", .call = blx_deployment_remove};

/* ---- rollouts ------------------------------------------------------------------- */

static int wait_if_asked(struct ctx *ctx)
{
	return opt_flag(&ctx->args, "wait") ? deploy_wait(ctx) : out_done(ctx);
}

const struct verb verb_deploy_pause = {"deploy", "pause", "NAME", 1, 1, VERB_MEMBER,
	.summary = "replace no more copies until \"deploy resume\"", .call = blx_rollout_pause};

const struct verb verb_deploy_resume = {"deploy", "resume", "NAME", 1, 1, VERB_MEMBER,
	.summary = "continue a paused rollout", .call = blx_rollout_resume};

const struct verb verb_deploy_promote = {"deploy", "promote", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
	.summary = "let a version go beyond its canaries", .opts = opts_rollout,
	.call = blx_rollout_promote, .run = wait_if_asked};

const struct verb verb_deploy_restart = {"deploy", "restart", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
	.summary = "replace all copies, a few at a time", .opts = opts_rollout,
	.call = blx_rollout_restart, .run = wait_if_asked};

static int deploy_rollback(struct ctx *ctx)
{
	uint64_t version = arg_number(ctx, "to", 1, INT64_MAX, 0);

	ctx_connect(ctx);
	must(ctx, blx_rollout_rollback(
			  ctx->client, ctx->args.words[0], version, ctx_left_ms(ctx), ctx->error));
	return wait_if_asked(ctx);
}

static const struct opt opts_rollback[] = {
	{"to", 0, "VERSION", "of \"deploy history\" (the last complete one that differs)"},
	OPT_ROLLOUT,
	{0},
};

const struct verb verb_deploy_rollback = {"deploy", "rollback", "NAME", 1, 1,
	VERB_MEMBER | VERB_LONG, .summary = "roll the copies back to an earlier version",
	.opts = opts_rollback, .run = deploy_rollback};
