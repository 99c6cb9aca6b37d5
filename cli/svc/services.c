/* SPDX-License-Identifier: Apache-2.0 */
/* svc define, adopt, start, stop, restart, status, owner, can-run. */
#include "cli.h"
#include "definition.h"
#include "vms.h"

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
	unknown_warn(ctx, service);
}

VERB(svc_define, VERB_MEMBER)
{
	blx_record *service = definition_of_service(ctx);
	int rv;

	ctx_connect(ctx);
	rv = diff_done(ctx, "replaced the whole definition (\"svc set\" changes single fields)",
		must_answer(ctx, blx_service_replace(ctx->client, ctx->args.words[0], service,
					 ctx_left_ms(ctx), ctx->answer, ctx->error)));
	warn_of_slips(ctx, service);
	return rv;
}

VERB(svc_adopt, VERB_MEMBER)
{
	const char *node = opt_text(&ctx->args, "node");
	blx_record *service;

	REFUSE_IF(ctx, node == NULL, "needs --node NODE");
	service = definition_of_service(ctx);
	ctx_connect(ctx);
	must(ctx, blx_service_adopt(ctx->client, ctx->args.words[0], service, node,
			  ctx_left_ms(ctx), ctx->error));
	warn_of_slips(ctx, service);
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

/* A record names at most 8 such nodes. */
#define LEFT_SIZE (8 * (BLX_NAME_SIZE + 2) + 32)

/* Names the nodes that have not confirmed the stop of a shared service, after the prefix. The text
 * is empty if there are none. */
static void say_left(const blx_record *service, const char *prefix, char ret_text[LEFT_SIZE])
{
	size_t i;

	ret_text[0] = '\0';
	for (i = 0; i < blx_record_count(service, "left"); i++) {
		size_t len = strlen(ret_text);

		(void)snprintf(ret_text + len, LEFT_SIZE - len, "%s%s%s", i == 0 ? prefix : "",
			i == 0 ? "may still run on " : ", ", blx_record_item(service, "left", i));
	}
}

static void on_progress(
	const char *name, const blx_record *service, const blx_record *migration, void *data)
{
	const struct ctx *ctx = data;
	const char *node = blx_record_text(service, "node");
	const char *detail = blx_record_text(service, "detail");
	char left[LEFT_SIZE];

	say_left(service, "; ", left);
	if (migration != NULL) {
		hint_migration(ctx, name, migration);
	} else {
		progress_line(ctx, "%s: %s%s%s%s%s%s", name, blx_record_text(service, "state"),
			node[0] != '\0' ? " on " : "", node, detail[0] != '\0' ? ": " : "", detail,
			left);
	}
}

blx_service_opts svc_opts_of(struct ctx *ctx)
{
	blx_service_opts opts = BLX_SERVICE_OPTS_INIT;

	ctx_connect(ctx);
	opts.timeout_ms = ctx_left_ms(ctx);
	opts.wait = opt_flag(&ctx->args, "wait");
	opts.on_progress = on_progress;
	opts.data = ctx;
	progress_begin(ctx);
	return opts;
}

typedef int (*service_call)(
	blx_client *client, const char *name, const blx_service_opts *opts, blx_error *error);

static int perform(struct ctx *ctx)
{
	const service_call *call = ctx->verb->code->data;
	blx_service_opts opts = svc_opts_of(ctx);

	opts.node = opt_text(&ctx->args, "node");
	opts.force = opt_flag(&ctx->args, "force");
	must_wait(ctx, (*call)(ctx->client, ctx->args.words[0], &opts, ctx->error));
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

static const char *stay_text(const blx_record *service)
{
	if (blx_record_integer(service, "waiver") == BLX_WAIVER_IN_EFFECT) {
		return "stay";
	}
	return blx_record_integer(service, "without_quorum") == BLX_WITHOUT_QUORUM_STAY
		       ? "stay, once a host has confirmed it"
		       : "";
}

static int print_status(const struct ctx *ctx, const blx_record *service, const struct stale *stale)
{
	const char *owner = blx_record_text(service, "owner");
	int64_t failures = blx_record_integer(service, "failures");
	struct out_table table = {.columns = 2};
	int is_pending = 0;
	int is_ready = 0;
	char text[64];

	(void)blx_service_is_ready(service, &is_ready, NULL);
	(void)blx_service_is_restart_pending(service, &is_pending, NULL);
	(void)blx_definition_check(service, ctx->args.words[0], ctx->error);
	out_table_add_field(&table, "state", blx_record_text(service, "state"));
	out_table_add_field(&table, "ready", is_ready ? "yes" : "no");
	out_table_add_field(&table, "wanted", blx_record_text(service, "wanted"));
	out_table_add_field(&table, "node", blx_record_text(service, "node"));
	if (strncmp(blx_record_text(service, "manager"), "driver:", strlen("driver:")) != 0) {
		out_table_add_field(&table, "unit", blx_record_text(service, "unit"));
	}
	out_table_add_field(&table, "manager", blx_record_text(service, "manager"));
	out_table_add_field(&table, "owner", owner[0] != '\0' ? owner : "none");
	(void)snprintf(text, sizeof text, "%" PRId64, blx_record_integer(service, "epoch"));
	out_table_add_field(&table, "fencing token", text);
	out_table_add_field(&table, "colocation", blx_record_text(service, "colocation"));
	out_table_add_field(&table, "without quorum", stay_text(service));
	out_table_add_field(&table, "maintenance",
		blx_record_integer(service, "maintenance")        ? "on"
		: blx_record_integer(service, "node_maintenance") ? "of its node"
								  : "");
	out_table_add_field(&table, "unit state", blx_record_text(service, "seen"));
	out_table_add_field(&table, "reported by", blx_record_text(service, "seen_node"));
	out_table_add_field(&table, "migration", blx_record_text(service, "migration"));
	(void)snprintf(text, sizeof text, "%" PRId64, failures);
	out_table_add_field(&table, "failures", failures > 0 ? text : "");
	out_table_add_field(&table, "detail", blx_record_text(service, "detail"));
	out_table_add_field(&table, "definition",
		is_pending
			? "restart pending: it runs with an older one; \"svc restart\" applies it"
			: "");
	out_table_add_field(&table, "cannot be placed", ctx->error->message);
	out_table_add_field(&table, "stale", stale->text);
	out_table_print(&table);
	return EXIT_OK;
}

/* Returns exit code 1 if the service is not in the wanted state in this cluster, and 3 if the
 * member cannot know its state. */
VERB(svc_status, VERB_MEMBER)
{
	struct stale stale;
	const blx_record *service = read_service(ctx, &stale);
	char left[LEFT_SIZE];
	bool well = !record_warn_elsewhere(ctx) &&
		    blx_record_integer(service, "wanted") == blx_record_integer(service, "state") &&
		    blx_record_integer(service, "reason") != BLX_REASON_CHECK_FAILED &&
		    blx_record_integer(service, "reason") != BLX_REASON_NODE_SILENT;
	int rv = ctx->json ? out_json(ctx, stale_add(ctx, &stale, record_service_json(service)))
			   : print_status(ctx, service, &stale);

	say_left(service, "", left);
	if (left[0] != '\0') {
		(void)fflush(stdout); /* the note follows the table */
		hint(ctx, "blixard: %s %s: its stop there is not confirmed", ctx->args.words[0],
			left);
	}
	return stale_exit_code(&stale, rv, well);
}

#define ANSWER_NO (-1)

static int ask_is_on(struct ctx *ctx)
{
	const char *node = opt_text(&ctx->args, "is");
	int is = 0;
	int rv;

	ctx_connect(ctx);
	must(ctx, blx_service_is_on(ctx->client, ctx->args.words[0], node, ctx_left_ms(ctx), &is,
			  ctx->error));
	rv = out_result(
		ctx, json_pack("{s:o, s:b}", "node", out_json_text(node), "is", is), "%s", "");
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
	const char *node;
	json_t *root;

	if (opt_flag(&ctx->args, "is")) {
		return owner_is(ctx);
	}
	service = read_service(ctx, &stale);
	(void)record_warn_elsewhere(ctx);
	stale_warn(ctx, &stale);
	node = blx_record_text(service, "node");
	root = json_pack("{s:s, s:I}", "node", node, "epoch",
		(json_int_t)blx_record_integer(service, "epoch"));
	return out_result(ctx, stale_add(ctx, &stale, root), "%s\n", node);
}

VERB(svc_can_run, VERB_MEMBER)
{
	const char *node = opt_text(&ctx->args, "node");
	char *text = NULL;
	int rv = EXIT_OK;
	int code;

	REFUSE_IF(ctx, node == NULL, "needs --node NODE");
	ctx_connect(ctx);
	code = blx_service_can_run(
		ctx->client, ctx->args.words[0], node, ctx_left_ms(ctx), &text, ctx->error);
	KEEP(ctx, text);
	must(ctx, code == BLX_ENOPLACE ? 0 : code);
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
