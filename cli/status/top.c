/* SPDX-License-Identifier: Apache-2.0 */
/* top. */
#include "cli.h"
#include "board.h"

VERB(top, VERB_CONNECTED | VERB_LONG)
{
	bool is_terminal = !ctx->json && isatty(STDIN_FILENO) && isatty(STDOUT_FILENO);
	blx_dashboard *dashboard = NULL;
	json_t *board = NULL;
	const char *why;

	must(ctx, blx_dashboard_create(&dashboard, ctx->error));
	must(ctx, board_take(
			  KEEP(ctx, dashboard), ctx->client, ctx_left_ms(ctx), &board, ctx->error));
	if (ctx->json) {
		return out_json(ctx, board);
	}
	why = is_terminal ? screen_run(ctx->client, dashboard, &board) : NULL;
	if (why != NULL) {
		hint(ctx, "the screen is not updated: %s", why);
	}
	if (why != NULL || !is_terminal) {
		board_print(stdout, board, 0);
	}
	json_decref(board);
	return EXIT_OK;
}
