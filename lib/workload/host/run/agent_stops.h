/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds out how each unit of this host is to stop: before which of its "after", and with which
 * timeout. The state machines wait for the results, and the service manager gets them for the stops
 * that it makes by itself (run/stop_plans.h).
 */
#ifndef BLX_HOST_AGENT_STOPS_H
#define BLX_HOST_AGENT_STOPS_H

#include "workload/host/run/agent_impl.h"

/* Sets next_stop of each entry that is awake. Call before their steps. */
void blx__agent_stops_follow(struct blx__agent *agent, const struct blx__tree *tree);

#endif
