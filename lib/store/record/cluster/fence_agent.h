/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The fence agent of a node, and the field "fencing" of its record. docs/models/power.pml has the
 * protocol. Pure.
 *
 *   1. The leader writes an order: Status to test the agent, or Off. It names another node.
 *   2. That node claims the order by a write, and only then runs the agent. So an order runs at
 * most once, and never from an outdated replica or without a quorum.
 *   3. The same node writes the result, unless the leader has given the order up.
 *   4. The host ends the state Off itself, when it is back.
 *
 * The host gets no lease from an order Off until step 4. So each lease that it has dates from
 * before the agent saw it off, and has ended with that boot. Off therefore holds however late it is
 * written.
 */
#ifndef BLX_RECORD_FENCE_AGENT_H
#define BLX_RECORD_FENCE_AGENT_H

#include "store/record/table/dict.h"
#include "store/record/table/structs.h"

#include <stdbool.h>

/* The unit of the agents in a host's list. No service can have it. */
#define BLX__FENCE_UNIT        "blixard-fence.service"

#define BLX__FENCE_OPTIONS_MAX 32

/* An agent is killed after this long, as by Pacemaker's default. */
#define BLX__FENCE_RUN_MS 60000
/* How long the claim of an order may take. */
#define BLX__FENCE_CLAIM_MS 2000
/* How long systemd may take to start and to end an agent. */
#define BLX__FENCE_SLACK_MS 10000

extern const struct blx__text_rule blx__rule_fence_agent;
extern const struct blx__text_rule blx__rule_fence_secret;
extern const struct blx__dict_rule blx__rule_fence_options;

/* Ends the cause of a failure. */
#define BLX__FENCE_MAY_RESUME "a host that is asleep or saved looks like that, and may resume"

/* Returns whether the agent is known to call a host off only if it has lost its processes. Most
 * agents of hypervisors also call a saved or suspended guest off, which may resume. So the Off of
 * any other agent counts only if the agent has seen the host on, in the same order. */
bool blx__fence_agent_proves_off(const char *path);

/* Returns why a success of the node's agent would not mean that the host is off. NULL: nothing is
 * known. The rules of the fields refuse some such agents; those rules cannot grow, because stored
 * records must stay valid. */
const char *blx__fence_agent_flaw(const struct blx__host *node);

bool blx__fencing_bars_lease(const struct blx__fencing *fencing);

/* Returns whether both records have the same agent, options and secret. */
bool blx__fence_agent_is_same(const struct blx__host *a, const struct blx__host *b);

/* Ends the order with its result. failure NULL: the agent has succeeded. */
void blx__fencing_end(struct blx__fencing *fencing, const char *failure, int64_t time_ns);

#endif
