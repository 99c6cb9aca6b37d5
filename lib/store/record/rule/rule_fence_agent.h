/* SPDX-License-Identifier: Apache-2.0 */
/* Who may write what of a node's fence agent (cluster/fence_agent.h). Below its cluster version,
 * and for other records than those of nodes, each check passes. Either item may be NULL. Pure. */
#ifndef BLX_RECORD_RULE_FENCE_AGENT_H
#define BLX_RECORD_RULE_FENCE_AGENT_H

#include "core/base/error.h"
#include "store/kv/path.h"
#include "store/kv/tree.h"

/* What a client's change makes hosts run. */
struct blx__fence_agent_change {
	bool runs_other; /* the node has an agent, and had none or another one before */
	bool has_secret;
	/* The node had an agent. It loses that, or the agent's results, now or by a condition. */
	bool drops;
	struct blx__key secret;
};

/* Checks the change of a client. BLX_EPERM, BLX_EBUSY, BLX_ENOMEM. */
int blx__fence_agent_check_client(const struct blx__tree *tree, const struct blx__item *old_item,
	const struct blx__item *new_item, struct blx__fence_agent_change *ret_change,
	blx_error *error);

/* Checks the change of a node's member. *ret_is_step: it claims or ends an order that names this
 * node, which by_agent.h would refuse. BLX_EPERM, BLX_ENOMEM. */
int blx__fence_agent_check_member(const struct blx__tree *tree, const char *node,
	const struct blx__item *old_item, const struct blx__item *new_item, bool *ret_is_step,
	blx_error *error);

#endif
