/* SPDX-License-Identifier: Apache-2.0 */
/* svc endpoints and svc render. */
#include "cli.h"

static int print(const struct ctx *ctx, const blx_endpoints *all)
{
	struct out_table table =
		out_table_of("INSTANCE", "NODE", "ADDRESS", "PORT", "PORT NAME", NULL);
	blx_endpoint one = BLX_ENDPOINT_INIT;
	json_t *rows = json_array();

	for (size_t i = 0; blx_endpoints_at(all, i, &one) == 0; i++) {
		rows = out_json_append(rows,
			json_pack("{s:s, s:s, s:s, s:s, s:s, s:i}", "service", one.service,
				"instance", one.instance, "node", one.node, "address", one.address,
				"port_name", one.port_name, "port", (int)one.port));
		out_table_add(&table, one.instance);
		out_table_add(&table, one.node);
		out_table_add(&table, one.address);
		out_table_addf(&table, "%.0u%s", (unsigned)one.port, one.port != 0 ? "" : "-");
		out_table_add(&table, one.port != 0 ? one.port_name : "-");
	}
	return out_either(ctx, json_pack("{s:o}", "endpoints", rows), &table);
}

static int on_endpoints(const blx_endpoints *all, void *data)
{
	return print(data, all) != EXIT_OK || fflush(stdout) != 0;
}

VERB(svc_endpoints, VERB_MEMBER | VERB_LONG)
{
	const char *name = arg_word(ctx, 0, NULL);
	const char *port_name = opt_text(&ctx->args, "port");
	bool watches = opt_flag(&ctx->args, "watch");
	blx_endpoints *all = NULL;
	int rv;

	arg_exclude(ctx, "watch", "consistent");
	(watches ? ctx_connect_stoppable : ctx_connect)(ctx);
	rv = blx_endpoints_get(ctx->client, name, port_name, READ_OPTS(ctx), &all, ctx->error);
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
		return print(ctx, all);
	}
	must(ctx, blx_endpoints_watch(ctx->client, name, port_name, stopper_fd(), on_endpoints, ctx,
			  ctx->error));
	return EXIT_OK;
}

static void on_render(const blx_error *error, void *data)
{
	const struct ctx *ctx = data;
	const char *file = ctx->args.words[1];

	if (error->code != 0) {
		(void)fail(ctx, error);
	} else {
		(void)out_result(
			ctx, json_pack("{s:o}", "file", out_json_text(file)), "updated %s\n", file);
		(void)fflush(stdout);
	}
}

VERB(svc_render, VERB_MEMBER | VERB_LONG)
{
	blx_render_opts opts = {.size = sizeof opts,
		.template_file = ctx->args.words[0],
		.file = ctx->args.words[1],
		.argv = ctx->args.words_count > 2 ? ctx->args.words + 2 : NULL,
		.flags = opt_flag(&ctx->args, "watch") ? BLX_RENDER_WATCH : 0,
		.on_render = on_render,
		.data = ctx};

	ctx_connect_stoppable(ctx);
	must(ctx, blx_endpoints_render(ctx->client, &opts, stopper_fd(), ctx->error));
	return EXIT_OK;
}
