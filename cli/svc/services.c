/* SPDX-License-Identifier: Apache-2.0 */
/* svc define, adopt, start, stop, restart, status, owner, can-run. */
#include "cli.h"
#include "svc/obstacles.h"
#include "quote.h"
#include "svc/data.h"
#include "svc/unfenceable.h"
#include "svc/awaited.h"
#include "svc/failed_nodes.h"
#include "definition.h"

/* ---- define, adopt -------------------------------------------------------------- */

/* Warns of a stored definition that is valid, but probably not what was meant. */
static void warn_of_slips(const struct ctx *ctx, const blx_record *service)
{
	const char *name = ctx->args.words[0];
	const char *suffix = strrchr(name, '.');

	if (suffix != NULL && suffix != name && strcmp(suffix, ".service") == 0 &&
		blx_record_text(service, "unit")[0] == '\0') {
		hint(ctx,
			"blixard: warning: the unit of this service is %s.service; for the unit "
			"%s, "
			"remove the service and use \"blixard svc %s %.*s\"",
			name, name, ctx->verb->name, (int)(suffix - name), name);
	}
	obstacles_warn(ctx);
	data_warn(ctx);
}

VERB(svc_define, VERB_MEMBER)
{
	blx_record *service = definition_of_service(ctx);
	int rv = diff_done(ctx, "replaced the whole definition (\"svc set\" changes single fields)",
		CALL_JSON(ctx, blx_service_replace, ctx->args.words[0], service, ctx_left_ms(ctx)));

	warn_of_slips(ctx, service);
	return rv;
}

VERB(svc_adopt, VERB_MEMBER)
{
	const char *node = arg_needed(ctx, OPT_NODE, " NODE");
	blx_record *service = definition_of_service(ctx);

	CALL(ctx, blx_service_adopt, ctx->args.words[0], service, node, ctx_left_ms(ctx));
	warn_of_slips(ctx, service);
	hint(ctx, "unless it runs on %s, the cluster now starts it; see \"blixard svc status %s\"",
		node, ctx->args.words[0]);
	return out_done(ctx);
}

/* ---- start, stop, restart ------------------------------------------------------- */

static void hint_migration(const struct ctx *ctx, const char *name, const blx_record *migration)
{
	const char *cold = blx_record_text(migration, "cold");
	int64_t total = blx_record_integer(migration, "total");
	int64_t state = blx_record_integer(migration, "state");
	char more[320] = "";

	progress_set((uint64_t)blx_record_integer(migration, "copied") >> 20,
		state == BLX_MIGRATION_COPYING ? (uint64_t)total >> 20 : 0, "MiB");
	if (state == BLX_MIGRATION_COPYING && total > 0) {
		(void)snprintf(more, sizeof more, ": %" PRId64 " of %" PRId64 " MiB",
			blx_record_integer(migration, "copied") >> 20, total >> 20);
	} else if (state != BLX_MIGRATION_PREPARING && cold[0] != '\0') {
		(void)snprintf(more, sizeof more, ", cold (%s)", cold);
	}
	progress_line(ctx, "%s: %s, from %s to %s%s", name, blx_record_text(migration, "state"),
		blx_record_text(migration, "from"), blx_record_text(migration, "to"), more);
}

/* "left" has the nodes that have not confirmed the stop of a shared service. */
static void hint_service(const struct ctx *ctx, const char *name, const blx_record *service)
{
	json_t *root = record_whole(service);
	const char *node = status_text(root, "node");
	/* That failure is older than the request. */
	bool is_retried = status_is(root, "state", "Failed") &&
			  status_is(root, "wanted", "Running") &&
			  status_integer(root, "restart") > status_integer(root, "restarted");
	const char *detail = is_retried && !status_is(root, "reason", "DependencyPending")
				     ? ""
				     : status_text(root, "detail");
	char *left = status_count(root, "left") > 0
			     ? out_filled(root, "; may still run on {left:list}")
			     : NULL;

	progress_line(ctx, "%s: %s%s%s%s%s%s", name, is_retried ? "Starting" : record_state(root),
		node[0] != '\0' ? " on " : "", node, detail[0] != '\0' ? ": " : "", detail,
		left != NULL ? left : "");
	free(left);
	json_decref(root);
}

static void on_progress(
	const char *name, const blx_record *service, const blx_record *migration, void *data)
{
	if (migration != NULL) {
		hint_migration(data, name, migration);
	} else {
		hint_service(data, name, service);
	}
}

blx_service_opts svc_opts_of(struct ctx *ctx)
{
	ctx_connect(ctx);
	progress_begin(ctx);
	return (blx_service_opts){sizeof(blx_service_opts), .timeout_ms = ctx_left_ms(ctx),
		.wait = opt_flag(&ctx->args, IF_DECLARED(OPT_WAIT)), .on_progress = on_progress,
		.data = ctx_for_callback(ctx)};
}

typedef int (*service_call)(
	blx_client *client, const char *name, const blx_service_opts *opts, blx_error *error);

struct order {
	service_call call;
	blx_service_opts opts;
};

static int order_give(
	blx_client *client, const struct wait *wait, uint32_t timeout_ms, blx_error *error)
{
	struct order *order = wait->data;

	order->opts.timeout_ms = timeout_ms;
	return order->call(client, wait->name, &order->opts, error);
}

/* The wait has just read the record at this member. It may have been removed since. */
const blx_record *warn_if_killed(const struct ctx *ctx)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	const char *name = ctx->args.words[0];
	const blx_record *service = ctx_record(ctx, BLX_RECORD_SERVICE, name, &opts);

	if (blx_record_integer(service, "killed") == 1) {
		hint(ctx, "blixard: %s was killed, because it did not stop within its stop timeout",
			name);
	}
	return service;
}

static void explain_end(const struct ctx *ctx, bool is_stop)
{
	const blx_record *service = warn_if_killed(ctx);

	if (service != NULL && is_stop) {
		wait_must_be_confirmed(ctx, ctx->args.words[0], KEEP(ctx, record_whole(service)));
	}
}

static int perform(struct ctx *ctx)
{
	const service_call *call = ctx->verb->code->data;
	struct order order = {*call, svc_opts_of(ctx)};

	order.opts.node = opt_text(&ctx->args, IF_DECLARED(OPT_NODE));
	order.opts.force = opt_flag(&ctx->args, IF_DECLARED(OPT_FORCE));
	wait_if_wanted(
		ctx, &(struct wait){order_give, ctx->args.words[0], &order, WAIT_MS,
			     *call == blx_service_stop ? wait_judge_stop : wait_judge_start});
	if (*call != blx_service_stop) {
		unfenceable_warn(ctx, ctx->args.words[0]);
	}
	if (order.opts.wait && *call != blx_service_start) {
		explain_end(ctx, *call == blx_service_stop);
	}
	return out_done(ctx);
}

VERB_BY(svc_start, perform, VERB_MEMBER, .data = VERB_DATA(service_call, blx_service_start));
VERB_BY(svc_stop, perform, VERB_MEMBER, .data = VERB_DATA(service_call, blx_service_stop));
VERB_BY(svc_restart, perform, VERB_MEMBER, .data = VERB_DATA(service_call, blx_service_restart));

/* ---- questions ------------------------------------------------------------------ */

/* blx_record_get() does not return the age of the replica, so this reads once more. */
static int fail_absent(struct ctx *ctx, const char *path)
{
	blx_read_info info = BLX_READ_INFO_INIT;
	blx_value *value = NULL;

	if (ctx_consistency(ctx) == BLX_READ_LOCAL) {
		(void)blx_get(ctx->client, path, READ_OPTS(ctx), &value, &info, NULL);
		blx_value_free(value);
	}
	return fail_with(ctx, BLX_ENOENT, "Service not found: %.64s%s", ctx->args.words[0],
		info.age_ms == UINT64_MAX ? "; the member has heard no leader since it started, "
					    "and may lack the service"
					  : "");
}

/* Reads the record of the service. */
static const blx_record *read_service(struct ctx *ctx, struct stale *ret_stale)
{
	const char *path = ctx_format(ctx, "/:services/%s", ctx->args.words[0]);
	const blx_record *service;

	ctx_connect(ctx);
	*ret_stale = stale_check(ctx, path);
	service = ctx_record(ctx, BLX_RECORD_SERVICE, ctx->args.words[0], READ_OPTS(ctx));
	if (service != NULL) {
		return service;
	}
	if (ret_stale->state.age_ms != UINT64_MAX) { /* fail_absent() says that */
		stale_warn(ctx, ret_stale);
	}
	quit(ctx, ctx->error->code == BLX_ENOENT ? fail_absent(ctx, path) : fail(ctx, ctx->error));
}

static const char *without_quorum_of(const json_t *service)
{
	if (status_is(service, "waiver", "InEffect")) {
		return "stay";
	}
	return status_is(service, "without_quorum", "stay") ? "stay, once a host has confirmed it"
							    : "";
}

static const char *maintenance_of(const json_t *service)
{
	if (status_flag(service, "maintenance")) {
		return "on";
	}
	return status_flag(service, "node_maintenance") ? "of its node" : "";
}

static const char *assigned_ports_of(const struct ctx *ctx, const json_t *service)
{
	const char *list = "";
	const char *name;
	json_t *number;

	json_object_foreach(json_object_get(service, "assigned_ports"), name, number)
	{
		list = ctx_format(ctx, "%s%s%s=%lld", list, list[0] != '\0' ? ", " : "", name,
			(long long)json_integer_value(number));
	}
	return list;
}

static const char *user_of(const struct ctx *ctx, const json_t *service)
{
	if (!status_is(service, "seen", "Running") || !status_has_text(service, "seen_user")) {
		return "";
	}
	return ctx_format(ctx, "%s (%" PRId64 ")", status_text(service, "seen_user"),
		(int64_t)status_integer(service, "seen_uid"));
}

#define LOOPBACK_ADVICE "if that is meant, add \"loopback: true\" to its check"

static const char *warning_of(const struct ctx *ctx, const json_t *service)
{
	if (status_has_text(service, "reload_error")) {
		return ctx_fill(ctx, service, "it has its previous files: {reload_error}");
	}
	if (status_count(service, "unreachable_ports") > 0) {
		return ctx_fill(ctx, service,
			"it does not listen at the published address, so discovery omits: "
			"{unreachable_ports:list}; " LOOPBACK_ADVICE);
	}
	return status_flag(service, "loopback_only")
		       ? "its check passes only on loopback; " LOOPBACK_ADVICE
		       : "";
}

static const char *pending_restart_of(const struct ctx *ctx, const json_t *service)
{
	if (!status_flag(service, "restart_pending")) {
		return "";
	}
	if (status_has_text(service, "copy_of")) {
		return "restart pending: it runs with an older one, until a rollout replaces it";
	}
	if (status_flag(service, "awaits_job")) {
		bool is_one = status_count(service, "after") == 1;
		const char *names = ctx_fill(ctx, service, "{after:list}");

		return ctx_format(ctx,
			"restart pending: %s %s holds the new one back; unless a run is in "
			"progress, "
			"use \"blixard job run %s\"",
			is_one ? "the job" : "a job among", names, is_one ? names : "JOB");
	}
	return ctx_format(ctx,
		"restart pending: it runs with an older one; \"blixard svc restart %s\" applies it",
		ctx->args.words[0]);
}

static const char *replaced_of(const struct ctx *ctx, const json_t *service)
{
	bool is_copy = status_has_text(service, "copy_of");

	if (!status_has_text(service, "replaced")) {
		return "";
	}
	return ctx_format(ctx,
		"it still runs the old %s, which was replaced; \"blixard %s restart %s\" uses the "
		"new one",
		status_text(service, "replaced"), is_copy ? "deploy" : "svc",
		is_copy ? status_text(service, "copy_of") : ctx->args.words[0]);
}

static int print_status(const struct ctx *ctx, const blx_record *service, const json_t *root,
	const struct stale *stale)
{
	static const struct status_column states[] = {{"ready", "{ready}"},
		{"verdict", .add = record_add_verdict}, {"cause", "{cause}"},
		{"wanted", "{wanted}"}, {"node", "{node}"}, {0}};
	static const struct status_column ownership[] = {{"manager", "{manager}"},
		{"owner", "{owner}", .if_empty = "none"}, {"fencing token", "{epoch}"},
		{"colocation", "{colocation}"}, {0}};
	static const struct status_column reports[] = {
		{"unit state", "{seen}"}, {"reported by", "{seen_node}"}, {0}};
	struct out_table table = {.columns = 2};

	(void)blx_definition_check(service, ctx->args.words[0], ctx->error);
	out_table_add_field(&table, "state", record_state(root));
	out_table_add_fields(&table, root, states);
	if (!record_is_driven(status_text(root, "manager"))) {
		out_table_add_field(&table, "unit", status_text(root, "unit"));
	}
	out_table_add_field(&table, "release",
		status_has(root, "release") && status_flag(root, "restart_pending")
			? ctx_format(ctx, "%s; defined, but its restart is pending",
				  release_line(ctx, root))
			: release_line(ctx, root));
	out_table_add_field(&table, "user", user_of(ctx, root));
	out_table_add_fields(&table, root, ownership);
	out_table_add_field(&table, "assigned ports", assigned_ports_of(ctx, root));
	out_table_add_field(&table, "data", data_summary(ctx, root));
	out_table_add_field(&table, "parts", ctx_fill(ctx, root, "{parts:list}"));
	out_table_add_field(&table, "without quorum", without_quorum_of(root));
	out_table_add_field(&table, "maintenance", maintenance_of(root));
	if (status_is(root, "state", record_state(root))) { /* otherwise the report is outdated */
		out_table_add_fields(&table, root, reports);
	}
	out_table_add_field(&table, "migration", status_text(root, "migration"));
	if (status_integer(root, "failures") != 0) {
		out_table_add_field(&table, "failures", ctx_fill(ctx, root, "{failures}"));
	}
	failed_nodes_add(ctx, &table, root);
	out_table_add_field(&table, "detail", record_detail(root));
	out_table_add_field(&table, "waits for", awaited_summary(ctx, root));
	out_table_add_field(&table, "warning", warning_of(ctx, root));
	out_table_add_field(&table, "warning", data_doubt(ctx, ctx->args.words[0], root));
	out_table_add_field(&table, "definition", pending_restart_of(ctx, root));
	out_table_add_field(&table, "program", replaced_of(ctx, root));
	out_table_add_field(&table, "cannot be fenced", status_text(root, "unfenceable"));
	out_table_add_field(&table, "cannot be placed", ctx->error->message);
	out_table_add_field(&table, "stale", stale->text);
	out_table_print(&table);
	return EXIT_OK;
}

/* Returns exit code 1 if the service is not ready or stopped as wanted in this cluster, and 3 if
 * the member cannot know its state. */
VERB(svc_status, VERB_MEMBER)
{
	struct stale stale;
	const blx_record *service = read_service(ctx, &stale);
	struct verdict verdict;
	bool well = record_judge(ctx, service, &stale, &verdict);
	json_t *root = KEEP(ctx, stale_add(ctx, &stale, record_service_json(service, &verdict)));
	int rv;

	unfenceable_add(ctx, ctx->args.words[0], root);
	release_add_of(ctx, root, ctx->args.words[0]);
	if (json_object_get(root, "stale") == NULL) {
		awaited_add(ctx, ctx->args.words[0], root);
	}
	rv = ctx->json ? out_json(ctx, json_incref(root))
		       : print_status(ctx, service, root, &stale);
	if (blx_record_count(service, "left") > 0) {
		(void)fflush(stdout); /* the note follows the table */
		hint(ctx, "blixard: %s may still run on %s: its stop there is not confirmed",
			ctx->args.words[0], ctx_fill(ctx, root, "{left:list}"));
	}
	if (!well) {
		quote_failure(ctx, ctx->args.words[0]);
	}
	return stale_exit_code(&stale, rv, well);
}

#define ANSWER_NO (-1)

static int ask_is_on(struct ctx *ctx)
{
	const char *node = opt_text(&ctx->args, OPT_IS);
	int is = 0;
	int rv;

	CALL(ctx, blx_service_is_on, ctx->args.words[0], node, ctx_left_ms(ctx), &is);
	rv = out_say(ctx, json_pack("{s:o, s:b}", "node", out_json_text(node), "is", is), "");
	return rv == EXIT_OK && !is ? ANSWER_NO : rv;
}

/* Answers whether the service is on the node. Exit code 1 means no, so no error may have it. */
static int owner_is(struct ctx *ctx)
{
	int rv = run_protected(ctx, ask_is_on);

	return rv == ANSWER_NO ? EXIT_FAILED : rv == EXIT_FAILED ? EXIT_UNKNOWN : rv;
}

VERB(svc_owner, VERB_MEMBER)
{
	const blx_record *service;
	struct stale stale;
	json_t *root;

	if (opt_flag(&ctx->args, OPT_IS)) {
		return owner_is(ctx);
	}
	service = read_service(ctx, &stale);
	(void)record_warn_elsewhere(ctx);
	stale_warn(ctx, &stale);
	root = json_pack("{s:s, s:I}", "node", blx_record_text(service, "node"), "epoch",
		(json_int_t)blx_record_integer(service, "epoch"));
	return out_say(ctx, stale_add(ctx, &stale, root), "{node}\n");
}

VERB(svc_can_run, VERB_MEMBER)
{
	const char *node = arg_needed(ctx, OPT_NODE, " NODE");
	char *text = NULL;
	int code = TRY(ctx, blx_service_can_run, ctx->args.words[0], node, ctx_left_ms(ctx), &text);
	const char *others;
	const char *lacks;
	int rv = EXIT_OK;

	KEEP(ctx, text);
	must(ctx, code == BLX_ENOPLACE ? 0 : code);
	others = code != 0 && text != NULL ? text : "";
	lacks = obstacles_on_node(ctx, node, others);
	if (lacks[0] != '\0') {
		text = ctx_format(ctx, "%s%s", others, lacks);
		code = BLX_ENOPLACE;
	}
	if (ctx->json) {
		rv = out_json(ctx, json_pack("{s:b, s:s}", "can", code == 0, "reasons",
					   code != 0 && text != NULL ? text : ""));
	} else {
		out_lines(stdout, text != NULL ? text : "yes");
	}
	if (code != 0) {
		vm_hint_tie(ctx, node);
	}
	return exit_unless(rv, code == 0);
}

VERB_BY(svc_ls, record_verb_ls, VERB_MEMBER, .record = BLX_RECORD_SERVICE);
VERB_BY(svc_show, record_verb_show, VERB_MEMBER, .record = BLX_RECORD_SERVICE);
VERB_BY(vm_can_run, svc_can_run, VERB_MEMBER);
