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
	const moves_call *call = ctx->verb->code->data;
	bool is_dry_run = opt_flag(&ctx->args, OPT_DRY_RUN);
	blx_service_opts opts;
	bool is_whole = true;
	json_t *moves;

	ctx_connect(ctx);
	if (!is_dry_run) {
		ctx_default_timeout(ctx, MOVES_MS);
	}
	opts = svc_opts_of(ctx);
	moves = CALL_JSON(ctx, *call, ctx->args.words[0], is_dry_run, &opts);
	progress_end();
	FOREACH_ITEM (move, moves) {
		is_whole = is_whole && status_is(move, "detail", "");
	}
	return exit_unless(out_show(ctx, moves, print_moves), is_whole);
}

VERB_BY(node_restore, move_services, VERB_MEMBER, .data = VERB_DATA(moves_call, blx_host_restore));
VERB_BY(node_fill, move_services, VERB_MEMBER, .data = VERB_DATA(moves_call, blx_host_fill));
