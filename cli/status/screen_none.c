/* SPDX-License-Identifier: Apache-2.0 */
#include "board.h"

const char *screen_run(blx_client *client, blx_dashboard *dashboard, json_t **board)
{
	return "this command was built without ncurses";
}
