/* SPDX-License-Identifier: Apache-2.0 */
/* The lines of "events --audit". */
#ifndef BLX_CLI_AUDIT_H
#define BLX_CLI_AUDIT_H

#include <blixard/watch.h>
#include <jansson.h>

struct ctx;

/* Returns what audit_show() prints as JSON. NULL: out of memory. */
json_t *audit_json(const blx_event *event);

/* Prints a change or a refused request of a watch with BLX_WATCH_AUDIT. Returns the exit code. */
int audit_show(const struct ctx *ctx, const blx_event *event, const char *position);

#endif
