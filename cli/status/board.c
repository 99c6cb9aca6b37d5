/* SPDX-License-Identifier: Apache-2.0 */
#include "board.h"

#include "cli.h"

#define BAR_WIDTH 10

int board_take(blx_dashboard *dashboard, blx_client *client, uint32_t timeout_ms,
	json_t **ret_board, blx_error *error)
{
	const char *json = NULL;
	int rv = blx_dashboard_update(dashboard, client, timeout_ms, &json, error);

	if (rv == 0 && (*ret_board = json_loads(json, 0, NULL)) == NULL) {
		*error = (blx_error){.size = sizeof *error,
			.code = BLX_ENOMEM,
			.message = "examine the cluster"};
	}
	return error->code;
}

static void add_cell(struct out_table *table, const json_t *cell)
{
	double part = status_number(cell, "part");
	int filled = part >= 1 ? BAR_WIDTH : part > 0 ? (int)(part * BAR_WIDTH + 0.5) : 0;
	char bar[128];

	(void)snprintf(bar, sizeof bar, "[%-*.*s] %s", BAR_WIDTH, filled, "##########",
		status_text(cell, "text"));
	out_table_add(
		table, json_object_get(cell, "part") != NULL ? bar : status_text(cell, "text"));
}

void board_print_rows(FILE *to, const json_t *panel)
{
	const json_t *heads = json_object_get(panel, "heads");
	const json_t *rows = json_object_get(panel, "rows");
	struct out_table table = {.columns = json_array_size(heads)};

	FOREACH_ITEM (head, json_array_size(rows) > 0 ? heads : NULL) {
		out_table_fill(&table, head, "{}");
	}
	FOREACH_ITEM (row, rows) {
		for (size_t i = 0; i < table.columns; i++) {
			add_cell(&table, json_array_get(row, i));
		}
	}
	out_table_write(to, &table);
}

void board_print(FILE *to, const json_t *board, size_t only)
{
	size_t number = 0;

	out_fill_to(to, board, "{title}\n{summary}\n");
	FOREACH_ITEM (panel, json_object_get(board, "panels")) {
		if (++number == only || only == 0) {
			fprintf(to, "\n%zu ", number);
			out_fill_to(to, panel,
				status_has_text(panel, "note") ? "{title}: {note}\n" : "{title}\n");
			board_print_rows(to, panel);
		}
	}
}
