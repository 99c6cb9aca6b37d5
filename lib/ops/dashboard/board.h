/* SPDX-License-Identifier: Apache-2.0 */
/* All that "top" and the page show at one moment: docs/schema/top.json. They only lay it out. */
#ifndef BLX_OPS_BOARD_H
#define BLX_OPS_BOARD_H

#include <blixard/blixard.h>
#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

/* The pause between two boards. */
#define BOARD_PAUSE_MS 1000

/* The counters at the previous board, for rates. All 0 before the first. */
struct board_counts {
	int64_t time_ms;
	double revision;
	double requests;
};

/* Fails only if the member does not answer. Updates counts. The panel of services ends after
 * services_max + 1 rows, and after PANEL_ROWS_MAX. has_links: see blx__panel_link_problems(). */
int blx__board_take(blx_client *client, uint32_t timeout_ms, size_t services_max, bool has_links,
	struct board_counts *counts, json_t **ret_board, blx_error *error);

#endif
