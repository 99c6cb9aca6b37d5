/* SPDX-License-Identifier: Apache-2.0 */
/* Lays out a dashboard (docs/schema/top.json) as text. */
#ifndef BLX_CLI_BOARD_H
#define BLX_CLI_BOARD_H

#include <blixard/blixard-ops.h>
#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

/* The pause between two updates. */
#define BOARD_PAUSE_MS 1000

/* Updates the dashboard, and returns its content. */
int board_take(blx_dashboard *dashboard, blx_client *client, uint32_t timeout_ms,
	json_t **ret_board, blx_error *error);

/* Prints the table of a panel. */
void board_print_rows(FILE *to, const json_t *panel);

/* Prints the summary, and the panel with this number, from 1; 0: all. */
void board_print(FILE *to, const json_t *board, size_t only);

/* ---- screen.c ---- */

/* Shows boards on the whole terminal. */

/* Begins with *board, and replaces it with new ones until the user quits. Returns NULL, or why it
 * cannot use the terminal. */
const char *screen_run(blx_client *client, blx_dashboard *dashboard, json_t **board);

#endif
