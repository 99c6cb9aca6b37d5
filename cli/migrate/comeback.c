/* SPDX-License-Identifier: Apache-2.0 */
/* node restore, fill. */
#include "cli.h"

/* Without --timeout, the time for all migrations. */
#define MOVES_MS 600000

typedef int (*moves_call)(blx_client *client, const char *node, int is_dry_run,
	const blx_service_opts *opts, char **ret_moves, blx_error *error);

static int print_moves(const struct ctx *ctx, const json_t *moves)
{
	static const struct status_column columns[] = {{"SERVICE", "service"}, {"FROM", "from"},
		{"TO", "to"}, {"STATE", "state"}, {"DETAIL", "detail"}, {0}};

	if (json_array_size(moves) == 0) {
		out_printf("nothing to move\n");
		return EXIT_OK;
	}
	return status_print_rows(ctx, moves, columns);
}

static int move_services(struct ctx *ctx, moves_call call)
{
	bool is_dry_run = opt_flag(&ctx->args, "dry-run");
	blx_error error = BLX_ERROR_INIT;
	blx_service_opts opts;
	bool is_whole = true;
	char *text = NULL;
	json_t *moves;
	int rv = ctx_connect(ctx);

	if (rv != EXIT_OK) {
		return rv;
	}
	if (!is_dry_run && opt_text(&ctx->args, "timeout") == NULL) {
		ctx->timeout_ms = MOVES_MS;
		ctx_restart(ctx);
	}
	opts = svc_opts_of(ctx);
	if (call(ctx->client, ctx->args.words[0], is_dry_run, &opts, &text, &error) != 0) {
		return fail_wait(ctx, &error);
	}
	progress_end();
	moves = status_take(text);
	for (size_t i = 0; i < json_array_size(moves); i++) {
		is_whole = is_whole && status_text(json_array_get(moves, i), "detail")[0] == '\0';
	}
	rv = out_show(ctx, moves, print_moves);
	return rv == EXIT_OK && !is_whole ? EXIT_FAILED : rv;
}

static const struct opt opts_moves[] = {
	{"dry-run", 0, NULL, "change nothing; print which services would move"},
	{0},
};

static int node_restore(struct ctx *ctx)
{
	return move_services(ctx, blx_host_restore);
}

const struct verb verb_node_restore = {"node", "restore", "NAME", 1, 1, VERB_MEMBER,
	.summary = "end a drain, and bring back the services that had to leave",
	.notes = "Migrates them one at a time (10m without --timeout). Exit 1: some have not\n"
		 "returned.\n",
	.opts = opts_moves, .run = node_restore};

static int node_fill(struct ctx *ctx)
{
	return move_services(ctx, blx_host_fill);
}

const struct verb verb_node_fill = {"node", "fill", "NAME", 1, 1, VERB_MEMBER,
	.summary = "give a node its share of the running services",
	.notes = "Migrates services from the fullest nodes, one at a time (10m without\n"
		 "--timeout), while the node stays no fuller than those. Exit 1: a move has "
		 "failed.\n",
	.opts = opts_moves, .run = node_fill};
