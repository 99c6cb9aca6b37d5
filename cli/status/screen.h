/* SPDX-License-Identifier: Apache-2.0 */
/* Shows boards (board.h) on the whole terminal. */
#ifndef BLX_CLI_SCREEN_H
#define BLX_CLI_SCREEN_H

#include "board.h"

/* Begins with *board, and replaces it with new ones until the user quits. Returns NULL, or why it
 * cannot use the terminal. */
const char *screen_run(blx_client *client, blx_dashboard *dashboard, json_t **board);

#endif
