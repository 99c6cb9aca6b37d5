/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs that change a deployment, and wait for it. */
#include "cli.h"
#include "definition.h"
#include "diff.h"
#include "unknown.h"

/* The default timeout of a wait. A rollout takes update.healthy_for for each batch of copies. */
#define WAIT_MS (30 * 60 * 1000U)

/* ---- waiting -------------------------------------------------------------------- */

static int wait_for(struct ctx *ctx, uint64_t version)
{
	blx_error error = BLX_ERROR_INIT;
	int code;

	progress_begin(ctx);
	code = blx_deployment_wait(ctx->client, ctx->args.words[0], version,
		opt_flag(&ctx->args, "timeout") ? ctx_left_ms(ctx) : WAIT_MS, &error);
	progress_end();
	return code == 0 ? EXIT_OK : fail(ctx, &error);
}

static int wait_if_asked(struct ctx *ctx, uint64_t version)
{
	return opt_flag(&ctx->args, "wait") ? wait_for(ctx, version) : EXIT_OK;
}

static int deploy_wait(struct ctx *ctx)
{
	int rv = wait_for(ctx, 0);

	return rv == EXIT_OK ? out_done(ctx) : rv;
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

/* Takes ownership of fields. heading NULL: what changes is not printed. */
static int write_fields(struct ctx *ctx, define_call call, json_t *fields, const char *heading)
{
	char *text = json_dumps(fields, JSON_COMPACT);
	blx_error error = BLX_ERROR_INIT;
	uint64_t version = 0;
	char *diff = NULL;
	int rv = text != NULL ? ctx_connect(ctx) : fail_with(ctx, BLX_ENOMEM, "read the options");

	if (rv == EXIT_OK && call(ctx->client, ctx->args.words[0], text, ctx_left_ms(ctx), &version,
				     &diff, &error) != 0) {
		rv = fail(ctx, &error);
	}
	if (rv == EXIT_OK && heading != NULL && !ctx->json) {
		rv = diff_done(ctx, heading, diff);
	}
	rv = rv != EXIT_OK ? rv : wait_if_asked(ctx, version);
	if (rv == EXIT_OK && ctx->json) {
		rv = out_json(ctx, json_pack("{s:I, s:o}", "version", (json_int_t)version,
					   "changes", json_loads(diff, 0, NULL)));
	}
	blx_free(diff);
	free(text);
	json_decref(fields);
	return rv;
}

/* The library parses the values. Takes and returns fields; NULL: out of memory. */
static json_t *add_own_options(const struct ctx *ctx, json_t *fields)
{
	static const char *const names[] = {"parallel", "min_healthy", "canaries", "auto_promote",
		"healthy_for", "deadline", "shutdown_delay", "revert"};
	char option[DEFINITION_OPTION_SIZE];
	json_t *update = json_object();

	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		update = out_json_add_text(update, names[i],
			opt_text(&ctx->args, definition_option(names[i], option)));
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
	blx_record *service = NULL;
	int rv = opt_flag(&ctx->args, "copies")
			 ? definition_of_service(ctx, &service)
			 : fail_usage(ctx, "needs --copies N or --copies each-node");

	rv = rv != EXIT_OK ? rv : ctx_connect(ctx);
	if (rv == EXIT_OK) {
		unknown_warn(ctx, service);
		rv = write_fields(ctx, blx_deployment_define,
			add_own_options(ctx, definition_fields(service)),
			"replaced the whole definition (\"deploy set\" changes single fields)");
	}
	blx_record_free(service);
	return rv;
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
	blx_record *service = NULL;
	json_t *changes = NULL;
	int rv = definition_of_service(ctx, &service);

	rv = rv != EXIT_OK ? rv
			   : definition_changes(
				     ctx, service, add_own_options(ctx, json_object()), &changes);
	blx_record_free(service);
	return rv != EXIT_OK ? rv : write_fields(ctx, blx_deployment_set, changes, "changed");
}

static const struct opt opts_set[] = {OPTS_DEPLOY, OPTS_SET, {0}};

const struct verb verb_deploy_set = {"deploy", "set", "NAME [-- PROGRAM [ARGUMENT ...]]", 1,
	VERB_WORDS_ANY, VERB_MEMBER | VERB_LONG,
	.summary = "change single fields of a deployment, and keep the others",
	.notes = "For example: deploy set app --wait -- /opt/app/v2/serve\n", .opts = opts_set,
	.run = deploy_set};

static int set_one(struct ctx *ctx, const char *field, const char *value)
{
	return write_fields(
		ctx, blx_deployment_set, out_json_add_text(json_object(), field, value), NULL);
}

static int deploy_scale(struct ctx *ctx)
{
	return set_one(ctx, "copies", ctx->args.words[1]);
}

const struct verb verb_deploy_scale = {"deploy", "scale", "NAME N|each-node", 2, 2,
	VERB_MEMBER | VERB_LONG, .summary = "change the number of copies", .opts = opts_rollout,
	.run = deploy_scale};

static int deploy_start(struct ctx *ctx)
{
	return set_one(ctx, "wanted", "Running");
}

const struct verb verb_deploy_start = {"deploy", "start", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
	.summary = "start the copies of a stopped deployment", .opts = opts_rollout,
	.run = deploy_start};

static int deploy_stop(struct ctx *ctx)
{
	return set_one(ctx, "wanted", "Stopped");
}

const struct verb verb_deploy_stop = {"deploy", "stop", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
	.summary = "stop all copies of a deployment", .opts = opts_rollout, .run = deploy_stop};

const struct verb verb_deploy_rm = {"deploy", "rm", "NAME", 1, 1, VERB_MEMBER,
	.summary = "remove a stopped deployment and its versions", .call = blx_deployment_remove};

/* ---- rollouts ------------------------------------------------------------------- */

static int steer(struct ctx *ctx, verb_call call)
{
	int rv = ctx_call(ctx, call);

	rv = rv != EXIT_OK ? rv : wait_if_asked(ctx, 0);
	return rv == EXIT_OK ? out_done(ctx) : rv;
}

const struct verb verb_deploy_pause = {"deploy", "pause", "NAME", 1, 1, VERB_MEMBER,
	.summary = "replace no more copies until \"deploy resume\"", .call = blx_rollout_pause};

const struct verb verb_deploy_resume = {"deploy", "resume", "NAME", 1, 1, VERB_MEMBER,
	.summary = "continue a paused rollout", .call = blx_rollout_resume};

static int deploy_promote(struct ctx *ctx)
{
	return steer(ctx, blx_rollout_promote);
}

const struct verb verb_deploy_promote = {"deploy", "promote", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
	.summary = "let a version go beyond its canaries", .opts = opts_rollout,
	.run = deploy_promote};

static int deploy_restart(struct ctx *ctx)
{
	return steer(ctx, blx_rollout_restart);
}

const struct verb verb_deploy_restart = {"deploy", "restart", "NAME", 1, 1, VERB_MEMBER | VERB_LONG,
	.summary = "replace all copies, a few at a time", .opts = opts_rollout,
	.run = deploy_restart};

static int deploy_rollback(struct ctx *ctx)
{
	blx_error error = BLX_ERROR_INIT;
	uint64_t version = 0;
	int rv = ctx_number(ctx, "to", 1, INT64_MAX, &version);

	rv = rv != EXIT_OK ? rv : ctx_connect(ctx);
	if (rv == EXIT_OK && blx_rollout_rollback(ctx->client, ctx->args.words[0], version,
				     ctx_left_ms(ctx), &error) != 0) {
		rv = fail(ctx, &error);
	}
	rv = rv != EXIT_OK ? rv : wait_if_asked(ctx, 0);
	return rv == EXIT_OK ? out_done(ctx) : rv;
}

static const struct opt opts_rollback[] = {
	{"to", 0, "VERSION", "of \"deploy history\" (the last complete one that differs)"},
	OPT_ROLLOUT,
	{0},
};

const struct verb verb_deploy_rollback = {"deploy", "rollback", "NAME", 1, 1,
	VERB_MEMBER | VERB_LONG, .summary = "roll the copies back to an earlier version",
	.opts = opts_rollback, .run = deploy_rollback};
