/* SPDX-License-Identifier: Apache-2.0 */
/* What the verbs that read changes share. */
#ifndef BLX_CLI_WATCH_H
#define BLX_CLI_WATCH_H

#include <blixard/trigger.h>
#include <blixard/watch.h>
#include <jansson.h>
#include <stdbool.h>

struct ctx;

/* Waits for the next event without a limit. Flushes standard output before it waits. Returns 0,
 * or the exit code after printing the error. */
int watch_next(const struct ctx *ctx, blx_watch *watch, blx_event *event);

/* Reads --from into opts, which then borrows from the arguments. Returns 0, or the exit code. */
int watch_from(const struct ctx *ctx, blx_watch_opts *opts);

/* Returns ret_text with the position of the watch, or NULL without --position. */
const char *watch_position(
	const struct ctx *ctx, blx_watch *watch, char ret_text[BLX_WATCH_POSITION_SIZE]);

/* Returns whether the position is in several groups, so that no revision can stand for it. */
bool watch_is_wide(const char *position);

/* Adds the group unless it is 0, and the position unless it is NULL. Returns root, which may be
 * NULL. */
json_t *watch_json_place(json_t *root, const blx_event *event, const char *position);

/* Begins the line of an event with the position unless it is NULL, and with the revision. */
void watch_print_place(const blx_event *event, const char *position);

/* Returns what audit_show() prints as JSON. NULL: out of memory. */
json_t *audit_json(const blx_event *event);

/* Prints a change or a refused request of a watch with BLX_WATCH_AUDIT. Returns the exit code. */
int audit_show(const struct ctx *ctx, const blx_event *event, const char *position);

/* Returns {"FIELD": {"from": ..., "to": ...}, ...}, with null for a missing field. */
json_t *changes_of(const json_t *before, const json_t *after);

/* Continues a line: ": FIELD FROM -> TO, ...". A new record has no FROM. */
void changes_print(const json_t *changes, bool is_new);

/* Connects, and consumes the trigger of --ack until cb ends it or a signal comes. Sets *ret_error
 * and returns 0, or returns the exit code after printing an error of its own. */
int trigger_consume(
	struct ctx *ctx, uint32_t flags, blx_trigger_cb cb, void *data, blx_error *ret_error);

#endif
