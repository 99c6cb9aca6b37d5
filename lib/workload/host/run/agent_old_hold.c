/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Ends the hold that the cluster before a recovery has left on this host. The new cluster's wait
 * counts only time, so it relies on the guard to kill the old cluster's exclusive units. A lease of
 * the new cluster must therefore not extend that hold. No later hold cancels the guard's countdown.
 */
#include "workload/host/run/agent_impl.h"

#include "core/base/assert.h"
#include "core/base/time.h"
#include "store/record/cluster/recover.h"

/* A guard of release 0.1 misses an expired hold that is replaced between two of its polls. */
#define NOTICE_NS (300 * BLX__NS_PER_MS)

/* The cluster gives out exclusive services only after the old hold has expired. With such a service
 * here, the hold is that of this member's previous process. */
static bool has_own_unit(struct blx__agent *agent)
{
	struct blx__agent_entry *entry;

	blx__agent_foreach_awake (entry, agent) {
		const struct blx__agent_wish *wish = &entry->wish;

		if (!wish->shared && !wish->is_workload &&
			(wish->owned || wish->receiving || (wish->here && !wish->has_ended))) {
			return true;
		}
	}
	return false;
}

static bool may_have_old_hold(struct blx__agent *agent, const struct blx__tree *tree)
{
	return blx__tree_get(tree, (const uint8_t *)BLX__RECOVER_FENCE_KEY,
		       BLX__RECOVER_FENCE_LEN) != NULL &&
	       !has_own_unit(agent);
}

static void note_ended(struct blx__agent *agent, const blx_error *error)
{
	if (error->code != 0) {
		blx__agent_note_held(agent, error);
	} else {
		agent->old_hold_ended_ns = agent->ops->mono_ns(agent->data) | 1;
	}
}

static void on_ended(void *data, const blx_error *error)
{
	struct blx__agent *agent = data;

	INVARIANT(agent->holding);
	agent->holding = false;
	if (!agent->ending) {
		note_ended(agent, error);
		agent->ops->wake(agent->data);
	}
}

bool blx__agent_end_old_hold(struct blx__agent *agent, const struct blx__tree *tree)
{
	uint64_t now = agent->ops->mono_ns(agent->data);
	struct blx__hold hold = {.until_ns = now, .done = on_ended, .data = agent};
	blx_error error = BLX_ERROR_INIT;

	PRE(agent->hold_due && !agent->holding);

	if (agent->held_until_ns != 0 || agent->stands_down) {
		return false;
	}
	if (agent->old_hold_ended_ns != 0) {
		return now < agent->old_hold_ended_ns + NOTICE_NS;
	}
	if (!may_have_old_hold(agent, tree)) {
		return false;
	}
	agent->holding = agent->units->ops->hold(agent->units, &hold, &error) == BLX__HOLD_LATER;
	if (!agent->holding) {
		note_ended(agent, &error);
	}
	return true;
}
