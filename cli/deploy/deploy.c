/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs that change a deployment, and wait for it. */
#include "cli.h"
#include "deploy/versions.h"
#include "svc/obstacles.h"
#include "quote.h"
#include "definition.h"

#include <poll.h>

/* The limit for a read that only serves a hint. */
#define HINT_MS      5000
#define HINT_POLL_MS 50

/* ---- waiting -------------------------------------------------------------------- */

static int await_rollout(
	blx_client *client, const struct wait *wait, uint32_t timeout_ms, blx_error *error)
{
	return blx_deployment_wait(
		client, wait->name, *(const uint64_t *)wait->data, timeout_ms, error);
}

/* Returns the status, which the run owns. NULL: it cannot be read, which fails no verb. */
static const json_t *status_for_hints(struct ctx *ctx)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	char *text = NULL;
	json_t *status;

	opts.consistency = BLX_READ_LINEARIZABLE;
	opts.timeout_ms = HINT_MS;
	(void)blx_deployment_status(ctx->client, ctx->args.words[0], &opts, &text, NULL);
	status = status_take(text);
	return status != NULL ? KEEP(ctx, status) : NULL;
}

/* A rollout does not wait for a silent host, whose copy may still serve. */
static void hint_unconfirmed_stops(const struct ctx *ctx, const json_t *status)
{
	FOREACH_ITEM (copy, json_object_get(status, "copies")) {
		if (status_flag(copy, "withdrawn") && status_count(copy, "left") > 0) {
			hint_fill(ctx, copy,
				"blixard: {name} may still run on {left:list}: "
				"its stop there is not confirmed");
		}
	}
}

static void hint_result(const struct ctx *ctx, const json_t *status)
{
	if (status_is(status, "rollout", "Stopped")) {
		hint_fill(ctx, status, "deployment {name}: Stopped");
	} else if (status_is(status, "waits_for", "Promotion")) {
		hint_fill(ctx, status,
			status_has_text(status, "cause") ? "deployment {name}: {detail}; {cause}"
							 : "deployment {name}: {detail}");
	} else {
		hint(ctx, "deployment %s: all copies are ready", ctx->args.words[0]);
	}
}

static void wait_for(struct ctx *ctx, uint64_t version)
{
	struct wait wait = {await_rollout, ctx->args.words[0], &version, WAIT_MS,
		wait_judge_rollout, .only_waits = true};
	const json_t *status;

	must(ctx, quote_after_wait(ctx, wait.name, wait_run(ctx, &wait, ctx->error)));
	status = status_for_hints(ctx);
	if (status_is(status, "rollout", "Stopped")) {
		const json_t *copy = blx__copy_unconfirmed(status);

		wait_must_be_confirmed(ctx, status_text(copy, "name"), copy);
	}
	if (progress_has_cause() || status_is(status, "waits_for", "Promotion")) {
		hint_result(ctx, status);
	}
	hint_unconfirmed_stops(ctx, status);
}

VERB(deploy_wait, VERB_CONNECTED | VERB_LONG)
{
	wait_for(ctx, 0);
	return out_done(ctx);
}

/* ---- definitions ---------------------------------------------------------------- */

typedef int (*define_call)(blx_client *client, const char *name, const char *text,
	uint32_t timeout_ms, uint64_t *ret_version, char **ret_diff, blx_error *error);

/* heading NULL: what changes is not printed. */
static int write_fields(
	struct ctx *ctx, define_call call, const json_t *fields, const char *heading)
{
	const char *text = ctx_dump(ctx, fields);
	uint64_t version = 0;
	json_t *diff = KEEP(
		ctx, CALL_JSON(ctx, call, ctx->args.words[0], text, ctx_left_ms(ctx), &version));

	if (heading != NULL && !ctx->json) {
		(void)diff_done(ctx, heading, json_incref(diff));
	}
	if (!status_is(fields, "wanted", "Stopped")) {
		obstacles_warn(ctx);
	}
	if (opt_flag(&ctx->args, OPT_WAIT)) {
		wait_for(ctx, version);
	}
	return out_say(
		ctx, json_pack("{s:I, s:O}", "version", (json_int_t)version, "changes", diff), "");
}

VERB(deploy_define, VERB_MEMBER | VERB_LONG)
{
	const blx_record *service;
	json_t *fields;

	(void)arg_needed(ctx, OPT_COPIES, " N or --copies each-node");
	service = definition_of_service(ctx);
	ctx_connect(ctx);
	fields =
		definition_add_own(ctx, BLX_DEFINITION_DEPLOYMENT, definition_fields(ctx, service));
	return write_fields(ctx, blx_deployment_define, fields,
		"replaced the whole definition (\"deploy set\" changes single fields)");
}

VERB(deploy_set, VERB_MEMBER | VERB_LONG)
{
	const blx_record *service = definition_of_changes(ctx);
	json_t *own = definition_add_own(ctx, BLX_DEFINITION_DEPLOYMENT, KEEP(ctx, json_object()));
	json_t *changes = definition_changes(ctx, service, json_incref(own));

	return write_fields(ctx, blx_deployment_set, changes, "changed");
}

VERB(deploy_scale, VERB_MEMBER | VERB_LONG)
{
	json_t *fields = out_json_add_text(json_object(), "copies", ctx->args.words[1]);

	return write_fields(ctx, blx_deployment_set, KEEP(ctx, fields), NULL);
}

static int set_wanted(struct ctx *ctx)
{
	json_t *fields = out_json_add_text(json_object(), "wanted", ctx->verb->code->data);

	return write_fields(ctx, blx_deployment_set, KEEP(ctx, fields), NULL);
}

VERB_BY(deploy_start, set_wanted, VERB_MEMBER | VERB_LONG, .data = "Running");
VERB_BY(deploy_stop, set_wanted, VERB_MEMBER | VERB_LONG, .data = "Stopped");
VERB_CALLS(deploy_rm, blx_deployment_remove);

/* ---- rollouts ------------------------------------------------------------------- */

static int wait_if_asked(struct ctx *ctx)
{
	return opt_flag(&ctx->args, OPT_WAIT) ? deploy_wait(ctx) : out_done(ctx);
}

VERB_CALLS(deploy_pause, blx_rollout_pause);
VERB_CALLS(deploy_resume, blx_rollout_resume);

/* status is from before the promotion. */
static void hint_unproven(const struct ctx *ctx, const json_t *status)
{
	const json_t *update = json_object_get(json_object_get(status, "definition"), "update");

	if (status_integer(update, "canaries") == 0) {
		return;
	}
	if (status_integer(status, "updated") == 0) {
		hint_fill(ctx, status, "blixard: version {version} is promoted without a canary");
	}
	FOREACH_ITEM (copy, json_object_get(status, "copies")) {
		if (status_integer(copy, "version") == status_integer(status, "version") &&
			!status_flag(copy, "withdrawn") && !status_flag(copy, "ready")) {
			hint_fill(ctx, copy,
				"blixard: version {version} is promoted, although {name} is not "
				"ready: {cause}");
		}
	}
}

VERB(deploy_promote, VERB_CONNECTED | VERB_LONG)
{
	const json_t *status = status_for_hints(ctx);

	CALL(ctx, blx_rollout_promote, ctx->args.words[0], ctx_left_ms(ctx));
	hint_unproven(ctx, status);
	return wait_if_asked(ctx);
}

VERB(deploy_restart, VERB_CONNECTED | VERB_LONG)
{
	const json_t *status = status_for_hints(ctx);
	bool is_stopped = status_is(status, "rollout", "Stopped");

	if (is_stopped) {
		hint(ctx, "blixard: no copy of %s restarts: %s", ctx->args.words[0],
			status_is(json_object_get(status, "definition"), "wanted", "Stopped")
				? "it is stopped; start it"
				: "it has 0 copies; scale it up");
	}
	CALL(ctx, blx_rollout_restart, ctx->args.words[0], ctx_left_ms(ctx));
	return is_stopped ? out_done(ctx) : wait_if_asked(ctx);
}

/* Returns the secrets and files of which the last version has an older content than the store, as
 * soon as the leader has compared them. NULL: that is not known. */
static json_t *await_outdated_inputs(struct ctx *ctx)
{
	int64_t until_ms = ctx_now_ms() + HINT_MS;
	const json_t *status = status_for_hints(ctx);

	while (status_integer(status, "inputs_version") > 0 &&
		status_integer(status, "inputs_version") < status_integer(status, "version")) {
		if (ctx_now_ms() >= until_ms) {
			return NULL;
		}
		(void)poll(NULL, 0, HINT_POLL_MS);
		status = status_for_hints(ctx);
	}
	return json_object_get(status, "outdated_inputs");
}

/* Returns the newest version of the status whose field has that value; NULL: none. */
static const json_t *find_version(const json_t *status, const char *field, const json_t *value)
{
	const json_t *found = NULL;

	FOREACH_ITEM (version, json_object_get(status, "versions")) {
		found = json_equal(json_object_get(version, field), value) ? version : found;
	}
	return found;
}

/* Returns the version that a revert has undone, if all versions since then are like the last. */
static const json_t *find_reverted(const json_t *status, const json_t *made)
{
	const json_t *versions = json_object_get(status, "versions");

	for (size_t i = json_array_size(versions); i-- > 1;) {
		const json_t *version = json_array_get(versions, i);

		if (status_is(version, "cause", "Inputs") ||
			!json_equal(json_object_get(version, "service"),
				json_object_get(made, "service"))) {
			break;
		}
		if (status_is(version, "cause", "Revert")) {
			return status_integer(made, "from") >= status_integer(version, "from")
				       ? json_array_get(versions, i - 1)
				       : NULL;
		}
	}
	return NULL;
}

/* Says where the rollback goes, and adds that to the result. */
static void tell_rollback(struct ctx *ctx, json_t *result)
{
	const char *name = ctx->args.words[0];
	const json_t *status = status_for_hints(ctx);
	const json_t *made = find_version(status, "cause", KEEP(ctx, json_string("Rollback")));
	const json_t *to = find_version(status, "version", json_object_get(made, "from"));
	const json_t *left = find_version(
		status, "version", KEEP(ctx, json_integer(status_integer(made, "version") - 1)));
	const json_t *reverted =
		opt_text(&ctx->args, OPT_TO) == NULL ? find_reverted(status, made) : NULL;
	const char *changes = version_changes(ctx, made, left);

	if (made == NULL) {
		return;
	}
	(void)json_object_set(result, "version", json_object_get(made, "version"));
	(void)json_object_set(result, "to", json_object_get(made, "from"));
	if (reverted != NULL) {
		hint(ctx,
			"deployment %s: version %s was reverted already, so %s; --to goes further "
			"back",
			name, ctx_fill(ctx, reverted, "{version}"),
			ctx_fill(ctx, made, "version {version} only confirms version {from}"));
		return;
	}
	hint(ctx, "deployment %s: %s%s%s%s", name,
		ctx_fill(ctx, made, "version {version} returns to version {from}"),
		to != NULL ? ctx_fill(ctx, to, " of {created_at}") : "",
		changes[0] != '\0' ? "; that changes " : "", changes);
}

VERB(deploy_rollback, VERB_MEMBER | VERB_LONG)
{
	uint64_t version = arg_number(ctx, OPT_TO, 1, INT64_MAX, 0);
	const char *name = ctx->args.words[0];
	json_t *result = KEEP(
		ctx, json_pack("{s:s, s:o}", "done", ctx->verb->name, "name", out_json_text(name)));
	json_t *outdated = NULL;

	if (opt_flag(&ctx->args, OPT_CURRENT_INPUTS)) {
		CALL(ctx, blx_rollout_rollback_definition, name, version, ctx_left_ms(ctx));
	} else {
		CALL(ctx, blx_rollout_rollback, name, version, ctx_left_ms(ctx));
		outdated = await_outdated_inputs(ctx);
	}
	tell_rollback(ctx, result);
	if (json_array_size(outdated) > 0) {
		hint(ctx,
			"blixard: warning: the rollback returns to an old content of %s; \"blixard "
			"deploy "
			"restart %s\" gives this definition the current secrets and files",
			ctx_fill(ctx, outdated, "{:list}"), name);
		(void)json_object_set(result, "outdated_inputs", outdated);
	}
	if (opt_flag(&ctx->args, OPT_WAIT)) {
		wait_for(ctx, 0);
	}
	progress_end();
	return out_say(ctx, json_incref(result), "");
}
