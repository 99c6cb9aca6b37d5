/* SPDX-License-Identifier: Apache-2.0 */
/* svc endpoints and svc render. */
#include "cli.h"

static void add_port(struct out_table *table, const json_t *endpoint)
{
	if (status_integer(endpoint, "port") != 0) {
		out_table_fill(table, endpoint, "port");
	} else {
		out_table_add(table, "-");
	}
}

static void add_port_name(struct out_table *table, const json_t *endpoint)
{
	bool has_port = status_integer(endpoint, "port") != 0;

	out_table_add(table, has_port ? status_text(endpoint, "port_name") : "-");
}

static int print(const struct ctx *ctx, const blx_endpoints *all, const struct stale *stale)
{
	static const struct status_column columns[] = {{"INSTANCE", "instance"}, {"NODE", "node"},
		{"ADDRESS", "address"}, {"PORT", .add = add_port},
		{"PORT NAME", .add = add_port_name}, {0}};
	blx_endpoint one = BLX_ENDPOINT_INIT;
	json_t *rows = json_array();

	for (size_t i = 0; blx_endpoints_at(all, i, &one) == 0; i++) {
		rows = out_json_append(rows,
			json_pack("{s:s, s:s, s:s, s:s, s:s, s:i}", "service", one.service,
				"instance", one.instance, "node", one.node, "address", one.address,
				"port_name", one.port_name, "port", (int)one.port));
	}
	if (ctx->json || rows == NULL) {
		return out_json(ctx, stale_add(ctx, stale, json_pack("{s:o}", "endpoints", rows)));
	}
	status_print_rows(rows, columns);
	json_decref(rows); /* a watch must not keep */
	return EXIT_OK;
}

static int on_endpoints(const blx_endpoints *all, void *data)
{
	struct stale stale = stale_report(data, NULL);

	return print(data, all, &stale) != EXIT_OK || fflush(stdout) != 0;
}

VERB(svc_endpoints, VERB_MEMBER | VERB_LONG)
{
	const char *name = arg_word(ctx, 0, NULL);
	const char *port_name = opt_text(&ctx->args, OPT_PORT);
	bool watches = opt_flag(&ctx->args, OPT_WATCH);
	blx_endpoints *all = NULL;
	struct stale stale;
	int rv;

	arg_exclude(ctx, OPT_WATCH, OPT_CONSISTENT);
	(watches ? ctx_connect_stoppable : ctx_connect)(ctx);
	stale = stale_report(ctx, NULL);
	rv = TRY(ctx, blx_endpoints_get, name, port_name, READ_OPTS(ctx), &all);
	KEEP(ctx, all);
	if (rv == 0 && name == NULL && port_name != NULL && blx_endpoints_count(all) == 0) {
		hint(ctx, "blixard: warning: no ready service has a port \"%s\"", port_name);
	}
	if (watches && rv == BLX_ENOENT) { /* it may be defined later */
		hint(ctx, "blixard: warning: %s", ctx->error->message);
	} else {
		must(ctx, rv);
	}
	if (!watches) {
		return print(ctx, all, &stale);
	}
	CALL(ctx, blx_endpoints_watch, name, port_name, stopper_fd(), on_endpoints,
		ctx_for_callback(ctx));
	return EXIT_OK;
}

/* BLX_EIO is more often a command's failure than the disk's. */
static int render_fail(const struct ctx *ctx, const blx_error *error)
{
	blx_error copy = *error;

	return copy.code == BLX_EIO ? fail_with(ctx, BLX_EIO, "%s", copy.message)
				    : fail(ctx, error);
}

static void on_render(const blx_error *error, void *data)
{
	const struct ctx *ctx = data;
	const char *file = ctx->args.words[1];

	if (error->code != 0) {
		(void)render_fail(ctx, error);
	} else {
		(void)out_result(
			ctx, json_pack("{s:o}", "file", out_json_text(file)), "updated %s\n", file);
		(void)fflush(stdout);
	}
}

static void on_notice(const char *text, void *data)
{
	hint(data, "blixard: warning: %s", text);
}

VERB(svc_render, VERB_MEMBER | VERB_LONG)
{
	const char *test = opt_text(&ctx->args, OPT_TEST);
	const char *const test_argv[] = {"/bin/sh", "-c", test, "sh", NULL};
	blx_render_opts opts = {.size = sizeof opts,
		.template_file = ctx->args.words[0],
		.file = ctx->args.words[1],
		.argv = ctx->args.words_count > 2 ? ctx->args.words + 2 : NULL,
		.flags = opt_flag(&ctx->args, OPT_WATCH) ? BLX_RENDER_WATCH : 0,
		.on_render = on_render,
		.data = ctx_for_callback(ctx),
		.test_argv = test != NULL ? test_argv : NULL,
		.on_notice = on_notice,
		.command_timeout_ms = arg_duration(ctx, OPT_COMMAND_TIMEOUT, 1, 0),
		.settle_ms = arg_duration(ctx, OPT_SETTLE, 1, 0)};

	/* Such a test would judge the old file, or none. */
	if (test != NULL && strstr(test, "$1") == NULL && strstr(test, "${1") == NULL &&
		strstr(test, "$@") == NULL) {
		return fail_usage(ctx, "--test must name the new file as $1, in single quotes: "
				       "--test 'haproxy -c -f \"$1\"'");
	}
	if (opts.settle_ms != 0 && opts.flags == 0) {
		return fail_usage(ctx, "--settle requires --watch");
	}
	ctx_connect_stoppable(ctx);
	return TRY(ctx, blx_endpoints_render, &opts, stopper_fd()) == 0
		       ? EXIT_OK
		       : render_fail(ctx, ctx->error);
}
