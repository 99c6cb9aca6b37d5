/* SPDX-License-Identifier: Apache-2.0 */
/* top. */
#include "cli.h"
#include "board.h"

#include <unistd.h>

static int show(const struct ctx *ctx, blx_dashboard *dashboard, json_t **board)
{
	if (ctx->json) {
		return out_json(ctx, json_incref(*board));
	}
	if (isatty(STDIN_FILENO) && isatty(STDOUT_FILENO)) {
		const char *why = screen_run(ctx->client, dashboard, board);

		if (why == NULL) {
			return EXIT_OK;
		}
		hint(ctx, "the screen is not updated: %s", why);
	}
	return board_print(stdout, *board, 0)
		       ? EXIT_OK
		       : fail_with(ctx, BLX_ENOMEM, "create the output table");
}

VERB(top, VERB_CONNECTED | VERB_LONG)
{
	blx_dashboard *dashboard = NULL;
	json_t *board = NULL;
	int rv;

	must(ctx, blx_dashboard_create(&dashboard, ctx->error));
	KEEP(ctx, dashboard);
	must(ctx, board_take(dashboard, ctx->client, ctx_left_ms(ctx), &board, ctx->error));
	rv = show(ctx, dashboard, &board);
	json_decref(board);
	return rv;
}
