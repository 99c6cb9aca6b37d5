/* SPDX-License-Identifier: Apache-2.0 */
/* What the verbs that read changes share. */
#ifndef BLX_CLI_WATCH_H
#define BLX_CLI_WATCH_H

#include <blixard/watch.h>
#include <jansson.h>
#include <stdbool.h>

struct ctx;

/* Waits for the next event without a limit. Flushes standard output before it waits. */
void watch_next(const struct ctx *ctx, blx_watch *watch, blx_event *event);

/* Reads --from, connects, and opens a watch, which the run owns. */
blx_watch *watch_open(struct ctx *ctx, const char *pattern, uint32_t flags);

/* Returns ret_text with the position of the watch, or NULL without --position. */
const char *watch_position(
	const struct ctx *ctx, blx_watch *watch, char ret_text[BLX_WATCH_POSITION_SIZE]);

/* Adds the group unless it is 0, and the position unless it is NULL. Returns root, which may be
 * NULL. */
json_t *watch_json_place(json_t *root, const blx_event *event, const char *position);

/* Begins the line of an event with the position unless it is NULL, and with the revision. */
void watch_print_place(const blx_event *event, const char *position);

/* Continues a line: ": FIELD FROM -> TO, ...". A new record has no FROM. */
void changes_print(const json_t *changes, bool is_new);

#endif
