/* SPDX-License-Identifier: Apache-2.0 */
/* The events of several black boxes in one order. A JSON object: docs/schema/debug-timeline.json.
 */
#ifndef BLX_OPS_TIMELINE_H
#define BLX_OPS_TIMELINE_H

#include <blixard/blixard.h>
#include <jansson.h>

/* NULL: out of memory. */
json_t *blx__timeline_create(void);

/* Merges the lines of one box by their time. They keep their own order, also if a clock was set
 * back. Malformed lines are left out. name: of the member, if no line says it. */
void blx__timeline_add(json_t *timeline, const char *name, const char *lines, int64_t since_us);

/* Adds the latest events of a running member, or why they are missing. Returns the code. */
int blx__timeline_ask(json_t *timeline, blx_client *client, const char *member, unsigned count,
	int64_t since_us, blx_error *error);

/* Does that for all members in the status of the client's member. Fails only if none answers. */
int blx__timeline_ask_all(json_t *timeline, blx_client *client, unsigned count, int64_t since_us,
	uint32_t timeout_ms, blx_error *error);

/* All members log each change of a node or a service. This keeps the first of them. */
void blx__timeline_drop_echoes(json_t *timeline);

static inline int64_t timeline_time_us(const json_t *event)
{
	return json_integer_value(json_object_get(event, "time_us"));
}

#endif
