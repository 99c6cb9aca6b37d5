/* SPDX-License-Identifier: Apache-2.0 */
/* node restore, fill. */
#include "cli.h"

/* Without --timeout, the time for all migrations. */
#define MOVES_MS 600000

typedef int (*moves_call)(blx_client *client, const char *node, int is_dry_run,
	const blx_service_opts *opts, char **ret_moves, blx_error *error);

static void print_moves(const struct ctx *ctx, const json_t *moves)
{
	static const struct status_column columns[] = {{"SERVICE", "service"}, {"FROM", "from"},
		{"TO", "to"}, {"STATE", "state"}, {"DETAIL", "detail"}, {0}};

	if (json_array_size(moves) == 0) {
		out_printf("nothing to move\n");
	} else {
		status_print_rows(moves, columns);
	}
}

static int move_services(struct ctx *ctx)
{
	const moves_call *call = ctx->verb->data;
	bool is_dry_run = opt_flag(&ctx->args, "dry-run");
	blx_service_opts opts;
	bool is_whole = true;
	json_t *moves;

	ctx_connect(ctx);
	if (!is_dry_run) {
		ctx_default_timeout(ctx, MOVES_MS);
	}
	opts = svc_opts_of(ctx);
	moves = must_answer(ctx, (*call)(ctx->client, ctx->args.words[0], is_dry_run, &opts,
					 ctx->answer, ctx->error));
	progress_end();
	FOREACH_ITEM (move, moves) {
		is_whole = is_whole && status_is(move, "detail", "");
	}
	return exit_unless(out_show(ctx, moves, print_moves), is_whole);
}

static const struct opt opts_moves[] = {
	{"dry-run", 0, NULL, "change nothing; print which services would move"},
	{0},
};

const struct verb verb_node_restore = {"node", "restore", "NAME", 1, 1, VERB_MEMBER,
	.summary = "end a drain, and bring back the services that had to leave",
	.notes = "Migrates them one at a time (10m without --timeout). Exit 1: some have not\n"
		 "returned.\n",
	.opts = opts_moves, .run = move_services, .data = VERB_CALL(moves_call, blx_host_restore)};

const struct verb verb_node_fill = {"node", "fill", "NAME", 1, 1, VERB_MEMBER,
	.summary = "give a node its share of the running services",
	.notes = "Migrates services from the fullest nodes, one at a time (10m without\n"
		 "--timeout), while the node stays no fuller than those. Exit 1: a move has "
		 "failed.\n",
	.opts = opts_moves, .run = move_services, .data = VERB_CALL(moves_call, blx_host_fill)};
