/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs autopilot on the leader: observes the members, asks the decider (plan/pilot.h), and starts
 * the change. A member's silence goes on under later leaders (group/silences.h). A member counts as
 * stable only while one leader has seen it keep up without a gap. Loop thread only.
 */
#ifndef BLX_NODE_PILOT_H
#define BLX_NODE_PILOT_H

#include <jansson.h>

struct blx__node;
struct blx__pilot;

/* Call on each tick. Creates node->pilot while autopilot is on and this member leads, and frees it
 * otherwise. It is plain memory for blx__free(). */
void blx__pilot_tick(struct blx__node *node);

/* Adds "autopilot" to the status, if it is on. */
void blx__pilot_add_status(struct blx__node *node, json_t *root);

#endif
